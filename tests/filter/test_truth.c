/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The truth tables of LANGUAGE, alone and under NOT. Combinations are covered by the random expressions of
 * test_differential.c. */
#include <stdio.h>
#include <string.h>

#include "tests/support/rows.h"
#include "tests/support/runner.h"

struct truth_row {
    const char *expr;
    enum sf_truth value;
};

static void check_table(const struct truth_row *rows, size_t n_rows, const char *const *pairs) {
    static const enum sf_truth negated[] = {
        [SF_FALSE] = SF_TRUE, [SF_TRUE] = SF_FALSE, [SF_UNKNOWN] = SF_UNKNOWN};
    struct engine_properties storage;
    struct ref_message message = engine_message(pairs, &storage);
    for (size_t i = 0; i < n_rows; i++) {
        for (int has_not = 0; has_not <= 1; has_not++) {
            char text[256];
            int bytes =
                snprintf(text, sizeof text, has_not ? "sql:NOT (%s)" : "sql:%s", rows[i].expr);
            enum sf_truth expected = has_not ? negated[rows[i].value] : rows[i].value;
            rows_check_one(NULL, (struct ref_text){text, (size_t)bytes}, &message,
                           (enum row_answer)expected);
        }
    }
}

/* clang-format off */
#define T SF_TRUE
#define F SF_FALSE
#define U SF_UNKNOWN

static const struct truth_row missing_rows[] = {
    {"a = 5", U}, {"a <> 5", U}, {"a = 'x'", U}, {"a <> 'x'", U}, {"a != 5", U}, {"5 = a", U}, {"'x' <> a", U},
    {"a > 5", U}, {"a < 5", U}, {"a >= 5", U}, {"a <= 5", U}, {"5 < a", U},
    {"a BETWEEN 1 AND 5", U}, {"a NOT BETWEEN 1 AND 5", U},
    {"a IN ('x')", U}, {"a NOT IN ('x')", U}, {"a IN (5)", U}, {"a NOT IN (5, 'x')", U},
    {"a LIKE 'x%'", U}, {"a NOT LIKE 'x%'", U}, {"a LIKE '%'", U}, {"a LIKE ''", U},
    {"a CONTAINS 'x'", U}, {"a NOT CONTAINS 'x'", U}, {"a CONTAINS ''", U},
    {"a STARTSWITH 'x'", U}, {"a NOT STARTSWITH ''", U}, {"a ENDSWITH ''", U}, {"a NOT ENDSWITH 'x'", U},
    {"5 BETWEEN 9 AND a", F}, {"5 NOT BETWEEN 9 AND a", T}, {"5 BETWEEN 1 AND a", U}, {"5 BETWEEN a AND 1", F},
    {"a IS NULL", T}, {"a IS NOT NULL", F},
    {"a", U}, {"a = TRUE", U}, {"a <> TRUE", U}, {"a = FALSE", U}, {"NOT a", U},
    {"a + 1 = 2", U}, {"-a = 2", U}, {"a * 0 = 0", U},
    {"a = b", U}, {"a <> b", U}, {"b = a", U}, {"a < b", U}, {"a = a", U}, {"a <> a", U},
    {"(a = 5) IS NULL", T}, {"(a = 5) IS NOT NULL", F}, {"a + 1 IS NULL", T}, {"a + 1 IS NOT NULL", F},
    {"(a = b) IS NULL", T}, {"(NOT a) IS NULL", T}, {"(a IS NULL) IS NULL", F},
    {"a <> 5 OR a IS NULL", T}, {"a <> 5 OR (a = 5) IS NULL", T},
};

static void test_truth_of_a_missing_property(void) {
    static const char *const b_missing[] = {"t", "true", "f", "false", NULL};
    static const char *const b_present[] = {"t", "true", "f", "false", "b", "7", NULL};
    check_table(missing_rows, N_ROWS(missing_rows), b_missing);
    check_table(missing_rows, N_ROWS(missing_rows), b_present);
}

static void test_truth_of_a_text_that_is_not_a_number(void) {
    static const struct truth_row rows[] = {
        {"a = 5", U}, {"a <> 5", U}, {"a > 5", U}, {"a IN (5)", U}, {"a NOT IN (5)", U}, {"5 = a", U}, {"5 >= a", U},
        {"a BETWEEN 1 AND 5", U}, {"a NOT BETWEEN 1 AND 5", U}, {"5 BETWEEN 9 AND a", F},
        {"a IN (5, 'abc')", T}, {"a IN ('abc', 5)", T}, {"a NOT IN (5, 'abc')", F},
        {"a NOT IN (5, 'x')", U}, {"a IN (5, 'x')", U}, {"a IN ('x', 'y')", F}, {"a NOT IN ('x', 'y')", T},
        {"a <> '5'", T}, {"a = '5'", F}, {"a NOT IN ('5')", T}, {"a IN ('5')", F},
        {"a", U}, {"a = TRUE", U}, {"a <> TRUE", U}, {"a = FALSE", U}, {"NOT a", U},
        {"a IS NULL", F}, {"a IS NOT NULL", T}, {"(a > 5) IS NOT NULL", F}, {"(a > 5) IS NULL", T},
        {"a + 1 IS NULL", T}, {"a + 1 = 2", U},
        {"a LIKE 'a%'", T}, {"a NOT LIKE 'a%'", F}, {"a CONTAINS 'b'", T}, {"a CONTAINS ''", T},
        {"a = 'abc'", T}, {"a <> 'abc'", F}, {"a = b", U}, {"a = t", F}, {"a <> t", T}, {"a < t", U},
        {"a <> 5 OR a IS NULL", U}, {"a <> 5 OR (a = 5) IS NULL", T},
    };
    static const char *const pairs[] = {"a", "abc", "t", "true", "f", "false", NULL};
    check_table(rows, N_ROWS(rows), pairs);
}

static void test_truth_of_a_number(void) {
    static const struct truth_row rows[] = {
        {"a = 5", T}, {"a <> 5", F}, {"a > 5", F}, {"a >= 5", T}, {"a = '5'", T}, {"a = '5.0'", F},
        {"a IN (5)", T}, {"a IN (6, 'x')", F}, {"a NOT IN (6, 'x')", T}, {"a BETWEEN 1 AND 5", T},
        {"a BETWEEN 6 AND b", F}, {"a BETWEEN 1 AND b", U}, {"a", U}, {"a = TRUE", U}, {"a = t", F}, {"a + t = 1", U},
        {"a IS NULL", F}, {"(a = 5) IS NULL", F}, {"(a = b) IS NULL", T}, {"a / 0 = 1", U}, {"a / 0 IS NULL", T},
    };
    static const char *const pairs[] = {"a", "5", "t", "true", "f", "false", NULL};
    check_table(rows, N_ROWS(rows), pairs);
}
/* clang-format on */

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_truth_of_a_missing_property),
        TEST(test_truth_of_a_text_that_is_not_a_number),
        TEST(test_truth_of_a_number),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
