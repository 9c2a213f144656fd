/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Runs the engine for tests: compiles an expression, evaluates it for a message, and checks everything that must
 * hold for any expression and any message. Tables, vectors, random tests and fuzzers all use this. */
#ifndef TESTS_SUPPORT_ENGINE_H
#define TESTS_SUPPORT_ENGINE_H

#include "tests/support/reference/reference.h"

#define ENGINE_MAX_ROW_PROPERTIES 12

struct engine_properties {
    struct ref_property properties[ENGINE_MAX_ROW_PROPERTIES];
};

/* Make a message from "name", "value", "name", "value", ..., NULL. `storage` must live as long as the message. */
struct ref_message engine_message(const char *const *pairs, struct engine_properties *storage);

/* Copy a text into memory of exactly its size, so that a sanitizer sees reads beyond it, or after free(). The caller
 * frees the copy. */
char *engine_exact_copy(const char *text, size_t bytes);

struct engine_result {
    enum sf_status status;
    enum sf_truth truth;   /* SF_OK only */
    struct sf_error error; /* unless SF_OK */
};

/* Compile `text` in a schema of its own and evaluate it against `message`.
 * Returns NULL, or a sentence (static, overwritten by the next call) that says which of these does not hold:
 *
 * - the reference accepts it too and gives the same truth, or refuses it with the same code;
 * - refused: no filter, nothing left in the schema, a spot inside the text, a clean error text;
 * - accepted: sf_explain gives the same truth, a second evaluation too; the canonical text is the same filter, and in
 *   another schema the same text; giving the filter back leaves nothing in the schema. */
const char *engine_run(const struct sf_options *options, const char *text, size_t bytes,
                       const struct ref_message *message, struct engine_result *result_out);

/* Bind the content of `source` to `message`. False: out of memory. */
bool engine_bind(struct sf_message *message, const struct ref_message *source);

/* What the guards of a filter say. SF_TRUE: none excludes the message. */
enum sf_truth engine_ask_guards(const struct sf_filter *filter, struct sf_message *message);

/* The single checks, for tests with many filters or messages. NULL, or what is wrong. */
const char *engine_check_error(enum sf_status status, const struct sf_error *error,
                               size_t text_bytes);
const char *engine_check_canonical(struct sf_schema *schema, const struct sf_options *options,
                                   const struct sf_filter *filter);
const char *engine_check_truth(const struct sf_filter *filter, struct sf_message *message,
                               enum sf_truth *truth_out);

/* "true", "false", "unknown" */
const char *engine_truth_name(enum sf_truth truth);

/* Collects what the engine writes. Free `text` with free(). */
struct engine_text {
    char *text; /* NUL-terminated once something was written */
    size_t bytes;
    size_t size; /* allocated */
};

/* An sf_write_fn; user is a struct engine_text. */
void engine_write(void *user, const char *text, size_t bytes);

#endif
