/* SPDX-License-Identifier: BSD-3-Clause
 *
 * [json]: filters of one schema share each string that one of them has opened. filter-differential has the meaning. */
#include <stdio.h>
#include <string.h>

#include "tests/support/engine.h"
#include "tests/support/reference/generator.h"
#include "tests/support/runner.h"

/* Many of these lead to the same string, or into a value that another one passes through. */
static const char *const paths[] = {
    ".a",
    ".a.b",
    ".a[*].b",
    ".a[json]",
    ".a[json].b",
    ".a[json][json]",
    ".a[json][json].b",
    ".a[json].b[json]",
    ".a.b[json]",
    ".a.b[json].a",
    ".a[0][json]",
    ".a[0][json].b",
    ".a[1][json].b",
    ".a[-1][json].b",
    ".a[*][json].b",
    ".a[json][0].b",
    ".a[json][-1].b",
    ".a[json][*].b",
    ".a[json][]",
    ".a[][json]",
    ".a[json][a:5].b",
    ".a[a:5].b[json]",
    "$payload[json]",
    "$payload[json].a",
    "$payload[json].a[json].b",
    "$payload[json][json].b",
    "$payload[json][]",
    "$payload[][json].a",
};
static const char *const tests[] = {"IS NULL", "> 2", "CONTAINS 'b'"};

enum { N_FILTERS = N_ROWS(paths) * N_ROWS(tests) };

static void test_the_order_of_filters_changes_no_result(void) {
    struct sf_schema *schema = sf_schema_new();
    REQUIRE(schema != NULL, "%s", "memory");
    const struct sf_options options = SF_OPTIONS_INIT;
    struct sf_filter *filters[N_FILTERS];
    struct ref_filter *references[N_FILTERS];
    for (size_t i = 0; i < N_FILTERS; i++) {
        char text[64];
        snprintf(text, sizeof text, "sql:%s %s", paths[i % N_ROWS(paths)],
                 tests[i / N_ROWS(paths)]);
        REQUIRE(sf_compile(schema, NULL, text, strlen(text), &filters[i], NULL) == SF_OK, "%s",
                text);
        REQUIRE(ref_parse(&options, text, strlen(text), &references[i]) == 0, "%s", text);
    }
    struct sf_message *message = sf_message_new(schema);
    REQUIRE(message != NULL, "%s", "memory");
    uint64_t state = test_seed();
    for (int round = 0; round < 1500; round++) {
        char text[GENERATOR_MAX_PAYLOAD];
        const struct ref_message wanted = {.payload = generate_payload(&state, text)};
        REQUIRE(sf_message_reset(message) == SF_OK, "%s", "memory");
        if (wanted.payload.text != NULL) {
            sf_message_set_payload(message, text, wanted.payload.bytes);
        }
        for (size_t n = 0; n < N_FILTERS; n++) {
            const size_t i = test_random(&state) % N_FILTERS;
            REQUIRE(sf_eval(filters[i], message) == ref_eval(references[i], &wanted), "%s for %.*s",
                    sf_filter_text(filters[i], NULL), (int)wanted.payload.bytes, text);
        }
    }
    sf_message_free(message);
    for (size_t i = 0; i < N_FILTERS; i++) {
        sf_filter_unref(filters[i]);
        ref_free(references[i]);
    }
    sf_schema_free(schema);
}

/* The message exists before the first filter with [json], and before the first long payload. */
static void test_a_message_grows_for_later_filters_and_longer_strings(void) {
    static char payload[300000];
    static const char *const texts[] = {".n=1", ".a[json].n=1", ".a[json].b[json].n=1"};
    struct sf_schema *schema = sf_schema_new();
    struct sf_message *message = schema == NULL ? NULL : sf_message_new(schema);
    REQUIRE(message != NULL, "%s", "memory");
    struct sf_filter *filters[N_ROWS(texts)];
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        REQUIRE(sf_compile(schema, NULL, texts[i], strlen(texts[i]), &filters[i], NULL) == SF_OK,
                "%s", texts[i]);
        for (int spaces = 1; spaces < (int)sizeof payload; spaces *= 500) {
            const int bytes = snprintf(
                payload, sizeof payload,
                "{\"n\":1,\"a\":\"{\\\"n\\\":1,\\\"b\\\":\\\"%*s{\\\\\\\"n\\\\\\\":1}\\\"}\"}",
                spaces, "");
            CHECK(sf_eval_payload(filters[i], message, payload, (size_t)bytes) == SF_TRUE,
                  "%s for %d bytes", texts[i], bytes);
        }
    }
    sf_message_free(message);
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        sf_filter_unref(filters[i]);
    }
    sf_schema_free(schema);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_order_of_filters_changes_no_result),
        TEST(test_a_message_grows_for_later_filters_and_longer_strings),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
