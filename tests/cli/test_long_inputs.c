/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The memory of mosquitto_filter does not grow with the number of lines that it reads.
 */
#include "tests/cli/cli_runner.h"
#include "tests/support/runner.h"

#include <string.h>

/* ---- grep ---- */

/* A message a second from ten devices. */
static void feed_log(FILE *to, int n_lines) {
    for (int i = 0; i < n_lines; i++) {
        fprintf(to,
                "{\"tst\":\"2026-12-%02dT%02d:%02d:%02d+0000\",\"topic\":\"device/"
                "%d\",\"payload\":{\"t\":%d.5}}\n",
                1 + i / 86400, i / 3600 % 24, i / 60 % 60, i % 60, i % 10, i % 7);
    }
}

static void feed_a_day(FILE *to) {
    feed_log(to, 86400);
}

static void feed_a_week(FILE *to) {
    feed_log(to, 7 * 86400);
}

static void test_a_long_log_needs_no_more_memory_than_a_short_one(void) {
    static const char *const filters[] = {".t>3", "every:1h&get:.t", "silent:1m"};
    for (size_t i = 0; i < N_ROWS(filters); i++) {
        /* Output that this process kept would count for the next child. */
        struct cli_call call = {
            .arguments = {"grep", filters[i]}, .feed = feed_a_day, .output_path = "/dev/null"};
        struct cli_result day, week;
        REQUIRE(cli_run(&call, &day), "cannot be run");
        call.feed = feed_a_week;
        REQUIRE(cli_run(&call, &week), "cannot be run");
        CHECK(week.exit_code == day.exit_code && week.err_bytes == 0, "%s: %d, %s", filters[i],
              week.exit_code, week.err);
        /* Five bytes for each line would be more. */
        CHECK(week.max_rss_kib <= day.max_rss_kib + 2048, "%s: %ld KiB, and %ld KiB for a day",
              filters[i], week.max_rss_kib, day.max_rss_kib);
        cli_result_free(&day);
        cli_result_free(&week);
    }
}

/* ---- match --jsonl ---- */

/* Lines with new expressions and names all the time, so that all tables fill up. */
static void feed_lines(FILE *to, unsigned n_lines) {
    for (unsigned i = 0; i < n_lines; i++) {
        unsigned n = i % 8 == 0 ? i : i % 50;
        fprintf(to,
                "{\"expr\": \"name%u=%u&value>25\", \"props\": [[\"name%u\", \"%u\"], [\"value\", "
                "\"%u\"]]}\n",
                n, n, n, n, i % 3 == 0 ? 26 : 24);
    }
}

enum { FEW = 10000, MANY = 1000000 };

static void feed_few(FILE *to) {
    feed_lines(to, FEW);
}

static void feed_many(FILE *to) {
    feed_lines(to, MANY);
}

/* The lines of `text` that are `word`. */
static size_t count_lines(const char *text, size_t bytes, const char *word) {
    size_t word_bytes = strlen(word);
    size_t n = 0;
    for (size_t start = 0, at = 0; at < bytes; at++) {
        if (text[at] == '\n') {
            n += at - start == word_bytes && memcmp(text + start, word, word_bytes) == 0;
            start = at + 1;
        }
    }
    return n;
}

static void test_a_million_lines_need_no_more_memory_than_few(void) {
    struct cli_call call = {.arguments = {"match", "--jsonl"}, .feed = feed_few};
    struct cli_result few;
    struct cli_result many;
    REQUIRE(cli_run(&call, &few), "cannot be run");
    call.feed = feed_many;
    REQUIRE(cli_run(&call, &many), "cannot be run");
    CHECK(few.exit_code == 0 && many.exit_code == 0, "exit codes %d and %d: %s", few.exit_code,
          many.exit_code, many.err);
    size_t no = count_lines(many.out, many.out_bytes, "nomatch");
    size_t yes = count_lines(many.out, many.out_bytes, "match");
    CHECK(yes == (MANY + 2) / 3 && yes + no == MANY, "%zu match, %zu do not", yes, no);
    /* Memory must not grow with the number of lines: four bytes for each would be more than this. How much of the program and
     * its libraries is in memory is a matter of chance. */
    CHECK(many.max_rss_kib <= few.max_rss_kib + 3072, "%ld KiB, and %ld KiB for few lines",
          many.max_rss_kib, few.max_rss_kib);
    test_note("%ld KiB for %d lines, %ld KiB for %d", few.max_rss_kib, FEW, many.max_rss_kib, MANY);
    cli_result_free(&few);
    cli_result_free(&many);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_long_log_needs_no_more_memory_than_a_short_one),
        TEST(test_a_million_lines_need_no_more_memory_than_few),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
