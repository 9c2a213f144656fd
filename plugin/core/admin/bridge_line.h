/* SPDX-License-Identifier: BSD-3-Clause
 *
 * bridge_line: reads a bridge's `topic` line, and corrects one whose filter switches its topic prefixes off.
 *
 * The broker applies the prefixes only to messages whose topic matches the text to which the bridge has subscribed
 * (docs/internals/broker.md, F131). No topic matches room/#?.t>30. With the filter as a prefix, messages arrive on topics
 * such as ?.t>30/room/1, which do match:
 *
 *     wrong       topic room/%23?.t>30 in 1 edge/ ""
 *     corrected   topic room/# in 1 edge/ ?.t>30/
 */
#ifndef PLUGIN_BRIDGE_LINE_H
#define PLUGIN_BRIDGE_LINE_H

#include "filter/base/text.h"

#include <stdbool.h>

/* Of a correction, which must fit into a line of the log. */
enum { BRIDGE_LINE_BYTES = 400 };

/* The texts have no quotes, and are empty if the line has none. */
struct bridge_line {
    struct sf_text topic;
    bool fetches; /* `in` or `both` */
    bool sends;   /* `out` or `both` */
    int qos;
    struct sf_text local_prefix;
    struct sf_text remote_prefix;
};

/* `value` is: topic [direction [QoS [local prefix [remote prefix]]]]. The result borrows it. */
struct bridge_line bridge_line_read(const char *value);

/* Whether the line fetches with a filter after its topic, and has prefixes that should change topics. false also if memory
 * runs out. */
bool bridge_line_loses_prefixes(const struct bridge_line *line);

/* Write such a line with its filter before the remote prefix. false: it cannot be written so, or is too long. */
bool bridge_line_correct(const struct bridge_line *line, char out[BRIDGE_LINE_BYTES])
    __attribute__((warn_unused_result));

#endif
