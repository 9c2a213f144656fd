/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Arrays and objects as values: searches in their decoded text, and their LENGTH. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/host.h"
#include "tests/support/engine.h"
#include "tests/support/runner.h"

struct row {
    const char *expression;
    const char *json; /* the value of .a, and of the User Property a */
    enum sf_truth truth;
};

/* engine_run compares the result with that of the reference. */
static enum sf_truth evaluate(const char *expression, const char *json) {
    char payload[512];
    snprintf(payload, sizeof payload, "{\"a\":%s}", json);
    const struct ref_property property = {{"a", 1}, {json, strlen(json)}};
    const struct ref_message message = {
        .payload = {payload, strlen(payload)}, .properties = &property, .n_properties = 1};
    struct engine_result result = {.truth = SF_UNKNOWN};
    const char *wrong = engine_run(NULL, expression, strlen(expression), &message, &result);
    CHECK(wrong == NULL && result.status == SF_OK, "%s for %s: %s%s", expression, json,
          wrong == NULL ? "" : wrong, result.status == SF_OK ? "" : result.error.text);
    return result.truth;
}

static void check_rows(const struct row *rows, size_t n) {
    for (size_t i = 0; i < n; i++) {
        const enum sf_truth truth = evaluate(rows[i].expression, rows[i].json);
        CHECK(truth == rows[i].truth, "%s for %s is %s", rows[i].expression, rows[i].json,
              engine_truth_name(truth));
    }
}

static void test_a_search_sees_decoded_strings(void) {
    static const struct row rows[] = {
        {"sql:.a CONTAINS 'Küche'", "[\"Bad\",\"K\\u00fcche\"]", SF_TRUE},
        {"sql:.a CONTAINS 'Küche'", "[\"B\\u00e4der\"]", SF_FALSE},
        {"sql:.a NOT CONTAINS 'Küche'", "[{\"name\":\"K\\u00fcche\"}]", SF_FALSE},
        {"sql:.a CONTAINS 'Küche'", "{\"K\\u00FCche\":1}", SF_TRUE},
        {"sql:.a CONTAINS '🔥'", "[\"\\ud83d\\udd25\"]", SF_TRUE},
        {"sql:.a CONTAINS 'C:\\temp'", "[\"C:\\\\temp\"]", SF_TRUE},
        {"sql:.a LIKE '%x/y%z%'", "{\"self\":\"x\\/y\\/z\"}", SF_TRUE},
        {"sql:.a LIKE '%K_che%'", "[\"K\\u00fcche\"]", SF_TRUE},
        {"sql:LOWER(.a) CONTAINS 'küche'", "[\"K\\u00dcCHE\"]", SF_TRUE},
        {"sql:UPPER(.a) CONTAINS 'KÜCHE' AND .a CONTAINS 'Küche'", "[\"K\\u00fcche\"]", SF_TRUE},
        {"sql:.a[*].r CONTAINS 'Küche'", "[{\"r\":[\"\\u00e4\"]},{\"r\":[\"K\\u00fcche\"]}]",
         SF_TRUE},
        {"sql:ANY(LOWER(.a[*]) CONTAINS 'küche')", "[[\"\\u00e4\"],[\"K\\u00fcche\"]]", SF_TRUE},
        {"sql:.a[id:1] CONTAINS 'Küche'", "[{\"id\":1,\"r\":\"K\\u00fcche\"}]", SF_TRUE},
        {"sql:.a[json] CONTAINS 'Küche'", "\"[\\\"K\\\\u00fcche\\\"]\"", SF_TRUE},
        {"sql:.a[] CONTAINS 'Küche'", "{\"r\":[\"K\\u00fcche\"]}", SF_TRUE},
        {"sql:a[*] CONTAINS 'Küche'", "[[\"K\\u00fcche\"]]", SF_TRUE},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_a_search_still_sees_the_text(void) {
    static const struct row rows[] = {
        {"sql:.a CONTAINS 'K\\u00fcche'", "[\"K\\u00fcche\"]", SF_TRUE},
        {"sql:.a CONTAINS '\"db1\"'", "[\"db1\"]", SF_TRUE},
        {"sql:.a CONTAINS '\"db1\"'", "[\"db12\"]", SF_FALSE},
        {"sql:.a CONTAINS '\"Küche\"'", "[\"K\\u00fcche\"]", SF_FALSE},
        {"sql:.a CONTAINS '\"level\":\"error\"'", "{\"msg\":\"saw \\\"level\\\":\\\"error\\\"\"}",
         SF_FALSE},
        /* Strings are decoded once, and texts never. */
        {"sql:.a CONTAINS 'Küche'", "\"[\\\"K\\\\u00fcche\\\"]\"", SF_FALSE},
        {"sql:.a CONTAINS 'Küche'", "[\"K\\\\u00fcche\"]", SF_FALSE},
        {"sql:a CONTAINS 'Küche' OR $payload CONTAINS 'Küche'", "[\"K\\u00fcche\"]", SF_FALSE},
        /* An array does not stand for its elements. */
        {".a=test", "[\"test\"]", SF_FALSE},
        {".a!=none", "{\"code\":5}", SF_TRUE},
        {".a!=[]", "[[]]", SF_TRUE},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_only_an_empty_container_has_length_0(void) {
    static const struct row rows[] = {
        {"sql:LENGTH(.a) > 0", "[]", SF_FALSE},
        {"sql:LENGTH(.a) > 0", "{}", SF_FALSE},
        {"sql:LENGTH(.a) = 0", "[ ]", SF_TRUE},
        {"sql:LENGTH(LOWER(.a)) = 0", "{ }", SF_TRUE},
        {"sql:LENGTH(.a[-1]) = 0 AND ANY(LENGTH(.a[*]) = 0)", "[[1],[]]", SF_TRUE},
        {"sql:LENGTH(.a[json]) = 0", "\"[]\"", SF_TRUE},
        {"sql:LENGTH(.a) > 2", "[]", SF_FALSE},
        {"sql:LENGTH(.a) = 3", "[1]", SF_TRUE},
        {"sql:LENGTH(.a) = 5", "[1,2]", SF_TRUE},
        {"sql:LENGTH(.a) = 2", "\"[]\"", SF_TRUE},
        {"sql:LENGTH(a) = 2", "[]", SF_TRUE},
        {"sql:LENGTH(SPLIT_PART(.a, ',', 1)) = 2", "[]", SF_TRUE},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_an_array_in_a_property_may_follow_white_space(void) {
    static const struct row rows[] = {
        {"sql:a[*] = 'x'", "  [\"x\"] ", SF_TRUE},
        {"sql:a[*] <> 'x'", "\t[\"x\"]", SF_FALSE},
        {"sql:a[*] = ' 5'", " 5", SF_TRUE},
        {"sql:a[*] = 'x'", " {\"a\":\"x\"}", SF_FALSE},
    };
    check_rows(rows, N_ROWS(rows));
}

/* ---- one message, many filters ----------------------------------------------------------------------------------- */

static struct sf_filter *compile(struct sf_schema *schema, const char *text) {
    struct sf_filter *filter = NULL;
    REQUIRE(sf_compile(schema, NULL, text, strlen(text), &filter, NULL) == SF_OK, "%s", text);
    return filter;
}

static bool index_excludes(const struct sf_filter *filter, struct sf_message *message) {
    const struct sf_guard guard = sf_filter_index_guard(filter, 0);
    uint64_t orders[48]; /* some texts do not fit */
    size_t n = 0;
    if (!guard.is_for_index) {
        return engine_ask_guards(filter, message) != SF_TRUE;
    }
    if (sf_message_keys(message, guard.key_id, N_ROWS(orders), orders, &n) !=
        SF_IF_EXCLUDED_FALSE) {
        return false;
    }
    const uint64_t *wanted;
    REQUIRE(sf_guard_values(&guard, &wanted) == 1, "a search needs one piece");
    while (n > 0 && orders[n - 1] != *wanted) {
        n--;
    }
    return n == 0;
}

#define PICK(list) (list)[test_random(&random) % N_ROWS(list)]

/* Each payload takes the memory of the one before, so a text that was remembered too long gives a wrong result. */
static void test_the_index_and_shared_texts_agree_with_a_single_filter(void) {
    static const char *const searches[] = {
        "sql:.a CONTAINS 'ü'",        "sql:.a CONTAINS 'a/'",  "sql:LOWER(.a) CONTAINS 'aü'",
        "sql:UPPER(.a) LIKE '%Ü_A%'", "sql:.a LIKE '[%üa%'",   "sql:.a LIKE '%ü%]]'",
        "sql:.a[0] CONTAINS 'ü'",     "sql:.a CONTAINS 'u00'", "sql:.a CONTAINS 'ü\"'",
        "sql:.a[*] CONTAINS '/ü'",
    };
    static const char *const forms[] = {"[\"%s%s\",\"%s\"]", "[[\"%s%s%s\"]]", "{\"%s\":\"%s%s\"}",
                                        "[[\"%s\"],[\"%s%s\"]]", "\"%s%s%s\""};
    static const char *const pieces[] = {"a", "A",   "ü",    "\\u00fc", "\\u00DC",
                                         "/", "\\/", "\\\"", "\\\\",    ""};
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *filters[N_ROWS(searches)];
    for (size_t i = 0; i < N_ROWS(searches); i++) {
        filters[i] = compile(schema, searches[i]);
    }
    struct sf_message *message = sf_message_new(schema);
    uint64_t random = 1;
    size_t n_excluded = 0;
    for (int round = 0; round < 300; round++) {
        char json[64] = "";
        for (const char *at = PICK(forms); *at != '\0'; at += *at == '%' ? 2 : 1) {
            strncat(json, *at == '%' ? PICK(pieces) : at, *at == '%' ? 8 : 1);
        }
        char payload[80];
        const int bytes = snprintf(payload, sizeof payload, "{\"a\":%s}", json);
        REQUIRE(sf_message_reset(message) == SF_OK, "out of memory");
        (void)sf_message_set_payload(message, payload, (size_t)bytes);
        for (size_t i = 0; i < N_ROWS(searches); i++) {
            const enum sf_truth truth = evaluate(searches[i], json);
            const bool is_excluded = index_excludes(filters[i], message);
            n_excluded += is_excluded;
            CHECK(!is_excluded || truth != SF_TRUE, "the index loses %s for %s", json, searches[i]);
            CHECK(sf_eval(filters[i], message) == truth, "%s for %s", searches[i], json);
        }
    }
    CHECK(n_excluded > 1000, "the index has excluded only %zu", n_excluded);
    sf_message_free(message);
    for (size_t i = 0; i < N_ROWS(searches); i++) {
        sf_filter_unref(filters[i]);
    }
    sf_schema_free(schema);
}

/* Together, these searches need more copies of the payload than a message keeps. */
static void test_searches_at_many_levels_of_a_long_payload(void) {
    enum { N_LEVELS = 12, PADDING = 100000 };
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *filters[N_LEVELS];
    char *payload = malloc(PADDING + 200);
    REQUIRE(payload != NULL, "out of memory");
    char *end = payload;
    for (int i = 0; i < N_LEVELS; i++) {
        char text[80];
        snprintf(text, sizeof text, "sql:%.*s CONTAINS 'Küche'", 2 * (i + 1),
                 ".a.a.a.a.a.a.a.a.a.a.a.a");
        filters[i] = compile(schema, text);
        end = stpcpy(end, "{\"a\":");
    }
    end += sprintf(end, "[\"%*sK\\u00fcche\"]%.*s", PADDING, "", N_LEVELS, "}}}}}}}}}}}}");
    struct sf_message *message = sf_message_new(schema);
    (void)sf_message_set_payload(message, payload, (size_t)(end - payload));
    for (int i = 0; i < 2 * N_LEVELS; i++) {
        CHECK(sf_eval(filters[i % N_LEVELS], message) == SF_TRUE, "search %d", i);
    }
    sf_message_free(message);
    for (int i = 0; i < N_LEVELS; i++) {
        sf_filter_unref(filters[i]);
    }
    sf_schema_free(schema);
    free(payload);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_search_sees_decoded_strings),
        TEST(test_a_search_still_sees_the_text),
        TEST(test_only_an_empty_container_has_length_0),
        TEST(test_an_array_in_a_property_may_follow_white_space),
        TEST(test_the_index_and_shared_texts_agree_with_a_single_filter),
        TEST(test_searches_at_many_levels_of_a_long_payload),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
