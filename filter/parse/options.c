/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Reads options, and writes their canonical text. An option is a clause without an operator; all other clauses have
 * one. So the first clause shows whether a filter has options. */
#include "filter/parse/options.h"

#include "filter/json/json.h"

#include "filter/base/subscription.h"

/* In the order of canonical text. */
enum option { EVERY, CHANGED, BECOMES, SILENT, BY, REFRESH, UNLESS, PER, GET, N_OPTIONS };

#define BIT(option) (1u << (option))
enum { MEMORIES = BIT(EVERY) | BIT(CHANGED) | BIT(BECOMES) | BIT(SILENT) };

static const struct row {
    const char *name;
    enum { TIME, NUMBER, FIELDS } value;
    bool can_be_alone; /* without a value */
    unsigned excludes; /* options before this one */
    unsigned needs;    /* one of these */
    const char *missing;
} rows[N_OPTIONS] = {
    [EVERY] = {.name = "every", .value = TIME},
    [CHANGED] = {.name = "changed", .value = FIELDS, .can_be_alone = true},
    [BECOMES] = {.name = "becomes",
                 .value = TIME,
                 .can_be_alone = true,
                 .excludes = BIT(EVERY) | BIT(CHANGED)},
    [SILENT] = {.name = "silent",
                .value = TIME,
                .excludes = BIT(EVERY) | BIT(CHANGED) | BIT(BECOMES)},
    [BY] = {.name = "by",
            .value = NUMBER,
            .needs = BIT(CHANGED),
            .missing = "by: refines changed: write changed:.temperature&by:0.5"},
    [REFRESH] = {.name = "refresh",
                 .value = TIME,
                 .needs = BIT(CHANGED),
                 .missing = "refresh: refines changed: write changed&refresh:10m"},
    [UNLESS] = {.name = "unless",
                .value = FIELDS,
                .needs = BIT(EVERY) | BIT(CHANGED),
                .missing = "unless: refines every: and changed: write every:1m&unless:.action"},
    [PER] = {.name = "per",
             .value = FIELDS,
             .needs = MEMORIES,
             .missing = "per: refines every:, changed, becomes and silent: write every:1m&per:.id"},
    [GET] = {.name = "get", .value = FIELDS},
};

/* N_OPTIONS: it is not the name of an option, in any letter case. */
static enum option find_option(struct sf_text name) {
    unsigned i = 0;
    while (i < N_OPTIONS && !sf_text_is_word(name, rows[i].name)) {
        i++;
    }
    return (enum option)i;
}

const char *sf_option_find(struct sf_text name) {
    enum option option = find_option(name);
    return option == N_OPTIONS ? NULL : rows[option].name;
}

/* ---- values ---------------------------------------------------------------------------------------------------- */

struct reader {
    struct sf_parse *parse;
    struct sf_options_read *read;
    struct sf_text given[N_OPTIONS]; /* as sent; data is NULL if the option is not there */
};

/* Refuse `part`, which is in the text as sent. Returns false. */
static bool refuse(const struct reader *reader, enum sf_status code, struct sf_text part,
                   const char *sentence) {
    size_t start = (size_t)(part.data - reader->parse->sent.data);
    sf_parse_refuse(reader->parse, code, start, part.bytes, "%s", sentence);
    return false;
}

enum { MAX_TIME_S = 30 * 86400 };

static bool read_time(const struct reader *reader, struct sf_text value, uint32_t *seconds_out) {
    uint64_t number = 0;
    size_t at = 0;
    for (; at < value.bytes && sf_is_digit(value.data[at]); at++) {
        number = number > MAX_TIME_S ? number : number * 10 + (uint64_t)(value.data[at] - '0');
    }
    uint32_t unit_s = at + 1 == value.bytes ? sf_option_unit(value.data[at]) : 0;
    if (at == 0 || unit_s == 0) {
        return refuse(reader, SF_E_NUMBER, value,
                      "a time is one whole number and one unit, as in 90s, 5m, 2h or 7d");
    }
    number *= unit_s;
    if (number == 0 || number > MAX_TIME_S) {
        return refuse(reader, SF_E_NUMBER, value, "a time is between 1s and 30d");
    }
    *seconds_out = (uint32_t)number;
    return true;
}

/* Remove what makes no difference, so that 00.50 is 0.5. */
static struct sf_text shorten_number(struct sf_text number) {
    while (number.bytes > 1 && number.data[0] == '0' && sf_is_digit(number.data[1])) {
        number.data++;
        number.bytes--;
    }
    bool has_point = memchr(number.data, '.', number.bytes) != NULL;
    while (has_point && number.data[number.bytes - 1] == '0') {
        number.bytes--;
    }
    number.bytes -= number.data[number.bytes - 1] == '.' ? 1 : 0;
    return number;
}

static bool read_by(const struct reader *reader, struct sf_text value) {
    size_t n_points = 0;
    size_t n_digits = 0;
    for (size_t i = 0; i < value.bytes; i++) {
        n_points += value.data[i] == '.' ? 1 : 0;
        n_digits += sf_is_digit(value.data[i]) ? 1 : 0;
    }
    struct sf_number number = sf_number_parse(value);
    double by = number.kind == SF_NUMBER_NONE ? 0 : sf_number_to_real(number);
    if (n_points > 1 || n_points + n_digits < value.bytes || !sf_is_digit(value.data[0]) ||
        !(by > 0)) {
        return refuse(reader, SF_E_NUMBER, value,
                      "by: takes a number above 0, written like 0.5 or 10");
    }
    reader->read->delivery.by = by;
    reader->read->by = shorten_number(value);
    return true;
}

/* ---- fields ---------------------------------------------------------------------------------------------------- */

/* Write a field like a key of kv. What has a meaning in options is escaped too. */
static struct sf_text write_field(struct sf_parse *parse, const struct sf_field *field) {
    struct sf_buffer key = {.arena = parse->arena};
    sf_canonical_write_key(&key, field);
    struct sf_buffer text = {.arena = parse->arena};
    bool is_word = sf_text_equal(sf_buffer_text(&key), (struct sf_text){"changed", 7});
    for (size_t i = 0; !key.failed && i < key.bytes; i++) {
        char c = key.data[i];
        if (strchr(",: ", c) != NULL || (is_word && i == 0)) { /* unless:changed is not a field */
            sf_buffer_print(&text, "%%%02X", (unsigned)(unsigned char)c);
        } else {
            sf_buffer_add_char(&text, c);
        }
    }
    if (key.failed || text.failed) {
        (void)sf_parse_no_memory(parse);
    }
    return sf_buffer_text(&text);
}

static int compare_texts(struct sf_text a, struct sf_text b) {
    size_t bytes = a.bytes < b.bytes ? a.bytes : b.bytes;
    int order = memcmp(a.data, b.data, bytes);
    return order != 0 ? order : (a.bytes > b.bytes) - (a.bytes < b.bytes);
}

/* Add a field where it belongs. One that is there already makes no difference. */
static void insert_field(struct sf_option_fields *fields, const struct sf_option_field *field,
                         bool is_sorted) {
    size_t at = fields->n;
    while (is_sorted && at > 0 && compare_texts(field->text, fields->at[at - 1].text) < 0) {
        at--;
    }
    if (is_sorted && at > 0 && sf_text_equal(field->text, fields->at[at - 1].text)) {
        return;
    }
    memmove(&fields->at[at + 1], &fields->at[at], (fields->n - at) * sizeof *field);
    fields->at[at] = *field;
    fields->n++;
}

static bool has_blank(struct sf_text text) {
    size_t i = 0;
    while (i < text.bytes && !sf_is_space(text.data[i])) {
        i++;
    }
    return i < text.bytes;
}

static bool read_field(const struct reader *reader, struct sf_text sent, enum sf_option_list list) {
    struct sf_parse *parse = reader->parse;
    struct sf_option_fields *fields = &reader->read->lists[list];
    struct sf_option_field field = {0};
    size_t start = (size_t)(sent.data - parse->sent.data);
    if (sent.bytes == 0) {
        return refuse(reader, SF_E_EMPTY, sent, "a field is missing, such as .temperature");
    }
    if (has_blank(sent)) {
        return refuse(reader, SF_E_NAME, sent,
                      "fields of options are separated by commas only; write a blank as %20");
    }
    if (!sf_parse_count(parse, start, sent.bytes, "clauses and fields") ||
        !sf_parse_key(parse, sent, start, &field.field)) {
        return false;
    }
    if (field.field.source == SF_SOURCE_ATTRIBUTE) {
        return refuse(reader, SF_E_NAME, sent,
                      "options read fields of the payload and User Properties only");
    }
    if (field.field.source == SF_SOURCE_ELEMENTS) {
        return refuse(
            reader, SF_E_KIND, sent,
            "an option takes one value, and [*] stands for several; without [*] it is the "
            "whole list");
    }
    if (fields->n == SF_MAX_OPTION_FIELDS) {
        return refuse(reader, SF_E_LIMIT, sent, "an option has at most 16 fields");
    }
    field.text = write_field(parse, &field.field);
    if (parse->status == SF_OK) {
        insert_field(fields, &field, list != SF_LIST_GET);
    }
    return parse->status == SF_OK;
}

static bool read_fields(const struct reader *reader, struct sf_text value,
                        enum sf_option_list list) {
    for (;;) {
        const char *comma = value.bytes == 0 ? NULL : memchr(value.data, ',', value.bytes);
        size_t bytes = comma == NULL ? value.bytes : (size_t)(comma - value.data);
        if (!read_field(reader, (struct sf_text){value.data, bytes}, list)) {
            return false;
        }
        if (comma == NULL) {
            return true;
        }
        value = (struct sf_text){comma + 1, value.bytes - bytes - 1};
    }
}

static bool read_unless(const struct reader *reader, struct sf_text value) {
    static const char changed[] = "changed";
    size_t bytes = sizeof changed - 1;
    if (!sf_text_starts_with(value, changed) || (value.bytes > bytes && value.data[bytes] != ':')) {
        return read_fields(reader, value, SF_LIST_UNLESS);
    }
    if (value.bytes <= bytes + 1) {
        return refuse(reader, SF_E_EMPTY, value,
                      "unless:changed: needs fields: write unless:changed:.state");
    }
    return read_fields(reader, (struct sf_text){value.data + bytes + 1, value.bytes - bytes - 1},
                       SF_LIST_UNLESS_CHANGED);
}

/* ---- get ------------------------------------------------------------------------------------------------------- */

static void add_text(void *user, const char *text, size_t bytes) {
    sf_buffer_add(user, text, bytes);
}

/* The last step of a path, or the name of a property. */
static struct sf_text last_step(struct sf_parse *parse, const struct sf_field *field) {
    struct sf_text rest = field->name;
    struct sf_text step = rest;
    char *copy = sf_parse_alloc(parse, rest.bytes);
    while (copy != NULL && sf_field_is_path(field) && rest.bytes > 0) {
        step = sf_path_take_step(&rest, copy);
    }
    bool is_index = step.bytes > 0 && step.data[0] == SF_INDEX_MARK;
    return is_index ? (struct sf_text){step.data + 1, step.bytes - 1} : step;
}

static bool has_name(struct sf_text names, const char *name) {
    for (const char *at = names.data; at < name; at += strlen(at) + 1) {
        if (strcmp(at, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool name_values(const struct reader *reader) {
    const struct sf_option_fields *fields = &reader->read->lists[SF_LIST_GET];
    struct sf_buffer names = {.arena = reader->parse->arena};
    for (size_t i = 0; i < fields->n; i++) {
        const struct sf_field *field = &fields->at[i].field;
        size_t start = names.bytes;
        sf_write_json_string(last_step(reader->parse, field), add_text, &names);
        sf_buffer_add(&names, ":", 2); /* with the NUL */
        if (names.failed || reader->parse->status != SF_OK) {
            (void)sf_parse_no_memory(reader->parse);
            return false;
        }
        if (fields->n > 1 && sf_text_equal(field->name, (struct sf_text){SF_PAYLOAD, 8})) {
            return refuse(reader, SF_E_NAME, reader->given[GET],
                          "$payload is the whole payload; get it alone");
        }
        if (has_name(sf_buffer_text(&names), names.data + start)) {
            return refuse(reader, SF_E_NAME, reader->given[GET],
                          "get: names each value by the last step of its path; two are the same");
        }
    }
    reader->read->names = sf_buffer_text(&names);
    return true;
}

/* ---- one option ------------------------------------------------------------------------------------------------ */

static bool read_value(const struct reader *reader, enum option option, struct sf_text value) {
    struct sf_delivery *delivery = &reader->read->delivery;
    switch (option) {
    case EVERY:
        return read_time(reader, value, &delivery->every_s);
    case BECOMES:
        return read_time(reader, value, &delivery->becomes_s);
    case SILENT:
        return read_time(reader, value, &delivery->silent_s);
    case REFRESH:
        return read_time(reader, value, &delivery->refresh_s);
    case BY:
        return read_by(reader, value);
    case CHANGED:
        return read_fields(reader, value, SF_LIST_CHANGED);
    case UNLESS:
        return read_unless(reader, value);
    case PER:
        return read_fields(reader, value, SF_LIST_PER);
    case GET:
        return read_fields(reader, value, SF_LIST_GET);
    case N_OPTIONS:
        break;
    }
    return false;
}

static bool read_option(struct reader *reader, enum option option, struct sf_text clause) {
    static const char *const missing[] = {
        [TIME] = "a time is missing, such as every:10s",
        [NUMBER] = "a number is missing: write changed:.temperature&by:0.5",
        [FIELDS] = "fields are missing, such as .temperature",
    };
    const struct row *row = &rows[option];
    size_t name_bytes = strlen(row->name);
    if (!sf_text_starts_with(clause, row->name)) {
        return refuse(reader, SF_E_NAME, (struct sf_text){clause.data, name_bytes},
                      "options are written in lower case");
    }
    if (reader->given[option].data != NULL && option != UNLESS) {
        return refuse(reader, SF_E_SYNTAX, clause, "this option is there twice");
    }
    reader->given[option] = clause;
    reader->read->delivery.has_changed |= option == CHANGED;
    reader->read->delivery.has_becomes |= option == BECOMES;
    if (clause.bytes == name_bytes && row->can_be_alone) {
        reader->parse->n_searches += option == CHANGED ? 1 : 0; /* it looks at the whole payload */
        return true;
    }
    if (clause.bytes <= name_bytes + 1) {
        return refuse(reader, SF_E_EMPTY, clause, missing[row->value]);
    }
    struct sf_text value = {clause.data + name_bytes + 1, clause.bytes - name_bytes - 1};
    return read_value(reader, option, value);
}

/* ---- all options ----------------------------------------------------------------------------------------------- */

/* Check what an option needs, and what it excludes. */
static bool check_option(const struct reader *reader, enum option option, unsigned given) {
    const struct row *row = &rows[option];
    if ((given & row->excludes) != 0) {
        return refuse(reader, SF_E_KIND, reader->given[option],
                      option == BECOMES
                          ? "becomes cannot be combined with every: or changed"
                          : "silent: cannot be combined with every:, changed or becomes");
    }
    if (row->needs != 0 && (given & row->needs) == 0) {
        return refuse(reader, SF_E_KIND, reader->given[option], row->missing);
    }
    if (option == BY && reader->read->lists[SF_LIST_CHANGED].n == 0) {
        return refuse(reader, SF_E_KIND, reader->given[option], row->missing);
    }
    if (option == BECOMES && !reader->read->has_expression && (given & BIT(PER)) == 0) {
        return refuse(reader, SF_E_KIND, reader->given[option],
                      "becomes needs a condition: write becomes&.battery<20");
    }
    return true;
}

static bool check_all(const struct reader *reader) {
    unsigned given = 0;
    for (unsigned i = 0; i < N_OPTIONS; i++) {
        given |= reader->given[i].data == NULL ? 0 : BIT(i);
    }
    for (unsigned i = 0; i < N_OPTIONS; i++) {
        if ((given & BIT(i)) != 0 && !check_option(reader, (enum option)i, given)) {
            return false;
        }
    }
    return name_values(reader);
}

/* A clause such as becomes:.battery<20 is a condition on a User Property of this name. Behind an option nobody means
 * that. */
static bool check_clauses(const struct reader *reader, struct sf_text expression) {
    for (size_t at = 0, end = 0; at < expression.bytes; at = end + 1) {
        struct sf_text clause = sf_option_clause(expression, at, &end);
        char hint[SF_OPTION_HINT_BYTES];
        if (sf_option_hint(clause, hint)) {
            return refuse(reader, SF_E_OPERATOR, clause, hint);
        }
    }
    return true;
}

/* Read the clause at `at` if it is an option. *is_option_out: it was one. False: refused. */
static bool take_clause(struct reader *reader, struct sf_text clause, bool *is_option_out) {
    struct sf_text name = sf_option_name(clause);
    enum option option = find_option(name);
    const char *hint = sf_option_other_word(name);
    *is_option_out = false;
    if (sf_option_operator(clause) < clause.bytes) {
        return true;
    }
    if (hint != NULL) {
        return refuse(reader, SF_E_OPERATOR, clause, hint);
    }
    *is_option_out = option != N_OPTIONS;
    if (option != N_OPTIONS && reader->read == NULL) {
        reader->read = sf_parse_alloc(reader->parse, sizeof *reader->read);
    }
    return option == N_OPTIONS || (reader->read != NULL && read_option(reader, option, clause));
}

/* Read all options. False: refused. reader->read stays NULL if there are none: most filters have none, and it takes
 * more memory than all the rest of reading them. */
static bool take_options(struct reader *reader) {
    struct sf_text text = reader->parse->sent;
    size_t at = 0;
    bool has_expression = true;
    bool is_option = true;
    while (is_option && has_expression) {
        size_t end = 0;
        size_t prefix = 0;
        is_option = false;
        (void)sf_dialect_of((struct sf_text){text.data + at, text.bytes - at}, &prefix);
        if (prefix == 0 && !take_clause(reader, sf_option_clause(text, at, &end), &is_option)) {
            return false;
        }
        if (is_option) {
            has_expression = end < text.bytes;
            at = end + (has_expression ? 1 : 0);
            reader->read->has_expression = has_expression;
            reader->read->bytes = at;
        }
    }
    return true;
}

enum sf_status sf_options_read(struct sf_parse *parse, struct sf_options_read **read_out) {
    struct reader reader = {.parse = parse};
    *read_out = NULL;
    if (!take_options(&reader) || reader.read == NULL) {
        return parse->status;
    }
    struct sf_text rest = {parse->sent.data + reader.read->bytes,
                           parse->sent.bytes - reader.read->bytes};
    size_t prefix = 0;
    bool is_kv = sf_dialect_of(rest, &prefix) == SF_DIALECT_KV;
    rest.data += prefix;
    rest.bytes -= prefix;
    if (check_all(&reader) && (!is_kv || check_clauses(&reader, rest))) {
        *read_out = reader.read;
    }
    return parse->status;
}
