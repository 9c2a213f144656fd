/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Guesses the roles that the titles of a table leave open, from its first rows:
 *
 *     Zeit;Thema;Wert          08:00:00;a/b;5         the time, a topic and a payload
 *     ts,pad,value             08:00:00,7,30          the same: before a last "value", a number is a topic too
 *     time,room,warmth,damp    08:00:00,hall,19,40    a topic, and the fields room, warmth and damp
 *     time,value,damp          08:00:00,19,40         the fields value and damp
 *
 * The time is in the first column that has one, or in InfluxDB's _time. Among fields or beside "payload", a column of ON and
 * OFF is the topic only if the filter or the subscription reads the topic.
 */
#ifndef CLI_LOG_COLUMNS_H
#define CLI_LOG_COLUMNS_H

#include "cli/io/lines.h"
#include "cli/log/base/log_options.h"
#include "cli/log/table/log_header.h"

/* Complete `header`. CLI_OK; CLI_NO: no title is known, and the rows have neither times nor readings, so
 * nothing shows a table; CLI_NOMEM, which was reported. */
enum cli_exit log_columns_guess(struct log_header *header, const struct line *rows, size_t n_rows,
                                const struct log_options *options);

/* If all three columns are named, find the date beside a time of day in each row, not once from the first rows. */
void log_columns_take_date(struct log_header *header, struct sf_text row,
                           const struct log_options *options);

/* What a line of words is, directly below a header. `next` is the line after it, or empty. */
enum words_are {
    WORDS_ARE_TITLES,   /* room,unknown,hum */
    WORDS_ARE_READINGS, /* hall,nan,nan or Flur;21,5;40,2 */
    WORDS_ARE_UNITS,    /* ;°C;% */
};
enum words_are log_columns_judge_words(const struct log_header *header, struct sf_text line,
                                       struct sf_text next);

#endif
