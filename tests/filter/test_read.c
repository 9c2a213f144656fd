/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Reading the values of fields instead of comparing them. */
#include <stdio.h>
#include <string.h>

#include "tests/support/fixture.h"
#include "tests/support/runner.h"

static const char *const names[] = {
    [SF_CONTENT_MISSING] = "missing",       [SF_CONTENT_TEXT] = "text",
    [SF_CONTENT_NUMBER] = "number",         [SF_CONTENT_NULL] = "null",
    [SF_CONTENT_UNREADABLE] = "unreadable",
};

static void check_read(const char *what, enum sf_content actual, const char *text, size_t bytes,
                       enum sf_content expected, const char *expected_text) {
    bool is_same = expected_text == NULL ? text == NULL
                                         : text != NULL && bytes == strlen(expected_text) &&
                                               memcmp(text, expected_text, bytes) == 0;
    CHECK(actual == expected && is_same, "%s: %s '%.*s', expected %s '%s'", what, names[actual],
          (int)bytes, text == NULL ? "" : text, names[expected],
          expected_text == NULL ? "(none)" : expected_text);
}

/* "json" is NULL where there is none. */
static void test_values(void) {
    static const char payload[] = "{\"a\" : {\"b\": [1, \"x\\u0041\"]}, \"t\":21.50, \"on\":true, "
                                  "\"n\":null, \"s\":\"\", \"t\":22.50}";
    static const struct {
        const char *field;
        enum sf_content content;
        const char *text;
        const char *json;
    } rows[] = {
        {".t", SF_CONTENT_NUMBER, "22.50", "22.50"},
        {".on", SF_CONTENT_TEXT, "true", "true"},
        {".a.b[1]", SF_CONTENT_TEXT, "xA", "\"x\\u0041\""},
        {".a.b", SF_CONTENT_TEXT, "[1, \"x\\u0041\"]", "[1, \"x\\u0041\"]"},
        {".s", SF_CONTENT_TEXT, "", "\"\""},
        {".n", SF_CONTENT_NULL, "null", "null"},
        {".missing", SF_CONTENT_MISSING, "", NULL},
        {"$payload", SF_CONTENT_TEXT, payload, NULL},
        {"room", SF_CONTENT_TEXT, "last", NULL},
        {"other", SF_CONTENT_MISSING, "", NULL},
    };
    open_fixture();
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char expression[64];
        snprintf(expression, sizeof expression, "sql:%s IS NULL", rows[i].field);
        const struct sf_filter *filter = compile(expression);
        uint32_t field = sf_filter_field(filter, 0);
        CHECK(field != SF_NO_FIELD && sf_filter_field(filter, 1) == SF_NO_FIELD, "%s",
              rows[i].field);
        reset();
        sf_message_add(fixture.message, "room", 4, "first", 5);
        sf_message_add(fixture.message, "room", 4, "last", 4);
        sf_message_set_payload(fixture.message, payload, sizeof payload - 1);
        const char *text = NULL;
        size_t bytes = 0;
        enum sf_content content = sf_read_text(fixture.message, field, &text, &bytes);
        check_read(rows[i].field, content, text, bytes, rows[i].content, rows[i].text);
        content = sf_read_json(fixture.message, field, &text, &bytes);
        check_read(rows[i].field, content, text, bytes, rows[i].content, rows[i].json);
    }
}

static void test_fields_have_the_order_of_the_text(void) {
    open_fixture();
    const struct sf_filter *filter = compile("sql:LOWER(b) = 'x' OR .a > 5 OR b = 'y' OR c = 'z'");
    reset();
    sf_message_add(fixture.message, "b", 1, "B", 1);
    sf_message_add(fixture.message, "c", 1, "C", 1);
    sf_message_set_payload(fixture.message, "{\"a\":1}", 7);
    static const char *const expected[] = {"B", "1", "C"};
    for (size_t i = 0; i < N_ROWS(expected); i++) {
        const char *text = NULL;
        size_t bytes = 0;
        (void)sf_read_text(fixture.message, sf_filter_field(filter, i), &text, &bytes);
        CHECK(bytes == 1 && text[0] == expected[i][0], "field %zu is '%.*s'", i, (int)bytes, text);
    }
    CHECK(sf_filter_field(filter, 3) == SF_NO_FIELD, "%s", "functions are not fields");
}

static void test_unreadable_is_not_missing(void) {
    open_fixture();
    uint32_t field = sf_filter_field(compile("sql:.a IS NULL"), 0);
    static const struct {
        const char *payload;
        enum sf_content content;
    } rows[] = {{"{\"a\":1,}", SF_CONTENT_UNREADABLE}, {"{}", SF_CONTENT_MISSING}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        reset();
        sf_message_set_payload(fixture.message, rows[i].payload, strlen(rows[i].payload));
        const char *text = NULL;
        size_t bytes = 0;
        enum sf_content content = sf_read_text(fixture.message, field, &text, &bytes);
        check_read(rows[i].payload, content, text, bytes, rows[i].content, "");
        content = sf_read_json(fixture.message, field, &text, &bytes);
        check_read(rows[i].payload, content, text, bytes, rows[i].content, NULL);
    }
    compile("sql:other IS NULL"); /* the message was bound for fewer fields */
    const char *text = NULL;
    size_t bytes = 0;
    enum sf_content content = sf_read_text(fixture.message, field, &text, &bytes);
    check_read("not bound", content, text, bytes, SF_CONTENT_UNREADABLE, "");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_values),
        TEST(test_fields_have_the_order_of_the_text),
        TEST(test_unreadable_is_not_missing),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
