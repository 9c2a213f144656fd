/* SPDX-License-Identifier: BSD-3-Clause
 *
 * LOWER and UPPER beyond ASCII. */
#include <locale.h>
#include <string.h>

#include "tests/support/rows.h"
#include "tests/support/runner.h"

/* clang-format off */
#define T ROW_TRUE
#define F ROW_FALSE

static void test_letters_of_all_alphabets_are_converted(void) {
    static const struct row rows[] = {
        {"sql:LOWER(s) CONTAINS 'überweisung'", T, {"s", "Re: Überweisung"}},
        {"sql:UPPER(s) = 'ОШИБКА'", T, {"s", "Ошибка"}},
        {"sql:LOWER(s) = 'λάθος'", T, {"s", "ΛΆΘΟΣ"}},
        {"sql:UPPER(s) = 'ΛΆΘΟΣ'", T, {"s", "λάθος"}},
        {"sql:LOWER(s) = 'việt'", T, {"s", "VIỆT"}},
        {"sql:LOWER(s) = 'é'", F, {"s", "E"}},
        /* letters that cross the eighth byte */
        {"sql:LOWER(s) = 'abcdefgя'", T, {"s", "ABCDEFGЯ"}},
        {"sql:LOWER(s) IN ('x', 'abcdefgệ')", T, {"s", "ABCDEFGỆ"}},
        {"sql:LOWER(s) IN ('x', 'abcdefg𐐨z')", T, {"s", "ABCDEFG𐐀Z"}},
        {"sql:LOWER(s) ENDSWITH 'ö'", T, {"s", "\xC3" "Ö"}},
    };
    rows_check(NULL, rows, N_ROWS(rows));
}

static void test_a_letter_keeps_its_length(void) {
    static const struct row rows[] = {
        {"sql:LOWER(s) = 'k'", F, {"s", "\u212A"}}, /* the Kelvin sign */
        {"sql:LOWER(s) = 'i'", F, {"s", "İ"}},
        {"sql:UPPER(s) = 'I'", F, {"s", "ı"}},
        {"sql:UPPER(s) = 'STRAßE'", T, {"s", "Straße"}},
        {"sql:UPPER(s) = 'STRASSE'", F, {"s", "Straße"}},
    };
    rows_check(NULL, rows, N_ROWS(rows));
}

static void test_a_string_beside_the_function_is_converted_too(void) {
    static const struct row rows[] = {
        {"sql:LOWER(s) = 'Österreich'", T, {"s", "Österreich"}},
        {"sql:'Österreich' = LOWER(s)", T, {"s", "österreich"}},
        {"sql:LOWER(s) <> 'Örebro'", F, {"s", "ÖREBRO"}},
        {"sql:LOWER(s) IS DISTINCT FROM 'Örebro'", F, {"s", "Örebro"}},
        {"sql:LOWER(s) IN ('x', 'Österreich')", T, {"s", "Österreich"}},
        {"sql:LOWER(s) LIKE 'Öst_rr%'", T, {"s", "Österreich"}},
        {"sql:LOWER(s) LIKE 'ÄÖstä%' ESCAPE 'Ä'", T, {"s", "ÖstÄrreich"}},
        {"sql:LOWER(s) CONTAINS 'Öst'", T, {"s", "Österreich"}},
        {"sql:LOWER(s) STARTSWITH 'Ö'", T, {"s", "Österreich"}},
        {"sql:LOWER(s) ENDSWITH 'Österreich'", T, {"s", "Österreich"}},
        {"sql:UPPER(s) = 'KöLN'", T, {"s", "köln"}},
        {"sql:LOWER(s) = 'ON'", F, {"s", "ON"}},
        {"sql:LOWER(s) = 'x' OR s = 'Ö'", F, {"s", "ö"}},
    };
    rows_check(NULL, rows, N_ROWS(rows));
}

static void test_beside_a_field_only_ascii_is_converted(void) {
    static const struct row rows[] = {
        {"sql:LOWER(s) = t", T, {"s", "ÖSTERREICH", "t", "Österreich"}},
        {"sql:LOWER(s) = t", F, {"s", "Örjan", "t", "örjan"}},
        {"sql:UPPER(s) IS DISTINCT FROM UPPER(t)", T, {"s", "Örjan", "t", "örjan"}},
        {"sql:LOWER(s) = 'örjan' AND LOWER(s) <> t", T, {"s", "Örjan", "t", "örjan"}},
    };
    rows_check(NULL, rows, N_ROWS(rows));
}
/* clang-format on */

static bool is_allowed(struct sf_schema *schema, const struct sf_filter *rule, const char *name) {
    struct sf_message *message = sf_message_new(schema);
    sf_message_add(message, "owner", strlen("owner"), "ÖRJAN", strlen("ÖRJAN"));
    sf_message_set_username(message, name, strlen(name));
    sf_message_set_clientid(message, name, strlen(name));
    const enum sf_truth truth = sf_eval(rule, message);
    sf_message_free(message);
    return truth == SF_TRUE;
}

static void test_one_user_cannot_pass_for_another(void) {
    static const char *const rules[] = {
        "LOWER(owner) = $username",        "owner = UPPER($clientid)",
        "LOWER(owner) = LOWER($username)", "UPPER($username) = 'ÖRJAN'",
        "UPPER($clientid) STARTSWITH 'Ö'",
    };
    struct sf_options options = SF_OPTIONS_INIT;
    options.is_rule = true;
    for (size_t i = 0; i < N_ROWS(rules); i++) {
        struct sf_schema *schema = sf_schema_new();
        struct sf_filter *rule = NULL;
        REQUIRE(sf_compile(schema, &options, rules[i], strlen(rules[i]), &rule, NULL) == SF_OK,
                "%s", rules[i]);
        CHECK(is_allowed(schema, rule, "Örjan"), "%s", rules[i]);
        CHECK(!is_allowed(schema, rule, "örjan"), "%s", rules[i]);
        sf_filter_unref(rule);
        sf_schema_free(schema);
    }
}

/* Saved subscriptions, and UNSUBSCRIBE, find a filter by this text. */
static void test_the_canonical_text_stays_as_written(void) {
    static const char text[] = "sql:LOWER(a) = 'Ö' AND UPPER(a) LIKE 'ö%' AND LOWER(a) = UPPER(b)";
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *filter = NULL;
    REQUIRE(sf_compile(schema, NULL, text, strlen(text), &filter, NULL) == SF_OK, "%s", text);
    CHECK(strcmp(sf_filter_text(filter, NULL), text) == 0, "%s", sf_filter_text(filter, NULL));
    CHECK(strcmp(setlocale(LC_ALL, NULL), "C") == 0, "%s", "the program's locale has changed");
    sf_filter_unref(filter);
    sf_schema_free(schema);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_letters_of_all_alphabets_are_converted),
        TEST(test_a_letter_keeps_its_length),
        TEST(test_a_string_beside_the_function_is_converted_too),
        TEST(test_beside_a_field_only_ascii_is_converted),
        TEST(test_one_user_cannot_pass_for_another),
        TEST(test_the_canonical_text_stays_as_written),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
