/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Operators that are words. Version 1.0.0 reserved ten of them; all others are also names, so that filters which were
 * saved before there was such an operator stay the same. */
#include <stdio.h>
#include <string.h>

#include "filter/model/operator.h"
#include "tests/support/runner.h"

static bool is_reserved(const char *word) {
    static const char *const reserved[] = {"AND",     "OR",   "NOT",      "IS",         "IN",
                                           "BETWEEN", "LIKE", "CONTAINS", "STARTSWITH", "ENDSWITH"};
    for (size_t i = 0; i < N_ROWS(reserved); i++) {
        if (strcmp(word, reserved[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether `word` is the name of a property wherever an operand is expected, with `quote` around it. */
static void check_name(const char *word, const char *quote) {
    char text[160];
    snprintf(text, sizeof text, "sql:%s%s%s = 'x' AND NOT %s%s%s OR LENGTH(%s%s%s) > 1", quote,
             word, quote, quote, word, quote, quote, word, quote);
    struct sf_schema *schema = sf_schema_new();
    REQUIRE(schema != NULL, "%s", "memory");
    struct sf_filter *filter = NULL;
    struct sf_error error = {.text = ""};
    if (CHECK(sf_compile(schema, NULL, text, strlen(text), &filter, &error) == SF_OK, "%s: %s",
              text, error.text)) {
        const char *canonical = sf_filter_text(filter, NULL);
        CHECK(strcmp(canonical, text) == 0, "%s became %s", text, canonical);
    }
    sf_filter_unref(filter);
    sf_schema_free(schema);
}

static void test_only_ten_words_need_quotes(void) {
    for (unsigned i = 0; i < sf_n_operators; i++) {
        const char *word = sf_operators[i].word;
        if (sf_is_letter(word[0])) {
            check_name(word, is_reserved(word) ? "\"" : "");
        }
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_only_ten_words_need_quotes),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
