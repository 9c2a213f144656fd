/* SPDX-License-Identifier: BSD-3-Clause
 *
 * With upgrade_outgoing_qos the broker queues messages that were published with QoS 0. Delivery options must treat them
 * like those with QoS 1, from the first message after a start or SIGHUP.
 */
#include "tests/broker/harness/faults.h"
#include "tests/broker/harness/program.h"

#include <stdio.h>

#define UPGRADE "upgrade_outgoing_qos true\n"
#define CHANGES "$share/g/t/%2B?changed"

static void reconfigure(const char *lines) {
    broker_configure(broker, PLUGIN "%s", lines);
    broker_reload(broker);
}

static void reload_with_upgrade(void) {
    broker_write_file(broker, "acl", "topic readwrite #\n"); /* not topics with a $ */
    reconfigure(NO_STATE UPGRADE ACL);
}

/* The ways to a broker with the setting. `then` comes when the client has subscribed and left. */
static const struct {
    const char *configuration;
    void (*then)(void);
} ways[] = {
    {NO_STATE UPGRADE, NULL},
    {NO_STATE, reload_with_upgrade},
    {NO_STATE UPGRADE ACL, reload_with_upgrade},
    {SQLITE UPGRADE, stop_and_start},
    {NO_STATE UPGRADE "queue_qos0_messages true\n", NULL},
};

static void begin_with_absent_reader(size_t way, const char *subscription) {
    begin(ways[way].configuration);
    struct raw *raw = slow_reader_of(subscription, 1);
    raw_subscribe_granted(raw, "log", 1);
    raw_disconnect(raw);
    if (ways[way].then != NULL) {
        ways[way].then();
    }
}

static void test_an_absent_group_gets_every_change(void) {
    for (size_t way = 0; way < N_ROWS(ways); way++) {
        begin_with_absent_reader(way, CHANGES);
        play("t/1", "open open shut open shut locked", 0);
        check_row(slow_connect(), "open shut open shut locked", way);
    }
}

static void test_alarms_keep_their_place_in_the_queue(void) {
    for (size_t way = 0; way < N_ROWS(ways); way++) {
        begin_with_absent_reader(way, "t/%2B?becomes&$payload>0");
        play("t/1", "1", 0);
        play("log", "a", 0);
        play("t/2", "2", 0);
        play("log", "b", 0);
        check_row(slow_connect(), "1 a 2 b", way);
    }
}

static void test_a_change_behind_the_queue_is_not_repeated(void) {
    for (size_t way = 0; way < N_ROWS(ways); way++) {
        begin_with_absent_reader(way, "t/%2B?changed");
        play("log", "a", 0);
        play("t/1", "b", 0);
        struct raw *raw = slow_connect();
        play("t/1", "c", 0);
        check_row(raw, "a b c", way);
        play("t/1", "c", 0);
        check_row(raw, "", way);
    }
}

/* Without the setting, the plugin keeps the last change for the group. */
static void test_switching_on_and_off_loses_no_last_change(void) {
    begin(NO_STATE);
    client_disconnect(reader_of("reader", CHANGES, 1));
    play("t/1", "1 2", 0);
    reload_with_upgrade();
    turns();
    play("t/1", "3 4", 0);
    reconfigure(NO_STATE "upgrade_outgoing_qos false\n");
    play("t/1", "5 6", 0);
    struct client *reader = keep(broker, "reader");
    turns();
    CHECK_ARRIVED(reader, writer, "2 3 4 6");
}

static void test_a_queued_alarm_arrives_once(void) {
    for (size_t is_restarted = 0; is_restarted < 2; is_restarted++) {
        begin(PERSISTENT UPGRADE);
        struct raw *raw = stalled("t?becomes&$payload>0", 1, 1);
        play("t", "1", 0);
        if (is_restarted) {
            raw_disconnect(raw);
            stop_and_start();
            raw = slow_connect();
        } else {
            pass(70);
        }
        check_row(raw, "1", is_restarted);
    }
}

/* With QoS 0 the plugin would repeat it, because the dead connection may have lost it. */
static void test_a_broken_connection_repeats_no_acknowledged_alarm(void) {
    begin(NO_STATE UPGRADE);
    struct raw *raw = slow_reader_of("t?becomes&$payload>0", 1);
    play("t", "1", 0);
    CHECK_DRAINED(raw, "1");
    raw = slow_connect();
    play("t", "2", 0);
    CHECK_DRAINED(raw, "");
}

static void test_measuring_leaves_nothing_in_the_database(void) {
    static const char *const configurations[] = {SQLITE UPGRADE,
                                                 SQLITE "queue_qos0_messages true\n"};
    static char count[] = "import sqlite3, sys\n"
                          "rows = sqlite3.connect(sys.argv[1]).iterdump()\n"
                          "print(sum('INSERT' in row and '_msgs' in row for row in rows))";
    for (size_t i = 0; i < N_ROWS(configurations); i++) {
        begin(configurations[i]);
        broker_reload(broker);
        turns();
        broker_stop(broker);
        char path[256];
        snprintf(path, sizeof path, "%s/mosquitto.sqlite3", broker_dir(broker));
        struct program *python =
            program_start((char *[]){(char[]){"python3"}, (char[]){"-c"}, count, path, NULL});
        const char *n_rows = program_read_line(python);
        CHECK(strcmp(n_rows, "0") == 0, "row %zu: %s messages", i, n_rows);
    }
}

/* After a restart, the plugin does not know what the absent client's queue holds. Messages wait in the plugin behind
 * a queued one, which each restart may repeat. */
static void test_restarts_lose_no_press_and_no_change(void) {
    static const struct {
        const char *subscription, *before, *after, *expected;
    } rows[] = {
        {"t?changed", "1(r) 2 3", "4", "1(r) 2 3 4"},
        {"t?every:1m&partial&unless:.a", "{\"v\":1}(r) {\"v\":2}(r) {\"a\":1}(r)", "{\"a\":2}(r)",
         "{\"v\":2}(r) {\"a\":1}(r) {\"a\":2}(r)"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(PERSISTENT UPGRADE);
        raw_disconnect(slow_reader_of(rows[i].subscription, MIRROR));
        stop_and_start();
        play("t", rows[i].before, 0);
        stop_and_start();
        stop_and_start();
        play("t", rows[i].after, 0);
        const struct drained got = drain(slow_connect());
        CHECK(strstr(got.payloads, rows[i].expected) != NULL, "'%s' arrived", got.payloads);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_an_absent_group_gets_every_change),
        TEST(test_alarms_keep_their_place_in_the_queue),
        TEST(test_a_change_behind_the_queue_is_not_repeated),
        TEST(test_switching_on_and_off_loses_no_last_change),
        TEST(test_a_queued_alarm_arrives_once),
        TEST(test_a_broken_connection_repeats_no_acknowledged_alarm),
        TEST(test_measuring_leaves_nothing_in_the_database),
        TEST(test_restarts_lose_no_press_and_no_change),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
