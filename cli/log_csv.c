/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/log_csv.h"

#include <assert.h>
#include <stdlib.h>

/* ---- fields ---- */

enum field_end {
    AT_SEPARATOR,
    AT_ROW_END,
    IN_QUOTES,  /* the text ends before the closing quote */
    STRAY_TEXT, /* something follows the closing quote */
};

struct field {
    struct sf_text raw;   /* with its quotes */
    struct sf_text inner; /* without them; quotes in it are still doubled */
    bool is_quoted;
    enum field_end end;
};

static void skip(struct sf_text *text, size_t bytes) {
    text->data += bytes;
    text->bytes -= bytes;
}

static void skip_spaces(struct sf_text *text) {
    while (sf_text_starts_with(*text, " ")) {
        skip(text, 1);
    }
}

/* Remove the separator that ends a field. */
static enum field_end take_end(struct sf_text *rest, char separator) {
    skip_spaces(rest);
    if (rest->bytes == 0) {
        return AT_ROW_END;
    }
    if (rest->data[0] != separator) {
        return STRAY_TEXT;
    }
    skip(rest, 1);
    return AT_SEPARATOR;
}

/* Remove the inside of a quoted field and its closing quote. False: it has none, and nothing is left. */
static bool take_inside(struct sf_text *rest) {
    for (const char *quote; (quote = memchr(rest->data, '"', rest->bytes));) {
        skip(rest, (size_t)(quote - rest->data) + 1);
        if (!sf_text_starts_with(*rest, "\"")) {
            return true;
        }
        skip(rest, 1);
    }
    skip(rest, rest->bytes);
    return false;
}

/* Remove the field of this column from *rest, and the separator after it. */
static struct field take_field(const struct csv_header *header, size_t column,
                               struct sf_text *rest) {
    while (rest->bytes > 0 && rest->data[rest->bytes - 1] == '\r') { /* as in CR CR LF */
        rest->bytes--;
    }
    const struct sf_text all = *rest;
    skip_spaces(rest);
    const char *start = rest->data;
    if (sf_text_starts_with(*rest, "\"")) {
        skip(rest, 1);
        if (!take_inside(rest)) {
            return (struct field){.end = IN_QUOTES};
        }
        const size_t bytes = (size_t)(rest->data - start);
        return (struct field){
            {start, bytes}, {start + 1, bytes - 2}, true, take_end(rest, header->separator)};
    }
    if (!header->is_padded) {
        *rest = all;
    }
    const bool takes_rest = column + 1 == header->n_columns && csv_header_ends_with_payload(header);
    const char *end = takes_rest ? NULL : memchr(rest->data, header->separator, rest->bytes);
    const struct sf_text text = {rest->data, end ? (size_t)(end - rest->data) : rest->bytes};
    skip(rest, text.bytes);
    return (struct field){text, text, false, take_end(rest, header->separator)};
}

/* ---- the header ---- */

bool log_csv_names_a_time(struct sf_text word) {
    static const char *const titles[] = {"time", "timestamp", "ts",    "tst",     "date",
                                         "unix", "unixtime",  "epoch", "datetime"};
    bool found = false;
    for (size_t i = 0; i < sizeof titles / sizeof titles[0]; i++) {
        found |= sf_text_is_word(word, titles[i]);
    }
    return found;
}

/* CSV_ROLES: the column is ignored. */
static enum csv_role find_role(struct sf_text title) {
    if (sf_text_is_word(title, "topic")) {
        return CSV_TOPIC;
    }
    if (sf_text_is_word(title, "payload")) {
        return CSV_PAYLOAD;
    }
    if (sf_text_is_word(title, "date")) {
        return CSV_DATE;
    }
    return log_csv_names_a_time(title) ? CSV_TIME : CSV_ROLES;
}

/* Whether a line begins as a message does: with a time, a topic or JSON. Its payload may well have the word payload. */
static bool begins_a_message(struct sf_text first) {
    return first.bytes > 0 && (sf_is_digit(first.data[0]) || first.data[0] == '[' ||
                               sf_text_has(first, '/') || sf_text_has(first, '{'));
}

static bool read_titles(struct csv_header *header, struct sf_text line) {
    size_t *column_of = header->column_of;
    struct field field = {.end = AT_SEPARATOR};
    size_t n = 0;
    for (; field.end == AT_SEPARATOR; n++) {
        header->is_padded |= n == 1 && sf_text_starts_with(line, " ");
        field = take_field(header, n, &line);
        const struct sf_text title = sf_text_trim(field.inner);
        const enum csv_role role = find_role(title);
        if (n == 0 && begins_a_message(title)) {
            return false;
        }
        header->has_other_titles |= role == CSV_ROLES && title.bytes > 0;
        if (role != CSV_ROLES && column_of[role] == CSV_NO_COLUMN) {
            column_of[role] = n;
        }
    }
    header->n_columns = n;
    return field.end == AT_ROW_END && column_of[CSV_PAYLOAD] != CSV_NO_COLUMN &&
           (column_of[CSV_TOPIC] != CSV_NO_COLUMN || column_of[CSV_TIME] != CSV_NO_COLUMN ||
            column_of[CSV_DATE] != CSV_NO_COLUMN);
}

bool log_csv_read_header(struct log_csv *csv, struct sf_text line) {
    for (const char *separator = ",;\t"; *separator != '\0'; separator++) {
        struct csv_header header = {
            *separator, .column_of = {CSV_NO_COLUMN, CSV_NO_COLUMN, CSV_NO_COLUMN, CSV_NO_COLUMN}};
        if (read_titles(&header, line)) {
            csv->header = header;
            return true;
        }
    }
    return false;
}

bool log_csv_is_header_with_spaces(struct sf_text text) {
    const char *space = memchr(text.data, ' ', text.bytes);
    const size_t bytes = space ? (size_t)(space - text.data) : 0;
    struct sf_text rest = sf_text_trim((struct sf_text){text.data + bytes, text.bytes - bytes});
    const size_t n = strlen("topic ");
    if (rest.bytes > n && sf_text_is_word((struct sf_text){rest.data, n}, "topic ")) {
        rest = sf_text_trim((struct sf_text){rest.data + n, rest.bytes - n});
    }
    return log_csv_names_a_time((struct sf_text){text.data, bytes}) &&
           sf_text_is_word(rest, "payload");
}

/* ---- rows ---- */

bool log_csv_continues(struct log_csv *csv, struct sf_text line, bool is_first) {
    assert(csv->header.n_columns > 0);
    enum field_end end = AT_SEPARATOR;
    size_t next = is_first ? 0 : csv->open_column + 1;
    if (!is_first) {
        end = take_inside(&line) ? take_end(&line, csv->header.separator) : IN_QUOTES;
    }
    while (end == AT_SEPARATOR) {
        csv->open_column = next++;
        end = take_field(&csv->header, csv->open_column, &line).end;
    }
    return end == IN_QUOTES;
}

/* Append the text of a field. */
static void decode(struct json_text *out, const struct field *field) {
    struct sf_text rest = field->inner;
    for (const char *quote; field->is_quoted && (quote = memchr(rest.data, '"', rest.bytes));) {
        json_text_write(out, rest.data, (size_t)(quote - rest.data) + 1);
        skip(&rest, (size_t)(quote - rest.data) + 2);
    }
    json_text_write(out, rest.data, rest.bytes);
}

static struct sf_text text_of(const struct json_text *decoded) {
    return (struct sf_text){decoded->used > 0 ? decoded->bytes : "", decoded->used};
}

/* Without data: the text is blank. */
static struct sf_text trimmed_or_none(const struct json_text *decoded) {
    const struct sf_text text = sf_text_trim(text_of(decoded));
    return text.bytes > 0 ? text : (struct sf_text){0};
}

static enum csv_outcome refuse(struct log_csv *csv, enum csv_outcome outcome, const char *fault) {
    csv->fault = fault;
    return outcome;
}

static void keep_field(struct log_csv *csv, size_t column, const struct field *field) {
    for (size_t role = 0; role < CSV_ROLES; role++) {
        if (csv->header.column_of[role] == column) {
            decode(&csv->decoded[role], field);
        }
    }
    if (csv->header.column_of[CSV_PAYLOAD] == column) {
        csv->payload_field = field->raw;
    }
}

/* Decode the fields that have a role. */
static enum csv_outcome split_row(struct log_csv *csv, struct sf_text row) {
    const struct csv_header *header = &csv->header;
    struct field field = {.end = AT_SEPARATOR};
    size_t n = 0;
    for (; field.end == AT_SEPARATOR; n++) {
        field = take_field(header, n, &row);
        if (field.end == IN_QUOTES) {
            return refuse(csv, CSV_CUT_OFF, "a quote is not closed");
        }
        if (field.end == STRAY_TEXT) {
            return refuse(csv, CSV_WRONG,
                          "text follows a closing quote; put each payload between two quotes, and "
                          "write \"\" for a quote inside it");
        }
        if (n >= header->n_columns && field.inner.bytes > 0) {
            return refuse(csv, CSV_WRONG,
                          "there are more columns than in the header; put the payload in quotes, "
                          "or in the last column");
        }
        keep_field(csv, n, &field);
    }
    for (size_t role = 0; role < CSV_ROLES; role++) {
        if (header->column_of[role] != CSV_NO_COLUMN && header->column_of[role] >= n) {
            return refuse(csv, CSV_CUT_OFF, "there are fewer columns than in the header");
        }
    }
    return CSV_MESSAGE;
}

static bool is_empty(struct sf_text row, char separator) {
    while (row.bytes > 0 &&
           (row.data[0] == separator || sf_is_space(row.data[0]) || row.data[0] == '"')) {
        skip(&row, 1);
    }
    return row.bytes == 0;
}

/* A time of day gets the date of its row. Any other time, such as 1767600000, needs none. */
static struct sf_text join_date_and_time(struct log_csv *csv) {
    struct json_text *date = &csv->decoded[CSV_DATE];
    const struct sf_text time = trimmed_or_none(&csv->decoded[CSV_TIME]);
    const char *colon = time.data ? memchr(time.data, ':', time.bytes) : NULL;
    if (colon && colon - time.data <= 2) {
        json_text_write(date, " ", 1);
        json_text_write(date, time.data, time.bytes);
    } else if (time.data) {
        return time;
    }
    return trimmed_or_none(date);
}

enum csv_outcome log_csv_read_row(struct log_csv *csv, struct sf_text row) {
    assert(csv->header.n_columns > 0);
    for (size_t role = 0; role < CSV_ROLES; role++) {
        csv->decoded[role].used = 0;
    }
    const enum csv_outcome outcome = split_row(csv, row);
    if (is_empty(row, csv->header.separator) && !sf_text_has(row, '\n')) {
        return CSV_EMPTY;
    }
    csv->time = join_date_and_time(csv);
    csv->topic = trimmed_or_none(&csv->decoded[CSV_TOPIC]);
    csv->payload = text_of(&csv->decoded[CSV_PAYLOAD]);
    for (size_t role = 0; role < CSV_ROLES; role++) {
        if (csv->decoded[role].failed) {
            return CSV_NO_MEMORY;
        }
    }
    if (outcome == CSV_MESSAGE && !csv->topic.data &&
        csv->header.column_of[CSV_TOPIC] != CSV_NO_COLUMN) {
        return refuse(csv, CSV_WRONG, "the topic is empty");
    }
    return outcome;
}

void log_csv_deinit(struct log_csv *csv) {
    for (size_t role = 0; role < CSV_ROLES; role++) {
        free(csv->decoded[role].bytes);
    }
}
