/* SPDX-License-Identifier: BSD-3-Clause
 *
 * filter/json/json.h by itself: rows of documents, random ones beside jansson, and documents that are made to be slow. */
#include "filter/json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/json/json_numbers.h"
#include "tests/support/reference/json_reference.h"
#include "tests/support/runner.h"

/* ---- what is JSON ----------------------------------------------------------------------------------------------- */

static void test_json_is_what_rfc_8259_says(void) {
    static const struct {
        bool is_json;
        const char *text;
    } rows[] = {
        {true, "0"},
        {true, "-0.0e-00"},
        {true, " \t\r\n1\n"},
        {true, "12345678901234567890.12345678901234567890E+10"},
        {true, "\"\""},
        {true, "\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u00e9\\uD83D\\uDE00\""},
        {true, "\"\x7F\xC2\x80\xF4\x8F\xBF\xBF\""},
        {true, "[]"},
        {true, "{ }"},
        {true, "[ 1 , [ ] , { \"a\" : null } ]"},
        {true, "{\"\":{\"\":true},\"a\":false}"},
        {false, ""},
        {false, " "},
        {false, "01"},
        {false, "-"},
        {false, "-01"},
        {false, "+1"},
        {false, ".5"},
        {false, "5."},
        {false, "5.e1"},
        {false, "1e"},
        {false, "1e+"},
        {false, "1.2.3"},
        {false, "0x1"},
        {true, "NaN"},
        {true, "{\"a\":NaN,\"b\":[Infinity,-Infinity,{\"a\":NaN}]}"},
        {true, "[nan,-nan,NAN,inf,+Inf,-INF,infinity,ovf]"},
        {false, "[nano]"},
        {false, "[nan(ind)]"},
        {false, "[-null]"},
        {false, "[+1]"},
        {false, "ovf"},
        {false, "-NaN"},
        {false, "+Infinity"},
        {false, "nan"},
        {false, "Inf"},
        {false, "NaN0"},
        {false, "{NaN:1}"},
        {false, "True"},
        {false, "nul"},
        {false, "nulll"},
        {false, "true false"},
        {false, "1,2"},
        {false, "\""},
        {false, "\"a"},
        {false, "'a'"},
        {false, "\"\\a\""},
        {false, "\"\\u12G4\""},
        {false, "\"\\u12\""},
        {false, "\"\\"},
        {false, "\"\t\""},
        {false, "\"\x1F\""},
        /* strings that are not UTF-8, and a quote or escape after an incomplete character */
        {true, "\"\xC0\x80\""},
        {true, "\"\xED\xA0\x80\""},
        {true, "\"\xF4\x90\x80\x80\""},
        {true, "\"\xE2\x82\""},
        {true, "{\"a\":\"\xB0\x43\",\"b\":\"\xE2\\n\"}"},
        {true, "{\"\xB0\":1,\"a\":2}"},
        {false, "\xB0"},
        /* a name like the step of an element */
        {true, "{\"\xFF\x30\":1,\"a\":{\"\xFF\x31\":1}}"},
        {true, "\xEF\xBB\xBF{}"},
        {true, "\xEF\xBB\xBF \n{\"a\":1}"},
        {false, "\xEF\xBB{}"},
        {false, "{}\xEF\xBB\xBF"},
        {false, "\xEF\xBB\xBF"},
        {false, "["},
        {false, "]"},
        {false, "[1"},
        {false, "[1,"},
        {false, "[1,]"},
        {false, "[,1]"},
        {false, "[1 2]"},
        {false, "[1}"},
        {false, "{"},
        {false, "{\"a\""},
        {false, "{\"a\":"},
        {false, "{\"a\":1"},
        {false, "{\"a\":1,}"},
        {false, "{\"a\" 1}"},
        {false, "{\"a\":1]"},
        {false, "{a:1}"},
        {false, "{1:1}"},
        {false, "{\"a\":}"},
        {false, "{\"a\":1 \"b\":2}"},
        {false, "{}{}"},
        {false, "{}]"},
        {false, "[1]\f"},
        {false, "/**/1"},
        /* the reader remembers names of the document before */
        {true, "{\"a name of more than twenty-four bytes\":1}"},
        {false, "{\xFF name of more than twenty-four bytes!\":1}"},
        {false, "{\"a name of more than twenty-four bytes\" 1}"},
        {true, "{\"b\":{\"a\":1}}"},
        {false, "{\"b\":1{\"a\":1}}"},
        {false, "{\"b\":[\"a\":1]}"},
        {true, "{\"a\":{\"a\":1}}"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        bool is_json = !rows[i].is_json;
        const char *wrong = json_disagreement(rows[i].text, strlen(rows[i].text), &is_json);
        CHECK(wrong == NULL, "%s: %s", rows[i].text, wrong);
        CHECK(is_json == rows[i].is_json, "%s", rows[i].text);
    }
}

/* Only at the end of a document NULs are like white space. */
/* The reader takes several digits at once. */
static void test_json_has_numbers_of_any_length(void) {
    for (int bytes = 1; bytes <= 40; bytes++) {
        for (int at = 0; at < bytes; at++) {
            for (const char *c = "0.e-x,}"; *c != '\0'; c++) {
                char digits[] = "1234567891234567891234567891234567891234";
                digits[at] = *c;
                char text[64];
                snprintf(text, sizeof text, "{\"a\":%.*s,\"b\":.5}", bytes, digits);
                text[strlen(text) - 3] = at % 2 == 0 ? '7' : ' '; /* "b":75 or "b": 5 */
                bool is_json = false;
                const char *wrong = json_disagreement(text, strlen(text), &is_json);
                CHECK(wrong == NULL, "%s: %s", text, wrong);
                CHECK(is_json || *c != '0' || at == 0, "%s", text);
            }
        }
    }
}

/* The reader takes several bytes of a string, an escape or an indentation at once. */
static void test_json_has_any_byte_at_any_place(void) {
    char text[] = "{\n                    \"a\":\"\\u09aF\xC3\xA9 and over sixteen bytes\"}";
    for (size_t at = 0; at < sizeof text - 1; at++) {
        for (int n = 0; n < 256; n++) { /* the last turn restores the byte */
            text[at] = (char)(text[at] + 1);
            bool is_json = false;
            const char *wrong = json_disagreement(text, sizeof text - 1, &is_json);
            REQUIRE(wrong == NULL, "%s: %s", text, wrong);
        }
    }
}

static void test_json_has_no_nul(void) {
    static const struct {
        bool is_json;
        const char *text;
        size_t bytes;
    } rows[] = {
        {true, "1\0", 2},       {true, "{} \0\r\n\0", 7}, {false, "1\0,2", 4}, {false, "[1\0]", 4},
        {false, "\"a\0b\"", 5}, {false, "{}\0{}", 5},     {false, "\0", 1},    {false, "\0{}", 3},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        bool is_json = true;
        const char *wrong = json_disagreement(rows[i].text, rows[i].bytes, &is_json);
        CHECK(wrong == NULL && is_json == rows[i].is_json, "row %zu: %s", i, wrong);
    }
}

/* ---- random documents ------------------------------------------------------------------------------------------- */

struct writer {
    uint64_t *state;
    char text[4096];
    size_t bytes;
};

static void add(struct writer *writer, const char *text) {
    size_t bytes = strlen(text);
    if (writer->bytes + bytes < sizeof writer->text) {
        memcpy(writer->text + writer->bytes, text, bytes);
        writer->bytes += bytes;
    }
}

#define ADD_ONE_OF(writer, texts) add(writer, texts[test_random((writer)->state) % N_ROWS(texts)])

static void add_space(struct writer *writer) {
    static const char *const spaces[] = {"", "", "", "", "", " ", "\n  ", "\t", "\r\n"};
    ADD_ONE_OF(writer, spaces);
}

static void add_name(struct writer *writer) {
    static const char *const names[] = {
        "\"a\"",
        "\"a\"",
        "\"b\"",
        "\"b\"",
        "\"\\u0061\"",
        "\"\xC3\xA9\\\"/\"",
        "\"\\u00E9\\\"\\/\"",
        "\"a name of seventeen\"",
        "\"c\"",
        "\"\"",
        "\"temperature\"",
        "\"a name of seventeem\"",
    };
    ADD_ONE_OF(writer, names);
}

static void add_scalar(struct writer *writer) {
    static const char *const scalars[] = {
        "0",
        "-1",
        "25",
        "1234567",
        "12345678",
        "123456789",
        "25.5",
        "-0.25",
        "1e3",
        "1.5E-3",
        "1234567.1",
        "0.12345678901",
        "true",
        "false",
        "null",
        "NaN",
        "-Infinity",
        "nan",
        "+Inf",
        "ovf",
        "\"25 \xB0\x43\"",
        "\"\"",
        "\"ON\"",
        "\"25\"",
        "\"\\n\"",
        "\"\\u0000\"",
        "\"\\uD83D\\uDE00\"",
        "\"\\uD83D\"",
        "\"\\uDE00\\uD83D\"",
        "\"\\\\ud800\"",
        "\"\\\"\"",
        "\"\302\260C\"",
        "\"sixteen letters!\"",
        "\"fifteen letters\"",
        "\"a text of more than sixteen letters, then \\t an escape\"",
    };
    ADD_ONE_OF(writer, scalars);
}

static void add_value(struct writer *writer, unsigned depth) {
    unsigned kind = (unsigned)(test_random(writer->state) % (depth < 5 ? 6 : 2));
    if (kind < 2) {
        add_scalar(writer);
        return;
    }
    bool is_object = kind < 5;
    add(writer, is_object ? "{" : "[");
    size_t n = test_random(writer->state) % 5;
    for (size_t i = 0; i < n; i++) {
        add(writer, i == 0 ? "" : ",");
        add_space(writer);
        if (is_object) {
            add_name(writer);
            add_space(writer);
            add(writer, ":");
            add_space(writer);
        }
        add_value(writer, depth + 1);
        add_space(writer);
    }
    add(writer, is_object ? "}" : "]");
}

/* Change, take out or repeat a few bytes. */
static void damage(struct writer *writer) {
    static const char bytes[] = "{}[]:,\"\\0159.-+eEutrn \n\x01\x80\xC3\xE2";
    for (size_t n = test_random(writer->state) % 3; n > 0 && writer->bytes > 1; n--) {
        size_t at = test_random(writer->state) % writer->bytes;
        switch (test_random(writer->state) % 3) {
        case 0:
            writer->text[at] = bytes[test_random(writer->state) % sizeof bytes];
            break;
        case 1:
            memmove(writer->text + at, writer->text + at + 1, --writer->bytes - at);
            break;
        default:
            writer->bytes -= writer->bytes == sizeof writer->text ? 1 : 0;
            memmove(writer->text + at + 1, writer->text + at, writer->bytes++ - at);
            break;
        }
    }
}

static void test_json_agrees_with_jansson_on_random_documents(void) {
    uint64_t state = test_seed();
    size_t n = test_long() ? 5000000 : 50000;
    size_t n_valid = 0;
    static struct writer writer;
    for (size_t i = 0; i < n; i++) {
        writer = (struct writer){.state = &state};
        add_space(&writer);
        add_value(&writer, 0);
        add_space(&writer);
        damage(&writer);
        bool is_json = false;
        const char *wrong = json_disagreement(writer.text, writer.bytes, &is_json);
        REQUIRE(wrong == NULL, "%s: %.*s", wrong, (int)writer.bytes, writer.text);
        n_valid += is_json;
    }
    CHECK(n_valid > n / 10 && n_valid < n - n / 10, "%zu of %zu are JSON", n_valid, n);
}

static void add_numbers(struct writer *writer, unsigned depth) {
    static const char *const numbers[] = {
        "0", "-0", "7", "-12", "0.5", "-73.985428", "1e3", "-1.5E-3", "123456789012.1234567891"};
    add(writer, "[");
    for (size_t i = 0, n = test_random(writer->state) % 5; i < n; i++) {
        const uint64_t kind = test_random(writer->state) % 16;
        add(writer, i == 0 ? "" : ",");
        add_space(writer);
        if (kind == 0) {
            add_value(writer, 4);
        } else if (kind < 6 && depth < 4) {
            add_numbers(writer, depth + 1);
        } else {
            ADD_ONE_OF(writer, numbers);
        }
        add_space(writer);
    }
    add(writer, "]");
}

/* No path reads "z", so the reader takes its shortcut there, and must go on correctly from wherever that stops. The
 * indentation decides how often it tries: from never to three times. */
static void test_json_agrees_with_jansson_on_arrays_of_numbers(void) {
    enum { N = 20000, MAX_INDENT = 20 * SF_JSON_SHORTCUT_BYTES };
    uint64_t state = test_seed();
    size_t n_valid = 0;
    static struct writer writer;
    static char text[MAX_INDENT + sizeof writer.text];
    for (size_t i = 0; i < N; i++) {
        writer = (struct writer){.state = &state};
        add(&writer, "{\"z\":");
        add_numbers(&writer, 0);
        add(&writer, ",\"a\":1}");
        damage(&writer);
        const size_t indent = test_random(&state) % MAX_INDENT;
        memset(text, ' ', indent);
        memcpy(text + indent, writer.text, writer.bytes);
        bool is_json = false;
        const char *wrong = json_disagreement(text, indent + writer.bytes, &is_json);
        REQUIRE(wrong == NULL, "%s: %zu spaces and %.*s", wrong, indent, (int)writer.bytes,
                writer.text);
        n_valid += is_json;
    }
    CHECK(n_valid > N / 10 && n_valid < N - N / 10, "%zu are JSON", n_valid);
}

/* ---- limits ----------------------------------------------------------------------------------------------------- */

static void check_repeated(const char *start, const char *repeated, size_t n, const char *end,
                           const char *repeated_end, size_t n_end, bool expected) {
    size_t bytes =
        strlen(start) + n * strlen(repeated) + strlen(end) + n_end * strlen(repeated_end);
    char *text = malloc(bytes + 1);
    REQUIRE(text != NULL, "%zu bytes", bytes);
    char *at = text + sprintf(text, "%s", start);
    for (size_t i = 0; i < n; i++) {
        at += sprintf(at, "%s", repeated);
    }
    at += sprintf(at, "%s", end);
    for (size_t i = 0; i < n_end; i++) {
        at += sprintf(at, "%s", repeated_end);
    }
    bool is_json = false;
    const char *wrong = json_disagreement(text, bytes, &is_json);
    CHECK(wrong == NULL, "%zu times %s: %s", n, repeated, wrong);
    CHECK(is_json == expected, "%zu times %s", n, repeated);
    free(text);
}

/* Each of these is slow for readers that search, compare or begin again. */
static void test_json_reads_what_is_made_to_be_slow(void) {
    check_repeated("", "[", SF_JSON_MAX_DEPTH, "1", "]", SF_JSON_MAX_DEPTH, true);
    check_repeated("", "[", SF_JSON_MAX_DEPTH + 1, "1", "]", SF_JSON_MAX_DEPTH + 1, true);
    /* With spaces, these two are long enough for the shortcut through arrays of numbers. */
    check_repeated("", "[    ", SF_JSON_MAX_DEPTH, "1", "    ]", SF_JSON_MAX_DEPTH, true);
    check_repeated("", "[    ", SF_JSON_MAX_DEPTH + 1, "1", "    ]", SF_JSON_MAX_DEPTH + 1, true);
    check_repeated("", "{\"a\":", SF_JSON_MAX_DEPTH, "1", "}", SF_JSON_MAX_DEPTH, true);
    check_repeated("", "[", 1000000, "", "", 0, false);
    check_repeated("[0", ",0", 500000, "]", "", 0, true);
    check_repeated("{\"a\":0", ",\"a\":0", 100000, "}", "", 0, true);
    check_repeated("{\"a\":0", ",\"a\":{\"a\":{\"b\":[1,[2]]}}", 30000, "}", "", 0, true);
    check_repeated("{\"a\":\"", "\\u00e9", 100000, "\"}", "", 0, true);
    check_repeated("{\"a\":\"", "\xC3\xA9", 300000, "\"}", "", 0, true);
    check_repeated("{\"", "\\\\", 300000, "\":0}", "", 0, true);
    check_repeated("", " ", 1000000, "1", "", 0, true);
    check_repeated("", "1", 100000, "e-200000", "", 0, true);
}

/* The reader stops remembering names in such an object, and must find the last members all the same. */
static void test_json_reads_the_end_of_an_object_with_thousands_of_names(void) {
    static const struct {
        const char *end;
        bool is_json;
    } rows[] = {
        {"\"a\":1}", true},
        {"\n  \"\\u0061\" : {\"b\": [1, 2]}, \"b\": \"x\"}", true},
        {"\"a\":1,\"b\":2,\"a\":{\"a\":3}}", true},
        {"\"a\" 1}", false},
        {"a:1}", false},
        {"\"a", false},
    };
    static char text[60000];
    size_t start = (size_t)snprintf(text, sizeof text, "{\"b\":0,");
    for (int i = 0; start < sizeof text - 100; i++) {
        start += (size_t)snprintf(text + start, sizeof text - start, "\"value%d\":0,", i);
    }
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        snprintf(text + start, sizeof text - start, "%s", rows[i].end);
        bool is_json = false;
        const char *wrong = json_disagreement(text, strlen(text), &is_json);
        CHECK(wrong == NULL, "%s: %s", rows[i].end, wrong);
        CHECK(is_json == rows[i].is_json, "%s", rows[i].end);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_json_is_what_rfc_8259_says),
        TEST(test_json_has_numbers_of_any_length),
        TEST(test_json_has_any_byte_at_any_place),
        TEST(test_json_has_no_nul),
        TEST(test_json_agrees_with_jansson_on_random_documents),
        TEST(test_json_agrees_with_jansson_on_arrays_of_numbers),
        TEST(test_json_reads_what_is_made_to_be_slow),
        TEST(test_json_reads_the_end_of_an_object_with_thousands_of_names),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
