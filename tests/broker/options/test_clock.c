/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Setting the wall clock neither stops a timer nor ends it early.
 */
#include "tests/broker/harness/scenario.h"

enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };

static struct broker *broker;
static struct client *reader;
static struct client *writer;

static void begin(void) {
    broker = broker_start(PLUGIN NO_STATE);
    reader = client_open(broker, "reader");
    writer = client_open(broker, "writer");
}

static void start_timers(void) {
    subscribe(reader, "freezer?silent:20s", 1);
    subscribe(reader, "t?every:10s", 1);
    publish(writer, "freezer", "cold", 1, NULL);
    publish(writer, "t", "1", 1, NULL);
    publish(writer, "t", "2", 1, NULL);
    publish(writer, "t", "3", 1, NULL);
    CHECK_ARRIVED(reader, writer, "1");
}

static void check_timers(void) {
    broker_pass_time(broker, 9000);
    CHECK_ARRIVED(reader, writer, "");
    broker_pass_time(broker, 2000);
    REQUIRE(client_await(reader, 1), "the newest value");
    CHECK_ARRIVED(reader, writer, "3");
    broker_pass_time(broker, 10000);
    REQUIRE(client_await(reader, 1), "the alarm");
    CHECK_ARRIVED(reader, writer, "cold");
}

static void test_set_back_while_nothing_waits(void) {
    begin();
    broker_step_wall_clock(broker, -HOUR_MS);
    start_timers();
    check_timers();
}

static void test_set_back_while_messages_wait(void) {
    begin();
    start_timers();
    broker_step_wall_clock(broker, -HOUR_MS);
    check_timers();
}

static void test_set_forward_while_messages_wait(void) {
    begin();
    start_timers();
    broker_step_wall_clock(broker, HOUR_MS);
    check_timers();
}

static void test_statistics_go_on_after_the_clock_is_set_back(void) {
    begin();
    subscribe(reader, "$SYS/broker/subscription-filter/subscriptions/count", 1);
    REQUIRE(client_await(reader, 1), "the first figure");
    CHECK_ARRIVED(reader, writer, "0");
    subscribe(writer, "t?x=1", 1);
    broker_step_wall_clock(broker, -HOUR_MS);
    broker_pass_time(broker, MINUTE_MS);
    REQUIRE(client_await(reader, 1), "the next figure");
    CHECK_ARRIVED(reader, writer, "1");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_set_back_while_nothing_waits),
        TEST(test_set_back_while_messages_wait),
        TEST(test_set_forward_while_messages_wait),
        TEST(test_statistics_go_on_after_the_clock_is_set_back),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
