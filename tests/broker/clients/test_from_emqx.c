/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What docs/how-to/compatibility.md tells people who come from EMQX: each loss, and its way out. Several losses are
 * Mosquitto's own. If a newer broker ends one, remove its row from that page. */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

static void publish_numbers(struct client *writer, int n) {
    for (int i = 1; i <= n; i++) {
        char payload[16];
        snprintf(payload, sizeof payload, "%d", i);
        publish(writer, "t", payload, 1, "1");
    }
}

static void test_only_a_persistent_member_keeps_its_unacknowledged_jobs(void) {
    static const struct {
        const char *subscription;
        uint32_t expiry_s;
        size_t kept;
    } rows[] = {
        {"$share/g/t", 0, 0},
        {"$share/g/t?x=1", 0, 0},
        {"$share/g/t", 3600, 10},
        {"$share/g/t?x=1", 3600, 10},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = start_plugin("");
        struct client *writer = client_open(broker, "writer");
        struct client *survivor = client_open(broker, "survivor");
        struct raw *leaver = raw_connect(
            broker,
            &(struct raw_options){.id = "leaver", .keep = true, .expiry_s = rows[i].expiry_s});
        subscribe(survivor, rows[i].subscription, 1);
        raw_subscribe_granted(leaver, rows[i].subscription, 1);
        publish_numbers(writer, 20);
        raw_drop(leaver);
        CHECK(count_arrived(survivor, writer) == 10, "row %zu: the survivor gets only its half", i);
        CHECK(count_arrived(keep(broker, "leaver"), writer) == rows[i].kept, "row %zu", i);
    }
}

static void test_qos_0_is_queued_only_if_it_is_upgraded(void) {
    static const struct {
        const char *settings;
        int qos; /* of the subscription */
        const char *expected;
    } rows[] = {
        {"", 1, ""},
        {"upgrade_outgoing_qos true\n", 0, ""},
        {"upgrade_outgoing_qos true\n", 1, "m"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = start_plugin(rows[i].settings);
        struct client *writer = client_open(broker, "writer");
        struct client *reader = keep(broker, "reader");
        subscribe(reader, "t?x=1", rows[i].qos);
        client_disconnect(reader);
        publish(writer, "t", "m", 0, "1");
        client_reconnect(reader);
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, rows[i].expected) == 0, "row %zu: '%s' arrived", i, got);
    }
}

static void test_a_full_queue_keeps_the_oldest(void) {
    struct broker *broker = start_plugin("max_queued_messages 3\n");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "t?x=1", 1);
    client_disconnect(reader);
    publish_numbers(writer, 5);
    client_reconnect(reader);
    CHECK_ARRIVED(reader, writer, "1 2 3");
}

static void test_a_line_break_in_a_property_disconnects_the_publisher(void) {
    struct broker *broker = start_plugin("");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t", 1);
    struct raw *writer = raw_connect(broker, &(struct raw_options){.id = "writer"});
    raw_publish(
        writer, 1,
        &(struct publish){.topic = "t", .payload = "m", .qos = 1, .user = USER("x", "a\nb")});
    struct raw_packet answer;
    const enum raw_type type = raw_read(writer, &answer);
    CHECK(type == RAW_CLOSED || type == RAW_DISCONNECT, "packet %#x", (unsigned)type);
    CHECK_ARRIVED(reader, reader, "");
}

static void test_prefixes_and_escapes_in_the_topic(void) {
    static const struct {
        const char *subscription, *topic;
        size_t copies;
    } rows[] = {
        {"$queue/t", "t", 0},        {"$queue/t?x=1", "t", 0},
        {"$q/t?x=1", "t", 0},        {"$stream/t?x=1", "t", 0},
        {"$s/t?x=1", "t", 0},        {"$share/queue/t", "t", 1},
        {"a%25b", "a%25b", 1},       {"a%25b?x=1", "a%25b", 0},
        {"a%2525b?x=1", "a%25b", 1}, {"a%3Fb?x=1", "a%3Fb", 0},
        {"a%253Fb?x=1", "a%3Fb", 1}, {"d/%252B49?x=1", "d/%2B49", 1},
        {"a?b=1", "a?b=1", 0},       {"a%3Fb=1?sql:TRUE", "a?b=1", 1},
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, rows[i].subscription, 1);
        publish(writer, rows[i].topic, "m", 1, "1");
        CHECK(count_arrived(reader, writer) == rows[i].copies, "%s", rows[i].subscription);
        client_disconnect(reader);
    }
    CHECK(client_subscribe(writer, "d/%2B49?x=1", 1) == REFUSED, "a + inside a level");
}

static void test_another_filter_splits_no_group(void) {
    static const struct {
        const char *subscription;
        size_t copies;
    } rows[] = {
        {"$share/g/t?x=1&x>0", 1},
        {"$share/g/t?x = 1 & x > 0", 1},
        {"$share/g/t?x>0&x=1", 1},
        {"$share/g/t?x>-1&x=1", 1},
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct client *first = client_open(broker, "first");
    struct client *second = client_open(broker, "second");
    subscribe(first, "$share/g/t?x=1&x>0", 1);
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        subscribe(second, rows[i].subscription, 1);
        publish(writer, "t", "job", 1, "1");
        const size_t copies = count_arrived(first, writer) + count_arrived(second, writer);
        CHECK(copies == rows[i].copies, "%s: %zu copies", rows[i].subscription, copies);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_only_a_persistent_member_keeps_its_unacknowledged_jobs),
        TEST(test_qos_0_is_queued_only_if_it_is_upgraded),
        TEST(test_a_full_queue_keeps_the_oldest),
        TEST(test_a_line_break_in_a_property_disconnects_the_publisher),
        TEST(test_prefixes_and_escapes_in_the_topic),
        TEST(test_another_filter_splits_no_group),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
