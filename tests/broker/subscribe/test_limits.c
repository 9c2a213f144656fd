/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How large a filter may be, and how many a client may have. What goes beyond a limit is refused; the rest of the client's
 * subscriptions stay.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- one filter ---- */

/* `subscription` followed by `n` times `part`, and `end`. */
static char *repeat(const char *subscription, const char *part, size_t n, const char *end) {
    size_t bytes = strlen(subscription) + n * strlen(part) + strlen(end) + 1;
    char *text = malloc(bytes);
    REQUIRE(text != NULL, "out of memory");
    char *at = text + sprintf(text, "%s", subscription);
    for (size_t i = 0; i < n; i++) {
        at += sprintf(at, "%s", part);
    }
    strcpy(at, end);
    test_defer(free, text);
    return text;
}

static void test_limits_of_the_language(void) {
    struct broker *broker = start_plugin("");
    const struct {
        const char *name;
        char *good, *bad;
    } rows[] = {
        {"16384 bytes", repeat("t?x=", "y", 16382, ""), repeat("t?x=", "y", 16383, "")},
        {"512 operators, kv", repeat("t?a=1", "&a=1", 511, ""), repeat("t?a=1", "&a=1", 512, "")},
        {"512 operators, sql", repeat("t?sql:a", " OR a", 512, ""),
         repeat("t?sql:a", " OR a", 513, "")},
        {"512 operators, tag", repeat("t?tag:a", "||a", 511, ""),
         repeat("t?tag:a", "||a", 512, "")},
        {"nesting of parentheses", repeat(repeat("t?sql:", "(", 200, "a"), ")", 200, ""),
         repeat(repeat("t?sql:", "(", 201, "a"), ")", 201, "")},
        {"nesting of NOT", repeat("t?sql:", "NOT ", 200, "a"), repeat("t?sql:", "NOT ", 201, "a")},
        {"nesting of signs", repeat("t?sql:5 < ", "- ", 200, "a"),
         repeat("t?sql:5 < ", "- ", 201, "a")},
        {"IN list", repeat("t?sql:a IN (1", ",1", 8186, ")"),
         repeat("t?sql:a IN (1", ",1", 8187, ")")},
        {"LIKE", repeat("t?sql:a LIKE '%", "_", 64, "%'"),
         repeat("t?sql:a LIKE '%", "_", 65, "%'")},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char id[16];
        snprintf(id, sizeof id, "limit%zu", i);
        struct client *client = client_open(broker, id);
        int granted = client_subscribe(client, rows[i].good, 1);
        CHECK(granted == 1, "%s, at the limit: 0x%02x", rows[i].name, (unsigned)granted);
        int refused = client_subscribe(client, rows[i].bad, 1);
        CHECK(refused == REFUSED, "%s, one beyond: 0x%02x", rows[i].name, (unsigned)refused);
        char line[64];
        snprintf(line, sizeof line, "client %s: subscription 't?", id);
        CHECK(broker_log_count(broker, line) == 1, "%s: logged", rows[i].name);
        client_disconnect(client);
    }
    CHECK(broker_log_count(broker, " refused (limit, offset ") == N_ROWS(rows), "code limit: %zu",
          broker_log_count(broker, " refused (limit, offset "));
}

static void test_the_length_limit_can_be_set(void) {
    struct broker *broker = start_plugin("plugin_opt_max_expression_bytes 5\n");
    struct client *client = client_open(broker, "c");
    CHECK(client_subscribe(client, "topic?x=123", 1) == 1, "5 bytes");
    CHECK(client_subscribe(client, "topic?x=1234", 1) == REFUSED, "6 bytes");
    CHECK(client_subscribe(client, "topic?x=%26", 1) == 1, "counted as sent");
    CHECK(client_subscribe(client, "topic?x=a%26", 1) == REFUSED, "counted as sent");
    CHECK(client_subscribe(client, "a/long/topic/does/not/count?x=1", 1) == 1, "topic");
    CHECK(broker_log_count(broker, "(limit, offset ") == 2, "logged");
}

/* ---- one client ---- */

static void test_the_number_of_filters_is_limited(void) {
    struct broker *broker = start_plugin("plugin_opt_max_filters_per_client 3\n");
    struct client *client = client_open(broker, "c");
    static const struct {
        const char *subscription;
        int code;
    } rows[] = {
        {"a?x=1", 1},
        {"b?x=1", 1},
        {"plain", 1},
        {"c?x=1", 1},
        {"d?x=1", REFUSED},
        {"a?x=2", 1},           /* replaces */
        {"plain?x=1", REFUSED}, /* replaces a plain one */
        {"more", 1},
        {"%61?x=1", REFUSED}, /* another topic */
        {"c", 1},             /* one less */
        {"d?x=1", 1},
        {"e?x=1", REFUSED},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        int code = client_subscribe(client, rows[i].subscription, 1);
        CHECK(code == rows[i].code, "row %zu, %s: 0x%02x", i, rows[i].subscription, (unsigned)code);
    }
    CHECK(broker_log_count(broker, "client c: subscription 'd?x=1' refused: ") == 1, "logged");
    CHECK(broker_log_count(broker, "plugin_opt_max_filters_per_client") >= 1, "names the option");
    CHECK(client_unsubscribe(client, "a") == 0, "unsubscribe");
    CHECK(client_subscribe(client, "e?x=1", 1) == 1, "room again");
    struct client *other = client_open(broker, "other");
    CHECK(client_subscribe(other, "d?x=1", 1) == 1, "another client");
}

/* `n` entries in one SUBSCRIBE, each with its number between two texts. Returns how many are granted. */
static size_t subscribe_numbered(struct raw *raw, const char *before, int n, const char *after) {
    static unsigned char packet[65536] = {0, 1, 0};
    size_t at = 3;
    for (int i = 0; i < n; i++) {
        int bytes = sprintf((char *)packet + at + 2, "%s%d%s", before, i, after);
        packet[at] = (unsigned char)(bytes >> 8);
        packet[at + 1] = (unsigned char)bytes;
        at += 2 + (size_t)bytes;
        packet[at++] = 1;
    }
    raw_send_packet(raw, RAW_SUBSCRIBE | 2, packet, at);
    const struct raw_packet *answer = raw_expect(raw, RAW_SUBACK);
    size_t granted = 0;
    for (size_t i = 3; i < answer->bytes; i++) {
        granted += answer->body[i] == 1;
    }
    return granted;
}

static void test_the_number_of_filters_is_1000_by_default(void) {
    struct broker *broker = start_plugin("");
    struct raw *raw = raw_connect(broker, &(struct raw_options){.id = "raw"});
    size_t n = subscribe_numbered(raw, "t", 1005, "?x=1");
    CHECK(n == 1000, "%zu of 1005", n);
    n = subscribe_numbered(raw, "t", 1000, "?x=1");
    CHECK(n == 1000, "%zu replaced", n);

    struct broker *unlimited = start_plugin("plugin_opt_max_filters_per_client 0\n");
    raw = raw_connect(unlimited, &(struct raw_options){.id = "raw"});
    n = subscribe_numbered(raw, "t", 1005, "?x=1");
    CHECK(n == 1005, "%zu of 1005 without limit", n);
}

/* All filters of a client together, since one message may meet them all. */
static void test_what_the_filters_of_a_client_may_cost(void) {
    static const struct {
        const char *subscription;
        int code;
    } rows[] = {
        {"a?sql:x LIKE '%a%'", 1},
        {"b?sql:x LIKE '%a%'", 1}, /* equal filters are evaluated once */
        {"c?sql:x LIKE '%b%' AND x CONTAINS 'c'", 1},
        {"d?sql:x LIKE '%d%'", REFUSED}, /* a fourth search */
        {"c?sql:x LIKE '%c%'", 1},
        {"d?sql:x LIKE '%d%'", 1},
        {"e?x=1", 1},
        {"f?p=1&q=1&r=1&s=1&t=1", REFUSED}, /* with the four above: nine operators */
        {"f?p=1&q=1&r=1&s=1", 1},
    };
    struct broker *broker = start_plugin("plugin_opt_max_searches_per_client 3\n"
                                         "plugin_opt_max_operators_per_client 8\n");
    struct client *client = client_open(broker, "c");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        int code = client_subscribe(client, rows[i].subscription, 1);
        CHECK(code == rows[i].code, "%s: 0x%02x", rows[i].subscription, (unsigned)code);
    }
    CHECK(broker_log_count(broker, "plugin_opt_max_searches_per_client allows 3") == 1, "log");
    CHECK(broker_log_count(broker, "plugin_opt_max_operators_per_client allows 8") == 1, "log");
    subscribe(client_open(broker, "other"), "d?sql:x LIKE '%e%'", 1);
}

/* Each place of wildcards that nobody has used before costs the broker sessions. */
static void test_the_number_of_places_of_wildcards_is_limited(void) {
    enum { MOST = 16 };
    struct broker *broker = start_plugin("");
    struct client *client = client_open(broker, "c");
    char topic[64] = "";
    for (int i = 0; i < MOST; i++) {
        snprintf(topic, sizeof topic, "%.*s%%2B?x=1", 2 * i, "a/a/a/a/a/a/a/a/a/a/a/a/a/a/a/a/");
        subscribe(client, topic, 1);
    }
    subscribe(client, "b/b/b/%2B?x=1", 1); /* the same place */
    subscribe_refused(broker, client, "+/+/%2B?x=1",
                      "wildcards in too many different places; the limit is 16 new arrangements. "
                      "Use a second connection, or put + and # at the same levels");
    subscribe(client, "+/+/+", 1);
    subscribe(client_open(broker, "other"), "+/+/%2B?x=1", 1);
    subscribe(client, "+/+/%2B?x=1", 1); /* now it is another client's */
}

/* ---- one user, and the others ---- */

#define WITH_STATE "persistence_location @DIR@/\n"

static struct client *keep_as(struct broker *broker, const char *id, const char *user) {
    return client_connect(broker, &(struct client_options){
                                      .id = id, .username = user, .keep = true, .expiry_s = 3600});
}

static struct broker *start_with_config(const char *lines) {
    struct broker *broker =
        broker_new(PLUGIN "plugin_opt_config_file @DIR@/config.json\n%s", lines);
    broker_write_file(
        broker, "config.json",
        "{\"subscriptions\":[{\"name\":\"n\",\"topic\":\"d/#\",\"filter\":\"x=1\"}]}");
    broker_run(broker);
    return broker;
}

static void test_the_arrangements_of_a_user_are_limited(void) {
    static const char setting[] = "plugin_opt_max_arrangements_per_user allows";
    struct broker *broker =
        start_with_config("plugin_opt_max_arrangements_per_user 2\n" PERSISTENT);
    struct client *first = keep_as(broker, "first", "greedy"),
                  *second = keep_as(broker, "second", "greedy");
    subscribe(first, "a/%2B?x=1", 1);
    subscribe(second, "a/b/%2B?x=1", 1);
    subscribe(second, "b/%2B?x=1", 1);
    subscribe_refused(broker, second, "d/%23?x=1", setting);
    subscribe(second, "$share/w/d/#", 1); /* no rule needs a group there */
    struct client *other = keep_as(broker, "other", "acme");
    subscribe(other, "$share/w/+/e", 1);
    subscribe(other, "d/#", 1);
    publish_pairs(other, "d/1");
    CHECK_ARRIVED(other, other, "d/11");

    /* Saved subscriptions come back, even beyond the limit, and count again. */
    broker_stop(broker);
    broker_configure(broker, PLUGIN "plugin_opt_max_arrangements_per_user 1\n" PERSISTENT);
    broker_run(broker);
    second = keep_as(broker, "second", "greedy");
    publish_pairs(second, "a/b/c b/c");
    CHECK_ARRIVED(second, second, "a/b/c1 b/c1");
    subscribe(second, "a/b/%2B?x=1", 1);
    subscribe_refused(broker, second, "t?x=1", setting);

    subscribe(client_open(broker, "anonymous"), "t?x=1", 1);
    subscribe_refused(broker, client_open(broker, "another"), "%23?x=1", setting);
}

/* Each line of the state file has the identifier. */
static void test_a_long_identifier_takes_nothing_from_others(void) {
    static const struct {
        size_t id_bytes;
        bool has_config;
        const char *before, *after;
        size_t granted; /* of 200 */
        size_t most_lines;
    } rows[] = {
        {65535, false, "$share/", "/t", 200, 0}, {65535, true, "d/", "", 200, 32},
        {65535, true, "$share/", "/t", 32, 32},  {65535, false, "t", "?x=1", 32, 32},
        {65535, false, "t?x=", "", 32, 32},      {1024, true, "t", "?x=1", 200, 200},
    };
    static char id[65536];
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        memset(id, 'i', rows[i].id_bytes);
        id[rows[i].id_bytes] = '\0';
        struct broker *broker =
            rows[i].has_config ? start_with_config(WITH_STATE) : broker_start(PLUGIN WITH_STATE);
        struct raw *greedy = raw_connect(broker, &(struct raw_options){.id = id});
        size_t granted = subscribe_numbered(greedy, rows[i].before, 200, rows[i].after);
        CHECK(granted == rows[i].granted, "row %zu: %zu granted", i, granted);
        struct client *other = client_open(broker, "other");
        subscribe(other, "u?x=1", 1);
        broker_stop(broker);
        size_t lines = count_lines(broker, STATE_FILE, "iiii");
        CHECK(lines <= rows[i].most_lines, "row %zu: %zu lines", i, lines);
    }
}

/* With a short identifier, only subscriptions without a filter are limited by their size. */
static void test_what_unfiltered_subscriptions_write_is_limited(void) {
    enum { BYTES = 60000, N = 150 };
    static char text[BYTES];
    struct broker *broker = broker_start(PLUGIN WITH_STATE);
    struct client *greedy = client_open(broker, "greedy");
    for (int i = 0; i < N; i++) {
        snprintf(text, sizeof text, "$share/%d/%0*d", i, BYTES - 20, 0);
        subscribe(greedy, text, 1);
    }
    size_t lines = count_lines(broker, STATE_FILE, "$share/");
    CHECK(lines == 140, "%zu lines of 60 kB", lines);
    for (int i = 0; i < N; i++) {
        snprintf(text, sizeof text, "%0*d?x=1", BYTES - 20, i);
        subscribe(greedy, text, 1);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_limits_of_the_language),
        TEST(test_the_length_limit_can_be_set),
        TEST(test_the_number_of_filters_is_limited),
        TEST(test_the_number_of_filters_is_1000_by_default),
        TEST(test_what_the_filters_of_a_client_may_cost),
        TEST(test_the_number_of_places_of_wildcards_is_limited),
        TEST(test_the_arrangements_of_a_user_are_limited),
        TEST(test_a_long_identifier_takes_nothing_from_others),
        TEST(test_what_unfiltered_subscriptions_write_is_limited),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
