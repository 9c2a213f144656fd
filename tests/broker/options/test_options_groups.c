/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Deferred messages of share groups whose members come, go and are regrouped by rules.
 */
#include "tests/broker/harness/faults.h"

#define WATCHDOGS  "$share/g/f/%2B?silent:5s"
#define RULE(read) "{\"rules\":[{\"name\":\"r\",\"topic\":\"f/#\",\"read\":\"" read "\"}]}"
#define EACH_ALONE RULE("x = '1' OR x = $clientid") /* all may read x=1 */
#define A_AND_B    RULE("x = '1' OR $clientid = 'a' OR $clientid = 'b'")

static void away(const char *id, const char *subscription) {
    client_disconnect(reader_of(id, subscription, 1));
}

static void report_to_all(const char *topic) {
    publish(writer, topic, "cold", 1, "1");
}

static void leave_group(struct raw *raw) {
    raw_unsubscribe(raw, 9, "$share/g/f/+", strlen("$share/g/f/+"));
    raw_expect(raw, RAW_UNSUBACK);
}

/* ---- members ---- */

static void test_members_take_turns_with_deferred_messages(void) {
    begin(NO_STATE);
    struct client *members[3];
    for (size_t i = 0; i < N_ROWS(members); i++) {
        members[i] = reader_of((char[]){(char)('a' + i), '\0'}, WATCHDOGS, 1);
    }
    report_many("f", 12, "cold", false);
    pass(6);
    for (size_t i = 0; i < N_ROWS(members); i++) {
        check_count(members[i], 4);
    }
}

static void test_a_new_member_gets_the_alarm_that_has_waited(void) {
    begin(NO_STATE);
    away("a", WATCHDOGS);
    report_to_all("f/1");
    pass(6);
    check_count(reader_of("b", WATCHDOGS, 1), 1);
}

/* It leaves the group with the alarm in its queue, and returns once more before its session ends. */
static void test_a_former_member_that_ends_takes_no_alarm_along(void) {
    begin(NO_STATE);
    away("a", WATCHDOGS);
    struct raw *raw = stalled(WATCHDOGS, 1, 1);
    report_to_all("f/1");
    pass(6);
    raw_expect(raw, RAW_PUBLISH);
    raw_subscribe_granted(raw, "other?changed", 1);
    leave_group(raw);
    (void)slow_connect();
    pass(1);
    client_disconnect(client_open(broker, "slow"));
    check_count(keep(broker, "a"), 1);
}

/* Its session ends with its connection. */
static void test_a_former_member_that_dies_takes_no_alarm_along(void) {
    begin(NO_STATE);
    away("a", WATCHDOGS);
    struct raw *raw = raw_connect(broker, &(struct raw_options){.id = "b", .receive_maximum = 1});
    raw_subscribe_granted(raw, WATCHDOGS, 1);
    raw_subscribe_granted(raw, "other?changed", 1);
    report("other", "x");
    raw_expect(raw, RAW_PUBLISH);
    report_to_all("f/1");
    pass(6);
    leave_group(raw);
    raw_drop(raw);
    check_count(keep(broker, "a"), 1);
}

static void test_an_interval_begins_when_a_member_gets_the_message(void) {
    begin(NO_STATE);
    raw_disconnect(slow_reader_of("$share/g/t?every:5s", 0));
    play("t", "1 2", 0);
    pass(12);
    struct raw *raw = slow_connect();
    turns();
    play("t", "3", 0);
    CHECK(drain_for(raw, 3).n == 1, "the next one waits");
    CHECK_DRAINED(raw, "3");
}

/* ---- new rules ---- */

/* The alarm is in the queue of one member when the group is split, and that member's session ends. */
static void test_a_split_loses_no_queued_alarm(void) {
    for (size_t is_first = 0; is_first < 2; is_first++) {
        begin(NO_STATE CONFIG);
        if (is_first) {
            away("a", WATCHDOGS);
        }
        (void)stalled(WATCHDOGS, 1, 1);
        away("a", WATCHDOGS);
        report_to_all("f/1");
        pass(6);
        reload("config.json", EACH_ALONE);
        client_disconnect(client_open(broker, "slow"));
        check_count(keep(broker, "a"), 1);
    }
}

static void test_a_group_that_has_moved_can_be_split(void) {
    begin(NO_STATE CONFIG);
    away("a", WATCHDOGS);
    report_to_all("f/1");
    reload("config.json", RULE("x = '1'"));
    away("b", WATCHDOGS);
    reload("config.json", EACH_ALONE);
    pass(6);
    check_count(keep(broker, "a"), 1);
    check_count(keep(broker, "b"), 1);
}

/* Each of the two is a group, and only the first had subscribed when the message came. */
static void test_a_watchdog_that_has_moved_stays_with_its_group_in_a_crash(void) {
    begin(CONFIG SQLITE);
    away("a", WATCHDOGS);
    report_to_all("f/1");
    pass(1);
    reload("config.json", RULE("x = '1' OR $clientid = 'late'"));
    away("late", WATCHDOGS);
    pass(1);
    save(broker, writer);
    kill_and_start();
    pass(6);
    check_count(keep(broker, "a"), 1);
    check_count(keep(broker, "late"), 0);
}

/* Two groups of two become four, while the broker is down. */
static void test_each_part_gets_an_alarm_once_although_several_groups_had_it(void) {
    begin(CONFIG SQLITE);
    reload("config.json", A_AND_B);
    for (char id[] = "a"; id[0] <= 'd'; id[0]++) {
        away(id, WATCHDOGS);
    }
    report_to_all("f/1");
    pass(6);
    broker_write_file(broker, "config.json", EACH_ALONE);
    stop_and_start();
    for (char id[] = "a"; id[0] <= 'd'; id[0]++) {
        check_count(keep(broker, id), 1);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_members_take_turns_with_deferred_messages),
        TEST(test_a_new_member_gets_the_alarm_that_has_waited),
        TEST(test_a_former_member_that_ends_takes_no_alarm_along),
        TEST(test_a_former_member_that_dies_takes_no_alarm_along),
        TEST(test_an_interval_begins_when_a_member_gets_the_message),
        TEST(test_a_split_loses_no_queued_alarm),
        TEST(test_a_group_that_has_moved_can_be_split),
        TEST(test_a_watchdog_that_has_moved_stays_with_its_group_in_a_crash),
        TEST(test_each_part_gets_an_alarm_once_although_several_groups_had_it),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
