/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Moves through a document that sf_json_read has found valid. */
#ifndef SUBFILTER_JSON_WALK_H
#define SUBFILTER_JSON_WALK_H

#include "filter/json/json.h"
#include "filter/json/json_scan.h"

static inline bool sf_json_is_number(const char *at) {
    return sf_is_digit(*at) || (*at == '-' && sf_is_digit(at[1]));
}

static inline bool sf_json_is_container(const char *at) {
    return *at == '{' || *at == '[';
}

static inline bool sf_json_ends_value(char c) {
    return c == ',' || c == ']' || c == '}' || (unsigned char)c <= ' ';
}

static inline const char *sf_json_skip_value(const char *at) {
    size_t depth = 0;
    while (depth == 0 && *at != '"' && *at != '{' && *at != '[') { /* a number or literal */
        if (sf_json_ends_value(*++at)) {
            return at;
        }
    }
    do {
        char c = *at++;
        depth += c == '{' || c == '[' ? 1 : 0;
        depth -= c == '}' || c == ']' ? 1 : 0;
        at = c == '"' ? sf_json_skip_string(at) : at;
    } while (depth > 0);
    return at;
}

/* The text of a string that has quotes, without escapes. */
static inline struct sf_text sf_json_string_at(const struct sf_json *json, const char *start,
                                               const char *end) {
    struct sf_text text = {start + 1, (size_t)(end - start) - 2};
    if (text.bytes > 0 && memchr(text.data, '\\', text.bytes) != NULL) {
        char *decoded = json->decoded + (text.data - json->text);
        text = (struct sf_text){decoded, sf_json_decode(text, decoded)};
    }
    return text;
}

/* A value as expressions read it. */
static inline struct sf_text sf_json_value_text(const struct sf_json *json, const char *start,
                                                const char *end) {
    return *start == '"' ? sf_json_string_at(json, start, end)
                         : (struct sf_text){start, (size_t)(end - start)};
}

/* Goes through the members of an object, or the elements of a list. After each sf_json_next, the caller moves `at`
 * from the start of the value to its end. */
struct sf_json_cursor {
    const char *at;
    struct sf_text name; /* of a member, without escapes */
    bool is_object;
};

static inline struct sf_json_cursor sf_json_enter(const char *container) {
    return (struct sf_json_cursor){.at = container + 1, .is_object = *container == '{'};
}

/* False: there is no further value, and cursor->at is the end of the container. */
static inline bool sf_json_next(const struct sf_json *json, struct sf_json_cursor *cursor) {
    const char *at = sf_json_skip_space(cursor->at);
    if (*at == '}' || *at == ']') {
        cursor->at = at + 1;
        return false;
    }
    at = *at == ',' ? sf_json_skip_space(at + 1) : at;
    if (cursor->is_object) {
        const char *end = sf_json_skip_string(at + 1);
        cursor->name = sf_json_string_at(json, at, end);
        at = sf_json_skip_space(sf_json_skip_space(end) + 1);
    }
    cursor->at = at;
    return true;
}

#endif
