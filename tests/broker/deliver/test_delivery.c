/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Filters at work in the broker: who gets which message, whatever its QoS, its topic and its properties. Each case that
 * expects nothing proves it by a fence, and most have a subscriber beside it that does get the message.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the table of the seeds ---- */

static const struct {
    const char *subscription;
    size_t delivered;
} seeds[] = {
    {"sensor/+/temperature?location=roomA", 1},
    {"sensor/+/temperature?location=roomB", 0},
    {"sensor/+/temperature?location=roomA&unit=celsius", 1},
    {"sensor/+/temperature?location=roomA&unit=fahrenheit", 0},
    {"sensor/+/temperature", 1},
};

static void test_the_table_of_the_seeds_at_every_qos(void) {
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct client *readers[N_ROWS(seeds)];
    for (size_t i = 0; i < N_ROWS(seeds); i++) {
        readers[i] = client_open(broker, NULL);
    }
    for (int subscribed = 0; subscribed <= 2; subscribed++) {
        for (size_t i = 0; i < N_ROWS(seeds); i++) {
            int granted = client_subscribe(readers[i], seeds[i].subscription, subscribed);
            CHECK(granted == subscribed, "%s: %d", seeds[i].subscription, granted);
        }
        for (int published = 0; published <= 2; published++) {
            client_publish(writer, &(struct publish){
                                       .topic = "sensor/1/temperature",
                                       .payload = "21.5",
                                       .qos = published,
                                       .user = USER("location", "roomA", "unit", "celsius"),
                                   });
            for (size_t i = 0; i < N_ROWS(seeds); i++) {
                size_t n = client_fence(readers[i], writer);
                CHECK(n == seeds[i].delivered, "%s, QoS %d to %d: %zu", seeds[i].subscription,
                      published, subscribed, n);
                const struct message *message = n == 0 ? NULL : client_message(readers[i], 0);
                int qos = published < subscribed ? published : subscribed;
                CHECK(message == NULL || (message->qos == qos && message->n_user == 2 &&
                                          strcmp(message->payload, "21.5") == 0 &&
                                          strcmp(message->topic, "sensor/1/temperature") == 0 &&
                                          strcmp(message_user(message, "unit"), "celsius") == 0),
                      "%s, QoS %d to %d: the message as published", seeds[i].subscription,
                      published, subscribed);
                client_clear(readers[i]);
            }
        }
    }
}

/* ---- messages that are held back cost nothing ---- */

static void test_messages_held_back_use_up_no_window(void) {
    enum { DROPPED = 60, MATCHING = 25 };
    struct broker *broker = start_plugin("max_inflight_messages 20\nmax_queued_messages 30\n");
    struct client *writer = client_open(broker, "writer");
    for (int qos = 1; qos <= 2; qos++) {
        struct client *reader =
            client_connect(broker, &(struct client_options){.receive_maximum = 2});
        REQUIRE(client_subscribe(reader, "t?wanted=yes", qos) == qos, "QoS %d", qos);
        for (int i = 0; i < DROPPED + MATCHING; i++) {
            client_publish_later(
                writer, &(struct publish){.topic = "t",
                                          .payload = "x",
                                          .qos = qos,
                                          .user = USER("wanted", i < DROPPED ? "no" : "yes")});
        }
        REQUIRE(client_flush(writer), "QoS %d", qos);
        size_t n = client_fence(reader, writer);
        CHECK(n == MATCHING, "QoS %d: %zu of %d", qos, n, (int)MATCHING);
        client_disconnect(reader);
    }
}

/* A client that acknowledges nothing has two places: messages that are held back take none of them. */
static void test_messages_held_back_wait_for_no_acknowledgement(void) {
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    for (int qos = 1; qos <= 2; qos++) {
        struct raw *raw =
            raw_connect(broker, &(struct raw_options){.id = "raw", .receive_maximum = 2});
        raw_subscribe(raw, 1, "t?n>1", 5, (unsigned)qos);
        REQUIRE(raw_expect(raw, RAW_SUBACK)->code == qos, "QoS %d", qos);
        static const char *const values[] = {"0", "1", "2", "0", "1", "3", "0", "4", "1"};
        for (size_t i = 0; i < N_ROWS(values); i++) {
            client_publish(
                writer, &(struct publish){.topic = "t", .qos = qos, .user = USER("n", values[i])});
        }
        struct raw_packet got[3];
        size_t n = raw_ping(raw, got, 3);
        REQUIRE(n == 2, "QoS %d: %zu of two places are used", qos, n);
        raw_ack(raw, qos == 1 ? RAW_PUBACK : RAW_PUBREC, got[0].mid);
        if (qos == 2) {
            REQUIRE(raw_expect(raw, RAW_PUBREL)->mid == got[0].mid, "PUBREL");
            raw_ack(raw, RAW_PUBCOMP, got[0].mid);
        }
        n = raw_ping(raw, NULL, 0);
        CHECK(n == 1, "QoS %d: the third one came: %zu", qos, n);
        raw_disconnect(raw);
    }
}

/* ---- replacing and removing ---- */

static void test_subscribing_again_replaces_the_filter(void) {
    static const struct {
        const char *subscription;
        size_t one, two; /* delivered of x=1 and of x=2 */
    } rows[] = {
        {"t?x=1", 1, 0},      {"t?x=2", 0, 1}, {"t", 1, 1},
        {"t?x=1", 1, 0},      {"t?x=1", 1, 0}, {"t?sql:x IN ('1','2')", 1, 1},
        {"t?tag:none", 0, 0}, {"t", 1, 1},     {"t", 1, 1},
        {"%74?x=2", 1, 1}, /* that is another topic: %74 is not decoded */
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const struct subscribe subscribe = {
            .topic = rows[i].subscription, .qos = (int)(i % 3), .id = (uint32_t)i + 1};
        int granted = client_subscribe_with(reader, &subscribe);
        CHECK(granted == (int)(i % 3), "row %zu, %s: %d", i, subscribe.topic, granted);
        publish_user(writer, "t", USER("x", "1"));
        size_t one = client_fence(reader, writer);
        CHECK(one == rows[i].one, "row %zu, %s: x=1: %zu", i, subscribe.topic, one);
        if (one == 1 && i + 1 < N_ROWS(rows)) {
            const struct message *message = client_message(reader, 0);
            CHECK(message->n_ids == 1 && message->ids[0] == i + 1, "row %zu: identifier", i);
            CHECK(message->qos == (i % 3 > 1 ? 1 : (int)(i % 3)), "row %zu: QoS %d", i,
                  message->qos);
        }
        client_clear(reader);
        publish_user(writer, "t", USER("x", "2"));
        size_t two = count_arrived(reader, writer);
        CHECK(two == rows[i].two, "row %zu, %s: x=2: %zu", i, subscribe.topic, two);
    }
}

static void test_a_refused_replacement_changes_nothing(void) {
    static const char *const refused[] = {"t?", "t?x=>2", "t?sql:x = ", "t?tag:||", "t?x=%00"};
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    REQUIRE(client_subscribe_with(reader, &(struct subscribe){"t?x=1", .qos = 1, .id = 7}) == 1,
            "subscribe");
    for (size_t i = 0; i < N_ROWS(refused); i++) {
        const struct subscribe again = {refused[i], .qos = 2, .id = 8};
        CHECK(client_subscribe_with(reader, &again) == 0x87, "%s", refused[i]);
        publish_user(writer, "t", USER("x", "1"));
        publish_user(writer, "t", USER("x", "2"));
        size_t n = client_fence(reader, writer);
        REQUIRE(n == 1, "%s: %zu", refused[i], n);
        const struct message *message = client_message(reader, 0);
        CHECK(message->qos == 1 && message->n_ids == 1 && message->ids[0] == 7, "%s", refused[i]);
        client_clear(reader);
    }
    /* Good and bad entries for one topic in one packet: the last good one holds. */
    static const char *const mixed[] = {"t?x=2", "t?x", "t?x=3", "t?x<"};
    int codes[N_ROWS(mixed)];
    REQUIRE(client_subscribe_many(reader, mixed, N_ROWS(mixed), 1, codes), "closed");
    CHECK(codes[0] == 1 && codes[1] == 0x87 && codes[2] == 1 && codes[3] == 0x87,
          "%02x %02x %02x %02x", (unsigned)codes[0], (unsigned)codes[1], (unsigned)codes[2],
          (unsigned)codes[3]);
    for (int x = 1; x <= 3; x++) {
        char value[2] = {(char)('0' + x), '\0'};
        publish_user(writer, "t", USER("x", value));
        size_t n = count_arrived(reader, writer);
        CHECK(n == (x == 3), "x=%s: %zu", value, n);
    }
}

static void test_unsubscribing_takes_any_expression_or_none(void) {
    static const struct {
        const char *subscribed;
        const char *unsubscribed;
        int code;
    } rows[] = {
        {"t?x=1", "t", 0},
        {"t?x=1", "t?x=1", 0},
        {"t?x=1", "t?y=2", 0x11},
        {"t?x=1", "t?sql:this ( is not a filter", 0x11},
        {"t?x=1", "t?", 0},
        {"t?x=1", "t?%00", 0x11},
        {"t?x=1", "t??", 0x11},
        {"t", "t?x=1", 0x11},
        {"t?x=1", "u?x=1", 0x11},
        {"t?x=1", "?x=1", 0x11},
        {"t?x=1", "t%3Fx=1", 0x11},
        {"+/%23?x=1", "+/#", 0},
        {"+/%23?x=1", "%2B/%23?", 0},
        {"%2B?x=1", "+", 0},
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *reader = client_open(broker, NULL);
        REQUIRE(client_subscribe(reader, rows[i].subscribed, 1) == 1, "%s", rows[i].subscribed);
        publish_user(writer, "t", USER("x", "1"));
        size_t before = count_arrived(reader, writer);
        CHECK(before == 1, "%s: %zu before", rows[i].subscribed, before);
        int code = client_unsubscribe(reader, rows[i].unsubscribed);
        CHECK(code == rows[i].code, "%s of %s: 0x%02x", rows[i].unsubscribed, rows[i].subscribed,
              (unsigned)code);
        publish_user(writer, "t", USER("x", "1"));
        size_t after = count_arrived(reader, writer);
        CHECK(after == (code != 0), "%s of %s: %zu after", rows[i].unsubscribed, rows[i].subscribed,
              after);
        if (code == 0) {
            code = client_unsubscribe(reader, rows[i].unsubscribed);
            CHECK(code == 0x11, "%s again: 0x%02x", rows[i].unsubscribed, (unsigned)code);
        }
        client_disconnect(reader);
    }
}

static size_t add_text(unsigned char *packet, size_t at, const char *text) {
    size_t bytes = strlen(text);
    packet[at] = (unsigned char)(bytes >> 8);
    packet[at + 1] = (unsigned char)bytes;
    memcpy(packet + at + 2, text, bytes);
    return at + 2 + bytes;
}

static void test_unsubscribing_several_entries_at_once(void) {
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct raw *raw = raw_connect(broker, &(struct raw_options){.id = "raw"});
    static const char *const subscribed[] = {"a?x=1", "b?x=1", "c", "d?x=1"};
    for (uint16_t i = 0; i < N_ROWS(subscribed); i++) {
        raw_subscribe(raw, i + 1, subscribed[i], strlen(subscribed[i]), 0);
        REQUIRE(raw_expect(raw, RAW_SUBACK)->code == 0, "%s", subscribed[i]);
    }
    unsigned char packet[64] = {0, 9, 0}; /* packet identifier, no properties */
    size_t bytes = add_text(packet, 3, "a");
    bytes = add_text(packet, bytes, "b?kv:x=1");
    bytes = add_text(packet, bytes, "c");
    bytes = add_text(packet, bytes, "d?x=2");
    bytes = add_text(packet, bytes, "none?x=1");
    raw_send_packet(raw, RAW_UNSUBSCRIBE | 2, packet, bytes);
    const struct raw_packet *answer = raw_expect(raw, RAW_UNSUBACK);
    static const unsigned char codes[] = {0, 0, 0, 0x11, 0x11};
    CHECK(answer->bytes == 3 + sizeof codes && memcmp(answer->body + 3, codes, sizeof codes) == 0,
          "UNSUBACK of %zu bytes", answer->bytes);
    publish_user(writer, "a", USER("x", "1"));
    publish_user(writer, "b", USER("x", "1"));
    publish_user(writer, "c", USER("x", "1"));
    publish_user(writer, "d", USER("x", "1"));
    publish_user(writer, "d", USER("x", "2"));
    struct raw_packet got[4];
    size_t n = raw_ping(raw, got, 4);
    CHECK(n == 1 && strcmp(got[0].topic, "d") == 0, "%zu left", n);
}

static void test_each_topic_of_a_client_has_its_own_filter(void) {
    static const char *const subscriptions[] = {"a?x=1", "b?x=2", "c", "d/%2B?x>5",
                                                "e/%23?y=1&x=1"};
    static const struct {
        const char *topic;
        const char *x;
        size_t delivered;
    } rows[] = {
        {"a", "1", 1}, {"a", "2", 0}, {"a", "6", 0},     {"b", "1", 0},     {"b", "2", 1},
        {"c", "1", 1}, {"c", "9", 1}, {"d/1", "1", 0},   {"d/1", "6", 1},   {"d/2", "7", 1},
        {"d", "7", 0}, {"e", "1", 1}, {"e/1/2", "1", 1}, {"e/1/2", "2", 0}, {"f", "1", 0},
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    int codes[N_ROWS(subscriptions)];
    REQUIRE(client_subscribe_many(reader, subscriptions, N_ROWS(subscriptions), 1, codes),
            "closed");
    for (size_t i = 0; i < N_ROWS(subscriptions); i++) {
        CHECK(codes[i] == 1, "%s: 0x%02x", subscriptions[i], (unsigned)codes[i]);
    }
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        publish_user(writer, rows[i].topic, USER("x", rows[i].x, "y", "1"));
        size_t n = count_arrived(reader, writer);
        CHECK(n == rows[i].delivered, "%s with x=%s: %zu", rows[i].topic, rows[i].x, n);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_table_of_the_seeds_at_every_qos),
        TEST(test_messages_held_back_use_up_no_window),
        TEST(test_messages_held_back_wait_for_no_acknowledgement),
        TEST(test_subscribing_again_replaces_the_filter),
        TEST(test_a_refused_replacement_changes_nothing),
        TEST(test_unsubscribing_takes_any_expression_or_none),
        TEST(test_unsubscribing_several_entries_at_once),
        TEST(test_each_topic_of_a_client_has_its_own_filter),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
