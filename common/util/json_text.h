/* SPDX-License-Identifier: BSD-3-Clause
 *
 * json_text: writes JSON values as text. jansson's own functions do not report every failure: if memory runs out, a
 * part in the middle of the text may be missing. A json_text that has failed once stays failed, so add
 * everything, and then check `failed` once.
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
    bool failed; /* out of memory, or a value cannot be written; the text is incomplete */
};

/* Append `value` (borrowed) as jansson writes it with `flags`. The text fails if `value` is NULL. */
void json_text_add(struct json_text *text, const json_t *value, size_t flags);

/* The same for an object that is not empty, without its closing brace: more members can follow. */
void json_text_open_object(struct json_text *text, const json_t *object, size_t flags);

/* Append characters as they are. */
void json_text_add_characters(struct json_text *text, const char *characters);

/* Append bytes to the json_text `text`. This is an sf_write_fn. */
void json_text_write(void *text, const char *data, size_t bytes);

/* Append a JSON string, many times faster than with a json_t. The text fails if `string` is not UTF-8. */
void json_text_add_string(struct json_text *text, const char *string);

/* The same for one string made of the first `head_bytes` of `head`, and all of `tail`. */
void json_text_add_joined(struct json_text *text, const char *head, size_t head_bytes, const char *tail);

/* Append a number, many times faster than printf. */
void json_text_add_number(struct json_text *text, uint64_t number);

/* If the text has failed, cut it back to its first `used` bytes, from before the failure, so that it can go on. Returns
 * whether it had failed. */
bool json_text_undo_failure(struct json_text *text, size_t used) __attribute__((warn_unused_result));

#endif
