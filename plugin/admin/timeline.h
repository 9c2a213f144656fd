/* SPDX-License-Identifier: BSD-3-Clause
 *
 * timeline: when a subscriber would get each of some messages. The options of a filter can hold a message back or delay it, because
 * of those before it. They are carried out by the same code as for real subscriptions (throttle/), in the time of the messages.
 */
#ifndef PLUGIN_TIMELINE_H
#define PLUGIN_TIMELINE_H

#include "throttle/throttle.h"

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

struct timeline {
    const struct sf_filter *filter;
    struct throttle *throttle; /* NULL: the filter has no options */
    struct throttle_host host;
    struct throttle_budget budget;
    uint64_t now_ms; /* the time of the last message; 0: there was none */
};

/* Whether what arrives of a message depends on other messages. */
bool timeline_remember(const struct sf_filter *filter);

/* `filter` is kept. false: out of memory. End it in both cases. */
bool timeline_begin(struct timeline *timeline, struct sf_filter *filter) __attribute__((warn_unused_result));

/* Take the next message, as a command describes it and bound to `message`. Its `answer` (kept) gets "arrives" when it is known that
 * the message arrives, and with get: the "payload" that does. false: *error (a static text) says what is wrong, or stays NULL if
 * memory ran out. */
bool timeline_take(struct timeline *timeline, json_t *described, struct sf_message *message, json_t *answer,
                   const char **error) __attribute__((warn_unused_result));

/* No further message comes: what waits arrives. false: out of memory. */
bool timeline_finish(struct timeline *timeline) __attribute__((warn_unused_result));

void timeline_end(struct timeline *timeline);

#endif
