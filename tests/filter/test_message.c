/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Messages: properties, attributes, the limit of properties, using a message again, and what happens when filters
 * change after it was bound. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/eval/message.h"
#include "tests/support/engine.h"
#include "tests/support/fixture.h"
#include "tests/support/runner.h"

static bool add(const char *name, const char *value) {
    return sf_message_add(fixture.message, name, strlen(name), value, strlen(value));
}

static void check(const struct sf_filter *filter, enum sf_truth expected) {
    enum sf_truth truth = SF_FALSE;
    const char *wrong = engine_check_truth(filter, fixture.message, &truth);
    CHECK(wrong == NULL && truth == expected, "%s: %s, expected %s: %s",
          sf_filter_text(filter, NULL), engine_truth_name(truth), engine_truth_name(expected),
          wrong == NULL ? "" : wrong);
}

/* in kv and tag, false and unknown mean the same */
static void check_no(const struct sf_filter *filter) {
    enum sf_truth truth = SF_TRUE;
    const char *wrong = engine_check_truth(filter, fixture.message, &truth);
    CHECK(wrong == NULL && truth != SF_TRUE, "%s: %s", sf_filter_text(filter, NULL),
          engine_truth_name(truth));
}

static void test_add_tells_which_names_are_read(void) {
    open_fixture();
    reset();
    CHECK(!add("a", "1"), "%s", "no filter reads anything yet");
    compile("a=1&b>2");
    compile("sql:c IS NULL AND \"d e\" = $topic AND LENGTH(f) > 1");
    compile("tag:X");
    reset();
    static const struct {
        const char *name;
        bool is_read;
    } rows[] = {{"a", true},  {"b", true},      {"c", true},       {"d e", true}, {"TAGS", true},
                {"f", true},  {"A", false},     {"tags", false},   {"", false},   {"aa", false},
                {"d", false}, {"topic", false}, {"$topic", false}, {"a ", false}, {"TAGSX", false}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const char *name = rows[i].name;
        CHECK(add(name, "x") == rows[i].is_read, "%s", name);
        CHECK(sf_schema_reads_property(fixture.schema, name, strlen(name)) == rows[i].is_read, "%s",
              name);
    }
}

static void test_names_and_values_are_lengths_not_strings(void) {
    open_fixture();
    struct sf_filter *filter = compile("sql:a = 'xy'");
    struct sf_filter *prefix = compile("sql:ab = 'xy'");
    reset();
    sf_message_add(fixture.message, "abc", 1, "xyz", 2);
    check(filter, SF_TRUE);
    check(prefix, SF_UNKNOWN);
    reset();
    sf_message_add(fixture.message, "a\0", 2, "xy", 2); /* another name */
    check(filter, SF_UNKNOWN);
    reset();
    sf_message_add(fixture.message, "a", 1, "xy\0", 3);
    check(filter, SF_FALSE);
    reset();
    sf_message_add(fixture.message, "a", 1, "xyz", 0); /* empty, not missing */
    check(filter, SF_FALSE);
    check(prefix, SF_UNKNOWN);
}

static void test_names_are_borrowed_and_values_kept(void) {
    open_fixture();
    struct sf_filter *filter = compile("sql:a = 'x' AND b > 5");
    reset();
    char name[2] = "a";
    char value[2] = "x";
    char number[2] = "7";
    sf_message_add(fixture.message, name, 1, value, 1);
    name[0] = 'b';
    sf_message_add(fixture.message, name, 1, number, 1);
    name[0] = 'z';
    check(filter, SF_TRUE);
}

static void test_reset_forgets_everything(void) {
    open_fixture();
    struct sf_filter *properties = compile("sql:a = 'x' OR b = 'y'");
    struct sf_filter *key_values = compile("a=x");
    struct sf_filter *attributes =
        compile("sql:$topic IS NULL AND $content_type IS NULL AND $response_topic IS NULL AND "
                "$qos IS NULL AND $retain IS NULL AND $payload_bytes IS NULL");
    reset();
    check(properties, SF_UNKNOWN);
    check(attributes, SF_TRUE);
    for (int i = 0; i < 3; i++) {
        add("a", "x");
        sf_message_set_topic(fixture.message, "t", 1);
        sf_message_set_content_type(fixture.message, "c", 1);
        sf_message_set_response_topic(fixture.message, "r", 1);
        sf_message_set_qos(fixture.message, 2);
        sf_message_set_retain(fixture.message, true);
        sf_message_set_payload_bytes(fixture.message, 17);
        check(properties, SF_TRUE);
        check(key_values, SF_TRUE);
        check(attributes, SF_FALSE);
        reset();
        check(properties, SF_UNKNOWN);
        check_no(key_values);
        check(attributes, SF_TRUE);
    }
}

static void test_a_new_message_is_empty(void) {
    open_fixture();
    struct sf_filter *filter = compile("sql:a IS NULL AND $qos IS NULL");
    struct sf_message *message = sf_message_new(fixture.schema);
    REQUIRE(message != NULL, "%s", "memory");
    enum sf_truth truth = sf_eval(filter, message);
    sf_message_free(message);
    CHECK(truth == SF_TRUE, "%s", engine_truth_name(truth));
}

/* A converted number must not be used for the next message. */
static void test_converted_numbers_do_not_outlive_their_message(void) {
    open_fixture();
    struct sf_filter *above = compile("sql:a > 5");
    struct sf_filter *boolean = compile("sql:a = TRUE");
    static const struct {
        const char *value;
        enum sf_truth above, boolean;
    } rows[] = {
        {"6", SF_TRUE, SF_UNKNOWN},        {"4", SF_FALSE, SF_UNKNOWN},
        {"x", SF_UNKNOWN, SF_UNKNOWN},     {"7", SF_TRUE, SF_UNKNOWN},
        {"true", SF_UNKNOWN, SF_TRUE},     {"5.5", SF_TRUE, SF_UNKNOWN},
        {"false", SF_UNKNOWN, SF_FALSE},   {"", SF_UNKNOWN, SF_UNKNOWN},
        {"1e400", SF_UNKNOWN, SF_UNKNOWN}, {"9223372036854775808", SF_TRUE, SF_UNKNOWN},
    };
    char value[32]; /* always at the same address */
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < N_ROWS(rows); i++) {
            reset();
            strcpy(value, rows[i].value);
            add("a", value);
            check(above, rows[i].above);
            check(boolean, rows[i].boolean);
        }
    }
    /* nor for another property with the same name */
    reset();
    add("a", "6");
    check(above, SF_TRUE);
    add("a", "4");
    check(above, SF_FALSE);
    add("a", "x");
    check(above, SF_UNKNOWN);
}

static void test_attributes_can_be_set_again(void) {
    open_fixture();
    struct sf_filter *filter =
        compile("sql:$topic = 'b' AND $qos = 1 AND $payload_bytes > 9 AND NOT $retain");
    reset();
    sf_message_set_topic(fixture.message, "a", 1);
    sf_message_set_qos(fixture.message, 2);
    sf_message_set_payload_bytes(fixture.message, 5);
    sf_message_set_retain(fixture.message, true);
    check(filter, SF_FALSE);
    sf_message_set_topic(fixture.message, "b", 1);
    sf_message_set_qos(fixture.message, 1);
    sf_message_set_payload_bytes(fixture.message, 10);
    sf_message_set_retain(fixture.message, false);
    check(filter, SF_TRUE);
}

static void test_levels_follow_the_topic(void) {
    open_fixture();
    struct sf_filter *filter = compile("sql:$topic[0] = 'b' AND UPPER($topic[-1]) = 'Y'");
    reset();
    check(filter, SF_UNKNOWN);
    sf_message_set_topic(fixture.message, "b/x", 3);
    check(filter, SF_FALSE);
    sf_message_set_topic(fixture.message, "b/x/y", 5);
    check(filter, SF_TRUE);
    sf_message_set_topic(fixture.message, "a/y", 3);
    check(filter, SF_FALSE);
}

/* ---- the limit of properties ----------------------------------------------------------------- */

static void test_more_than_256_properties_match_nothing(void) {
    open_fixture();
    struct sf_filter *all = compile("tag:*");
    struct sf_filter *truth = compile("sql:TRUE");
    struct sf_filter *unknown = compile("sql:a = 1");
    struct sf_filter *missing = compile("sql:a IS NULL");
    struct sf_filter *read = compile("x=1");
    for (int round = 0; round < 2; round++) {
        reset();
        for (int i = 0; i < SF_MAX_PROPERTIES; i++) {
            add(i % 2 == 0 ? "x" : "unread", "1");
        }
        check(all, SF_TRUE);
        check(truth, SF_TRUE);
        check(unknown, SF_UNKNOWN);
        check(missing, SF_TRUE);
        check(read, SF_TRUE);
        for (int i = 0; i < 3; i++) {
            add(round == 0 ? "unread" : "x", "1");
            check(all, SF_FALSE);
            check(truth, SF_FALSE);
            check(unknown, SF_FALSE);
            check(missing, SF_FALSE);
            check(read, SF_FALSE);
        }
    }
    reset();
    check(all, SF_TRUE);
    check(missing, SF_TRUE);
    check_no(read);
}

static void test_thousands_of_properties_match_nothing(void) {
    open_fixture();
    struct sf_filter *filter = compile("a=1");
    reset();
    for (int i = 0; i < 70000; i++) {
        add("a", "1");
    }
    check(filter, SF_FALSE);
    reset();
    add("a", "1");
    check(filter, SF_TRUE);
}

static void test_256_values_of_one_name_are_all_seen(void) {
    open_fixture();
    struct sf_filter *first = compile("a=v0");
    struct sf_filter *middle = compile("a=v100&a=v200");
    struct sf_filter *last = compile("a=v255");
    struct sf_filter *none = compile("a=v256");
    struct sf_filter *sql = compile("sql:a = 'v255'");
    static char values[SF_MAX_PROPERTIES][8];
    reset();
    for (int i = 0; i < SF_MAX_PROPERTIES; i++) {
        snprintf(values[i], sizeof values[i], "v%d", i);
        add("a", values[i]);
    }
    check(first, SF_TRUE);
    check(middle, SF_TRUE);
    check(last, SF_TRUE);
    check_no(none);
    check(sql, SF_TRUE);
}

/* The last ones all round to the same double. */
static const char *const repeated[] = {"x",
                                       "a long text",
                                       "a long test",
                                       "-3",
                                       "5",
                                       "05",
                                       "7",
                                       "5.0",
                                       "6.5",
                                       "-100000000000000000001",
                                       "1e20",
                                       "99999999999999999999",
                                       "100000000000000000000",
                                       "100000000000000000001"};

static void test_the_index_of_repeated_names_changes_no_truth(void) {
    static const char *const starts[] = {"a=", "b=", "a!=", "a<", "b<=", "b>", "a>="};
    enum { N_TEXTS = 3, N_EQUALITIES = 3 };
    uint64_t state = test_seed();
    open_fixture();
    compile("a=1&b=1");
    for (size_t round = 0; round < 5000; round++) {
        const size_t start = round % N_ROWS(starts);
        const size_t first = start < N_EQUALITIES ? 0 : N_TEXTS;
        char text[64];
        snprintf(text, sizeof text, "%s%s", starts[start],
                 repeated[first + test_random(&state) % (N_ROWS(repeated) - first)]);
        struct sf_filter *filter = NULL;
        REQUIRE(sf_compile(fixture.schema, NULL, text, strlen(text), &filter, NULL) == SF_OK, "%s",
                text);
        reset();
        const bool is_full = round % 500 == 0;
        for (size_t n = is_full ? SF_MAX_PROPERTIES : 12; n > 0; n--) {
            add(is_full || test_random(&state) % 2 == 0 ? "a" : "b",
                repeated[test_random(&state) % N_ROWS(repeated)]);
            fixture.message->repeats.n_reads = 0;
            const enum sf_truth of_all_values = sf_eval(filter, fixture.message);
            fixture.message->repeats.n_reads = SF_READS_BEFORE_INDEX;
            CHECK(sf_eval(filter, fixture.message) == of_all_values, "%s in round %zu", text,
                  round);
        }
        sf_filter_unref(filter);
    }
}

static void test_many_clauses_read_few_repeated_values(void) {
    open_fixture();
    const struct sf_filter *filter = compile("a!=1&a!=a long text&a<2&a<-100000000000000000000");
    reset();
    for (size_t i = 0; i < SF_MAX_PROPERTIES; i++) {
        add("a", i == 0 ? "-1e30" : "5");
    }
    for (size_t i = 0; i < 100; i++) {
        check(filter, SF_TRUE);
    }
    const uint32_t n_reads = fixture.message->repeats.n_reads;
    CHECK(n_reads > 0 && n_reads < SF_READS_BEFORE_INDEX + SF_MAX_PROPERTIES, "%u", n_reads);
}

static void test_256_names_are_all_seen(void) {
    open_fixture();
    static char names[SF_MAX_PROPERTIES][8];
    char expr[64];
    for (int i = 0; i < SF_MAX_PROPERTIES; i++) {
        snprintf(names[i], sizeof names[i], "n%d", i);
    }
    struct sf_filter *filters[8];
    for (int i = 0; i < 8; i++) {
        snprintf(expr, sizeof expr, "sql:n%d = 'x' AND n%d = 'x'", i * 32, i * 32 + 31);
        filters[i] = compile(expr);
    }
    reset();
    for (int i = 0; i < SF_MAX_PROPERTIES; i++) {
        CHECK(add(names[i], "x") == (i % 32 == 0 || i % 32 == 31), "%s", names[i]);
    }
    for (int i = 0; i < 8; i++) {
        check(filters[i], SF_TRUE);
    }
}

/* Such a function is calculated once, like any other. */
static void test_functions_without_a_result(void) {
    open_fixture();
    const struct sf_filter *filter = compile("sql:FLOOR(a) IS NULL AND EPOCH(a) IS NULL");
    const size_t bytes = 1 << 20;
    char *text = calloc(1, bytes);
    REQUIRE(text != NULL, "%zu", bytes);
    for (int round = 0; round < 2; round++) {
        reset();
        sf_message_add(fixture.message, "a", 1, text, bytes);
        const uint32_t n_before = fixture.message->n_touched; /* each calculation adds one */
        for (int i = 0; i < 1000; i++) {
            CHECK(sf_eval(filter, fixture.message) == SF_TRUE, "%d", i);
            const uint32_t n_calculations = fixture.message->n_touched - n_before;
            REQUIRE(n_calculations == 2, "%u calculations of two functions", n_calculations);
        }
        reset();
        sf_message_add(fixture.message, "a", 1, "1798617600", 10);
        CHECK(sf_eval(filter, fixture.message) == SF_FALSE, "%s", "the text before counts");
    }
    free(text);
}

/* ---- one payload after the other ------------------------------------------------------------- */

/* Evaluate for a payload that is gone afterwards. */
static enum sf_truth eval(const struct sf_filter *filter, const char *payload) {
    size_t bytes = strlen(payload);
    char *copy = malloc(bytes + 1);
    REQUIRE(copy != NULL, "%s", payload);
    memcpy(copy, payload, bytes);
    enum sf_truth truth = sf_eval_payload(filter, fixture.message, copy, bytes);
    memset(copy, 'x', bytes);
    free(copy);
    return truth;
}

static void test_eval_payload_keeps_nothing(void) {
    open_fixture(); /* the message is older than the filters */
    const struct sf_filter *number = compile(".a>5");
    const struct sf_filter *text = compile("sql:LOWER(.a) = 'x' OR LOWER($payload) = 'on'");
    const struct sf_filter *none = compile("sql:.a IS NULL");
    for (int i = 0; i < 2; i++) {
        CHECK(eval(number, "{\"a\":6}") == SF_TRUE, "%d", i);
        CHECK(eval(number, "{\"a\":5}") == SF_FALSE, "%d", i);
        CHECK(eval(text, "{\"a\":\"X\"}") == SF_TRUE, "%d", i);
        CHECK(eval(text, "{\"a\":\"Y\"}") == SF_FALSE, "%d", i);
        CHECK(eval(text, "On") == SF_TRUE, "%d", i);
        CHECK(eval(none, "{\"a\":1,}") == SF_UNKNOWN, "%d", i);
        CHECK(eval(none, "ON") == SF_TRUE, "%d", i);
        CHECK(eval(number, "") == SF_UNKNOWN, "%d", i);
        check(number, SF_UNKNOWN); /* without a payload */
        compile("sql:b = 'x'");
    }
}

static void test_eval_payload_leaves_the_rest(void) {
    open_fixture();
    const struct sf_filter *filter = compile("sql:.a = 1 AND b = 'x' AND LOWER($topic) = 't'");
    reset();
    add("b", "x");
    sf_message_set_topic(fixture.message, "T", 1);
    CHECK(eval(filter, "{\"a\":1}") == SF_TRUE && eval(filter, "{\"a\":2}") == SF_FALSE &&
              eval(filter, "{\"a\":1}") == SF_TRUE,
          "%s", "the property or the topic is gone");
    sf_message_set_payload(fixture.message, "{\"a\":2}", 7);
    CHECK(sf_eval(filter, fixture.message) == SF_FALSE && eval(filter, "{\"a\":1}") == SF_TRUE,
          "%s", "the payload before counts");
    compile("sql:new = 'x'"); /* what was set was for fewer fields, and cannot be bound again */
    CHECK(eval(filter, "{\"a\":1}") == SF_UNKNOWN, "%s", "the property is lost in silence");
}

static void test_header_has_the_version_of_the_library(void) {
    char version[32];
    snprintf(version, sizeof version, "%d.%d.%d", SF_VERSION_NUMBER / 10000,
             SF_VERSION_NUMBER / 100 % 100, SF_VERSION_NUMBER % 100);
    CHECK(strcmp(version, sf_version()) == 0, "SF_VERSION_NUMBER is %s, the library %s", version,
          sf_version());
}

/* ---- changes of the schema ------------------------------------------------------------------- */

static void test_generation_changes_with_the_names(void) {
    open_fixture();
    uint64_t start = sf_schema_generation(fixture.schema);
    struct sf_filter *a = compile("a=1");
    uint64_t one = sf_schema_generation(fixture.schema);
    CHECK(one != start, "%s", "a came");
    compile("a=2");
    compile("a=1");
    compile("sql:TRUE");
    CHECK(sf_schema_generation(fixture.schema) == one, "%s", "no name came");
    compile("b=1");
    uint64_t two = sf_schema_generation(fixture.schema);
    CHECK(two != one && two != start, "%s", "b came");
    sf_filter_unref(fixture.filters[--fixture.n_filters]);
    uint64_t three = sf_schema_generation(fixture.schema);
    CHECK(three != two && three != one && three != start, "%s",
          "b went: a number never comes back");
    CHECK(sf_schema_names(fixture.schema) == 1, "%zu", sf_schema_names(fixture.schema));
    reset();
    add("a", "1");
    check(a, SF_TRUE);
}

static void test_a_message_follows_the_schema_after_reset(void) {
    open_fixture();
    struct sf_filter *a = compile("sql:a = 'x'");
    reset();
    add("a", "x");
    check(a, SF_TRUE);
    static char exprs[40][32];
    struct sf_filter *more[40];
    for (int i = 0; i < 40; i++) {
        snprintf(exprs[i], sizeof exprs[i], "sql:more%d = 'x'", i);
        more[i] = compile(exprs[i]);
        reset();
        add("a", "x");
        char name[16];
        snprintf(name, sizeof name, "more%d", i);
        CHECK(add(name, "x"), "%s", name);
        check(a, SF_TRUE);
        check(more[i], SF_TRUE);
        if (i > 0) {
            check(more[i - 1], SF_UNKNOWN);
        }
    }
    while (fixture.n_filters > 1) {
        sf_filter_unref(fixture.filters[--fixture.n_filters]);
        reset();
        add("a", "x");
        check(a, SF_TRUE);
    }
    CHECK(!add("more0", "x"), "%s", "nobody reads it any more");
}

static void test_several_messages_of_one_schema(void) {
    open_fixture();
    struct sf_filter *filter = compile("a=1&b=2");
    struct sf_message *messages[5];
    for (size_t i = 0; i < N_ROWS(messages); i++) {
        messages[i] = sf_message_new(fixture.schema);
        REQUIRE(messages[i] != NULL, "%s", "memory");
        REQUIRE(sf_message_reset(messages[i]) == SF_OK, "%s", "memory");
        sf_message_add(messages[i], "a", 1, i % 2 == 0 ? "1" : "2", 1);
        sf_message_add(messages[i], "b", 1, "2", 1);
    }
    for (size_t i = 0; i < N_ROWS(messages); i++) {
        CHECK((sf_eval(filter, messages[i]) == SF_TRUE) == (i % 2 == 0), "%zu", i);
        sf_message_free(messages[i]);
    }
    sf_message_free(NULL);
    sf_filter_unref(NULL);
    sf_schema_free(NULL);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_add_tells_which_names_are_read),
        TEST(test_names_and_values_are_lengths_not_strings),
        TEST(test_names_are_borrowed_and_values_kept),
        TEST(test_reset_forgets_everything),
        TEST(test_a_new_message_is_empty),
        TEST(test_converted_numbers_do_not_outlive_their_message),
        TEST(test_attributes_can_be_set_again),
        TEST(test_levels_follow_the_topic),
        TEST(test_more_than_256_properties_match_nothing),
        TEST(test_thousands_of_properties_match_nothing),
        TEST(test_256_values_of_one_name_are_all_seen),
        TEST(test_the_index_of_repeated_names_changes_no_truth),
        TEST(test_many_clauses_read_few_repeated_values),
        TEST(test_256_names_are_all_seen),
        TEST(test_functions_without_a_result),
        TEST(test_eval_payload_keeps_nothing),
        TEST(test_eval_payload_leaves_the_rest),
        TEST(test_header_has_the_version_of_the_library),
        TEST(test_generation_changes_with_the_names),
        TEST(test_a_message_follows_the_schema_after_reset),
        TEST(test_several_messages_of_one_schema),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
