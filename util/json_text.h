/* SPDX-License-Identifier: BSD-3-Clause
 *
 * json_text: writes JSON values as text. jansson's own functions do not report every failure: if memory runs out, a
 * part in the middle of the text may be missing. A json_text that has failed once stays failed.
 */
#ifndef UTIL_JSON_TEXT_H
#define UTIL_JSON_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

/* A growing text. Empty when zeroed; release it with free(text.bytes). */
struct json_text {
    char *bytes; /* no NUL at the end */
    size_t used;
    size_t capacity;
    bool failed; /* out of memory */
};

/* Append `value` (borrowed) as jansson writes it with `flags`. false: out of memory, or `value` is NULL. */
bool json_text_add(struct json_text *text, const json_t *value, size_t flags) __attribute__((warn_unused_result));

/* The same for an object that is not empty, without its closing brace: more members can follow. */
bool json_text_open_object(struct json_text *text, const json_t *object, size_t flags)
    __attribute__((warn_unused_result));

/* Append characters as they are. */
bool json_text_add_characters(struct json_text *text, const char *characters) __attribute__((warn_unused_result));

/* Append bytes to the json_text `text`. This is an sf_write_fn: look at `failed` afterwards. */
void json_text_write(void *text, const char *data, size_t bytes);

/* Append a JSON string, many times faster than with a json_t. false: out of memory, or `string` is not UTF-8. */
bool json_text_add_string(struct json_text *text, const char *string) __attribute__((warn_unused_result));

/* Append a number, many times faster than printf. */
bool json_text_add_number(struct json_text *text, uint64_t number) __attribute__((warn_unused_result));

#endif
