/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a JSON document, for the engine's reader and for jansson, and for filters on its lists.
 * Some documents are also repeated in a long list, so that a message's buffers grow. */
#include "filter/host.h"
#include "filter/json/json_numbers.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/reference/json_reference.h"
#include "tests/support/reference/list_reference.h"

#include <stdlib.h>
#include <string.h>

/* Repeating the elements of a list changes none of their results. */
static const char *const expressions[] = {
    "[*]>1",
    "[*][*]=1",
    "[*][*][*]=a",
    "sql:ANY([*][0] = 1 OR [*].a > 1 OR [*] = 'x')",
    "sql:UPPER([0]) = LOWER([0]) OR LOWER($payload) CONTAINS 'a'",
};
enum { N_FILTERS = sizeof expressions / sizeof expressions[0] };

/* The results for a list of `n` documents, as the digits of a number. All lists use the same message. */
static unsigned judge_list(const uint8_t *data, size_t size, size_t n) {
    static struct sf_filter *filters[N_FILTERS];
    static struct sf_message *message;
    if (message == NULL) {
        struct sf_schema *schema = sf_schema_new();
        for (size_t i = 0; i < N_FILTERS; i++) {
            if (schema == NULL || sf_compile(schema, NULL, expressions[i], strlen(expressions[i]),
                                             &filters[i], NULL) != SF_OK) {
                abort();
            }
        }
        message = sf_message_new(schema);
    } else if (n % 2 == 0) {
        sf_message_shrink(message);
    }
    const size_t bytes = n * (size + 1) + 1;
    char *list = malloc(bytes);
    if (list == NULL || message == NULL || sf_message_reset(message) != SF_OK) {
        abort();
    }
    for (size_t i = 0; i < n; i++) {
        list[i * (size + 1)] = i == 0 ? '[' : ',';
        memcpy(list + i * (size + 1) + 1, data, size);
    }
    list[bytes - 1] = ']';
    (void)sf_message_set_payload(message, list, bytes);
    unsigned results = 0;
    for (size_t i = 0; i < N_FILTERS; i++) {
        results = 3 * results + sf_eval(filters[i], message);
    }
    free(list);
    return results;
}

/* Only a long document takes the reader's shortcut through arrays of numbers. */
static const char *indented_disagreement(const uint8_t *data, size_t size) {
    char *text = malloc(SF_JSON_SHORTCUT_BYTES + size);
    if (text == NULL) {
        abort();
    }
    memset(text, ' ', SF_JSON_SHORTCUT_BYTES);
    memcpy(text + SF_JSON_SHORTCUT_BYTES, data, size);
    const char *wrong = json_disagreement(text, SF_JSON_SHORTCUT_BYTES + size, &(bool){false});
    free(text);
    return wrong;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    bool is_json = false;
    const char *wrong = json_disagreement((const char *)data, size, &is_json);
    if (wrong == NULL && size > 0) {
        wrong = indented_disagreement(data, size);
    }
    if (wrong == NULL && is_json) {
        wrong = list_disagreement((const char *)data, size);
    }
    if (wrong == NULL && is_json && size % 4 == 1 &&
        judge_list(data, size, 1) != judge_list(data, size, 2 + 100000 / (size + 1))) {
        wrong = "a long list has other results";
    }
    if (wrong != NULL) {
        fuzz_fault(wrong, data, size);
    }
    return 0;
}
