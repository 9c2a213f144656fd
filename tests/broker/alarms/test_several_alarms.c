/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The recipe "Several alarms on one connection" of docs/how-to/alarms.md, with the subscriptions that the page
 * prints, and pairs of opposite alarms. Each subscription has its position as Subscription Identifier, from 1 on.
 */
#include "tests/broker/harness/faults.h"

#include <stdio.h>

#define HEALTHY     "{\"battery\":90,\"water_leak\":false}"
#define LOW         "{\"battery\":10,\"water_leak\":false}"
#define LOW_AND_WET "{\"battery\":10,\"water_leak\":true}"

#define CHECK_ALARMS(expected) CHECK(strcmp(take_alarms(), (expected)) == 0, "'%s' arrived", alarms)

enum { WATCHDOG_S = 2 * 3600 };

static struct client *reader;
static char alarms[200];

static void begin_with_reader(void) {
    begin_as_recommended("");
    reader = client_connect(
        broker, &(struct client_options){.id = "alarms", .keep = true, .expiry_s = UINT32_MAX});
}

static void subscribe_as(uint32_t id, const char *subscription) {
    const struct subscribe request = {.topic = subscription, .qos = 1, .id = id};
    REQUIRE(client_subscribe_with(reader, &request) == 1, "%s", subscription);
}

/* Subscribe like the command of this example. */
static void subscribe_as_printed(const char *name) {
    const char *at = manual_example(name);
    for (uint32_t id = 1; (at = strstr(at, "-t '")) != NULL; id++, at++) {
        char subscription[200];
        REQUIRE(sscanf(at, "-t '%199[^']", subscription) == 1, "%s", at);
        subscribe_as(id, subscription);
    }
}

/* What has arrived, as "identifier@topic" with blanks between. */
static const char *take_alarms(void) {
    turns();
    const size_t n = client_fence(reader, writer);
    alarms[0] = '\0';
    for (size_t i = 0; i < n; i++) {
        const struct message *message = client_message(reader, i);
        const size_t used = strlen(alarms);
        snprintf(alarms + used, sizeof alarms - used, "%s%u@%s", i == 0 ? "" : " ",
                 message->n_ids == 1 ? message->ids[0] : 0, message->topic);
    }
    client_clear(reader);
    return alarms;
}

static void pass_at_once(int seconds) {
    turns();
    broker_pass_time(broker, 1000LL * seconds);
    turns();
}

/* The client is away while the alarms come, and does not subscribe again. */
static void check_three_alarms(void (*interrupt)(void)) {
    report("zigbee2mqtt/cellar", HEALTHY);
    report("zigbee2mqtt/attic", HEALTHY);
    CHECK_ALARMS("");
    save(broker, writer);
    client_disconnect(reader);
    interrupt();

    pass_at_once(WATCHDOG_S / 2);
    report("zigbee2mqtt/cellar", LOW);
    report("zigbee2mqtt/cellar", LOW_AND_WET);
    report("zigbee2mqtt/cellar", LOW_AND_WET);
    pass_at_once(WATCHDOG_S / 2 + 10);
    client_reconnect(reader);
    CHECK_ALARMS("2@zigbee2mqtt/cellar 3@zigbee2mqtt/cellar 1@zigbee2mqtt/attic");
}

static void test_three_alarms_across_two_restarts(void) {
    begin_with_reader();
    subscribe_as_printed("several-alarms");
    check_three_alarms(stop_and_start);
    check_three_alarms(stop_and_start);
}

static void test_three_alarms_with_prefixes(void) {
    begin_with_reader();
    subscribe_as_printed("prefixed-alarms");
    report("zigbee2mqtt/cellar", HEALTHY);
    report("zigbee2mqtt/cellar", LOW);
    CHECK_ALARMS("2@?becomes&.battery<20/zigbee2mqtt/cellar");
    report("zigbee2mqtt/cellar", LOW_AND_WET);
    CHECK_ALARMS("3@?becomes&.water_leak=true/zigbee2mqtt/cellar");
    pass_at_once(WATCHDOG_S + 10);
    CHECK_ALARMS("1@?silent:2h/zigbee2mqtt/cellar");
}

static void test_three_alarms_across_a_crash(void) {
    begin_with_reader();
    subscribe_as_printed("several-alarms");
    check_three_alarms(kill_and_start);
}

static void test_the_spelling_for_node_red(void) {
    begin_with_reader();
    subscribe_as(1, "$share/?silent:2h/zigbee2mqtt/+");
    subscribe_as(2, "$share/?becomes&.battery<20/zigbee2mqtt/+/#");
    subscribe_as(3, "$share/?becomes&.water_leak=true/zigbee2mqtt/#");
    check_three_alarms(stop_and_start);
}

static void test_it_replaces_an_unfiltered_subscription(void) {
    begin_with_reader();
    subscribe_as(9, "zigbee2mqtt/#");
    report("zigbee2mqtt/cellar", HEALTHY);
    CHECK_ALARMS("9@zigbee2mqtt/cellar");
    subscribe_as_printed("several-alarms");
    report("zigbee2mqtt/cellar", HEALTHY);
    CHECK_ALARMS("");
}

static void test_topics_below_a_device_can_be_excluded(void) {
    begin_with_reader();
    subscribe_as_printed("several-alarms");
    report("zigbee2mqtt/cellar/set", LOW);
    CHECK_ALARMS("2@zigbee2mqtt/cellar/set");
    subscribe_as(2, "zigbee2mqtt/+/%23?becomes&sql:.battery < 20 AND $topic[2] IS NULL");
    report("zigbee2mqtt/attic/set", LOW);
    report("zigbee2mqtt/attic", LOW);
    CHECK_ALARMS("2@zigbee2mqtt/attic");
}

static void test_alarm_and_all_clear_alternate_across_a_restart(void) {
    begin_with_reader();
    subscribe_as(1, "office/air?becomes&by:200&.co2>1000");
    subscribe_as(2, "office/air/%23?becomes&by:200&.co2<=800");
    play("office/air", "{\"co2\":600} {\"co2\":900} {\"co2\":1001} {\"co2\":900} {\"co2\":1100}",
         0);
    CHECK_ALARMS("2@office/air 1@office/air");
    client_disconnect(reader);
    stop_and_start();
    play("office/air", "{\"co2\":800} {\"co2\":900} {\"co2\":700} {\"co2\":1001} {\"co2\":800}", 0);
    client_reconnect(reader);
    CHECK_ALARMS("2@office/air 1@office/air 2@office/air");
}

static void test_the_door_ends_closed_for_a_client_that_was_away(void) {
    void (*const interruptions[])(void) = {turns, stop_and_start, kill_and_start};
    begin_with_reader();
    subscribe_as(1, "home/door?becomes:10m&.contact=false");
    subscribe_as(2, "home/door/%23?becomes&.contact=true");
    for (size_t i = 0; i < N_ROWS(interruptions); i++) {
        client_disconnect(reader);
        play("home/door", "{\"contact\":false}", 0);
        pass_at_once(601);
        play("home/door", "{\"contact\":true}", 0);
        pass(2);
        save(broker, writer);
        interruptions[i]();
        client_reconnect(reader);
        CHECK_ALARMS("1@home/door 2@home/door");
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_three_alarms_across_two_restarts),
        TEST(test_three_alarms_with_prefixes),
        TEST(test_three_alarms_across_a_crash),
        TEST(test_the_spelling_for_node_red),
        TEST(test_it_replaces_an_unfiltered_subscription),
        TEST(test_topics_below_a_device_can_be_excluded),
        TEST(test_alarm_and_all_clear_alternate_across_a_restart),
        TEST(test_the_door_ends_closed_for_a_client_that_was_away),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
