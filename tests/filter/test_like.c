/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Compares filter/base/like.h with the definition of LIKE, for random patterns and texts. */
#include "filter/base/like.h"

#include "filter/subfilter.h"
#include "tests/support/runner.h"

/* Of one to four bytes; some differ only in the first or only in the last one. */
static const char *const letters[] = {"a",
                                      "b",
                                      "\xC3\xA9",
                                      "\xC4\xA9",
                                      "\xC3\xA8",
                                      "\xE6\xBC\xA2",
                                      "\xE6\xBD\xA2",
                                      "\xF0\x9F\x98\x80"};

struct string {
    size_t characters[200]; /* numbers of letters, or one of these */
    size_t n;
    char text[800];
    size_t bytes;
};
enum { ANY = N_ROWS(letters), RUN };

static void add(struct string *string, size_t character) {
    const char *text = character == ANY ? "_" : character == RUN ? "%" : letters[character];
    size_t bytes = strlen(text);
    memcpy(string->text + string->bytes, text, bytes);
    string->bytes += bytes;
    string->characters[string->n++] = character;
}

/* LANGUAGE: % any run of characters, _ one character. */
static bool is_like(const struct string *pattern, const struct string *text) {
    static bool like[201]
                    [201]; /* the first i characters of the pattern and the first j of the text */
    for (size_t i = 0; i <= pattern->n; i++) {
        for (size_t j = 0; j <= text->n; j++) {
            size_t p = i == 0 ? RUN : pattern->characters[i - 1];
            if (i == 0) {
                like[i][j] = j == 0;
            } else if (p == RUN) {
                like[i][j] = like[i - 1][j] || (j > 0 && like[i][j - 1]);
            } else {
                like[i][j] =
                    j > 0 && like[i - 1][j - 1] && (p == ANY || p == text->characters[j - 1]);
            }
        }
    }
    return like[pattern->n][text->n];
}

static void test_like_is_what_the_language_says(void) {
    uint64_t state = test_seed();
    size_t n = test_long() ? 10000000 : 100000;
    size_t n_like = 0;
    for (size_t round = 0; round < n; round++) {
        struct string pattern = {.n = 0};
        struct string text = {.n = 0};
        size_t n_letters = 1 + test_random(&state) % N_ROWS(letters);
        size_t first = test_random(&state) % N_ROWS(letters);
        bool is_long = test_random(&state) % 8 == 0;
        bool has_long_segments = is_long && test_random(&state) % 2 == 0;
        for (size_t i = test_random(&state) % (is_long ? 66 : 9); i > 0; i--) {
            size_t kind = test_random(&state) % (has_long_segments ? 80 : 5);
            size_t letter = (first + test_random(&state) % n_letters) % N_ROWS(letters);
            add(&pattern, kind == 0 ? ANY : kind == 1 ? RUN : letter);
        }
        for (size_t i = test_random(&state) % (is_long ? 200 : 12); i > 0; i--) {
            add(&text, (first + test_random(&state) % n_letters) % N_ROWS(letters));
        }
        char encoded[sizeof pattern.text];
        size_t bytes = 0;
        enum sf_like_fault fault = sf_like_encode((struct sf_text){pattern.text, pattern.bytes},
                                                  (struct sf_text){NULL, 0}, encoded, &bytes);
        if (fault == SF_LIKE_TOO_LONG) {
            continue;
        }
        bool expected = is_like(&pattern, &text);
        bool actual =
            sf_like((struct sf_text){text.text, text.bytes}, (struct sf_text){encoded, bytes});
        CHECK(actual == expected, "'%.*s' LIKE '%.*s'", (int)text.bytes, text.text,
              (int)pattern.bytes, pattern.text);
        n_like += expected;
    }
    CHECK(n_like > n / 20, "%zu of %zu are alike", n_like, n);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {TEST(test_like_is_what_the_language_says)};
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
