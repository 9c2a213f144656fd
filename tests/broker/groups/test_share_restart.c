/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Share groups over a restart with persist-sqlite, which saves them. Whatever has become of the state file and of the rules:
 * each message arrives once in each group, and who leaves a group gets nothing more.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

enum { N_MESSAGES = 200, N_MEMBERS = 3 };

#define RULES "plugin_opt_config_file @DIR@/rules.json\n"

/* Everybody may read everything, but the plugin must ask. */
#define ALLOW_ALL "{\"rules\":[{\"name\":\"all\",\"topic\":\"s/#\",\"read\":\"x IS NOT NULL\"}]}"

static struct broker *start(const char *options) {
    struct broker *broker = broker_new(PLUGIN "%s" SQLITE, options);
    broker_write_file(broker, "rules.json", ALLOW_ALL);
    broker_run(broker);
    return broker;
}

/* Start the broker again with these options for the plugin. */
static void restart_with(struct broker *broker, const char *options) {
    broker_stop(broker);
    broker_configure(broker, PLUGIN "%s" SQLITE, options);
    broker_run(broker);
}

static void join(struct broker *broker, struct client *members[N_MEMBERS], const char *topic) {
    for (int i = 0; i < N_MEMBERS; i++) {
        members[i] = keep(broker, (char[]){'m', (char)('0' + i), '\0'});
        subscribe(members[i], topic, 1);
    }
}

/* Publish messages that the broker finds all at once. Returns how many arrive at the members together. */
static size_t count_burst(struct broker *broker, struct client *members[N_MEMBERS]) {
    struct client *writer = client_open(broker, "writer");
    freeze(broker);
    for (int i = 0; i < N_MESSAGES; i++) {
        const struct publish message = {.topic = "s/t", .qos = 1, .user = USER("x", "1")};
        REQUIRE(client_publish_later(writer, &message) == 0, "publish");
    }
    unfreeze(broker);
    REQUIRE(client_flush(writer), "published");
    size_t n = 0;
    for (int i = 0; i < N_MEMBERS; i++) {
        n += count_arrived(members[i], writer);
    }
    return n;
}

/* The broker does not start without the state file, and proposes this. */
static void replace_lost_file(struct broker *broker) {
    broker_write_file(broker, STATE_FILE, "{\"subscription-filter\":4}\n");
}

/* Members subscribe again when they connect, as most clients do. */
static void test_a_burst_after_subscribing_again(void) {
    static const struct {
        const char *options; /* before the restart */
        const char *later;   /* after it */
        const char *topic;
        bool removed; /* the state file */
    } rows[] = {
        {"", "", "$share/w/s/%23?x=1", false},
        {"", "", "$share/w/s/%23?x=1", true},
        {NO_STATE, NO_STATE, "$share/w/s/%23?x=1", false},
        {"", "plugin_opt_state_file @DIR@/other\n", "$share/w/s/%23?x=1", false},
        {NO_STATE RULES, NO_STATE RULES, "$share/w/s/#", false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = start(rows[i].options);
        struct client *members[N_MEMBERS];
        join(broker, members, rows[i].topic);
        broker_stop(broker);
        if (rows[i].removed) {
            replace_lost_file(broker);
        }
        broker_configure(broker, PLUGIN "%s" SQLITE, rows[i].later);
        broker_run(broker);
        join(broker, members, rows[i].topic);
        size_t n = count_burst(broker, members);
        CHECK(n == N_MESSAGES, "row %zu: %zu arrived", i, n);
    }
}

/* The log recommends it when the file is damaged: clients then get every message until they subscribe again. */
static void test_without_the_state_file_a_group_can_be_left(void) {
    struct broker *broker = start("");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "$share/w/s/%23?x=1", 1);
    broker_stop(broker);
    replace_lost_file(broker);
    broker_run(broker);
    struct client *writer = client_open(broker, "writer");
    client_reconnect(reader);
    publish_pairs(writer, "s/t");
    CHECK_ARRIVED(reader, writer, "s/t1 s/t2");
    subscribe(reader, "$share/w/s/%23?x=2", 1);
    publish_pairs(writer, "s/t");
    CHECK_ARRIVED(reader, writer, "s/t2");
    CHECK(client_unsubscribe(reader, "$share/w/s/#") == 0, "it was there");
    publish_pairs(writer, "s/t");
    CHECK_ARRIVED(reader, writer, "");
    restart(broker);
    client_reconnect(reader);
    writer = client_open(broker, "writer");
    publish_pairs(writer, "s/t");
    CHECK_ARRIVED(reader, writer, "");
}

/* A crash, or an old copy: the file lacks its last lines. */
static void test_a_member_is_in_one_group_whatever_the_file_lacks(void) {
    struct broker *broker = start("");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "$share/w/s/%23?x=1", 1);
    subscribe(reader, "$share/w/s/%23?x=2", 1);
    subscribe(reader, "$share/w/s/%23?x=1", 1);
    save(broker, reader);
    broker_expect_failure(broker);
    broker_kill(broker);
    char *text = strdup(read_file(broker, STATE_FILE));
    REQUIRE(text != NULL, "memory");
    static const char *const expected[] = {"s/t1", "s/t2", "s/t1", "s/t1 s/t2"};
    for (size_t i = 0; i < N_ROWS(expected); i++) {
        broker_write_file(broker, STATE_FILE, text);
        broker_run(broker);
        struct client *writer = client_open(broker, "writer");
        client_reconnect(reader);
        publish_pairs(writer, "s/t");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, expected[i]) == 0, "without %zu lines: '%s' arrived", i, got);
        broker_kill(broker);
        text[strlen(text) - 1] = '\0';
        char *end = strrchr(text, '\n');
        text[end == NULL ? 0 : end + 1 - text] = '\0';
    }
    free(text);
}

/* The rules are there for the first time, or no longer. Some members subscribe again, others do not. */
static void test_rules_that_come_and_go(void) {
    static const struct {
        const char *before, *after;
        const char *topic;
    } rows[] = {
        {RULES, "", "$share/w/s/#"},
        {"", RULES, "$share/w/s/#"},
        {RULES, "", "$share/w/s/%23?x=1"},
        {"", RULES, "$share/w/s/%23?x=1"},
        {RULES, "", "$share/w/s/%23?sql:TRUE"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = start(rows[i].before);
        struct client *members[N_MEMBERS];
        join(broker, members, rows[i].topic);
        for (int again = 0; again <= N_MEMBERS; again++) {
            restart_with(broker, again % 2 == 0 ? rows[i].after : rows[i].before);
            for (int k = 0; k < N_MEMBERS; k++) {
                client_reconnect(members[k]);
                if (k < again) {
                    subscribe(members[k], rows[i].topic, 1);
                }
            }
            size_t n = count_burst(broker, members);
            CHECK(n == N_MESSAGES, "row %zu, %d subscribe again: %zu arrived", i, again, n);
        }
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_burst_after_subscribing_again),
        TEST(test_without_the_state_file_a_group_can_be_left),
        TEST(test_a_member_is_in_one_group_whatever_the_file_lacks),
        TEST(test_rules_that_come_and_go),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
