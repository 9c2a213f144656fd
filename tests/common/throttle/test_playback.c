/* SPDX-License-Identifier: BSD-3-Clause
 *
 * mosquitto_filter grep plays a log back for a filter with options. The manual has more examples, which are
 * tests too. */
#include "tests/cli/cli_runner.h"
#include "tests/support/runner.h"

#include <string.h>

/* clang-format off */

/* Lines of a log. `at` is the end of a time stamp. */
#define AT(at, topic, payload) "{\"tst\":\"2026-12-17T08:" at "\",\"topic\":\"" topic "\",\"payload\":" payload "}"
#define A0 AT("00:00.000000+0000", "a", "\"0\"")
#define A1 AT("00:10.000000+0000", "a", "\"1\"")
#define A2 AT("00:20.000000+0000", "a", "\"2\"")
#define A3 AT("02:00.000000+0000", "a", "\"3\"")

static const struct {
    const char *filter;
    const char *log;
    int exit_code;
    const char *out;
    const char *err; /* as cli_is_expected takes it */
} rows[] = {
    {"every:1m", A0 "\n" A1 "\n" A2 "\n" A3 "\n", 0, A0 "\n" A2 "\n" A3 "\n", NULL},
    /* what editors and other systems put around lines */
    {"every:1m", "\xEF\xBB\xBF" A0 "\r\n\r\n  \n" A1 "\r\n" A2 "\r\n" A3, 0, A0 "\r\n" A2 "\r\n" A3 "\n", NULL},
    {"$payload=1", "\xEF\xBB\xBF" A0 "\r\n\r\n" A1 "\r\n" A2, 0, A1 "\r\n", NULL},
    {"every:1m", "\xFF\xFE{", 65, NULL, "...UTF-8"},
    /* at the end comes what waits for every:, in the order in which it is due */
    {"every:1m", A0 "\n" AT("00:05+0000", "b", "\"0\"") "\n" AT("00:06+0000", "b", "\"1\"") "\n" A1 "\n", 0,
     A0 "\n" AT("00:05+0000", "b", "\"0\"") "\n" A1 "\n" AT("00:06+0000", "b", "\"1\"") "\n", NULL},
    {"every:1m&changed", A0 "\n" A1 "\n" AT("00:30+0000", "a", "\"0\""), 0, A0 "\n", NULL},
    {"silent:1h", A0 "\n" A1 "\n", 1, NULL, NULL},
    {"becomes:1h&$payload<5", A0 "\n" A1 "\n", 1, NULL, NULL},
    /* a message at the deadline is in time, as for testFilter */
    {"every:20s", A0 "\n" A1 "\n" A2 "\n", 0, A0 "\n" A2 "\n", NULL},
    {"silent:10s", A0 "\n" A1 "\n" A2 "\n", 1, NULL, NULL},
    /* other time zones, and clocks that go back */
    {"changed&refresh:1m", A0 "\n" "{\"tst\":\"2026-12-17T09:01:00+0100\",\"topic\":\"a\",\"payload\":\"0\"}\n", 0,
     A0 "\n" "{\"tst\":\"2026-12-17T09:01:00+0100\",\"topic\":\"a\",\"payload\":\"0\"}\n", NULL},
    {"changed&refresh:1m", A0 "\n" "{\"tst\":\"2026-12-17T03:30:59.999-04:30\",\"topic\":\"a\",\"payload\":\"0\"}\n", 0, A0 "\n", NULL},
    {"every:1m", A3 "\n" A0 "\n" AT("02:59.9+0000", "a", "\"4\"") "\n" AT("03:00.001Z", "a", "\"5\""), 0,
     A3 "\n" AT("02:59.9+0000", "a", "\"4\"") "\n" AT("03:00.001Z", "a", "\"5\"") "\n", "...line 2 is older"},
    {"every:1m", "{\"tst\":\"today\",\"topic\":\"a\",\"payload\":\"0\"}", 65, NULL, "...\"tst\" is not a time"},
    /* without a time stamp: now */
    {"every:1h", "{\"topic\":\"a\",\"payload\":\"0\"}\n{\"topic\":\"a\",\"payload\":\"1\"}\n{\"topic\":\"a\",\"payload\":\"2\"}", 0,
     "{\"topic\":\"a\",\"payload\":\"0\"}\n{\"topic\":\"a\",\"payload\":\"2\"}\n", NULL},
    /* silent adds a User Property, and get: changes the payload, as mosquitto_sub prints them */
    {"silent:1m", "{\"tst\":\"2026-12-17T08:00:00+0000\",\"topic\":\"a\",\"properties\":{\"user-properties\":[{\"x\":\"1\"}]},\"payload\":\"0\"}\n" A3, 0,
     "{\"tst\":\"2026-12-17T08:00:00+0000\",\"topic\":\"a\",\"properties\":{\"user-properties\":[{\"x\":\"1\"},{\"silent\":\"60\"}]},\"payload\":\"0\"}\n", NULL},
    {"silent:1m", "{\"tst\":\"2026-12-17T08:00:00+0000\",\"topic\":\"a\",\"properties\":{\"user-properties\":{\"x\":\"1\"}},\"payload\":\"0\"}\n" A3, 0,
     "{\"tst\":\"2026-12-17T08:00:00+0000\",\"topic\":\"a\",\"properties\":{\"user-properties\":{\"x\":\"1\",\"silent\":\"60\"}},\"payload\":\"0\"}\n", NULL},
    {"get:.t", "{\"topic\":\"a\",\"payloadlen\":10,\"payload\":\"{\\\"t\\\":\\\"\xC3\xA9\\\"}\"}\n{\"topic\":\"a\",\"payload\":\"{}\"}", 0,
     "{\"topic\":\"a\",\"payloadlen\":2,\"payload\":\"\xC3\xA9\"}\n", NULL},
    {"silent:1m", A0 "\n" A3 "\n", 0, "{\"tst\":\"2026-12-17T08:00:00.000000+0000\",\"topic\":\"a\","
     "\"properties\":{\"user-properties\":[{\"silent\":\"60\"}]},\"payload\":\"0\"}\n", NULL},
    {"silent:1m&get:.t", "{\"tst\":\"2026-12-17T08:00:00+0000\",\"topic\":\"a\",\"payloadlen\":11,\"properties\":{\"content-type\":\"c\"},\"payload\":{\"t\":21.50}}\n" A3, 0,
     "{\"tst\":\"2026-12-17T08:00:00+0000\",\"topic\":\"a\",\"payloadlen\":5,\"properties\":{\"content-type\":\"c\",\"user-properties\":[{\"silent\":\"60\"}]},\"payload\":\"21.50\"}\n", NULL},
    {"every:10", A0, 2, NULL, "...one of the units"},
};

/* clang-format on */

static void test_logs(void) {
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct cli_result result;
        const struct cli_call call = {.arguments = {"grep", rows[i].filter}, .input = rows[i].log};
        REQUIRE(cli_run(&call, &result), "mosquitto_filter does not start");
        CHECK(result.exit_code == rows[i].exit_code && cli_is_expected(result.out, rows[i].out) &&
                  cli_is_expected(result.err, rows[i].err),
              "%s\n%s\nexit code %d, prints\n%s\n%s", rows[i].filter, rows[i].log, result.exit_code,
              result.out, result.err);
        cli_result_free(&result);
    }
}

static void test_match(void) {
    static const struct {
        const char *filter;
        int exit_code;
        const char *out;
    } matches[] = {
        {"every:1m&.t>5", 0, "match\n.t>5 is true: .t is '21.50'\n"},
        {"get:.t", 0, "match\nthere is no condition: options decide\nget: delivers 21.50\n"},
        {"every:1m&.t>99", 1, "nomatch\n..."},
        {"get:.empty", 0, "match\n...get: delivers an empty payload\n"},
        {"get:.u", 1, "nomatch\n...none of the fields"},
        {"changed:.u", 1, "nomatch\n...none of the fields"},
        {"silent:1h", 0, "match\n...when the time of the options is over"},
    };
    for (size_t i = 0; i < N_ROWS(matches); i++) {
        struct cli_result result;
        const struct cli_call call = {
            .arguments = {"match", matches[i].filter, "--payload", "{\"t\":21.50,\"empty\":\"\"}"}};
        REQUIRE(cli_run(&call, &result), "mosquitto_filter does not start");
        const char *dots = strstr(matches[i].out, "...");
        size_t bytes = dots == NULL ? 0 : (size_t)(dots - matches[i].out);
        bool is_expected = dots == NULL ? strcmp(result.out, matches[i].out) == 0
                                        : strncmp(result.out, matches[i].out, bytes) == 0 &&
                                              strstr(result.out, dots + 3) != NULL;
        CHECK(result.exit_code == matches[i].exit_code && is_expected, "%s: %d\n%s",
              matches[i].filter, result.exit_code, result.out);
        cli_result_free(&result);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_logs),
        TEST(test_match),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
