/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Equivalent spellings of a condition weigh every report alike. */
#include "tests/common/throttle/world.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

/* clang-format off */

/* The values of .c. "" stands for a report without it. */
static const char *const values[] = {
    "", "0", "1", "7", "-7", "7.0", "\"7\"", "\"0\"", "true", "false", "null", "nan", "inf", "\"\"", "\"jam\"", "\"ok\"", "\"E21\"",
    "\"unavailable\"", "\"offline\"", "[]", "{}", "[0]", "[7]", "[-7]", "[0,\"E21\"]", "[\"jam\"]", "[\"ok\"]", "[\"E21\"]", "[null]",
    "[\"unavailable\"]", "[\"ok\",null]", "[1,\"unavailable\"]", "[[7]]", "[[\"jam\"]]", "[\"ok\",[\"jam\"]]", "[{\"v\":7}]",
    "[{\"v\":0}]", "[{\"v\":0},{}]", "{\"v\":7}", "{\"v\":0}", "{\"w\":1}",
};

static const struct {
    const char *fault;
    const char *spellings[7];
} groups[] = {
    {"-7", {"sql:.c = -7", "sql:-7 = .c", "sql:.c IN (-7)", "sql:NOT .c <> -7", "sql:.c = 0 - 7", ".c=-7"}},
    {"7", {"sql:.c = 7", "sql:.c = %2B7", "sql:(.c = 7) = TRUE", ".c=7"}},
    {"7", {"sql:.c <> 0", "sql:0 <> .c", "sql:.c NOT IN (0)", "sql:NOT .c = 0", "sql:(.c = 0) = FALSE", ".c!=0"}},
    {"7", {"sql:.c <> -7", "sql:.c NOT IN (-7)", ".c!=-7"}},
    {"7", {"sql:.c IN (7, 8)", "sql:.c = 7 OR .c = 8"}},
    {"7", {"sql:.c IN (7, 'jam')", "sql:.c = 7 OR .c = 'jam'"}},
    {"7", {"sql:.c NOT IN (0, 1)", "sql:.c <> 0 AND .c <> 1", "sql:NOT (.c = 0 OR .c = 1)", ".c!=0&.c!=1"}},
    {"7", {"sql:.c NOT IN (0, 'ok')", "sql:.c <> 0 AND .c <> 'ok'"}},
    {"7", {"sql:.c BETWEEN 5 AND 9", "sql:.c >= 5 AND .c <= 9", ".c>=5&.c<=9"}},
    {"\"jam\"", {"sql:.c = 'jam'", "sql:.c IN ('jam')", "sql:.c LIKE 'jam'", "sql:LOWER(.c) = 'jam'", "sql:.c STARTSWITH 'jam'", ".c=jam"}},
    {"\"jam\"", {"sql:.c <> 'ok'", "sql:.c NOT IN ('ok')", "sql:NOT .c = 'ok'", ".c!=ok"}},
    {"true", {"sql:.c", "sql:.c = TRUE", "sql:.c <> FALSE", ".c=true"}},
    {"false", {"sql:NOT .c", "sql:.c = FALSE", "sql:.c <> TRUE", ".c=false"}},
    {"\"jam\"", {"sql:.c IS DISTINCT FROM 'ok'", "sql:.c <> 'ok' OR .c IS NULL"}},
    {"7", {"sql:.c IS DISTINCT FROM 0", "sql:.c <> 0 OR .c IS NULL"}},
    {"-7", {"sql:.c IS NOT DISTINCT FROM -7", "sql:.c IS NOT NULL AND .c = -7"}},
    {"\"jam\"", {"sql:.c IS NOT DISTINCT FROM 'jam'", "sql:.c IS NOT NULL AND .c = 'jam'"}},
    {"[\"jam\"]", {"sql:.c[*] = 'jam'", "sql:ANY(.c[*] = 'jam')", "sql:.c[*] IN ('jam')", "sql:ANY(.c[*] IN ('jam'))", ".c[*]=jam"}},
    {"[\"jam\"]", {"sql:.c[*] IN ('jam', 'fire')", "sql:.c[*] = 'jam' OR .c[*] = 'fire'", "sql:ANY(.c[*] = 'jam' OR .c[*] = 'fire')"}},
    {"[-7]", {"sql:.c[*] = -7", "sql:ANY(.c[*] = -7)", "sql:ANY(-7 = .c[*])", ".c[*]=-7"}},
    {"[7]", {"sql:.c[*] > 5", "sql:ANY(.c[*] > 5)", ".c[*]>5"}},
    {"[7]", {"sql:.c[*] <> 0", "sql:NOT ANY(.c[*] = 0)", "sql:.c[*] NOT IN (0)", ".c[*]!=0"}},
    {"[\"jam\"]", {"sql:.c[*] <> 'ok'", "sql:NOT ANY(.c[*] = 'ok')", ".c[*]!=ok"}},
    {"[{\"v\":7}]", {"sql:.c[*].v = 7", "sql:ANY(.c[*].v = 7)", ".c[*].v=7"}},
};

/* clang-format on */

/* The report follows the fault. These show whether it re-arms, cancels a wait, resolves, and stops a watchdog. */
static const struct {
    const char *options;
    bool repeats_fault;
} uses[] = {
    {"becomes", true},
    {"becomes:5s&resolve", false},
    {"becomes&resolve", true},
    {"silent:5s&while", false},
    {"becomes&partial&resolve", true},
    {"becomes&resolve&where:.on=true", true},
};

struct text {
    char text[256];
};

static struct text report_of(const char *value) {
    struct text report;
    snprintf(report.text, sizeof report.text, "{\"on\":true%s%s}",
             *value == '\0' ? "" : ",\"c\":", value);
    return report;
}

static const char *play(const char *options, const char *condition, const char *script) {
    char filter[512];
    snprintf(filter, sizeof filter, "%s&%s", options, condition);
    return world_run(world_open(filter), script);
}

static bool matches(const char *condition, const char *value) {
    char script[512];
    snprintf(script, sizeof script, "0 a %s", report_of(value).text);
    return *play("becomes", condition, script) != '\0';
}

static void compare(const char *first, const char *other, const char *fault, const char *value) {
    for (size_t i = 0; i < N_ROWS(uses); i++) {
        char script[1024];
        snprintf(script, sizeof script, "0 a %s; 1 a %s; %s%s", report_of(fault).text,
                 report_of(value).text, uses[i].repeats_fault ? "2 a " : "20",
                 uses[i].repeats_fault ? report_of(fault).text : "");
        char wanted[sizeof((struct world *)NULL)->got];
        snprintf(wanted, sizeof wanted, "%s", play(uses[i].options, first, script));
        const char *got = play(uses[i].options, other, script);
        CHECK(strcmp(got, wanted) == 0, "%s on %s: %s gives \"%s\", but %s \"%s\"", uses[i].options,
              value, first, wanted, other, got);
    }
}

/* Reports that satisfy a spelling are left out. They can be a new branch of an OR, but not of an IN. And verdicts can
 * differ: a word satisfies .c!=0, but not sql:.c <> 0. */
static void test_spellings_weigh_each_report_alike(void) {
    for (size_t g = 0; g < N_ROWS(groups); g++) {
        const char *first = groups[g].spellings[0];
        for (const char *const *other = groups[g].spellings + 1; *other != NULL; other++) {
            REQUIRE(matches(first, groups[g].fault) && matches(*other, groups[g].fault), "%s",
                    *other);
            for (size_t v = 0; v < N_ROWS(values); v++) {
                if (!matches(first, values[v]) && !matches(*other, values[v])) {
                    compare(first, *other, groups[g].fault, values[v]);
                }
            }
        }
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {TEST(test_spellings_weigh_each_report_alike)};
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
