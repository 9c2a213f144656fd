/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Messages that no PUBLISH announces: wills, delayed wills, what other plugins publish, $SYS. The same rules hold
 * for them.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

#define PUBLISHER "plugin " TEST_PLUGINS_DIR "/test_publish.so\n"

/* ---- wills ------------------------------------------------------------------------------------------------------- */

static struct client *dying(struct broker *broker, const char *id, const struct publish *will,
                            uint32_t delay_s, uint32_t expiry_s) {
    return client_connect(
        broker, &(struct client_options){
                    .id = id, .will = will, .will_delay_s = delay_s, .expiry_s = expiry_s});
}

static void test_wills_are_filtered(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    struct client *kept = keep(broker, "kept");
    subscribe(reader, "t/%2B?x=1&y>5", 2);
    subscribe(kept, "t/%2B?x=1&y>5", 2);
    client_disconnect(kept);
    for (int qos = 0; qos <= 2; qos++) {
        for (int retain = 0; retain <= 1; retain++) {
            static const struct {
                const char *x;
                const char *y;
            } rows[] = {{"1", "6"}, {"1", "5"}, {"2", "6"}};
            for (size_t i = 0; i < N_ROWS(rows); i++) {
                char topic[16];
                snprintf(topic, sizeof topic, "t/%zu", i);
                struct client *client =
                    dying(broker, "dying",
                          &(struct publish){.topic = topic,
                                            .payload = i == 0 ? "yes" : "no",
                                            .qos = qos,
                                            .retain = retain != 0,
                                            .user = USER("x", rows[i].x, "y", rows[i].y)},
                          0, 0);
                client_drop(client);
            }
        }
    }
    /* Without properties, and one of MQTT 3.1.1, which can have none. */
    client_drop(
        dying(broker, "dying", &(struct publish){.topic = "t/9", .payload = "no", .qos = 1}, 0, 0));
    client_drop(client_connect(
        broker, &(struct client_options){
                    .id = "old",
                    .protocol = 4,
                    .will = &(struct publish){.topic = "t/9", .payload = "no", .qos = 1}}));
    CHECK_ARRIVED(reader, writer, "yes yes yes yes yes yes");
    client_reconnect(kept);
    CHECK_ARRIVED(kept, writer, "yes yes yes yes");
}

/* A client that leaves in order has none; one that is taken over has. */
static void test_takeover_and_disconnect(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?x=1", 1);
    const struct publish yes = {.topic = "t", .payload = "yes", .qos = 1, .user = USER("x", "1")};
    const struct publish no = {.topic = "t", .payload = "no", .qos = 1, .user = USER("x", "2")};
    client_disconnect(dying(broker, "dying", &yes, 0, 0));
    CHECK_ARRIVED(reader, writer, "");
    struct client *taken = dying(broker, "taken", &yes, 0, 0);
    client_open(broker, "taken");
    client_await_closed(taken);
    taken = dying(broker, "taken", &no, 0, 0);
    client_open(broker, "taken");
    client_await_closed(taken);
    CHECK_ARRIVED(reader, writer, "yes");
}

/* The reader's own will, which it would get itself: in a session that is kept, and in one that ends with it. */
static void test_a_clients_own_will(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    static const char *const values[] = {"1", "2"};
    for (size_t i = 0; i < N_ROWS(values); i++) {
        const struct publish will = {
            .topic = "t", .payload = "own", .qos = 1, .user = USER("x", values[i])};
        struct client *kept = client_connect(
            broker,
            &(struct client_options){.id = "kept", .keep = true, .expiry_s = 3600, .will = &will});
        subscribe(kept, "t?x=1", 1);
        client_drop(kept);
        client_clear(
            kept); /* it may have got it while its connection was being closed, unacknowledged */
        client_reconnect(kept);
        CHECK_ARRIVED(kept, writer, i == 0 ? "own" : "");
        client_disconnect(kept);
        client_disconnect(client_open(broker, "kept"));

        struct client *other = client_open(broker, "other");
        subscribe(other, "t?x=1", 1);
        struct client *ending = dying(broker, "ending", &will, 0, 0);
        subscribe(ending, "t?x=1", 1);
        subscribe(ending, "+", 1);
        client_drop(ending);
        CHECK_ARRIVED(other, writer, i == 0 ? "own" : "");
        client_disconnect(other);
    }
}

static void test_delayed_wills(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    struct client *kept = keep(broker, "kept");
    subscribe(reader, "t?x=1", 1);
    subscribe(reader, "%2B?x=2", 1);
    subscribe(kept, "t?x=1", 1);
    client_disconnect(kept);
    static const struct {
        const char *payload, *x;
        uint32_t delay_s, expiry_s; /* the session's end counts if it comes first */
    } rows[] = {{"a", "1", 1, 100}, {"b", "2", 1, 100}, {"c", "3", 1, 100}, {"d", "1", 100, 1}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const struct publish will = {
            .topic = "t", .payload = rows[i].payload, .qos = 1, .user = USER("x", rows[i].x)};
        client_drop(dying(broker, rows[i].payload, &will, rows[i].delay_s, rows[i].expiry_s));
    }
    advance_clocks(writer, 2);
    REQUIRE(client_await(reader, 3), "the wills do not come");
    CHECK(client_fence(reader, writer) == 3 && client_count_payload(reader, "c") == 0, "%zu",
          client_count(reader));
    client_reconnect(kept);
    CHECK(client_fence(kept, writer) == 2 && client_count_payload(kept, "a") == 1 &&
              client_count_payload(kept, "d") == 1,
          "%zu", client_count(kept));
}

/* Connections that are lost in one turn of the broker's loop: no event comes between their wills, which have the same size and
 * may have the same address. */
static void test_many_wills_at_once(void) {
    enum { N = 20 };
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?x=1", 0);
    struct raw *raws[N];
    for (size_t i = 0; i < N; i++) {
        const char id[] = {(char)('a' + i), '\0'};
        const struct publish will = {
            .topic = "t", .payload = id, .user = USER("x", i % 3 == 0 ? "1" : "2")};
        raws[i] = raw_connect(broker, &(struct raw_options){.id = id, .will = &will});
    }
    freeze(broker);
    for (size_t i = 0; i < N; i++) {
        raw_send(raws[i], "\xF1\0",
                 2); /* there is no such packet, so the broker closes the connection */
    }
    unfreeze(broker);
    for (size_t i = 0; i < N; i++) {
        for (struct raw_packet packet; raw_read(raws[i], &packet) != RAW_CLOSED;) {
        }
    }
    size_t n = client_fence(reader, writer);
    CHECK(n == (N + 2) / 3, "%zu", n);
    for (size_t i = 0; i < n; i++) {
        const char *id = client_message(reader, i)->payload;
        CHECK((id[0] - 'a') % 3 == 0, "%s", id);
    }
}

/* ---- what other plugins publish ---------------------------------------------------------------------------------- */

/* On "t", in pairs of room=a and room=b: no event announces them, and they have the same sizes. */
static void test_messages_of_another_plugin(void) {
    enum { N = 10 };
    struct broker *broker = broker_start(PLUGIN NO_STATE PUBLISHER);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    struct client *single = client_open(broker, "single");
    struct client *group = client_open(broker, "group");
    static const struct subscribe subscriptions[] = {
        {.topic = "t?room=a", .qos = 0, .id = 1},
        {.topic = "%2B?room=b", .qos = 1, .id = 2},
        {.topic = "%23?room=c", .qos = 2, .id = 3},
        {.topic = "t/#", .qos = 0, .id = 4},
    };
    for (size_t i = 0; i < N_ROWS(subscriptions); i++) {
        REQUIRE(client_subscribe_with(reader, &subscriptions[i]) == subscriptions[i].qos, "%s",
                subscriptions[i].topic);
    }
    subscribe(single, "t?room=b", 0);
    subscribe(group, "$share/g/t?room=a", 1);
    static const char *const ways[] = {"tick", "retain"};
    for (size_t w = 0; w < N_ROWS(ways); w++) {
        char count[8];
        snprintf(count, sizeof count, "%d", w == 0 ? N : 1);
        size_t n = w == 0 ? N : 1;
        client_publish(
            writer, &(struct publish){
                        .topic = ways[w], .payload = count, .qos = 1, .user = USER("room", "c")});
        client_ping(writer);
        client_fence(reader, writer);
        CHECK(client_count_payload(reader, "plugin a") == 2 * n, "%s: %zu with a", ways[w],
              client_count_payload(reader, "plugin a"));
        CHECK(client_count_payload(reader, "plugin b") == 2 * n, "%s: %zu with b", ways[w],
              client_count_payload(reader, "plugin b"));
        for (size_t i = 0; i < client_count(reader); i++) {
            const struct message *message = client_message(reader, i);
            if (strcmp(message->topic, "t") != 0) {
                continue;
            }
            uint32_t id = message->n_ids == 1 ? message->ids[0] : 0;
            char room = message->payload[strlen(message->payload) - 1];
            CHECK(id == 4 || (id == 1 && room == 'a') || (id == 2 && room == 'b'), "%s: %s for %u",
                  ways[w], message->payload, id);
        }
        CHECK(client_fence(single, writer) == n && client_count_payload(single, "plugin b") == n,
              "%s: %zu", ways[w], client_count(single));
        CHECK(client_fence(group, writer) == n && client_count_payload(group, "plugin a") == n,
              "%s: %zu", ways[w], client_count(group));
        client_clear(reader);
        client_clear(single);
        client_clear(group);
    }
}

/* ---- $SYS -------------------------------------------------------------------------------------------------------- */

static void test_sys_messages(void) {
    static const char *const texts[] = {
        "$SYS/broker/%23?x=1",                           /* they have no properties */
        "$SYS/broker/%23?sql:$topic ENDSWITH '/uptime'", /* one of them */
        "%23?sql:TRUE",                                  /* no wildcard at the front matches $SYS */
    };
    struct broker *broker = broker_start(PLUGIN NO_STATE "sys_interval 1\n");
    struct client *writer = client_open(broker, "writer");
    struct client *readers[N_ROWS(texts)];
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        readers[i] = client_open(broker, NULL);
        const struct subscribe subscribe = {.topic = texts[i], .retain_handling = 2};
        REQUIRE(client_subscribe_with(readers[i], &subscribe) == 0, "%s", texts[i]);
    }
    advance_clocks(writer, 1);
    REQUIRE(client_await(readers[1], 1), "no uptime");
    CHECK(strcmp(client_message(readers[1], 0)->topic, "$SYS/broker/uptime") == 0, "uptime");
    CHECK_ARRIVED(readers[0], writer, "");
    CHECK_ARRIVED(readers[2], writer, "");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_wills_are_filtered), TEST(test_takeover_and_disconnect),
        TEST(test_a_clients_own_will), TEST(test_delayed_wills),
        TEST(test_many_wills_at_once), TEST(test_messages_of_another_plugin),
        TEST(test_sys_messages),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
