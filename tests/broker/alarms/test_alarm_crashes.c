/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A crash loses no alarm that still stands. The plugin cannot know whether a client has read an alarm, so most cases
 * use one that has, and check what it gets again. The broker saves only when told to.
 */
#include "tests/broker/harness/edge.h"
#include "tests/broker/harness/faults.h"
#include "tests/broker/harness/program.h"
#include "tests/broker/harness/relay.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define SETTINGS                                                                                   \
    PERSISTENT CONFIG "upgrade_outgoing_qos true\nmax_queued_messages 0\nplugin_opt_mqtt3 "        \
                      "filter\n"
#define HIGH    "t/%23?becomes&$payload>5"
#define SMOKE   "t?becomes&$payload=on"
#define EITHER  "t?becomes&sql:.a='on' OR .b='on'"
#define A_ON    "{\"a\":\"on\"}"
#define WARNING "a crash would not repeat "

static struct client *pager;

static void connect_as(const char *user, int protocol) {
    pager = client_connect(broker, &(struct client_options){.id = "pager",
                                                            .keep = true,
                                                            .expiry_s = protocol == 5 ? 99999 : 0,
                                                            .username = user,
                                                            .protocol = protocol});
}

static const char *paged(void) {
    turns();
    return arrived(pager, writer);
}

#define CHECK_PAGED(expected)                                                                      \
    CHECK(strcmp(paged(), (expected)) == 0, "'%s' arrived", arrived_last())

static void save_now(void) {
    broker_save(broker);
    turns();
}

/* Begin a new session with this subscription, and save it. */
static void watch(const char *subscription, int qos) {
    client_disconnect(client_open(broker, "pager"));
    pager = reader_of("pager", subscription, qos);
    save_now();
}

/* The pager reads all that it was sent, and leaves. */
static void leave(void) {
    turns();
    if (client_is_connected(pager)) {
        (void)count_arrived(pager, writer);
        client_disconnect(pager);
    }
}

static void crash_and_return(void) {
    leave();
    kill_and_start();
    client_reconnect(pager);
}

/* Like play() on the topic t, with some more words. */
static void tell(const char *story) {
    char word[64];
    for (int n; sscanf(story, "%63s%n", word, &n) == 1; story += n) {
        if (strcmp(word, "KILL") == 0) {
            leave();
            kill_and_start();
        } else if (strcmp(word, "STOP") == 0) {
            leave();
            stop_and_start();
        } else if (strcmp(word, "SAVE") == 0) {
            leave();
            save_now();
        } else if (strcmp(word, "BACK") == 0) {
            client_reconnect(pager);
            turns();
        } else {
            play("t", word, 1);
        }
    }
}

static void test_what_is_sent_again(void) {
    static const struct {
        const char *subscription, *story, *expected;
    } rows[] = {
        {HIGH, "9 8 KILL", "9"},
        {"t?becomes:1s&$payload>5", "9 . KILL", "9"},
        {"t?silent:1s", "1 . KILL", "1"},
        {"t?becomes&get:.n&.x>5", "{\"x\":9,\"n\":1} KILL", "1"},
        {"t?becomes&refresh:1s&$payload>5", "9 . 8 KILL", "8"},
        {"t?changed", "9 KILL", ""},

        /* It is kept until the broker saves it. */
        {HIGH, "9 STOP", ""},
        {HIGH, "9 SAVE KILL", ""},
        {HIGH, "9 KILL SAVE KILL", "9"},
        {HIGH, "9 KILL STOP", "9"},
        {HIGH, "9 KILL BACK KILL", "9"},
        {HIGH, "9 KILL BACK SAVE KILL", ""},

        /* It has ended, or a newer one has come. */
        {HIGH, "9 0 KILL", ""},
        {HIGH, "9 KILL 0", ""},
        {HIGH, "9 KILL STOP 0", ""},
        {HIGH, "9 0 8 KILL", "8"},
        {HIGH, "9 KILL 8", "8"},
        {"t?becomes:1s&$payload>5", "9 . KILL 8 .", "8"},
        {HIGH, "SAVE 9 0 BACK KILL", ""},
        {"t?silent:1s", "SAVE 1 . 2 STOP BACK KILL", ""},
        {"t?becomes&refresh:1s&$payload>5", "SAVE 9 . 8 0 BACK KILL", ""},
        {HIGH, "SAVE 9 0 8 SAVE KILL", "9 8 8"},
        {HIGH, "9 (r) KILL", ""},
        {HIGH, "9 KILL (r)", ""},
        {"t?becomes&per:$payload&$payload>5", "9 8 KILL", "9 8"},
        {"t?becomes&per:$payload&$payload>5", "9 8 KILL (r)", ""},
        {SMOKE, "on offline KILL", ""},
        {SMOKE "&$payload!=unknown", "on unknown KILL", ""},
        {EITHER, A_ON " {\"a\":\"off\"} KILL", ""},
        {"t?silent:1s", "1 . 1 KILL", ""},
        {"t?silent:1s&changed", "1 . 2 KILL", ""},

        /* Nothing proves its end. */
        {SMOKE, "on unavailable KILL", "on"},
        {SMOKE, "on KILL unavailable", "on"},
        {SMOKE, "SAVE on unavailable BACK KILL", "on"},
        {EITHER, A_ON " {\"b\":\"off\"} KILL", A_ON},
        {EITHER, A_ON " {\"a\":null} KILL", A_ON},
        {"t?becomes:1s&sql:.a='on' OR .b=1", A_ON " . KILL {\"b\":1} {\"b\":0}", A_ON},
        {"t?becomes&by:2&$payload>5", "9 4 KILL 4", "9"},
        {"t?silent:1s&changed", "1 . 1 KILL 1", "1"},
        {"t?silent:1s&changed:.a", A_ON " . {\"a\":\"unknown\"} KILL", A_ON},
        {"t?silent:1s", "1(r) . 1(r) KILL 1(r)", "1"},
        {"t?silent:1s", "SAVE 1(r) . 1(r) BACK KILL", "1"},
    };
    begin(SETTINGS);
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        retain("t", "");
        watch(rows[i].subscription, 1);
        tell(rows[i].story);
        client_reconnect(pager);
        CHECK(strcmp(paged(), rows[i].expected) == 0, "%s, %s: '%s' arrived", rows[i].subscription,
              rows[i].story, arrived_last());
        leave();
    }
}

static void test_the_repeat_is_the_only_alarm_of_a_sensor_that_stays_stuck(void) {
    begin(SETTINGS);
    watch("t?silent:1s&changed", 1);
    tell("1 . KILL BACK");
    CHECK_PAGED("1");
    tell("1 .");
    CHECK_PAGED("");
    tell("2 .");
    CHECK_PAGED("2");
}

static struct program *start_mosquitto_sub(pid_t *pid_out) {
    char shell[] = "sh", option[] = "-c", command[1024];
    snprintf(command, sizeof command,
             "echo $$; exec '" TEST_BROKER_BIN
             "/mosquitto_sub' -h 127.0.0.1 -p %d -V 5 -q 1 -c -i pager -F %%t -t "
             "'t/%%2B?silent:1s'",
             broker_port(broker, 1));
    struct program *program = program_start((char *[]){shell, option, command, NULL});
    *pid_out = (pid_t)strtol(program_read_line(program), NULL, 10);
    REQUIRE(*pid_out > 0 && broker_await_log(broker, "Sending SUBACK to pager"),
            "mosquitto_sub does not subscribe");
    return program;
}

static void test_a_paused_mosquitto_sub_gets_every_alarm(void) {
    pid_t pid;
    begin_as_recommended("");
    struct program *program = start_mosquitto_sub(&pid);
    save_now();
    kill(pid, SIGSTOP);
    report_many("t", 10, "1", false);
    pass(2);
    kill_and_start();
    program_end(program, SIGKILL);
    program = start_mosquitto_sub(&pid);
    for (int i = 0; i < 10; i++) {
        const char *topic = program_read_line(program);
        CHECK(strlen(topic) == 3 && topic[2] == '0' + i, "alarm %d is on %s", i, topic);
    }
}

static void test_a_repeat_that_waits_for_a_slow_client_ends_with_its_alarm(void) {
    begin(SETTINGS);
    struct raw *slow = slow_reader_of(HIGH, 1);
    save_now();
    report_many("t", 6, "9", false);
    CHECK_DRAINED(slow, "9 9 9 9 9 9");
    kill_and_start();
    slow = slow_connect();
    play("t/4", "0", 1);
    raw_drop(slow);
    stop_and_start();
    play("t/5", "0", 1);
    CHECK_DRAINED(slow_connect(), "9 9 9 9");
}

/* The saved queue has an earlier alarm with the same payload. */
static void test_each_overlapping_subscription_gets_its_newest_alarm(void) {
    begin(SETTINGS);
    watch(HIGH, 1);
    subscribe(pager, "t?becomes&$payload>6", 1);
    tell("SAVE 9 SAVE BACK 0");
    leave();
    tell("9 KILL BACK");
    CHECK_PAGED("9 9 9 9");
}

static void test_a_restart_after_a_crash_repeats_no_old_all_clear(void) {
    begin(SETTINGS);
    watch(HIGH, 1);
    subscribe(pager, "t?becomes&$payload<=5", 1);
    tell("SAVE 9 0 8 SAVE KILL STOP BACK");
    CHECK_PAGED("9 0 8 8");
}

/* persist-sqlite shows that the newer alarm is queued, so the stop leaves that one to the broker. */
static void test_a_repeat_never_follows_a_newer_alarm(void) {
    begin(SQLITE "plugin_opt_flush_period 5\n");
    pager = reader_of("pager", HIGH, 1);
    tell(". . . 9 KILL 8 STOP BACK");
    CHECK_PAGED("8");
}

static void test_a_key_with_several_topics(void) {
    begin(SETTINGS "plugin_opt_per_topic false\n");
    watch("t/%23?silent:1s&per:$topic[1]", 1);
    report("t/a/1", "a");
    report("t/b/1", "b");
    play("t/c/1", "c .", 1);
    retain("t/a/2", "old"); /* as from a bridge */
    report("t/b/2", "alive");
    play("t/c/2", "old(r) (r)", 1);
    crash_and_return();
    CHECK_PAGED("a");

    leave();
    watch("u/%23?becomes&per:$topic[1]&$payload>5", 1);
    report("u/a/1", "9");
    retain("u/a/2", "0"); /* unlike a sign of life, a retained value counts */
    crash_and_return();
    CHECK_PAGED("");
}

/* ---- kinds of client ---- */

static void test_qos_2_is_kept_and_qos_0_is_not(void) {
    begin(SETTINGS);
    watch("t/0?becomes&$payload>5", 0);
    subscribe(pager, "t/2?becomes&$payload>5", 2);
    save_now();
    play("t/0", "8", 2);
    play("t/2", "9", 2);
    crash_and_return();
    CHECK(client_await(pager, 1) && client_message(pager, 0)->qos == 2, "no alarm with QoS 2");
    CHECK_PAGED("9");
}

/* It gets one copy for both alarms, and either may end first. */
static void test_an_mqtt_3_client_with_overlapping_alarms(void) {
    begin(SETTINGS "allow_duplicate_messages false\n");
    connect_as(NULL, 4);
    subscribe(pager, HIGH, 1);
    subscribe(pager, "t/%2B?becomes&$payload<20", 1);
    save_now();
    play("t/a", "8 0", 1);
    play("t/b", "9 30", 1);
    CHECK_PAGED("8 9");
    crash_and_return();
    CHECK_PAGED("8 9");
}

static void test_a_default_filter(void) {
    begin(SETTINGS);
    reload("config.json",
           "{\"subscriptions\":[{\"name\":\"d\",\"topic\":\"t\",\"filter\":\"silent:1s\"}]}");
    watch("t", 1);
    tell("1 . KILL BACK");
    CHECK(client_await(pager, 1) && message_user(client_message(pager, 0), "silent") != NULL,
          "no alarm of the watchdog");
    CHECK_PAGED("1");
}

static void test_persist_sqlite_keeps_a_session_with_clean_start(void) {
    begin(SQLITE "plugin_opt_flush_period 5\n");
    pager = client_connect(broker, &(struct client_options){.id = "pager", .expiry_s = 99999});
    subscribe(pager, HIGH, 1);
    tell(". . . 9 KILL");
    connect_as(NULL, 5);
    CHECK_PAGED("9");
    tell(". . . KILL BACK");
    CHECK_PAGED("");
}

/* In one turn of the broker, the watchdog fires, persist-sqlite commits, and only then the alarm is queued. */
static void test_a_save_just_before_an_alarm_does_not_count(void) {
    begin(SQLITE "plugin_opt_flush_period 5\n");
    pager = reader_of("pager", HIGH, 1);
    subscribe(pager, "w?silent:6s", 1);
    tell(". . . 9");
    play("w", "w", 1);
    CHECK_PAGED("9");
    broker_pass_time(broker, 7000);
    crash_and_return();
    CHECK_PAGED("w");
}

static void test_a_bridge_as_the_client(void) {
    begin(SETTINGS);
    const pid_t line = relay_open(broker_port(broker, 2), broker_port(broker, 1));
    struct broker *edge = broker_new(
        LISTENER("") "connection hub\naddress 127.0.0.1:%d\nremote_clientid edge\nrestart_timeout "
                     "1\nnotifications false\n" MQTT_5 KEPT "topic t?silent:1s in 1\n" END_TOPIC,
        broker_port(broker, 2));
    broker_start_clocks(edge);
    edge_run(edge, broker);
    struct client *reader = collector(edge);
    save_now();
    kill(line, SIGSTOP);
    play("t", "1 .", 1);
    kill_and_start();
    relay_cut(line);
    relay_open(broker_port(broker, 2), broker_port(broker, 1));
    CHECK(client_await(reader, 1), "no alarm crosses");
    CHECK_CROSSED(reader, writer, "1");
}

static void test_a_bridge_that_brings_the_last_report_again_ends_nothing(void) {
    begin(SETTINGS);
    watch("t?silent:1s", 1);
    struct client *absent = reader_of("absent", "t?silent:1s", 1);
    client_disconnect(absent);
    save_now();
    struct broker *edge = edge_new(broker, MQTT_5 "topic t out 1\n");
    edge_run(edge, broker);
    struct client *sensor = client_open(edge, "sensor");
    client_publish(sensor,
                   &(struct publish){.topic = "t", .payload = "1", .qos = 1, .retain = true});
    REQUIRE(broker_await_log(broker, "Sending PUBACK to edge"), "the report does not cross");
    pass(2);
    client_disconnect(sensor);
    restart(edge);
    REQUIRE(broker_await_log(broker, "Sending PUBACK to edge"), "the report does not cross again");
    client_reconnect(absent);
    CHECK(client_await(absent, 1) && message_user(client_message(absent, 0), "alarm_ended") == NULL,
          "no unmarked alarm");
    crash_and_return();
    CHECK_PAGED("1");
}

/* ---- a repeat is authorized when it is sent ---- */

static void test_an_acl_that_has_changed(void) {
    begin(SETTINGS ACL);
    reload("acl", "topic readwrite #\n");
    watch(HIGH, 1);
    report("t/secret", "8");
    report("t/open", "9");
    CHECK_PAGED("8 9");
    broker_write_file(broker, "acl", "topic deny t/secret\ntopic readwrite #\n");
    crash_and_return();
    pass(3);
    CHECK_PAGED("9");
}

static void test_another_user_under_a_read_rule(void) {
    begin(SETTINGS);
    reload("config.json", "{\"rules\":[{\"name\":\"r\",\"topic\":\"t/#\",\"read\":\"$payload = '9' "
                          "OR $username = 'ann' AND $payload <> '1'\"}]}");
    connect_as("ann", 5);
    subscribe(pager, HIGH, 1);
    save_now();
    play("t/a", "7 0", 1);
    play("t/b", "8", 1);
    play("t/c", "9 1", 1); /* a hidden message has no effect */
    crash_and_return();
    CHECK_PAGED("8 9");
    tell("KILL");
    connect_as("bob", 5);
    pass(3);
    CHECK_PAGED("9");
}

/* ---- costs and limits ---- */

static void test_only_alarms_of_persistent_sessions_cause_writes(void) {
    begin(SETTINGS);
    watch(HIGH, 1);
    subscribe(pager, "t/%2B?silent:1h", 1);
    subscribe(client_open(broker, "clean"), "u?becomes&$payload>5", 1);
    play("t/faulty", "9", 1);
    play("t/healthy", "0", 1);
    pass(1); /* a refresh may follow the save */
    const size_t bytes = strlen(read_file(broker, STATE_FILE));
    play("t/faulty", "8 . 7", 1);
    play("t/healthy", "1 . 2", 1);
    play("u", "9 0 9", 1);
    CHECK(strlen(read_file(broker, STATE_FILE)) == bytes, "the file has grown: %s",
          read_file(broker, STATE_FILE) + bytes);
}

static void test_a_broker_that_never_saves_keeps_the_newest_20000(void) {
    enum { LIMIT = 20000, BATCH = 500 };
    begin(SETTINGS);
    struct raw *raw =
        raw_connect(broker, &(struct raw_options){.id = "raw", .keep = true, .expiry_s = 99999});
    raw_subscribe_granted(raw, "t?becomes&per:$payload&$payload>0", 1);
    save_now();
    for (int i = 1; i <= LIMIT + 2 * BATCH; i++) {
        char payload[16];
        snprintf(payload, sizeof payload, "%d", i);
        raw_publish(raw, 0, &(struct publish){.topic = "t", .payload = payload});
        for (int n = 0; i % BATCH == 0 && n < BATCH; n++) {
            raw_ack(raw, RAW_PUBACK, raw_expect(raw, RAW_PUBLISH)->mid);
        }
    }
    pass(1);
    CHECK(broker_log_count(broker, WARNING) == 1, "not one warning in the first minute");
    broker_pass_time(broker, 60000);
    turns();
    CHECK(broker_log_count(broker, "because more than 20000 were sent") == 2, "no second warning");
    kill_and_start();
    const struct drained got =
        drain_for(raw_connect(broker, &(struct raw_options){.id = "raw", .keep = true}), 1);
    CHECK(got.n == LIMIT && strncmp(got.payloads, "1001 1002 ", 10) == 0, "%zu alarms: %s", got.n,
          got.payloads);
}

static void test_sent_alarms_take_no_room_from_watchdogs(void) {
    enum { WITHOUT_ALARMS, SENT, RESTORED, REPEATED, N_STATES };
    static const char *const limits[] = {SETTINGS "plugin_opt_max_waiting_bytes_per_client 8000\n",
                                         SETTINGS "plugin_opt_max_waiting_bytes 20000\n"};
    for (size_t i = 0; i < N_ROWS(limits); i++) {
        size_t n_armed[N_STATES];
        for (int state = 0; state < N_STATES; state++) {
            begin(limits[i]);
            struct raw *slow = slow_reader_of(HIGH, 1);
            raw_subscribe_granted(slow, "w/%23?silent:1h", 1);
            save_now();
            report_many("t", state >= SENT ? 40 : 0, "9", false);
            drain_for(slow, 0);
            if (state >= RESTORED) {
                kill_and_start();
            }
            if (state == REPEATED) {
                slow_connect();
            }
            report_many("w", 200, "w", false);
            turns();
            n_armed[state] = count_lines(broker, STATE_FILE, "\"payload\":\"77\"");
            CHECK(n_armed[0] > 0 && n_armed[0] < 200 && n_armed[state] == n_armed[0],
                  "limit %zu, state %d: %zu watchdogs, not %zu", i, state, n_armed[state],
                  n_armed[0]);
        }
    }
}

/* Each kind of property that the broker passes on. */
#define PROPERTIES                                                                                 \
    "\1\1"                                                                                         \
    "\3\0\1c"                                                                                      \
    "\10\0\1r"                                                                                     \
    "\11\0\2\0\377"                                                                                \
    "\46\0\1n\0\2vw"                                                                               \
    "\46\0\0\0\0"

static void acknowledge_with_properties(struct raw *raw) {
    const struct raw_packet *alarm = raw_expect(raw, RAW_PUBLISH);
    REQUIRE(alarm->properties_bytes == sizeof PROPERTIES - 1 &&
                memcmp(alarm->properties, PROPERTIES, sizeof PROPERTIES - 1) == 0,
            "other properties");
    raw_ack(raw, RAW_PUBACK, alarm->mid);
}

/* In the broker's memory, the properties of all these alarms would exceed the limit. */
static void test_sent_alarms_take_none_of_the_brokers_memory_limit(void) {
    enum { N_ALARMS = 4000, PAYLOAD_AT = 4 + sizeof PROPERTIES - 1 };
    const struct raw_options options = {.id = "raw", .keep = true, .expiry_s = 99999};
    char body[64] = "\0\1t\34" PROPERTIES;
    begin(SETTINGS "memory_limit 1500000\n");
    struct raw *raw = raw_connect(broker, &options);
    raw_subscribe_granted(raw, "t?becomes&per:$payload&$payload>=0", 1);
    save_now();
    for (int i = 0; i < N_ALARMS; i++) {
        snprintf(body + PAYLOAD_AT, sizeof body - PAYLOAD_AT, "%d", i);
        raw_send_packet(raw, RAW_PUBLISH, body, PAYLOAD_AT + strlen(body + PAYLOAD_AT));
        acknowledge_with_properties(raw);
    }
    turns();
    kill_and_start();
    stop_and_start();
    raw = raw_connect(broker, &options);
    for (int i = 0; i < N_ALARMS; i++) {
        acknowledge_with_properties(raw);
    }
}

static void test_a_message_is_saved_once_for_sent_alarms_and_watchdogs(void) {
    begin(SETTINGS);
    watch(HIGH, 1);
    subscribe(pager, "t?silent:1h", 1);
    tell("SAVE BACK 9 KILL STOP");
    CHECK(count_lines(broker, STATE_FILE, "\"payload\":\"39\"") == 1, "%s",
          read_file(broker, STATE_FILE));
}

static void test_the_log_says_if_a_client_has_no_room_for_an_alarm(void) {
    begin(SETTINGS "plugin_opt_max_waiting_bytes_per_client 8000\n");
    watch(HIGH, 1);
    subscribe(pager, "w/%23?silent:1h", 1);
    report_many("w", 200, "w", false);
    tell("9 .");
    CHECK_PAGED("9");
    CHECK(broker_await_line(broker, WARNING, "plugin_opt_max_waiting_bytes_per_client allows 8000"),
          "no warning");
}

static void test_the_oldest_go_when_memory_is_short(void) {
    begin(SETTINGS "plugin_opt_max_waiting_bytes 20000\n");
    watch(HIGH, 1);
    report("t/oldest", "7");
    report_many("t", 200, "8", false);
    report("t/newest", "9");
    crash_and_return();
    turns();
    client_fence(pager, writer);
    CHECK(client_count_payload(pager, "7") == 0, "the oldest is kept");
    while (client_count_payload(pager, "9") == 0) {
        REQUIRE(client_await(pager, client_count(pager) + 1), "the newest is not kept");
    }
    CHECK(broker_await_line(broker, WARNING,
                            "client pager, because plugin_opt_max_waiting_bytes allows 20000") &&
              broker_log_count(broker, WARNING) == 1,
          "not one warning");

    subscribe(pager, "w/%23?silent:1h", 1);
    report_many("w", 200, "w", false);
    crash_and_return();
    CHECK(strlen(paged()) <= 1, "watchdogs have left room for '%s'", arrived_last());
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_what_is_sent_again),
        TEST(test_the_repeat_is_the_only_alarm_of_a_sensor_that_stays_stuck),
        TEST(test_a_paused_mosquitto_sub_gets_every_alarm),
        TEST(test_a_repeat_that_waits_for_a_slow_client_ends_with_its_alarm),
        TEST(test_each_overlapping_subscription_gets_its_newest_alarm),
        TEST(test_a_restart_after_a_crash_repeats_no_old_all_clear),
        TEST(test_a_repeat_never_follows_a_newer_alarm),
        TEST(test_a_key_with_several_topics),
        TEST(test_qos_2_is_kept_and_qos_0_is_not),
        TEST(test_an_mqtt_3_client_with_overlapping_alarms),
        TEST(test_a_default_filter),
        TEST(test_persist_sqlite_keeps_a_session_with_clean_start),
        TEST(test_a_save_just_before_an_alarm_does_not_count),
        TEST(test_a_bridge_as_the_client),
        TEST(test_a_bridge_that_brings_the_last_report_again_ends_nothing),
        TEST(test_an_acl_that_has_changed),
        TEST(test_another_user_under_a_read_rule),
        TEST(test_only_alarms_of_persistent_sessions_cause_writes),
        TEST(test_a_broker_that_never_saves_keeps_the_newest_20000),
        TEST(test_sent_alarms_take_no_room_from_watchdogs),
        TEST(test_sent_alarms_take_none_of_the_brokers_memory_limit),
        TEST(test_a_message_is_saved_once_for_sent_alarms_and_watchdogs),
        TEST(test_the_log_says_if_a_client_has_no_room_for_an_alarm),
        TEST(test_the_oldest_go_when_memory_is_short),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
