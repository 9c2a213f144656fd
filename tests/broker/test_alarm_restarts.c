/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Watchdogs, alarms and deferred values over orderly stops, failed starts and crashes, with both stores. */
#include "tests/broker/scenario.h"

#include <stdio.h>
#include <stdlib.h>

enum { MINUTE_MS = 60 * 1000 };

static struct broker *broker;
static struct client *writer;

static void begin(const char *store) {
    broker = broker_new(PLUGIN "%s", store);
    broker_stop_clocks(broker);
    broker_run(broker);
    writer = client_open(broker, "writer");
}

/* Leave a persistent session with this subscription. */
static void leave(const char *id, const char *subscription) {
    struct client *client = keep(broker, id);
    subscribe(client, subscription, 1);
    client_disconnect(client);
    save(broker, writer);
}

/* The broker has had a turn, in which the plugin writes. */
static void pass(int64_t ms) {
    broker_pass_time(broker, ms);
    REQUIRE(client_ping(writer) && client_ping(writer), "the broker runs");
}

static void start_again(void (*how)(struct broker *)) {
    pass(0);
    client_disconnect(writer);
    how(broker);
    writer = client_open(broker, "writer");
}

static void check_gets(const char *id, size_t n, const char *payloads) {
    struct client *client = keep(broker, id);
    CHECK(client_await(client, n), "%s gets '%s'", id, payloads);
    pass(1000);
    CHECK_ARRIVED(client, writer, payloads);
    client_disconnect(client);
    save(broker, writer);
}

static void publish_many(size_t n, int bytes, const char *x) {
    static char payload[10000];
    for (size_t i = 0; i < n; i++) {
        char topic[32];
        snprintf(topic, sizeof topic, "t/%zu", i);
        snprintf(payload, sizeof payload, "%*zu", bytes, i);
        client_publish_later(writer, &(struct publish){.topic = topic,
                                                       .payload = payload,
                                                       .user = x == NULL ? NULL : USER("x", x)});
        if (i % 1000 == 0) {
            REQUIRE(client_flush(writer), "published");
            broker_forget_log(broker);
        }
    }
    REQUIRE(client_flush(writer), "published");
}

static void test_a_failed_start_changes_nothing(void) {
    const struct broker *other = broker_start(" ");
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        begin(stores[i]);
        leave("watcher", "t?silent:1m");
        leave("slow", "t?every:1m");
        publish(writer, "t", "1", 1, NULL);
        publish(writer, "t", "2", 1, NULL);
        client_disconnect(writer);
        broker_stop(broker);
        const char *before = read_file(broker, STATE_FILE);
        broker_expect_failure(broker);
        broker_configure(broker, PLUGIN "%slistener %d 127.0.0.1\n", stores[i],
                         broker_port(other, 1));
        CHECK(!broker_try_run(broker), "the port is taken");
        CHECK(strcmp(before, read_file(broker, STATE_FILE)) == 0, "the state file is as it was");
        broker_configure(broker, PLUGIN "%s", stores[i]);
        broker_run(broker);
        writer = client_open(broker, "writer");
        pass(2 * MINUTE_MS);
        check_gets("watcher", 1, "2");
        check_gets("slow", 2, "1 2");
    }
}

static void test_watchdogs_survive_crashes_and_fire_once(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        begin(stores[i]);
        leave("watcher", "t/%2B?silent:1m");
        leave("doors", "d/%2B?becomes:1m&x=1");
        publish(writer, "t/1", "dead", 1, NULL);
        publish(writer, "t/2", "retired", 1, NULL);
        publish(writer, "d/1", "open", 1, "1");
        publish(writer, "d/2", "closes", 1, "1");
        start_again(crash);
        client_publish(writer, &(struct publish){.topic = "t/2", .qos = 1, .retain = true});
        publish(writer, "d/2", "closed", 1, "0");
        start_again(crash);
        pass(2 * MINUTE_MS);
        check_gets("watcher", 1, "dead");
        check_gets("doors", 1, "open");
        start_again(crash);
        pass(2 * MINUTE_MS);
        check_gets("watcher", 0, "");
        check_gets("doors", 0, "");
    }
}

static void test_alarms_for_absent_clients_survive_a_crash(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        begin(stores[i]);
        leave("late", "d?becomes:1m&x=1");
        leave("at-once", "d?becomes&x=1");
        publish(writer, "d", "open", 0, "1");
        pass(2 * MINUTE_MS);
        publish(writer, "d", "closed", 0, "0");
        start_again(crash);
        check_gets("late", 1, "open");
        check_gets("at-once", 1, "open");
    }
}

static void test_a_group_outlives_its_first_member(void) {
    begin(SQLITE);
    leave("first", "$share/g/t?silent:1m");
    leave("second", "$share/g/t?silent:1m");
    publish(writer, "t", "dead", 1, NULL);
    client_disconnect(client_open(broker, "first"));
    save(broker, writer);
    start_again(crash);
    start_again(restart);
    pass(2 * MINUTE_MS);
    check_gets("second", 1, "dead");
}

static void test_a_new_filter_inherits_no_watchdog(void) {
    begin(PERSISTENT);
    leave("watcher", "t?silent:1m");
    publish(writer, "t", "old", 1, NULL);
    leave("watcher", "t?silent:1m&x=1");
    start_again(crash);
    pass(2 * MINUTE_MS);
    check_gets("watcher", 0, "");
}

static void test_a_saved_value_is_not_sent_again_after_a_crash(void) {
    begin(PERSISTENT);
    leave("slow", "t?every:1m");
    publish(writer, "t", "1", 1, NULL);
    publish(writer, "t", "2", 1, NULL);
    start_again(restart);
    publish(writer, "t", "3", 1, NULL);
    pass(2 * MINUTE_MS);
    check_gets("slow", 2, "1 3");
    start_again(crash);
    pass(2 * MINUTE_MS);
    check_gets("slow", 0, "");
}

static void test_healthy_sensors_cause_no_writes(void) {
    begin(PERSISTENT);
    leave("watcher", "t/%2B?silent:1m");
    publish_many(100, 10, NULL);
    pass(1000);
    const char *before = read_file(broker, STATE_FILE);
    for (int round = 1; round < 10; round++) {
        publish_many(100, 10 + round, NULL);
        pass(MINUTE_MS / 2);
    }
    CHECK(strcmp(before, read_file(broker, STATE_FILE)) == 0, "the state file is as it was");
}

/* Doors open and close while the file is rewritten several times. The last half stays open. */
static void test_changes_while_the_file_is_rewritten(void) {
    enum { N = 600 };
    begin(PERSISTENT);
    leave("doors", "t/%2B?becomes:30m&x=1");
    for (int round = 0; round < 20; round++) {
        publish_many(N, 1000, "1");
        pass(1000);
        publish_many(N / 2, 1, "0");
        pass(1000);
    }
    leave("last", "last?silent:1d");
    publish(writer, "last", "", 1, NULL);
    for (int turn = 0; count_lines(broker, STATE_FILE, "{\"client\":\"last\"") < 2; turn++) {
        REQUIRE(turn < 1000, "all changes are written");
        pass(1000);
    }
    start_again(crash);
    pass(31 * MINUTE_MS);
    struct client *doors = keep(broker, "doors");
    CHECK(client_await(doors, N / 2) && client_fence(doors, writer) == N / 2, "%zu alarms",
          client_count(doors));
    for (size_t i = 0; i < client_count(doors); i++) {
        CHECK(atoi(client_message(doors, i)->payload) >= N / 2, "%s is closed",
              client_message(doors, i)->topic);
    }
}

static long status_kb(const char *name) {
    char line[256];
    long kb = 0;
    snprintf(line, sizeof line, "/proc/%ld/status", broker_pid(broker));
    FILE *file = fopen(line, "re");
    REQUIRE(file != NULL, "%s", line);
    while (fgets(line, sizeof line, file) != NULL) {
        kb = strncmp(line, name, strlen(name)) == 0 ? atol(line + strlen(name)) : kb;
    }
    fclose(file);
    return kb;
}

/* Many small messages, and large ones that many subscribers share. */
static void test_a_start_needs_little_more_memory(void) {
    static const struct {
        int n_clients;
        size_t n_topics;
        int bytes;
    } rows[] = {{1, 30000, 150}, {50, 200, 5000}};
    if (TEST_BROKER_PRELOAD[0] != '\0') {
        test_skip("the sanitizer keeps freed memory");
        return;
    }
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(PERSISTENT);
        for (int k = 0; k < rows[i].n_clients; k++) {
            leave((char[]){(char)('A' + k), 0}, "t/%2B?silent:1h");
        }
        publish_many(rows[i].n_topics, rows[i].bytes, NULL);
        long running = status_kb("VmRSS:");
        for (int k = 0; k < 2; k++) {
            start_again(k == 0 ? restart : crash);
            long peak = status_kb("VmHWM:");
            test_note("row %zu: %ld kB running, %ld at the start", i, running, peak);
            CHECK(peak <= running * 3 / 2, "row %zu", i);
            CHECK(count_lines(broker, STATE_FILE, "\"waiting\"") ==
                      rows[i].n_topics * (size_t)rows[i].n_clients,
                  "row %zu: all are back", i);
        }
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_failed_start_changes_nothing),
        TEST(test_watchdogs_survive_crashes_and_fire_once),
        TEST(test_alarms_for_absent_clients_survive_a_crash),
        TEST(test_a_group_outlives_its_first_member),
        TEST(test_a_new_filter_inherits_no_watchdog),
        TEST(test_a_saved_value_is_not_sent_again_after_a_crash),
        TEST(test_healthy_sensors_cause_no_writes),
        TEST(test_changes_while_the_file_is_rewritten),
        TEST(test_a_start_needs_little_more_memory),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
