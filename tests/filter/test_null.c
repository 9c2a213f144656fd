/* SPDX-License-Identifier: BSD-3-Clause
 *
 * IS [NOT] DISTINCT FROM and EXISTS, which give an answer for null and for missing fields. */
#include <stdio.h>
#include <string.h>

#include "tests/support/rows.h"
#include "tests/support/runner.h"

struct payload_row {
    const char *condition;
    const char *payload;
    enum row_answer expected;
};

/* Each message also has these User Properties. */
static const char *const pairs[] = {"p", "5", "exists", "1", "distinct", "2", "from", "2", NULL};

/* Check each condition alone and under NOT. */
static void check_rows(const struct payload_row *rows, size_t n_rows) {
    struct engine_properties storage;
    struct ref_message message = engine_message(pairs, &storage);
    for (const struct payload_row *row = rows; row < rows + n_rows; row++) {
        message.payload = (struct ref_text){row->payload, strlen(row->payload)};
        const enum row_answer opposite = row->expected == ROW_TRUE    ? ROW_FALSE
                                         : row->expected == ROW_FALSE ? ROW_TRUE
                                                                      : row->expected;
        for (int has_not = 0; has_not <= 1; has_not++) {
            char text[256];
            snprintf(text, sizeof text, has_not ? "sql:NOT %s" : "sql:%s", row->condition);
            rows_check_one(NULL, (struct ref_text){text, strlen(text)}, &message,
                           has_not ? opposite : row->expected);
        }
    }
}

/* clang-format off */
#define T ROW_TRUE
#define F ROW_FALSE
#define U ROW_UNKNOWN

static void test_a_change_to_or_from_null_is_distinct(void) {
    static const struct payload_row rows[] = {
        {".old IS DISTINCT FROM .new", "{\"old\":1,\"new\":2}", T},
        {".old IS DISTINCT FROM .new", "{\"old\":null,\"new\":2}", T},
        {".old IS DISTINCT FROM .new", "{\"old\":1}", T},
        {".old IS DISTINCT FROM .new", "{\"old\":\"null\",\"new\":null}", T},
        {".old IS DISTINCT FROM .new", "{\"old\":1,\"new\":1.0}", F},
        {".old IS DISTINCT FROM .new", "{\"old\":null}", F},
        {".old IS DISTINCT FROM .new", "ON", F},
        {".old IS DISTINCT FROM .new", "{\"old\":1,\"new\":", U},
        {".old is not distinct from .new", "{\"old\":null}", T},
        {".old IS NOT DISTINCT FROM .new", "{\"new\":0}", F},
        {".old IS NOT DISTINCT FROM .new", "{\"old\":1,\"new\":", U},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_distinct_takes_the_operands_of_equality(void) {
    static const struct payload_row rows[] = {
        {".s IS DISTINCT FROM 'ok'", "{}", T}, {"'ok' IS DISTINCT FROM .s", "{\"s\":\"ok\"}", F},
        {".s IS DISTINCT FROM 'ok'", "{\"s\":", U},
        {".n IS DISTINCT FROM -5", "{\"n\":\"-5.0\"}", F}, {".n IS DISTINCT FROM 5", "{\"n\":\"none\"}", T},
        {".n IS DISTINCT FROM 5", "{\"n\":", U},
        {".on IS DISTINCT FROM TRUE", "{\"on\":true}", F}, {".on IS DISTINCT FROM TRUE", "{\"on\":null}", T},
        {".on IS DISTINCT FROM FALSE", "{\"on\":\"maybe\"}", T},
        {".a IS DISTINCT FROM NULL", "{\"a\":null}", F}, {"NULL IS DISTINCT FROM .a", "{\"a\":0}", T},
        {"NULL IS DISTINCT FROM NULL", "", F},
        {".a * 2 IS DISTINCT FROM .b * 2", "{}", F}, {".a * 2 IS DISTINCT FROM .b", "{\"a\":2,\"b\":4}", F},
        {".a * 2 IS DISTINCT FROM .b", "{\"b\":\"none\"}", T},
        {"LOWER(.s) IS DISTINCT FROM 'on'", "{\"s\":\"ON\"}", F},
        {"[0] IS DISTINCT FROM [1]", "[null]", F},
        {"p IS DISTINCT FROM q", "{", T}, {"q IS DISTINCT FROM r", "{", F},
        {"ANY(.c[*].old IS DISTINCT FROM .c[*].new)", "{\"c\":[{\"old\":1,\"new\":1},{\"new\":1}]}", T},
        {"ANY(.c[*].old IS DISTINCT FROM .c[*].new)", "{\"c\":[{\"old\":1,\"new\":1},{\"old\":null}]}", F},
        {"ANY(.c[*] IS NOT DISTINCT FROM NULL)", "{\"c\":[1,null]}", T},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_exists_tells_null_from_missing(void) {
    static const struct payload_row rows[] = {
        {"EXISTS(.a)", "{\"a\":null}", T}, {"exists (.a)", "{\"a\":0}", T}, {"EXISTS(.a)", "{\"b\":null}", F},
        {"EXISTS(.a)", "ON", F}, {"EXISTS(.a)", "{\"a\":null", U},
        {"EXISTS(.a.b)", "{\"a\":{\"b\":null}}", T}, {"EXISTS(.a.b)", "{\"a\":null}", F},
        {"EXISTS(.a.b)", "{\"a\":{\"b\":null},\"a\":{}}", F},
        {"EXISTS([1])", "[0,null]", T}, {"EXISTS([2])", "[0,null]", F},
        {"EXISTS([-1])", "[0,null]", T}, {"EXISTS([-3])", "[null,null]", F},
        {"EXISTS(.e[n:'t'].v)", "{\"e\":[{\"n\":\"t\",\"v\":null}]}", T},
        {"EXISTS(.e[n:'t'].v)", "{\"e\":[{\"n\":\"t\"},{\"n\":\"u\",\"v\":null}]}", F},
        {"EXISTS(.e[n:'t'].v)", "{\"e\":[{\"n\":\"t\",\"v\":null},{\"n\":\"t\"}]}", F},
        {"EXISTS(p)", "{", T}, {"EXISTS(q)", "{", F}, {"EXISTS($content_type)", "", F},
        {"EXISTS($payload)", "null", T}, {"EXISTS(.a) = FALSE", "{}", T},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_the_new_words_are_still_names(void) {
    static const struct payload_row rows[] = {
        {"exists = 1", "", T}, {"EXISTS(exists)", "", T}, {"distinct IS NULL", "", F},
        {"distinct IS DISTINCT FROM from", "", F}, {"from IS DISTINCT FROM exists", "", T},
    };
    check_rows(rows, N_ROWS(rows));
}

static void test_what_is_refused(void) {
    static const struct payload_row rows[] = {
        {".a IS DISTINCT .b", "", ROW_BAD}, {".a IS DISTINCT FROM", "", ROW_BAD},
        {"(.a > 1) IS DISTINCT FROM TRUE", "", ROW_BAD}, {"'1' IS DISTINCT FROM 1", "", ROW_BAD},
        {".a IS DISTINCT FROM ok", "", ROW_BAD},
        {".a[*] IS DISTINCT FROM 1", "", ROW_BAD}, {"p[*] IS DISTINCT FROM 1", "", ROW_BAD},
        {"EXISTS()", "", ROW_BAD}, {"EXISTS(.a", "", ROW_BAD}, {"EXISTS(.a > 1)", "", ROW_BAD},
        {"EXISTS('a')", "", ROW_BAD}, {"EXISTS(.a[*])", "", ROW_BAD},
    };
    check_rows(rows, N_ROWS(rows));
}
/* clang-format on */

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_change_to_or_from_null_is_distinct),
        TEST(test_distinct_takes_the_operands_of_equality),
        TEST(test_exists_tells_null_from_missing),
        TEST(test_the_new_words_are_still_names),
        TEST(test_what_is_refused),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
