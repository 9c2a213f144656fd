/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What loggers put before a message. A time is read; anything else can only be noticed.
 */
#ifndef CLI_LOG_PREFIX_H
#define CLI_LOG_PREFIX_H

#include "cli/log/base/log_time.h"

struct log_prefix {
    struct log_time time;     /* TIME_NONE: the line does not begin with one */
    struct sf_text separator; /* after the time, such as " " or ";" */
    size_t bytes;             /* of both; something follows them */
};

struct log_prefix log_prefix_read(struct sf_text line);

/* Whether the prefix of `line` is a bare number. That can also be a topic, such as a serial number. */
bool log_prefix_is_number(const struct log_prefix *prefix, struct sf_text line);

/* Whether `text` is empty, or begins with what can end a column: a blank, a tab or punctuation. */
bool log_prefix_starts_with_separator(struct sf_text text);

/* Whether a topic and its payload look as if they contained other text, as in `MQT: tele/plug = {"a":1}`. */
bool log_prefix_is_suspected(struct sf_text topic, struct sf_text payload);

/* What seems to stand between the topic and the payload in `text`, such as " : ". NULL: only a space. */
const char *log_prefix_guess_separator(struct sf_text text);

/* Whether a text begins like a JSON object or array. */
static inline bool log_begins_json(struct sf_text text) {
    return sf_text_starts_with(text, "{") || sf_text_starts_with(text, "[");
}

#endif
