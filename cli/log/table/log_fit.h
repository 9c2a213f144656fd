/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Whether a line is a row of the header above it. People also write a header above lines that mosquitto_sub has printed,
 * and a message can look like a header.
 */
#ifndef CLI_LOG_FIT_H
#define CLI_LOG_FIT_H

#include "cli/io/lines.h"
#include "cli/log/base/log_options.h"
#include "cli/log/table/log_header.h"

/* From the best fit to the worst. The examples stand below time,topic,payload. */
enum log_fit {
    FIT_ROW,     /* 08:00:00,a/b,5 */
    FIT_EMPTY,   /* ,, */
    FIT_DAMAGED, /* 08:00:00,a/b,"5"x       a row, if anything */
    FIT_UNCLEAR, /* 08:00:00,5              a damaged row, or a line of another form */
    FIT_FOREIGN, /* 08:00:00 a/b 1,2,3      a line of another form */
    N_FITS,
};

/* `header` has all its roles (log_columns.h). */
enum log_fit log_fit_row(const struct log_header *header, const struct line *line,
                         const struct log_options *options);

/* Whether the header would be read as a topic and a payload, as "fields id,time,payload" is. */
bool log_fit_is_like_a_message(const struct log_header *header, const struct log_options *options);

/* Whether only its first word makes a line a header, and that word can begin a topic: data,raw ON */
bool log_fit_is_like_a_comma_topic(const struct log_header *header);

/* Whether a line begins with a time or with a topic of several levels, or is a number, or has JSON. A line such as
 * "lamp ON" may be a message too, but looks like the caption "Shed export". */
bool log_fit_is_surely_a_message(struct sf_text line);

#endif
