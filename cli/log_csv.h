/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Logs in CSV (RFC 4180), with commas, semicolons or tabs. The header says which columns have the time, the topic and the
 * payload; other columns are ignored. Beyond the RFC, a payload without quotes in the last column is the rest of its line.
 */
#ifndef CLI_LOG_CSV_H
#define CLI_LOG_CSV_H

#include "cli/cli.h"
#include "util/json_text.h"

enum csv_role { CSV_DATE, CSV_TIME, CSV_TOPIC, CSV_PAYLOAD, CSV_ROLES };

#define CSV_NO_COLUMN SIZE_MAX

struct csv_header {
    char separator;
    bool is_padded;        /* a space follows the separator, and is not part of the next field */
    bool has_other_titles; /* of columns that are ignored */
    size_t n_columns;
    size_t column_of[CSV_ROLES]; /* or CSV_NO_COLUMN */
};

/* Begin with zeros. All texts are valid until the next row is read. */
struct log_csv {
    struct csv_header header;
    size_t open_column;   /* for log_csv_continues: that of the field whose quote is open */
    struct sf_text time;  /* with the date; without data: there is none */
    struct sf_text topic; /* without data: there is none */
    struct sf_text payload;
    struct sf_text payload_field; /* as it stands in the row, with its quotes */
    const char *fault;
    struct json_text decoded[CSV_ROLES];
};

enum csv_outcome {
    CSV_MESSAGE,
    CSV_EMPTY,   /* only separators, as spreadsheets save an empty row */
    CSV_CUT_OFF, /* the row ends too early; see `fault` */
    CSV_WRONG,   /* see `fault` */
    CSV_NO_MEMORY,
};

/* Whether a word is the title of a column of times. */
bool log_csv_names_a_time(struct sf_text word);

/* Take a line as the header, if it names a payload, and a topic or a time. */
bool log_csv_read_header(struct log_csv *csv, struct sf_text line);

/* Whether a line is "time payload" or "time topic payload". No CSV follows, because times have spaces too. */
bool log_csv_is_header_with_spaces(struct sf_text text);

/* Whether a row goes on after this line, because a quote is open. There must be a header. */
bool log_csv_continues(struct log_csv *csv, struct sf_text line, bool is_first);

/* Read a row, without its last line end. There must be a header. */
enum csv_outcome log_csv_read_row(struct log_csv *csv, struct sf_text row);

/* Whether the payload is in the last column. */
static inline bool csv_header_ends_with_payload(const struct csv_header *header) {
    return header->column_of[CSV_PAYLOAD] + 1 == header->n_columns;
}

void log_csv_deinit(struct log_csv *csv);

#endif
