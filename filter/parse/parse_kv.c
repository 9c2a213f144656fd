/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The key-value dialect: key=value&key>value. The text is split before escapes are decoded. */
#include <stdio.h>

#include "filter/base/error.h"
#include "filter/model/operator.h"
#include "filter/parse/lexer.h"
#include "filter/parse/parse.h"

/* A clause as sent, without blanks around it. Positions are in the body. */
struct clause {
    size_t start;
    size_t bytes;
    size_t operator_start;
    size_t operator_bytes;
    enum sf_relation relation;
};

static bool is_operator(char c) {
    return c == '=' || c == '<' || c == '>';
}

/* The first operator character from `at` on; `end`: there is none. */
static size_t find_operator(struct sf_text body, size_t at, size_t end) {
    while (at < end && !is_operator(body.data[at])) {
        at++;
    }
    return at;
}

static bool has_unequal(struct sf_text clause) {
    const char *less = memchr(clause.data, '<', clause.bytes);
    return less != NULL && less + 1 < clause.data + clause.bytes && less[1] == '>';
}

/* Somebody has encoded the whole expression, as in a URL. */
static bool has_escaped_operator(struct sf_text clause) {
    for (size_t i = 0; i + 2 < clause.bytes; i++) {
        if (memcmp(clause.data + i, "%3", 2) == 0 && strchr("CDE", clause.data[i + 2]) != NULL) {
            return true;
        }
    }
    return false;
}

/* A hint for a clause that looks like SQL. */
static const char *hint(struct sf_text clause) {
    return sf_lexer_has_keyword(clause)                     ? "; an SQL expression begins with sql:"
           : memchr(clause.data, '|', clause.bytes) != NULL ? "; for OR write sql:a = 1 OR b = 2"
           : has_unequal(clause)                            ? "; for not equal write sql:a <> 1"
                                                            : "";
}

/* The operator that was probably meant by two characters in a row. */
static const char *likely_operator(char first, char second) {
    return first != '=' ? "" : second == '=' ? " =, or" : second == '<' ? " <=, or" : " >=, or";
}

/* Find the operator of a clause. False: refused. */
static bool find_relation(struct sf_parse *parse, struct sf_text body, struct clause *clause) {
    const struct sf_text text = {body.data + clause->start, clause->bytes};
    size_t end = clause->start + clause->bytes;
    size_t at = find_operator(body, clause->start, end);
    if (at == end) {
        struct sf_quoted quoted;
        sf_parse_refuse(parse, SF_E_OPERATOR, clause->start, clause->bytes,
                        "\"%s\" has no operator; expected key=value (or > < >= <=)%s",
                        sf_quote(&quoted, text),
                        has_escaped_operator(text) ? "; operators are not escaped" : hint(text));
        return false;
    }
    clause->operator_start = at;
    clause->operator_bytes = 1;
    clause->relation = body.data[at] == '='   ? SF_EQUAL
                       : body.data[at] == '<' ? SF_LESS
                                              : SF_GREATER;
    if (body.data[at] != '=' && at + 1 < end && body.data[at + 1] == '=') {
        clause->operator_bytes = 2;
        clause->relation |= SF_EQUAL;
    }
    size_t second = find_operator(body, at + clause->operator_bytes, end);
    if (second < end) {
        sf_parse_refuse(
            parse, SF_E_OPERATOR, second, 1,
            "a second operator; write%s %s if this character belongs to the key or value%s",
            second == at + 1 ? likely_operator(body.data[at], body.data[second]) : "",
            body.data[second] == '='   ? "%3D"
            : body.data[second] == '<' ? "%3C"
                                       : "%3E",
            hint(text));
        return false;
    }
    return true;
}

/* ---- keys ------------------------------------------------------------------------------------------------------ */

static bool refuse_key(struct sf_parse *parse, size_t start, size_t bytes, const char *what) {
    sf_parse_refuse(parse, SF_E_NAME, start, bytes, "%s", what);
    return false;
}

/* Add the name of a step to a path. `raw` is at `start`. */
static bool add_name(struct sf_parse *parse, struct sf_text raw, size_t start,
                     struct sf_buffer *path) {
    struct sf_text name;
    if (raw.bytes == 0 || raw.data[0] == '"' || sf_text_trim(raw).bytes < raw.bytes ||
        memchr(raw.data, ']', raw.bytes) != NULL) {
        return refuse_key(parse, start, raw.bytes,
                          raw.bytes == 0 ? "a name is missing after the dot"
                          : sf_lexer_has_keyword(raw)
                              ? "conditions are joined with &; an SQL expression begins with sql:"
                              : "in the name of a field write . [ ], a \" at the start and "
                                "blanks at the ends as %HH");
    }
    if (!sf_parse_decode(parse, raw, start, &name)) {
        return false;
    }
    sf_path_add_name(path, name);
    return true;
}

/* Read the steps of a key from `at` on. Without steps it is the whole payload. */
static bool read_path(struct sf_parse *parse, struct sf_text key, size_t start, size_t at,
                      struct sf_field *field_out) {
    struct sf_buffer path = {.arena = parse->arena};
    size_t n_steps = 0;
    while (at < key.bytes) {
        bool is_index = key.data[at] == '[';
        size_t end = at + 1;
        while (end < key.bytes && key.data[end] != '.' && key.data[end] != '[') {
            end++;
        }
        struct sf_text step = {key.data + at + 1, end - at - 1};
        if (!is_index && !add_name(parse, step, start + at + 1, &path)) {
            return false;
        }
        bool is_closed = step.bytes > 0 && step.data[step.bytes - 1] == ']';
        if (is_index &&
            !(is_closed && sf_path_add_index(&path, (struct sf_text){step.data, step.bytes - 1}))) {
            return refuse_key(parse, start + at, end - at, SF_PATH_INDEX_RULE);
        }
        at = end;
        n_steps++;
    }
    return sf_parse_path(parse, start, key.bytes, &path, n_steps, field_out);
}

/* Find out what a key reads. A $ . [ or { at its start is only special if it is not escaped. */
bool sf_parse_key(struct sf_parse *parse, struct sf_text key, size_t start,
                  struct sf_field *field_out) {
    size_t payload_bytes = sf_text_starts_with(key, SF_PAYLOAD) ? sizeof SF_PAYLOAD - 1 : 0;
    char next = payload_bytes < key.bytes ? key.data[payload_bytes] : '.';
    if (next == '.' || next == '[') {
        return read_path(parse, key, start, payload_bytes, field_out);
    }
    if (key.data[0] == '$' && !sf_field_find_attribute(key, false, field_out)) {
        char hint[128];
        struct sf_quoted rest;
        snprintf(hint, sizeof hint, "the User Property of that name is written %%24%s",
                 sf_quote(&rest, (struct sf_text){key.data + 1, key.bytes - 1}));
        sf_parse_refuse_attribute(parse, start, key, hint);
        return false;
    }
    if (key.data[0] == '{') {
        return refuse_key(
            parse, start, key.bytes,
            "a field of a JSON payload is written .name; a User Property of that name "
            "%7B...");
    }
    struct sf_text name;
    if (key.data[0] != '$') {
        if (!sf_parse_decode(parse, key, start, &name)) {
            return false;
        }
        *field_out = sf_field_of_property(name);
    }
    return true;
}

/* ---- clauses --------------------------------------------------------------------------------------------------- */

/* Read a key or value. */
static struct sf_node *read_part(struct sf_parse *parse, enum sf_node_type type, size_t start,
                                 size_t bytes) {
    struct sf_text raw = {sf_parse_body(parse).data + start, bytes};
    struct sf_text trimmed = sf_text_trim(raw);
    if (trimmed.bytes == 0) {
        return sf_parse_refuse(parse, SF_E_EMPTY, start, sf_parse_empty_bytes(parse, start, bytes),
                               type == SF_NODE_FIELD ? "a key is missing before the operator"
                                                     : "a value is missing after the operator");
    }
    start += (size_t)(trimmed.data - raw.data);
    if (type == SF_NODE_FIELD && trimmed.data[trimmed.bytes - 1] == '!') {
        return sf_parse_refuse(parse, SF_E_OPERATOR, start + trimmed.bytes - 1, 1,
                               "key=value has no negation; write sql:a <> 1, or %%21 if the ! "
                               "belongs to the key");
    }
    struct sf_node *node = sf_parse_node(parse, type, start, trimmed.bytes);
    bool is_read = node != NULL &&
                   (type == SF_NODE_FIELD ? sf_parse_key(parse, trimmed, start, &node->field)
                                          : sf_parse_decode(parse, trimmed, start, &node->text));
    return is_read ? node : NULL;
}

/* $retain can only be compared with true and false. */
static bool read_truth(struct sf_parse *parse, struct sf_node *value, enum sf_relation relation) {
    bool is_true = sf_text_is_word(value->text, "true");
    if (relation != SF_EQUAL || (!is_true && !sf_text_is_word(value->text, "false"))) {
        sf_parse_refuse(parse, SF_E_KIND, value->start, value->bytes,
                        "$retain is true or false: write $retain=true or $retain=false");
        return false;
    }
    const char *word = is_true ? "true" : "false";
    value->text = (struct sf_text){word, strlen(word)};
    return true;
}

/* Convert the value to a number, for < <= > >= and for attributes that are numbers. */
static bool read_number(struct sf_parse *parse, struct sf_node *value, enum sf_relation relation) {
    value->number = sf_number_parse(value->text);
    if (value->number.kind == SF_NUMBER_NONE) {
        struct sf_quoted quoted;
        sf_parse_refuse(parse, SF_E_NUMBER, value->start, value->bytes,
                        "\"%s\" is not a number; %s compares numbers only%s",
                        sf_quote(&quoted, value->text), sf_relation_name(relation),
                        hint(value->text));
        return false;
    }
    value->type = SF_NODE_NUMBER;
    value->is_constant = true;
    value->text = sf_text_trim(value->text); /* escaped blanks around a number make no difference */
    return true;
}

/* Check the value. What it can be depends on the operator and on the key. */
static bool read_value(struct sf_parse *parse, const struct sf_node *key, struct sf_node *value,
                       enum sf_relation relation) {
    enum sf_kind kind = sf_node_kind(key);
    if (kind == SF_KIND_CONDITION) {
        return read_truth(parse, value, relation);
    }
    return (kind != SF_KIND_NUMBER && relation == SF_EQUAL) || read_number(parse, value, relation);
}

static struct sf_node *parse_clause(struct sf_parse *parse, size_t start, size_t bytes) {
    struct sf_text body = sf_parse_body(parse);
    struct sf_text trimmed = sf_text_trim((struct sf_text){body.data + start, bytes});
    struct clause clause = {.start = (size_t)(trimmed.data - body.data), .bytes = trimmed.bytes};
    if (trimmed.bytes == 0) {
        return sf_parse_refuse(parse, SF_E_EMPTY, start, sf_parse_empty_bytes(parse, start, bytes),
                               bytes == body.bytes ? "the expression is empty"
                                                   : "a clause is missing next to the &");
    }
    if (!sf_parse_count(parse, clause.start, clause.bytes, "clauses") ||
        !find_relation(parse, body, &clause)) {
        return NULL;
    }
    size_t value_start = clause.operator_start + clause.operator_bytes;
    struct sf_node *key = read_part(parse, SF_NODE_FIELD, start, clause.operator_start - start);
    struct sf_node *value =
        key == NULL ? NULL
                    : read_part(parse, SF_NODE_STRING, value_start, start + bytes - value_start);
    if (value == NULL || !read_value(parse, key, value, clause.relation)) {
        return NULL;
    }
    struct sf_node *node = sf_parse_node(parse, SF_NODE_COMPARE, start, bytes);
    if (node != NULL) {
        node->relation = clause.relation;
        node->any = true;
        node->first = key;
        key->next = value;
    }
    return node;
}

struct sf_node *sf_parse_kv(struct sf_parse *parse) {
    struct sf_text body = sf_parse_body(parse);
    struct sf_node *root = sf_parse_node(parse, SF_NODE_AND, 0, body.bytes);
    struct sf_node **link = root == NULL ? NULL : &root->first;
    for (size_t start = 0; root != NULL && start <= body.bytes;) {
        const char *end =
            body.bytes == start ? NULL : memchr(body.data + start, '&', body.bytes - start);
        size_t bytes = end == NULL ? body.bytes - start : (size_t)(end - body.data) - start;
        *link = parse_clause(parse, start, bytes);
        if (*link == NULL) {
            return NULL;
        }
        link = &(*link)->next;
        start += bytes + 1;
    }
    return root;
}
