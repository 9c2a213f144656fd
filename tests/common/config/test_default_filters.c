/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The entries of "subscriptions": what is refused, what is noted, which one is for a subscription, and how a change is described
 * in the log. */
#include "common/config/default_filters.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

/* Read entries that are written with ' for ". NULL: `error` says why. */
static struct default_filters *read_text(const char *text, char error[RULES_ERROR_BYTES]) {
    char json[1024];
    snprintf(json, sizeof json, "[%s]", text);
    for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    const struct sf_options options = SF_OPTIONS_INIT;
    json_t *list = json_loads(json, 0, NULL);
    REQUIRE(list != NULL, "%s", json);
    struct default_filters *default_filters = default_filters_read(list, &options, 65536, error);
    json_decref(list);
    return default_filters;
}

static struct default_filters *read_good(const char *text) {
    char error[RULES_ERROR_BYTES] = "";
    struct default_filters *default_filters = read_text(text, error);
    REQUIRE(default_filters != NULL, "%s: %s", text, error);
    return default_filters;
}

static void test_bad_entries(void) {
    static const struct {
        const char *entries, *error;
    } rows[] = {
        {"1", "subscription 1: it is not an object"},
        {"{'topic': 't'}", "subscription 1: it needs a \"name\""},
        {"{'name': 'a', 'filter': 'x=1'}", "subscription \"a\": it needs a \"topic\""},
        {"{'name': 'a', 'topic': '$share/g/t'}", "subscription \"a\": it needs a \"topic\""},
        {"{'name': 'a', 'topic': 't', 'read': 'x'}",
         "subscription \"a\": \"read\" is not name, for, topic, filter or comment"},
        {"{'name': 'a', 'topic': 't'}, {'name': 'a', 'topic': 't'}",
         "subscription \"a\": there are two subscriptions of this name"},
        {"{'name': 'a', 'topic': 't', 'filter': 5}",
         "subscription \"a\": \"filter\" is not a string"},
        {"{'name': 'a', 'topic': 't', 'filter': '?x=1'}",
         "subscription \"a\": \"filter\" begins after the ?"},
        {"{'name': 'a', 'topic': 't', 'filter': 'every:1'}",
         "subscription \"a\": \"filter\", offset "},
        {"{'name': 'a', 'topic': 't', 'for': 5}", "subscription \"a\": \"for\" is not a string"},
        {"{'name': 'a', 'topic': 't', 'for': '$username = '}",
         "subscription \"a\": \"for\", offset "},
        {"{'name': 'a', 'topic': 't', 'for': 'username = 1'}",
         "subscription \"a\": \"for\" says which clients"},
        {"{'name': 'a', 'topic': 't', 'for': '.x IS NULL'}",
         "subscription \"a\": \"for\" says which clients"},
        {"{'name': 'a', 'topic': 't', 'for': '$username = 1 OR LENGTH($topic) = 1'}",
         "subscription \"a\": \"for\" says which clients"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char error[RULES_ERROR_BYTES] = "";
        struct default_filters *default_filters = read_text(rows[i].entries, error);
        CHECK(default_filters == NULL && strncmp(error, rows[i].error, strlen(rows[i].error)) == 0,
              "%s: %s", rows[i].entries, error);
        default_filters_free(default_filters);
    }
}

static void test_notes(void) {
    static const struct {
        const char *entries, *note; /* about the last entry; "": there is none */
    } rows[] = {
        {"{'name': 'a', 'topic': 't/#', 'for': '$username = $clientid', 'filter': "
         "'every:1m&unless:.action'}",
         ""},
        {"{'name': 'a', 'topic': 't/%23', 'filter': '.x=1'}", "%23 and %2B are plain text"},
        {"{'name': 'a', 'topic': 't?.x=1'}", "conditions belong in \"filter\""},
        {"{'name': 'a', 'topic': 't', 'filter': 'becomes:.battery<20'}", "\"filter\": "},
        {"{'name': 'a', 'topic': 't', 'for': '$username = \\u0027x\\u0027'}", ""},
        {"{'name': 'a', 'topic': 't', 'for': '$username <> \\u0027x\\u0027'}",
         "clients without a user name are left out"},
        {"{'name': 'a', 'topic': 't/#'}, {'name': 'b', 'topic': 't/+'}",
         "never used, because \"a\" stands before it"},
        {"{'name': 'a', 'topic': 't/+'}, {'name': 'b', 'topic': 't/#'}", ""},
        {"{'name': 'a', 'topic': 't/#', 'for': '$username = $clientid'}, {'name': 'b', 'topic': "
         "'t/#'}",
         ""},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct default_filters *default_filters = read_good(rows[i].entries);
        const json_t *notes = default_filters->list[default_filters->n - 1].notes;
        const char *note =
            json_array_size(notes) == 0 ? "" : json_string_value(json_array_get(notes, 0));
        CHECK(rows[i].note[0] == '\0' ? note[0] == '\0' : strstr(note, rows[i].note) != NULL,
              "%s: %s", rows[i].entries, note);
        default_filters_free(default_filters);
    }
}

static void test_finding(void) {
    static const struct {
        const char *topic, *username, *clientid, *name; /* "": none */
    } rows[] = {
        {"t/a", NULL, "c", "t"},      {"t/+", "x", "c", "t"},       {"t/a", "Staff", "c", "staff"},
        {"t/a", "x", "staff", "t"},   {"t/#", NULL, "c", ""},       {"t/#", "STAFF", "c", "staff"},
        {"#", "staff", "c", "staff"}, {"$SYS/#", "staff", "c", ""}, {"t/a/b", NULL, "c", ""},
    };
    struct default_filters *default_filters =
        read_good("{'name': 'staff', 'topic': '#', 'for': 'LOWER($username) IN "
                  "(\\u0027staff\\u0027)', 'filter': 'x=1'},"
                  "{'name': 't', 'topic': 't/+', 'filter': 'x=2'}");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const struct default_filter *found = default_filters_find(
            default_filters, rows[i].topic, rows[i].username, rows[i].clientid);
        CHECK(strcmp(found == NULL ? "" : found->name, rows[i].name) == 0, "row %zu: %s", i,
              found == NULL ? "none" : found->name);
    }
    default_filters_free(default_filters);
}

static void test_changes(void) {
#define A "{'name': 'a', 'topic': 't', 'filter': 'x=1'}"
#define B "{'name': 'b', 'topic': 't', 'filter': 'x=2'}"
    static const struct {
        const char *before, *after, *change;
    } rows[] = {
        {"", "", ""},
        {"", A, "subscription \"a\" added"},
        {A, "", "subscription \"a\" removed"},
        {A, "{'name': 'a', 'topic': 't ', 'comment': 1, 'filter': 'kv:x=1'}", ""},
        {A, "{'name': 'a', 'topic': 't', 'filter': 'x=3'}", "subscription \"a\" changed"},
        {A, "{'name': 'a', 'topic': 't'}", "subscription \"a\" changed"},
        {A, "{'name': 'a', 'topic': 't', 'filter': 'x=1', 'for': '$username IS NULL'}",
         "subscription \"a\" changed"},
        {A "," B, B "," A, "subscription \"a\" moved"},
        {A "," B, B, "subscription \"a\" removed"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char text[RULES_ERROR_BYTES];
        struct default_filters *before = read_good(rows[i].before);
        struct default_filters *after = read_good(rows[i].after);
        default_filters_describe_change(before, after, text);
        CHECK(strcmp(text, rows[i].change) == 0, "row %zu: %s", i, text);
        default_filters_free(before);
        default_filters_free(after);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_bad_entries),
        TEST(test_notes),
        TEST(test_finding),
        TEST(test_changes),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
