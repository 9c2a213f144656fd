/* SPDX-License-Identifier: BSD-3-Clause
 *
 * LOWER and UPPER on a system without the locale C.UTF-8. The linker sends the engine's calls of newlocale here. */
#include <locale.h>
#include <stdio.h>
#include <string.h>

#include "filter/subfilter.h"
#include "tests/support/runner.h"

locale_t __real_newlocale(int mask, const char *name, locale_t base);
locale_t __wrap_newlocale(int mask, const char *name, locale_t base);

locale_t __wrap_newlocale(int mask, const char *name, locale_t base) {
    return strcmp(name, "C.UTF-8") == 0 ? (locale_t)0 : __real_newlocale(mask, name, base);
}

static void find_locale_note(void *has_note, const char *text, size_t bytes) {
    char note[1000];
    snprintf(note, sizeof note, "%.*s", (int)bytes, text);
    *(bool *)has_note |= strstr(note, "C.UTF-8 is missing") != NULL;
}

static void test_only_ascii_is_converted_and_a_note_says_so(void) {
    static const struct {
        const char *text;
        enum sf_truth truth; /* for ÖL */
        bool has_note;
    } rows[] = {
        {"sql:LOWER(s) = 'Öl'", SF_TRUE, true},
        {"sql:LOWER(s) CONTAINS 'öl'", SF_FALSE, true},
        {"sql:LOWER(s) ENDSWITH 'l'", SF_TRUE, false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const char *text = rows[i].text;
        struct sf_schema *schema = sf_schema_new();
        struct sf_filter *filter = NULL;
        REQUIRE(sf_compile(schema, NULL, text, strlen(text), &filter, NULL) == SF_OK, "%s", text);
        struct sf_message *message = sf_message_new(schema);
        sf_message_add(message, "s", 1, "ÖL", strlen("ÖL"));
        CHECK(sf_eval(filter, message) == rows[i].truth, "%s", text);
        bool has_note = false;
        sf_filter_write_notes(filter, text, strlen(text), false, find_locale_note, &has_note);
        CHECK(has_note == rows[i].has_note, "%s", text);
        sf_message_free(message);
        sf_filter_unref(filter);
        sf_schema_free(schema);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_only_ascii_is_converted_and_a_note_says_so),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
