/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Watchdogs, alarms and deferred values over orderly stops, failed starts and crashes, with both stores. */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MINUTE_MS = 60 * 1000 };

static struct broker *broker;
static struct client *writer;

static void begin(const char *store) {
    broker = broker_start(PLUGIN "%s", store);
    writer = client_open(broker, "writer");
}

static void write_rule(const char *read) {
    char rules[200];
    snprintf(rules, sizeof rules, "{\"rules\":[{\"name\":\"r\",\"topic\":\"#\",\"read\":\"%s\"}]}",
             read);
    broker_write_file(broker, "config.json", rules);
}

static void begin_with_rule(const char *read) {
    broker = broker_new(PLUGIN "plugin_opt_config_file @DIR@/config.json\n" SQLITE);
    write_rule(read);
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

struct path {
    char text[512];
};

static struct path path_of(const char *name) {
    struct path path;
    snprintf(path.text, sizeof path.text, "%s/%s", broker_dir(broker), name);
    return path;
}

static size_t state_bytes(void) {
    struct stat status;
    REQUIRE(stat(path_of(STATE_FILE).text, &status) == 0, "the state file");
    return (size_t)status.st_size;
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

static void test_frequent_restarts_put_off_no_alarm_for_ever(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        begin(stores[i]);
        leave("watcher", "t/%2B?silent:10m");
        leave("doors", "d?becomes:10m&x=1");
        publish(writer, "t/1", "dead", 1, NULL);
        for (int restarts = 1; restarts <= 3; restarts++) {
            publish(writer, "t/2", "alive", 1, NULL);
            publish(writer, "d", "open", 1, "1");
            start_again(restart);
            pass(4 * MINUTE_MS);
            check_gets("watcher", restarts == 3, restarts == 3 ? "dead" : "");
            check_gets("doors", restarts == 3, restarts == 3 ? "open" : "");
        }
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

static void test_a_queued_value_is_not_taken_for_its_alarm(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        begin(stores[i]);
        leave("both", "f/%2B?silent:1m");
        leave("both", "f/#");
        publish(writer, "f/1", "A", 1, NULL);
        pass(2 * MINUTE_MS);
        publish(writer, "f/1", "B", 1, NULL);
        pass(2 * MINUTE_MS);
        save(broker, writer);
        start_again(crash);
        check_gets("both", 4, "A B A B");
    }
}

static void test_the_log_says_when_a_restart_ends_the_watchdogs_of_a_group(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        for (int is_persistent = 0; is_persistent <= 1; is_persistent++) {
            begin(stores[i]);
            subscribe(is_persistent ? keep(broker, "member") : client_open(broker, "member"),
                      "$share/g/t?silent:1m", 1);
            publish(writer, "t", "dead", 1, NULL);
            start_again(restart);
            pass(0);
            CHECK(broker_log_count(broker, "has ended 1 watchdogs and deferred messages of shared "
                                           "subscriptions such as $share/g/t,") == !is_persistent,
                  "store %zu, persistent: %d", i, is_persistent);
        }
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

static void raise_alarm(int number, int bytes) {
    static char payload[10000];
    snprintf(payload, sizeof payload, "%*d", bytes, number);
    client_publish_later(
        writer, &(struct publish){.topic = "d", .payload = payload, .user = USER("x", "1")});
    publish(writer, "d", "", 1, "0");
}

static void test_a_further_alarm_is_one_more_line(void) {
    begin(PERSISTENT);
    leave("away", "d?becomes&x=1");
    for (int i = 0; i < 20; i++) {
        raise_alarm(i, 1);
        pass(0);
    }
    size_t n = count_lines(broker, STATE_FILE, "\"waiting\"");
    CHECK(n == 20, "%zu lines", n);
}

/* Doors that open and close cause the rewriting. The crash comes during it, or after it. */
static void test_alarms_keep_their_order_while_the_file_is_rewritten(void) {
    begin(PERSISTENT);
    leave("away", "d?becomes&x=1");
    leave("doors", "t/%2B?becomes:1d&x=1");
    int n = 0;
    while (n < 80) {
        raise_alarm(n++, 9000);
    }
    for (int waits_for_end = 0; waits_for_end < 2; waits_for_end++) {
        while (access(path_of(STATE_FILE ".new").text, F_OK) != 0) {
            REQUIRE(n < 1000, "the file is rewritten");
            publish_many(10, n % 2 == 0 ? 9000 : 1, n % 2 == 0 ? "1" : "0");
            raise_alarm(n++, 1);
            broker_pass_time(broker, 1000);
        }
        do {
            raise_alarm(n++, 1);
        } while (waits_for_end && n < 1000 && access(path_of(STATE_FILE ".new").text, F_OK) == 0);
        start_again(crash);
    }
    struct client *away = keep(broker, "away");
    REQUIRE(client_await(away, (size_t)n) && client_fence(away, writer) == (size_t)n, "%zu of %d",
            client_count(away), n);
    for (int i = 0; i < n; i++) {
        REQUIRE(atoi(client_message(away, (size_t)i)->payload) == i, "alarm %d", i);
    }
}

static void test_the_log_says_when_watchdogs_cannot_be_saved(void) {
    begin(PERSISTENT);
    leave("doors", "t/%2B?becomes:1m&x=1");
    REQUIRE(mkdir(path_of(STATE_FILE ".new").text, 0700) == 0, "no new file can be made");
    static char payload[100000];
    memset(payload, 'x', sizeof payload - 1);
    for (int round = 0; round < 50; round++) {
        publish(writer, "t/1", payload, 1, "1");
        pass(1000);
        publish(writer, "t/1", "closed", 1, "0");
    }
    CHECK(broker_log_count(broker, "cannot be written") == 1, "one error");
    REQUIRE(rmdir(path_of(STATE_FILE ".new").text) == 0, "the operator helps");
    publish(writer, "t/1", "open", 1, "1");
    pass(1000);
    REQUIRE(broker_await_line(broker, "can be written again", "state file"), "it recovers");
    start_again(crash);
    pass(2 * MINUTE_MS);
    check_gets("doors", 1, "open");
}

static void test_a_long_client_identifier_does_not_fill_the_disk(void) {
    static char id[20000];
    memset(id, 'c', sizeof id - 1);
    begin("plugin_opt_max_waiting_bytes_per_client 200000\n" PERSISTENT);
    subscribe(keep(broker, id), "t/%2B?silent:1h", 1);
    publish_many(200, 1, NULL);
    pass(1000);
    CHECK(state_bytes() < 400000, "%zu bytes", state_bytes());
}

static void test_rules_split_a_group_while_the_broker_is_down(void) {
    static const char *const rows[][2] = {
        {"{\"rules\":[{\"name\":\"r\",\"topic\":\"f/#\",\"read\":\"x = $clientid\"}]}", "a"},
        {"{\"rules\":[{\"name\":\"r\",\"topic\":\"f/#\",\"read\":\"$clientid = 'a' OR x = "
         "$clientid\"}]}",
         "a b"},
    };
    for (size_t i = 0; i < 2 * N_ROWS(rows); i++) {
        begin(SQLITE);
        leave("a", "$share/g/f/%2B?silent:1m");
        leave("b", "$share/g/f/%2B?silent:1m");
        publish(writer, "f/a", "a", 1, "a");
        publish(writer, "f/b", "b", 1, "b");
        broker_write_file(broker, "config.json", rows[i / 2][0]);
        broker_configure(broker, PLUGIN "plugin_opt_config_file @DIR@/config.json\n" SQLITE);
        start_again(i % 2 == 0 ? restart : crash);
        pass(2 * MINUTE_MS);
        check_gets("a", 0, rows[i / 2][1]);
        check_gets("b", 0, "b");
    }
}

/* The group of "a" lacks a member after the start, but no rule has split it. Only "b" has seen the door close. */
static void test_a_group_that_has_lost_a_member_keeps_its_wait_to_itself(void) {
    static const char entry[] = "$share/g/t?becomes:1m&$payload=open";
    void (*const ways[])(struct broker *) = {restart, crash};
    for (size_t i = 0; i < N_ROWS(ways); i++) {
        begin_with_rule("x IS NULL");
        write_rule("x IS NULL OR $clientid = 'b'");
        broker_reload(broker);
        leave("a", entry);
        leave("b", entry);
        subscribe(client_open(broker, "without_session"), entry, 1);
        publish(writer, "t", "open", 1, NULL);
        publish(writer, "t", "closed", 1, "b");
        start_again(ways[i]);
        pass(2 * MINUTE_MS);
        check_gets("a", 1, "open");
        check_gets("b", 0, "");
    }
}

static void test_groups_that_unite_at_a_start_keep_their_memory(void) {
    static const char entry[] = "$share/g/t?becomes&skip:first&$payload=done";
    begin_with_rule("x IS NULL OR $clientid = 'b'");
    leave("a", entry);
    leave("b", entry);
    publish(writer, "t", "running", 1, NULL);
    broker_write_file(broker, "config.json", "{}");
    start_again(restart);
    CHECK(broker_log_count(broker, "not restored") == 0, "nothing is lost or damaged");
    struct client *member = keep(broker, "a");
    publish(writer, "t", "done", 1, NULL);
    CHECK(client_await(member, 1), "the alarm");
}

static void test_a_default_watchdog_behind_a_mount_point(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        broker = broker_new(LISTENER("1") "mount_point m/\n" PLUGIN
                                          "plugin_opt_config_file @DIR@/config.json\n%s",
                            stores[i]);
        broker_write_file(
            broker, "config.json",
            "{\"subscriptions\":[{\"name\":\"n\",\"topic\":\"m/t\",\"filter\":\"silent:1m\"}]}");
        broker_run(broker);
        writer = client_open(broker, "writer");
        leave("watcher", "t");
        publish(writer, "t", "dead", 1, NULL);
        start_again(crash);
        check_gets("watcher", 0, "");
        start_again(restart);
        pass(2 * MINUTE_MS);
        check_gets("watcher", 1, "dead");
    }
}

/* Edit the state file of a stopped broker with sed. */
static void edit_state(const char *script) {
    char command[1024];
    snprintf(command, sizeof command, "sed -i -E '%s' '%s'", script, path_of(STATE_FILE).text);
    REQUIRE(system(command) == 0, "%s", command); /* NOLINT(cert-env33-c) */
}

/* The lines of x and y share one message, which only the first has. The line before them is another client's. */
static void test_a_damaged_line_gives_nobody_a_wrong_message(void) {
#define ITS_LINE     "/\"topic\":\"s\\/1\"/"
#define AS_RELEASED  "s/,\"message\":[0-9]+//;"
#define PROPERTY(is) ITS_LINE "s/\"properties\":\\[/&" is ",/"
    static const struct {
        const char *others_topic, *script;
        size_t n_damaged;
    } rows[] = {
        {"s/2", "", 0},
        {"s/2", AS_RELEASED, 0},
        {"s/2", ITS_LINE "d", 1},
        {"pay/1", AS_RELEASED ITS_LINE "d", 1},
        {"s/2", AS_RELEASED "s/\"topic\":\"s\\/1\"/\"topik\":\"s\\/1\"/", 2},
        {"s/2", ITS_LINE "s/s\\/1/pay\\/1/", 2},
        {"s/2", ITS_LINE "s/s\\/1/s\\/#/", 2},
        {"s/2", ITS_LINE "s/\"qos\":1/\"qos\":257/", 2},
        {"s/2", PROPERTY("[18,\"id\"]"), 2},
        {"s/2", PROPERTY("[3,\"a\"],[3,\"b\"]"), 2},
        {"s/2", PROPERTY("[8,\"#\"]"), 2},
        {"s/2", PROPERTY("[1,2]"), 2},
        {"s/2", PROPERTY("[38,\"a\",1]"), 2},
        {"s/2", PROPERTY("[3,\"#\"]"), 0},
        {"s/2", ITS_LINE "s/\"payload\":\"/&xy/", 2},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(PERSISTENT);
        leave("x", "s/%2B?silent:1m&x=1");
        leave("y", "s/%2B?silent:1m&x=1");
        leave("other", "%23?silent:1m&x=2");
        publish(writer, rows[i].others_topic, "secret", 1, "2");
        publish(writer, "s/1", "dead", 1, "1");
        client_disconnect(writer);
        broker_stop(broker);
        edit_state(rows[i].script);
        broker_run(broker);
        writer = client_open(broker, "writer");
        pass(2 * MINUTE_MS);
        bool is_whole = rows[i].n_damaged == 0;
        check_gets("other", 1, "secret");
        check_gets("x", is_whole, is_whole ? "dead" : "");
        check_gets("y", is_whole, is_whole ? "dead" : "");
        char warning[100];
        snprintf(warning, sizeof warning, "%zu deferred messages and watchdogs were not restored",
                 rows[i].n_damaged);
        REQUIRE(broker_log_count(broker, is_whole ? "not restored" : warning) == !is_whole &&
                    !test_has_failed(),
                "row %zu", i);
    }
}

/* Each of the two is a group, and only the first had subscribed when the message came. The second row has the name
 * that version 1.2.0 writes. */
static void test_a_watchdog_stays_with_its_group_under_rules(void) {
    static const char *const scripts[] = {"", "s/%09[0-9a-f]{32}/%0Af%2F%23%0Asql:x IS NULL/"};
    for (size_t i = 0; i < N_ROWS(scripts); i++) {
        begin_with_rule("x IS NULL OR $clientid = 'late'");
        leave("early", "$share/g/f/%2B?silent:1m");
        publish(writer, "f/1", "dead", 1, NULL);
        leave("late", "$share/g/f/%2B?silent:1m");
        client_disconnect(writer);
        broker_stop(broker);
        edit_state(scripts[i]);
        CHECK(count_lines(broker, STATE_FILE, "%0A") == i, "row %zu: the name", i);
        broker_run(broker);
        writer = client_open(broker, "writer");
        pass(2 * MINUTE_MS);
        check_gets("early", 1, "dead");
        check_gets("late", 0, "");
    }
}

/* Each client's line has the report that armed its watchdog, so the start needs many more bytes than the run before. */
static void test_a_crash_loses_no_watchdog_at_the_common_limit(void) {
    enum { N_CLIENTS = 6, N_TOPICS = 5 };
    static const char *const rows[] = {"t/%2B?silent:1m", "t/%2B?becomes:1m&x=1"};
    for (size_t i = 0; i < 2 * N_ROWS(rows); i++) {
        const bool reports_again = i % 2 == 1;
        begin("plugin_opt_max_waiting_bytes 20000\n" PERSISTENT);
        for (int k = 0; k < N_CLIENTS; k++) {
            leave((char[]){(char)('A' + k), 0}, rows[i / 2]);
            publish_many(N_TOPICS, 2000, "1");
            pass(0);
        }
        start_again(crash);
        if (reports_again) { /* the restored messages leave room for these */
            publish_many(N_TOPICS, 1, "1");
        }
        pass(2 * MINUTE_MS);
        for (int k = 0; k < N_CLIENTS; k++) {
            struct client *client = keep(broker, (char[]){(char)('A' + k), 0});
            pass(1000);
            REQUIRE(client_fence(client, writer) == N_TOPICS, "row %zu: client %d has %zu alarms",
                    i, k, client_count(client));
            CHECK(client_count_payload(client, "0") == reports_again, "row %zu: the last report",
                  i);
        }
    }
}

static void test_a_lower_common_limit_loses_no_watchdog_or_alarm(void) {
    begin(PERSISTENT);
    leave("watcher", "t/%2B?silent:1m");
    publish(writer, "t/1", "due", 1, NULL);
    pass(2 * MINUTE_MS);
    publish(writer, "t/2", "armed", 1, NULL);
    broker_configure(broker, PLUGIN "plugin_opt_max_waiting_bytes 10\n" PERSISTENT);
    start_again(restart);
    pass(2 * MINUTE_MS);
    check_gets("watcher", 0, "due armed");
}

/* After --test-config, mosquitto.db has no subscriptions. The test removes it instead. */
static void test_the_log_counts_the_watchdogs_that_have_no_subscription_left(void) {
    for (int is_crash = 0; is_crash <= 1; is_crash++) {
        begin(PERSISTENT);
        leave("watcher", "t/%2B?silent:1m");
        leave("doors", "t/0?becomes:1m&x=1");
        leave("slow", "t/%2B?every:1m");
        leave("at-once", "t/%2B?becomes&x=1");
        leave("due", "d?silent:1s");
        publish(writer, "d", "dead", 1, NULL);
        publish_many(3, 1, "1");
        publish_many(3, 2, "1");
        pass(2000);
        start_again(restart);
        pass(0);
        CHECK(broker_log_count(broker, "have ended") == 0, "the subscriptions are back");
        client_disconnect(writer);
        if (is_crash) {
            broker_kill(broker);
        } else {
            broker_stop(broker);
        }
        remove_file(broker, "mosquitto.db");
        broker_run(broker);
        writer = client_open(broker, "writer");
        start_again(restart);
        pass(0);
        CHECK(broker_log_count(broker, "have ended") == 1 &&
                  broker_log_count(broker, ": 4 watchdogs and waits have ended") == 1,
              "one warning; crash: %d", is_crash);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_failed_start_changes_nothing),
        TEST(test_frequent_restarts_put_off_no_alarm_for_ever),
        TEST(test_watchdogs_survive_crashes_and_fire_once),
        TEST(test_alarms_for_absent_clients_survive_a_crash),
        TEST(test_a_queued_value_is_not_taken_for_its_alarm),
        TEST(test_the_log_says_when_a_restart_ends_the_watchdogs_of_a_group),
        TEST(test_a_group_outlives_its_first_member),
        TEST(test_a_new_filter_inherits_no_watchdog),
        TEST(test_a_saved_value_is_not_sent_again_after_a_crash),
        TEST(test_healthy_sensors_cause_no_writes),
        TEST(test_changes_while_the_file_is_rewritten),
        TEST(test_a_start_needs_little_more_memory),
        TEST(test_a_further_alarm_is_one_more_line),
        TEST(test_alarms_keep_their_order_while_the_file_is_rewritten),
        TEST(test_the_log_says_when_watchdogs_cannot_be_saved),
        TEST(test_a_long_client_identifier_does_not_fill_the_disk),
        TEST(test_rules_split_a_group_while_the_broker_is_down),
        TEST(test_a_group_that_has_lost_a_member_keeps_its_wait_to_itself),
        TEST(test_groups_that_unite_at_a_start_keep_their_memory),
        TEST(test_a_default_watchdog_behind_a_mount_point),
        TEST(test_a_damaged_line_gives_nobody_a_wrong_message),
        TEST(test_a_watchdog_stays_with_its_group_under_rules),
        TEST(test_a_crash_loses_no_watchdog_at_the_common_limit),
        TEST(test_a_lower_common_limit_loses_no_watchdog_or_alarm),
        TEST(test_the_log_counts_the_watchdogs_that_have_no_subscription_left),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
