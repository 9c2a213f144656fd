/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a subscription string whose filter may get a correction. */
#include <stdlib.h>
#include <string.h>

#include "filter/host_explain.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/engine.h"

static void remember_note(void *has_note, const char *text, size_t bytes) {
    (void)text;
    *(bool *)has_note |= bytes > 0;
}

/* These functions return what is wrong, or NULL. */
static const char *check_correction(struct sf_schema *schema, const char *text) {
    struct sf_filter *filter = NULL;
    bool has_note = false;
    if (text[0] == '\0') {
        return NULL;
    }
    if (strpbrk(text, "+#\n") != NULL ||
        sf_compile_delivery(schema, NULL, text, strlen(text), &filter, NULL) != SF_OK) {
        return "a correction cannot be pasted";
    }
    sf_filter_write_notes(filter, text, strlen(text), false, remember_note, &has_note);
    sf_filter_unref(filter);
    return has_note ? "a correction gets a note" : NULL;
}

static const char *check_filter(struct sf_schema *schema, const char *entry, struct sf_text text) {
    struct sf_filter *filter = NULL;
    struct sf_error error;
    if (sf_compile_delivery(schema, NULL, text.data, text.bytes, &filter, &error) == SF_OK) {
        const struct sf_correction better = sf_filter_correction(filter, text);
        sf_filter_unref(filter);
        return check_correction(schema, better.text);
    }
    const struct sf_error before = error;
    const struct sf_correction better = sf_correct_refusal(schema, NULL, entry, text, &error);
    if (error.offset != before.offset || error.length != before.length) {
        return "the error has moved";
    }
    const char *wrong = engine_check_error(before.code, &error, text.bytes);
    return wrong != NULL ? wrong : check_correction(schema, better.text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *entry = calloc(size + 1, 1);
    char *parts = malloc(size + 1);
    struct sf_schema *schema = sf_schema_new();
    struct sf_subscription split;
    if (entry == NULL || parts == NULL || schema == NULL) {
        abort();
    }
    if (size > 0) {
        memcpy(entry, data, size);
    }
    if (sf_subscription_read(entry, size, parts, &split, NULL) == SF_OK) {
        char *text = engine_exact_copy(parts + split.expression_offset, split.expression_bytes);
        const char *wrong =
            check_filter(schema, entry, (struct sf_text){text, split.expression_bytes});
        if (wrong != NULL) {
            fuzz_fault(wrong, data, size);
        }
        free(text);
    }
    sf_schema_free(schema);
    free(parts);
    free(entry);
    return 0;
}
