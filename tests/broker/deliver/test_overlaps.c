/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Several subscriptions of one client that match the same message. Each has a Subscription Identifier, so every copy says
 * for which one it was sent: a subscription gets its copy if its filter holds, and else none. tests/random/twin does the same
 * with random subscriptions; here is each way in which a message can come.
 */
#include "tests/broker/harness/scenario.h"

#include <mosquitto.h>
#include <stdio.h>
#include <stdlib.h>

enum { PLAIN = 0 };

/* Subscription number i has the identifier i + 1. */
struct overlap {
    const char *topic;
    int x; /* the filter is x=<x>; PLAIN: none */
    int qos;
    bool no_local;
};

static void subscribe_overlap(struct client *client, const struct overlap *overlap, uint32_t id) {
    char text[128];
    if (overlap->x == PLAIN) {
        snprintf(text, sizeof text, "%s", overlap->topic);
    } else {
        /* What follows the '?' is in the last level, so a wildcard there is written as an escape. */
        size_t bytes = strlen(overlap->topic);
        char last = overlap->topic[bytes - 1];
        snprintf(text, sizeof text, "%.*s%s?x=%d",
                 (int)(last == '#' || last == '+' ? bytes - 1 : bytes), overlap->topic,
                 last == '#'   ? "%23"
                 : last == '+' ? "%2B"
                               : "",
                 overlap->x);
    }
    int code = client_subscribe_with(
        client, &(struct subscribe){
                    .topic = text, .qos = overlap->qos, .id = id, .no_local = overlap->no_local});
    REQUIRE(code == overlap->qos, "%s: 0x%02x", text, (unsigned)code);
}

/* Whether the message is for this subscription. */
static bool holds(const struct overlap *overlap, const char *topic, int x) {
    bool matches = false;
    mosquitto_topic_matches_sub(overlap->topic, topic, &matches);
    return matches && (overlap->x == PLAIN || overlap->x == x);
}

/* How many collected copies of `payload` carry the identifier; every copy must carry exactly one. */
static unsigned copies_for(const struct client *client, const char *payload, uint32_t id) {
    unsigned n = 0;
    for (size_t i = 0; i < client_count(client); i++) {
        const struct message *message = client_message(client, i);
        CHECK(message->n_ids == 1, "%s: %zu identifiers", payload, message->n_ids);
        n += message->n_ids == 1 && message->ids[0] == id && strcmp(message->payload, payload) == 0;
    }
    return n;
}

/* Each subscription has got the copies it should have. `own`: the publisher is this client. */
static void check_copies(struct client *client, const struct overlap *overlaps, size_t n,
                         const char *topic, int x, const char *payload, bool own) {
    for (size_t i = 0; i < n; i++) {
        unsigned expected = holds(&overlaps[i], topic, x) && !(own && overlaps[i].no_local);
        unsigned got = copies_for(client, payload, (uint32_t)i + 1);
        CHECK(got == expected, "%s: %s on %s with x=%d: %u copies for %s?x=%d, not %u",
              client_id(client), payload, topic, x, got, overlaps[i].topic, overlaps[i].x,
              expected);
    }
}

static void publish_x(struct client *writer, const char *topic, const char *payload, int qos,
                      int x) {
    char value[16];
    snprintf(value, sizeof value, "%d", x);
    publish(writer, topic, payload, qos, x == PLAIN ? NULL : value);
}

static const struct overlap table[] = {
    {"a/b", 1, 1, false},   {"a/+", 2, 2, false},     {"a/#", 1, 0, false},
    {"a/b/#", 2, 1, false}, {"+/b", 1, 2, false},     {"+/+", 3, 1, false},
    {"#", 2, 1, false},     {"+/#", PLAIN, 0, false}, {"a/b/c", 1, 1, false},
    {"a/+/c", 2, 1, false}, {"+/b/#", 3, 2, false},   {"a/b/+", PLAIN, 1, false},
    {"a", 1, 1, false},     {"+", 2, 1, false},       {"/", 1, 1, false},
    {"/+", 2, 1, false},    {"+/+/#", 1, 2, false},   {"/#", 3, 0, false},
    {"a/", 2, 1, false},    {"a//", 1, 1, false},
};
static const char *const topics[] = {"a/b", "a",   "a/b/c", "b/b",     "/",   "/b",
                                     "a/",  "a//", "b",     "a/b/c/d", "a/c", "//"};

static void test_every_copy_is_the_right_one(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    for (size_t i = 0; i < N_ROWS(table); i++) {
        subscribe_overlap(reader, &table[i], (uint32_t)i + 1);
    }
    client_fence(reader, writer);
    for (size_t t = 0; t < N_ROWS(topics); t++) {
        for (int x = 0; x <= 3; x++) {
            for (int qos = 0; qos <= 2; qos++) {
                char payload[32];
                snprintf(payload, sizeof payload, "x%d q%d", x, qos);
                publish_x(writer, topics[t], payload, qos, x);
            }
        }
        client_fence(reader, writer);
        for (int x = 0; x <= 3; x++) {
            for (int qos = 0; qos <= 2; qos++) {
                char payload[32];
                snprintf(payload, sizeof payload, "x%d q%d", x, qos);
                check_copies(reader, table, N_ROWS(table), topics[t], x, payload, false);
            }
        }
        client_clear(reader);
    }
}

/* QoS 2 messages are delivered at their PUBREL: in another order than they came, and with others of the same size in
 * between. All at once, so that no event separates them. */
static void test_pubrel_in_another_order(void) {
    enum { N = 6 };
    static const uint16_t orders[][N] = {
        {6, 5, 4, 3, 2, 1}, {1, 2, 3, 4, 5, 6}, {2, 4, 6, 1, 3, 5}, {3, 1, 2, 6, 5, 4}};
    static const bool at_once[] = {false, true};
    for (size_t row = 0; row < N_ROWS(orders) * 2; row++) {
        const uint16_t *order = orders[row / 2];
        struct broker *broker = broker_start(PLUGIN NO_STATE);
        struct client *writer = client_open(broker, "writer");
        struct client *reader = client_open(broker, "reader");
        for (size_t i = 0; i < N_ROWS(table); i++) {
            struct overlap overlap = table[i];
            overlap.qos =
                row % 4 == 0
                    ? 0
                    : overlap.qos; /* of QoS 0 the broker frees a message when it is through */
            subscribe_overlap(reader, &overlap, (uint32_t)i + 1);
        }
        client_fence(reader, writer);
        struct raw *raw = raw_connect(broker, &(struct raw_options){.id = "raw"});
        for (uint16_t mid = 1; mid <= N; mid++) {
            char payload[16], x[2] = {(char)('0' + mid % 4), '\0'};
            snprintf(payload, sizeof payload, "m%u", mid);
            raw_publish(raw, mid,
                        &(struct publish){.topic = mid % 2 ? "a/b" : "b/b",
                                          .payload = payload,
                                          .qos = 2,
                                          .user = USER("x", x)});
            raw_expect(raw, RAW_PUBREC);
        }
        CHECK(client_fence(reader, writer) == 0, "row %zu: nothing before PUBREL", row);
        unsigned char together[4 * N];
        for (size_t i = 0; i < N; i++) {
            const unsigned char pubrel[] = {RAW_PUBREL | 2, 2, 0, (unsigned char)order[i]};
            memcpy(together + 4 * i, pubrel, 4);
            if (!at_once[row % 2]) {
                raw_send(raw, pubrel, sizeof pubrel);
                raw_expect(raw, RAW_PUBCOMP);
                publish_x(writer, "a/b", "other", 1, (int)i % 4);
            }
        }
        if (at_once[row % 2]) {
            raw_send(raw, together, sizeof together);
            for (size_t i = 0; i < N; i++) {
                raw_expect(raw, RAW_PUBCOMP);
            }
        }
        client_fence(reader, writer);
        for (uint16_t mid = 1; mid <= N; mid++) {
            char payload[16];
            snprintf(payload, sizeof payload, "m%u", mid);
            check_copies(reader, table, N_ROWS(table), mid % 2 ? "a/b" : "b/b", mid % 4, payload,
                         false);
        }
    }
}

/* Messages of two publishers that reach the broker in one turn of its loop, with the same topic, sizes and, since
 * nobody keeps a message of QoS 0, addresses. */
static void test_messages_that_follow_at_once(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    struct client *single = client_open(broker, "single");
    for (size_t i = 0; i < N_ROWS(table); i++) {
        struct overlap overlap = table[i];
        overlap.qos = 0;
        subscribe_overlap(reader, &overlap, (uint32_t)i + 1);
    }
    static const struct overlap one[] = {{"a/b", 2, 0, false}};
    subscribe_overlap(single, &one[0], 1);
    client_fence(reader, writer);
    struct raw *raws[2];
    for (unsigned i = 0; i < N_ROWS(raws); i++) {
        char id[16];
        snprintf(id, sizeof id, "raw%u", i);
        raws[i] = raw_connect(broker, &(struct raw_options){.id = id});
    }
    freeze(broker);
    for (unsigned k = 0; k < 12; k++) {
        char payload[16], x[2] = {(char)('0' + k % 4), '\0'};
        snprintf(payload, sizeof payload, "m%02u", k);
        raw_publish(raws[k % 2], 0,
                    &(struct publish){.topic = "a/b", .payload = payload, .user = USER("x", x)});
    }
    unfreeze(broker);
    raw_ping(raws[0], NULL, 0);
    raw_ping(raws[1], NULL, 0);
    client_fence(reader, writer);
    for (unsigned k = 0; k < 12; k++) {
        char payload[16];
        snprintf(payload, sizeof payload, "m%02u", k);
        check_copies(reader, table, N_ROWS(table), "a/b", (int)k % 4, payload, false);
    }
    /* This one has a single subscription: the short way through the code. The last one holds. */
    publish_x(writer, "a/b", "end", 0, 2);
    CHECK(client_await(single, 4), "single");
    CHECK(client_count(single) == 4 && client_count_payload(single, "m02") == 1 &&
              client_count_payload(single, "m06") == 1 && client_count_payload(single, "m10") == 1,
          "single: %zu", client_count(single));
}

/* The broker asks nothing about a no-local subscription when its own client publishes. */
static void test_no_local(void) {
    static const struct overlap overlaps[] = {
        {"a/b", 1, 1, true},  {"a/+", 1, 1, false},  {"a/#", 2, 1, true},
        {"+/b", 2, 1, false}, {"#", PLAIN, 1, true},
    };
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *clients[] = {client_open(broker, "first"), client_open(broker, "second")};
    for (size_t i = 0; i < N_ROWS(overlaps); i++) {
        subscribe_overlap(clients[0], &overlaps[i], (uint32_t)i + 1);
        subscribe_overlap(clients[1], &overlaps[i], (uint32_t)i + 1);
    }
    struct client *writer = client_open(broker, "writer");
    struct client *publishers[] = {clients[0], clients[1], writer};
    for (size_t p = 0; p < N_ROWS(publishers); p++) {
        for (int qos = 0; qos <= 2; qos++) {
            for (int x = 0; x <= 2; x++) {
                publish_x(publishers[p], "a/b", "m", qos, x);
                for (size_t c = 0; c < N_ROWS(clients); c++) {
                    client_fence(clients[c], writer);
                    check_copies(clients[c], overlaps, N_ROWS(overlaps), "a/b", x, "m", p == c);
                    client_clear(clients[c]);
                }
            }
        }
    }
}

/* Topics that begin with '$' are matched by fewer topic filters. */
static void test_dollar_topics(void) {
    static const struct overlap overlaps[] = {
        {"$other/#", 1, 1, false}, {"$other/x", PLAIN, 1, false}, {"$other/+", 2, 1, false},
        {"#", 2, 1, false},        {"+/x", 1, 1, false},          {"x", 1, 1, false},
    };
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    for (size_t i = 0; i < N_ROWS(overlaps); i++) {
        subscribe_overlap(reader, &overlaps[i], (uint32_t)i + 1);
    }
    for (int x = 0; x <= 3; x++) {
        publish_x(writer, "$other/x", "m", x % 3, x);
        client_fence(reader, writer);
        check_copies(reader, overlaps, N_ROWS(overlaps), "$other/x", x, "m", false);
        client_clear(reader);
    }
}

static void test_wills_and_messages_of_plugins(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    for (size_t i = 0; i < N_ROWS(table); i++) {
        subscribe_overlap(reader, &table[i], (uint32_t)i + 1);
    }
    for (int x = 1; x <= 3; x++) {
        const char value[] = {(char)('0' + x), '\0'};
        const struct publish will = {
            .topic = "a/b", .payload = "will", .qos = x - 1, .user = USER("x", value)};
        client_drop(client_connect(broker, &(struct client_options){.will = &will}));
        client_publish(writer, &(struct publish){.topic = "$CONTROL/test/v1",
                                                 .payload = "publish * 1 0 a/b plugin",
                                                 .qos = 1,
                                                 .user = USER("x", value)});
        client_fence(reader, writer);
        check_copies(reader, table, N_ROWS(table), "a/b", x, "will", false);
        check_copies(reader, table, N_ROWS(table), "a/b", x, "plugin", false);
        client_clear(reader);
    }
}

/* In one SUBSCRIBE packet, with retained messages for each of its entries. */
static void test_one_packet_with_many_entries(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE "plugin_opt_retained filter\n");
    struct client *writer = client_open(broker, "writer");
    client_publish(
        writer,
        &(struct publish){
            .topic = "a/b", .payload = "kept", .qos = 1, .retain = true, .user = USER("x", "1")});
    struct client *reader = client_open(broker, "reader");
    static const char *const entries[] = {"a/b?x=1", "a/%2B?x=2", "a/#",        "%23?x=1",
                                          "+/b?x",   "+/b?x=1",   "a/b/%23?x=3"};
    int codes[N_ROWS(entries)];
    REQUIRE(client_subscribe_many(reader, entries, N_ROWS(entries), 1, codes), "closed");
    for (size_t i = 0; i < N_ROWS(entries); i++) {
        CHECK(codes[i] == (i == 4 ? 0x87 : 1), "%s: 0x%02x", entries[i], (unsigned)codes[i]);
    }
    CHECK_ARRIVED(reader, writer, "kept kept kept kept");
    publish_x(writer, "a/b", "m", 1, 1);
    CHECK_ARRIVED(reader, writer, "m m m m");
    publish_x(writer, "a/b", "m", 1, 2);
    CHECK_ARRIVED(reader, writer, "m m");
    publish_x(writer, "a/b", "m", 1, 3);
    CHECK_ARRIVED(reader, writer, "m m");
}

/* A client in an offline session: the same answers, and each in the queue once. */
static void test_offline(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE "queue_qos0_messages true\n");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = keep(broker, "reader");
    for (size_t i = 0; i < N_ROWS(table); i++) {
        subscribe_overlap(reader, &table[i], (uint32_t)i + 1);
    }
    client_fence(reader, writer);
    client_disconnect(reader);
    for (int x = 0; x <= 3; x++) {
        char payload[16];
        snprintf(payload, sizeof payload, "m%d", x);
        publish_x(writer, "a/b", payload, x % 3, x);
    }
    client_reconnect(reader);
    client_fence(reader, writer);
    for (int x = 0; x <= 3; x++) {
        char payload[16];
        snprintf(payload, sizeof payload, "m%d", x);
        check_copies(reader, table, N_ROWS(table), "a/b", x, payload, false);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_every_copy_is_the_right_one),
        TEST(test_pubrel_in_another_order),
        TEST(test_messages_that_follow_at_once),
        TEST(test_no_local),
        TEST(test_dollar_topics),
        TEST(test_wills_and_messages_of_plugins),
        TEST(test_one_packet_with_many_entries),
        TEST(test_offline),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
