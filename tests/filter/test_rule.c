/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Rules: sql without prefix and escapes that can read $username and $clientid, and what they come to for one client.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/host.h"
#include "tests/support/engine.h"
#include "tests/support/runner.h"

static struct sf_filter *compile(struct sf_schema *schema, const char *text) {
    struct sf_options options = SF_OPTIONS_INIT;
    struct sf_filter *rule = NULL;
    struct sf_error error = {.text = ""};
    options.is_rule = true;
    REQUIRE(sf_compile(schema, &options, text, strlen(text), &rule, &error) == SF_OK, "%s: %s",
            text, error.text);
    return rule;
}

static void set_client(struct sf_message *message, const char *username, const char *clientid) {
    sf_message_set_username(message, username, username == NULL ? 0 : strlen(username));
    sf_message_set_clientid(message, clientid, clientid == NULL ? 0 : strlen(clientid));
}

static void test_the_client_can_be_read(void) {
    static const struct {
        const char *rule;
        const char *username;
        const char *clientid;
        enum sf_truth truth; /* for tenant = acme */
    } rows[] = {
        {"tenant = $username", "acme", "c", SF_TRUE},
        {"tenant = $username", "other", "c", SF_FALSE},
        {"tenant = $username", "acm", "c", SF_FALSE},
        {"tenant = $username", NULL, "c", SF_UNKNOWN},
        {"tenant = $clientid", "x", "acme", SF_TRUE},
        {"$username IS NULL", NULL, "c", SF_TRUE},
        {"$username IS NULL", "", "c", SF_FALSE},
        {"$username IN ('a', 'b')", "b", "c", SF_TRUE},
        {"$clientid LIKE '%23'", "b", "c23", SF_TRUE},
        {"$clientid LIKE '%23'", "b", "c#", SF_FALSE},
        {"missing = $username", "acme", "c", SF_UNKNOWN},
        {"tenant = LOWER($username)", "ACME", "c", SF_TRUE},
        {"tenant = LOWER($username)", "Eve", "c", SF_FALSE},
        {"tenant = LOWER($username)", NULL, "c", SF_UNKNOWN},
        {"LENGTH($username) = 4", "eve", "c", SF_FALSE},
        {"UPPER($clientid) = 'ACME'", "eve", "c", SF_FALSE},
        {"UPPER($clientid) = 'ACME'", "eve", "acmE", SF_TRUE},
        {"tenant = $username OR $username = 'user0'", "user0", "c", SF_TRUE},
        {"$topic STARTSWITH 'fence/' OR tenant = $username OR $username = 'user0'", "user0", "c",
         SF_TRUE},
        {"$topic STARTSWITH 'fence/' OR tenant = $username OR $username = 'user0'", "user1", "c",
         SF_UNKNOWN},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct sf_schema *schema = sf_schema_new();
        struct sf_filter *rule = compile(schema, rows[i].rule);
        struct sf_message *message = sf_message_new(schema);
        sf_message_add(message, "tenant", 6, "acme", 4);
        set_client(message, "acme", "acme"); /* another client, before */
        (void)sf_eval(rule, message);
        set_client(message, rows[i].username, rows[i].clientid);
        enum sf_truth truth = sf_eval(rule, message);
        CHECK(truth == rows[i].truth, "%s: %d", rows[i].rule, truth);
        sf_message_free(message);
        sf_filter_unref(rule);
        sf_schema_free(schema);
    }
}

static void test_the_next_message_has_no_client(void) {
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *rule = compile(schema, "$username IS NULL AND $clientid IS NULL");
    struct sf_message *message = sf_message_new(schema);
    set_client(message, "acme", "acme");
    CHECK(sf_eval(rule, message) == SF_FALSE, "%s", "it has none");
    CHECK(sf_message_reset(message) == SF_OK && sf_eval(rule, message) == SF_TRUE, "%s",
          "it still has one");
    sf_message_free(message);
    sf_filter_unref(rule);
    sf_schema_free(schema);
}

/* A client that subscribes must not be able to ask for them. */
static void test_filters_cannot_read_the_client(void) {
    static const char *const texts[] = {"sql:$username = 'x'", "$username=x", "sql:$clientid = a"};
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *rule = compile(schema, "$username = 'x'"); /* the same canonical text */
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        struct sf_filter *filter = NULL;
        enum sf_status status = sf_compile(schema, NULL, texts[i], strlen(texts[i]), &filter, NULL);
        CHECK(status == SF_E_NAME && filter == NULL, "%s: %s", texts[i], sf_status_name(status));
    }
    sf_filter_unref(rule);
    sf_schema_free(schema);
}

static void test_spots_count_in_the_text_as_written(void) {
    struct sf_schema *schema = sf_schema_new();
    struct sf_options options = SF_OPTIONS_INIT;
    struct sf_filter *rule = NULL;
    struct sf_error error;
    const char *text = "a LIKE '%23' AND $user = 'x'";
    options.is_rule = true;
    CHECK(sf_compile(schema, &options, text, strlen(text), &rule, &error) == SF_E_NAME, "refused");
    CHECK(error.offset == 17 && error.length == 5, "%zu, %zu", error.offset, error.length);
    sf_schema_free(schema);
}

static void collect(void *user, const char *text, size_t bytes) {
    snprintf(user, 200, "%.*s", (int)bytes, text);
}

static void test_what_a_rule_comes_to_for_one_client(void) {
    static const struct {
        const char *rule;
        const char *username;
        const char *text;
        bool has_clientid;
    } rows[] = {
        {"tenant = $username", "acme", "tenant = 'acme'", false},
        {"tenant = $username", "it's", "tenant = 'it''s'", false},
        {"tenant = $username", NULL, "NULL", false},
        {"tenant = $username OR $username = 'x'", NULL, "NULL", false},
        {"tenant = $username OR a IS NULL", NULL, "NULL OR a IS NULL", false},
        {"tenant = $username OR $username IN ('admin', 'grafana')", "acme", "tenant = 'acme'",
         false},
        {"tenant = $username OR $username IN ('admin', 'grafana')", "admin", "TRUE", false},
        {"tenant = $username OR $username IN ('admin', 'grafana')", "grafana", "TRUE", false},
        {"$username <> 'display' OR location = 'hall'", "display", "location = 'hall'", false},
        {"$username <> 'display' OR location = 'hall'", "other", "TRUE", false},
        {"$username <> 'display' OR location = 'hall'", NULL, "NULL OR location = 'hall'", false},
        {"$username IS NULL AND a = 1", NULL, "a = 1", false},
        {"$username IS NULL AND a = 1", "x", "FALSE", false},
        {"NOT ($username = 'x' AND a = 1)", "x", "NOT a = 1", false},
        {"NOT ($username = 'x' AND a = 1)", "y", "TRUE", false},
        {"NOT ($username = 'x' OR a = 1)", "x", "FALSE", false},
        {"$username = 'x' AND (a = 1 OR $username = 'y') AND b = 2", "x", "a = 1 AND b = 2", false},
        {"$username LIKE 'ad%' OR a = 1", "admin", "TRUE", false},
        {"$clientid LIKE 'c%' OR a = 1", "x", "TRUE", false},
        {"$clientid = a OR b = 1", "x", "'c1' = a OR b = 1", true},
        {"a = 1", "x", "a = 1", false},
        {"tenant = LOWER($username)", "Acme", "tenant = 'acme'", false},
        {"tenant = LOWER($username)", NULL, "NULL", false},
        {"LOWER($username) = 'admin' OR a = 1", "Admin", "TRUE", false},
        {"LENGTH(tenant) = LENGTH($username)", "acme", "LENGTH(tenant) = 4", false},
        {"UPPER($clientid) = a", "x", "'C1' = a", true},
        {"TRUE", "x", "TRUE", false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char text[200] = "";
        char expected[200];
        bool has_clientid = false;
        struct sf_schema *schema = sf_schema_new();
        struct sf_filter *rule = compile(schema, rows[i].rule);
        snprintf(expected, sizeof expected, "sql:%s", rows[i].text);
        CHECK(sf_rule_write_for(rule, rows[i].username, "c1", collect, text, &has_clientid) ==
                  SF_OK,
              "memory");
        CHECK(strcmp(text, expected) == 0, "%s for %s: %s", rows[i].rule, rows[i].username, text);
        CHECK(has_clientid == rows[i].has_clientid, "%s", rows[i].rule);
        sf_filter_unref(rule);
        sf_schema_free(schema);
    }
}

/* ---- random rules -------------------------------------------------------------------------------------------------- */

enum { N_RULES = 2000, N_MESSAGES = 20, N_USERS = 4, MAX_RULE = 2048, MAX_DEPTH = 4 };

static uint64_t random_state;

static unsigned pick(unsigned n) {
    return (unsigned)(test_random(&random_state) % n);
}

/* Write a random condition at `out`. Returns its length. */
static size_t write_condition(char *out, unsigned depth) {
    static const char *const atoms[] = {
        "tenant = $username",
        "tenant <> $username",
        "$username = 'a'",
        "$username <> 'b'",
        "$username IS NULL",
        "$username IS NOT NULL",
        "$username IN ('a', 'b')",
        "$username LIKE 'a%'",
        "LOWER($username) = 'b'",
        "tenant = LOWER($username)",
        "LENGTH($username) = 1",
        "x > LENGTH($username)",
        "x > 5",
        "x IS NULL",
        "(x > 5) IS NULL",
        "($username = 'a') = y",
        "TRUE",
        "FALSE",
        "y",
        "x BETWEEN 2 AND 7",
    };
    if (depth == 0 || pick(4) == 0) {
        return (size_t)sprintf(out, "%s", atoms[pick(N_ROWS(atoms))]);
    }
    bool is_not = pick(4) == 0;
    size_t used = (size_t)sprintf(out, is_not ? "NOT (" : "(");
    used += write_condition(out + used, depth - 1);
    if (!is_not) {
        used += (size_t)sprintf(out + used, pick(2) == 0 ? " AND " : " OR ");
        used += write_condition(out + used, depth - 1);
    }
    return used + (size_t)sprintf(out + used, ")");
}

static void bind_random(struct sf_message *message) {
    static const char *const tenants[] = {"a", "b", "ab"};
    static const char *const numbers[] = {"1", "6", "no number"};
    static const char *const truths[] = {"true", "false", "neither"};
    REQUIRE(sf_message_reset(message) == SF_OK, "memory");
    if (pick(4) > 0) {
        const char *tenant = tenants[pick(3)];
        sf_message_add(message, "tenant", 6, tenant, strlen(tenant));
    }
    if (pick(4) > 0) {
        const char *number = numbers[pick(3)];
        sf_message_add(message, "x", 1, number, strlen(number));
    }
    if (pick(4) > 0) {
        const char *truth = truths[pick(3)];
        sf_message_add(message, "y", 1, truth, strlen(truth));
    }
}

/* Clients for whom a rule comes to the same text are treated the same by every message; TRUE, FALSE and NULL are what they say. */
static void check_texts(const char *text, const struct sf_filter *rule,
                        struct sf_message *message) {
    static const char *const users[N_USERS] = {"a", "B", "AB", NULL};
    char texts[N_USERS][MAX_RULE + 64];
    for (size_t i = 0; i < N_USERS; i++) {
        struct engine_text written = {0};
        bool has_clientid = false;
        REQUIRE(sf_rule_write_for(rule, users[i], "c", engine_write, &written, &has_clientid) ==
                    SF_OK,
                "memory");
        snprintf(texts[i], sizeof texts[i], "%s", written.text);
        free(written.text);
    }
    for (int m = 0; m < N_MESSAGES; m++) {
        enum sf_truth truths[N_USERS];
        bind_random(message);
        for (size_t i = 0; i < N_USERS; i++) {
            set_client(message, users[i], "c");
            truths[i] = sf_eval(rule, message);
            CHECK(strcmp(texts[i], "sql:TRUE") != 0 || truths[i] == SF_TRUE, "%s for %s", text,
                  users[i]);
            CHECK(strcmp(texts[i], "sql:FALSE") != 0 || truths[i] == SF_FALSE, "%s for %s", text,
                  users[i]);
            CHECK(strcmp(texts[i], "sql:NULL") != 0 || truths[i] == SF_UNKNOWN, "%s for %s", text,
                  users[i]);
            for (size_t k = 0; k < i; k++) {
                CHECK(strcmp(texts[i], texts[k]) != 0 || truths[i] == truths[k],
                      "%s is %s for %s and %s", text, texts[i], users[i], users[k]);
            }
        }
    }
}

/* With and without the cache, hashes are equal exactly if the texts are. */
static void check_rests(const char *text, const struct sf_filter *rule, struct sf_message *client) {
    static const char *const users[] = {"a", "b", "B", "ab", "c", "d", "cd", NULL, "a", "B", NULL};
    struct engine_text texts[N_ROWS(users)] = {0};
    struct sf_rule_rest rests[N_ROWS(users)];
    struct sf_rule_cache *cache = NULL;
    REQUIRE(sf_message_reset(client) == SF_OK, "memory");
    for (size_t i = 0; i < N_ROWS(users); i++) {
        bool has_clientid = false;
        set_client(client, users[i], "c");
        REQUIRE(sf_rule_find_rest(rule, client, &cache, &rests[i]) == SF_OK &&
                    sf_rule_write_for(rule, users[i], "c", engine_write, &texts[i],
                                      &has_clientid) == SF_OK,
                "memory");
        CHECK(rests[i].allows_all == (strcmp(texts[i].text, "sql:TRUE") == 0), "%s for %s", text,
              users[i]);
        for (size_t k = 0; k < i; k++) {
            CHECK((memcmp(rests[i].hash, rests[k].hash, sizeof rests[i].hash) == 0) ==
                      (strcmp(texts[i].text, texts[k].text) == 0),
                  "%s for %s and %s", text, users[i], users[k]);
        }
    }
    for (size_t i = 0; i < N_ROWS(users); i++) {
        free(texts[i].text);
    }
    sf_rule_cache_free(cache);
}

/* The first condition decides, and there are more than the cache has bits for. */
static void test_a_rule_with_many_conditions_about_the_client(void) {
    char text[MAX_RULE] = "x > 5 OR $username = 'b'";
    for (int i = 0; i < 40; i++) {
        sprintf(text + strlen(text), " OR $username = '%d'", i);
        if (i >= 29) {
            struct sf_schema *schema = sf_schema_new();
            struct sf_filter *rule = compile(schema, text);
            struct sf_message *client = sf_message_new(schema);
            check_rests(text, rule, client);
            sf_message_free(client);
            sf_filter_unref(rule);
            sf_schema_free(schema);
        }
    }
}

static void test_random_rules(void) {
    random_state = test_seed();
    for (int i = 0; i < N_RULES && !test_has_failed(); i++) {
        char text[MAX_RULE];
        write_condition(text, MAX_DEPTH);
        struct sf_schema *schema = sf_schema_new();
        struct sf_filter *rule = compile(schema, text);
        struct sf_message *message = sf_message_new(schema);
        check_texts(text, rule, message);
        check_rests(text, rule, message);
        sf_message_free(message);
        sf_filter_unref(rule);
        sf_schema_free(schema);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_client_can_be_read),
        TEST(test_the_next_message_has_no_client),
        TEST(test_filters_cannot_read_the_client),
        TEST(test_spots_count_in_the_text_as_written),
        TEST(test_what_a_rule_comes_to_for_one_client),
        TEST(test_a_rule_with_many_conditions_about_the_client),
        TEST(test_random_rules),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
