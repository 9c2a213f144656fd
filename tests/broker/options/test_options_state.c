/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What delivery options remember across restarts and new rules, and what the operator learns at their limits.
 */
#include "tests/broker/harness/faults.h"

#include <stdio.h>

#define SPLIT "{\"rules\":[{\"name\":\"r\",\"topic\":\"f/#\",\"read\":\"x = $clientid\"}]}"

static bool contains(const struct raw_packet *packet, const char *bytes, size_t n) {
    size_t at = 0;
    while (at + n <= packet->bytes && memcmp(packet->body + at, bytes, n) != 0) {
        at++;
    }
    return at + n <= packet->bytes;
}

/* ---- restarts ---- */

static void test_a_deferred_message_keeps_all_properties_and_its_flag(void) {
    /* topic t; Payload Format Indicator 1, Content Type "c", Correlation Data 00 ff, Response Topic "r"; payload "2" */
    static const char body[] = "\0\1t"
                               "\17"
                               "\1\1"
                               "\3\0\1c"
                               "\11\0\2\0\377"
                               "\10\0\1r"
                               "2";
    begin(PERSISTENT);
    raw_disconnect(slow_reader_of("t?every:3s", RETAIN_AS_PUBLISHED));
    report("t", "1");
    struct raw *device = raw_connect(broker, &(struct raw_options){.id = "device"});
    raw_send_packet(device, RAW_PUBLISH | 1, body, sizeof body - 1);
    raw_disconnect(device);
    stop_and_start();
    struct raw *raw = slow_connect();
    pass(4);
    const struct raw_packet *packet = raw_expect(raw, RAW_PUBLISH);
    CHECK(packet->retain && contains(packet, body, sizeof body - 1),
          "the packet is as it was sent");
}

static void test_the_log_counts_what_a_lower_limit_leaves_out(void) {
    begin(PERSISTENT);
    raw_disconnect(slow_reader_of("f/%2B?silent:2s", 1));
    report_many("f", 5, "cold", false);
    broker_configure(broker, PLUGIN PERSISTENT "plugin_opt_max_topics 2\n");
    stop_and_start();
    CHECK(broker_log_count(broker, ": 3 deferred messages and watchdogs were not restored") == 1,
          "the warning");
    CHECK(broker_log_count(broker, "they are beyond plugin_opt_max_topics") == 1, "the reason");
    CHECK_DRAINED(slow_connect(), "cold cold");
}

static void test_a_replay_after_a_restart_repeats_no_alarm(void) {
    begin(PERSISTENT);
    raw_disconnect(slow_reader_of("t?silent:1s", 1));
    play("t", "cold(r) .", 1);
    stop_and_start();
    struct raw *raw = slow_connect();
    CHECK_DRAINED(raw, "cold");
    raw_subscribe_granted(raw, "t?silent:1s", 1);
    CHECK_DRAINED(raw, "");
}

/* ---- share groups ---- */

static void test_watchdogs_of_a_group_that_rules_have_changed_survive_a_crash(void) {
    for (size_t i = 0; i < 2; i++) {
        begin(CONFIG SQLITE);
        client_disconnect(reader_of("a", "$share/g/f/%2B?silent:5s", 1));
        client_disconnect(reader_of("b", "$share/g/f/%2B?silent:5s", 1));
        publish(writer, "f/a", "a", 1, "a");
        reload("config.json", SPLIT);
        publish(writer, "f/b", "b", 1, "b");
        if (i == 1) { /* the two groups become one again */
            reload("config.json", "{}");
        }
        pass(1);
        save(broker, writer);
        kill_and_start();
        struct client *a = keep(broker, "a"), *b = keep(broker, "b");
        pass(6);
        (void)client_fence(a, writer);
        (void)client_fence(b, writer);
        for (char payload[] = "a"; payload[0] <= 'b'; payload[0]++) {
            size_t n = client_count_payload(a, payload) + client_count_payload(b, payload);
            CHECK(n == 1, "row %zu: %zu alarms for %s", i, n, payload);
        }
    }
}

static void test_members_that_move_together_bring_an_alarm_once(void) {
    begin(NO_STATE CONFIG);
    for (char id[] = "a"; id[0] < 'e'; id[0]++) {
        client_disconnect(reader_of(id, "$share/g/f/%2B?silent:1s", 1));
    }
    publish(writer, "f/a", "cold", 1, "a");
    pass(2);
    reload(
        "config.json",
        "{\"rules\":[{\"name\":\"r\",\"topic\":\"f/#\",\"read\":\"x = 'a' OR $clientid = 'd'\"}]}");
    check_count(keep(broker, "a"), 1);
}

/* ---- repeats ---- */

static void test_a_deferred_repeat_replaces_a_dropped_value(void) {
    begin(NO_STATE SMALL_QUEUE);
    struct raw *raw = stalled("t?every:1s&changed:.v&get:.n", 1, 10);
    play("t", "{\"v\":1,\"n\":1} {\"v\":1,\"n\":2} .", 1);
    CHECK_DRAINED(raw, "2");
}

/* ---- limits ---- */

static void test_a_repeat_replaces_a_denied_message_that_was_too_large_to_keep(void) {
    char large[4000];
    snprintf(large, sizeof large, "{\"id\":7,\"pad\":\"%03000d\"}", 0);
    begin(NO_STATE "plugin_opt_max_waiting_bytes_per_client 3000\n" ACL);
    struct raw *raw = slow_reader_of("%2B/x?changed:.id&per:.id&get:.id", 1);
    report("secret/x", large);
    report("open/x", "{\"id\":7}");
    CHECK_DRAINED(raw, "7");
}

static void test_alarms_for_an_absent_client_count_against_its_limit(void) {
    static char payload[10000];
    memset(payload, 'x', sizeof payload - 1);
    begin(NO_STATE "plugin_opt_max_waiting_bytes_per_client 50000\n");
    raw_disconnect(slow_reader_of("f/%2B?becomes&per:$topic", 0));
    report_many("f", 20, payload, false);
    size_t n = drain(slow_connect()).n;
    CHECK(n > 0 && n <= 5, "%zu alarms were kept", n);
}

static void test_the_warning_names_the_client_that_reached_a_limit_first(void) {
    begin(NO_STATE "plugin_opt_max_topics_per_client 1\n");
    (void)reader_of("first", "f/%2B?silent:1h", 1);
    (void)reader_of("second", "f/%2B?silent:1h", 1);
    report_many("f", 2, "cold", false);
    pass(1);
    CHECK(broker_log_count(broker, "client first: its filters") == 1, "the first");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_deferred_message_keeps_all_properties_and_its_flag),
        TEST(test_the_log_counts_what_a_lower_limit_leaves_out),
        TEST(test_a_replay_after_a_restart_repeats_no_alarm),
        TEST(test_watchdogs_of_a_group_that_rules_have_changed_survive_a_crash),
        TEST(test_members_that_move_together_bring_an_alarm_once),
        TEST(test_a_deferred_repeat_replaces_a_dropped_value),
        TEST(test_a_repeat_replaces_a_denied_message_that_was_too_large_to_keep),
        TEST(test_alarms_for_an_absent_client_count_against_its_limit),
        TEST(test_the_warning_names_the_client_that_reached_a_limit_first),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
