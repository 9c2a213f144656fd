/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a JSON document, for the engine's reader and for jansson, and for filters on its lists. */
#include "tests/fuzz/fuzz.h"
#include "tests/support/reference/json_reference.h"
#include "tests/support/reference/list_reference.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    bool is_json = false;
    const char *wrong = json_disagreement((const char *)data, size, &is_json);
    if (wrong == NULL && is_json) {
        wrong = list_disagreement((const char *)data, size);
    }
    if (wrong != NULL) {
        fuzz_fault(wrong, data, size);
    }
    return 0;
}
