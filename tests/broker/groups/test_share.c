/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shared subscriptions with filters. Members of a group that have the same filter share the messages that satisfy it;
 * members with different filters are different groups. So no message is lost because of whose turn it was.
 */
#include "tests/broker/harness/packet.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

enum { N_MESSAGES = 30 };

static struct client *member(struct broker *broker, const char *id, const char *subscription,
                             int qos) {
    struct client *client = client_open(broker, id);
    subscribe(client, subscription, qos);
    return client;
}

/* Publish N_MESSAGES with each of x=1, 2, 3. The payload is x and the number. */
static void publish_all(struct client *writer, const char *topic, int qos) {
    for (int i = 0; i < N_MESSAGES; i++) {
        for (const char *x = "123"; *x != '\0'; x++) {
            char payload[16], value[2] = {*x, '\0'};
            snprintf(payload, sizeof payload, "%c.%d", *x, i);
            publish(writer, topic, payload, qos, value);
        }
    }
}

/* How many of the collected messages have this x. */
static size_t count_x(const struct client *client, char x) {
    size_t n = 0;
    for (size_t i = 0; i < client_count(client); i++) {
        n += client_message(client, i)->payload[0] == x;
    }
    return n;
}

/* The turn moves on with every message of the topic, also with those that the filter keeps back. */
static void test_equal_filters_balance(void) {
    static const char *const spellings[] = {
        "$share/g/t?x=1&y>=5",
        "$share/g/t? x = 1 & y >= 5 ",
        "$share/g/t?kv:x=1&y>=5",
        "$share/g/%74?x=1&y>=5",
    };
    for (int qos = 0; qos <= 2; qos++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE);
        struct client *writer = client_open(broker, "writer");
        struct client *members[3];
        for (size_t i = 0; i < N_ROWS(members); i++) {
            char id[8];
            snprintf(id, sizeof id, "m%zu", i);
            members[i] = member(broker, id, spellings[i], qos);
        }
        for (int i = 0; i < N_MESSAGES; i++) {
            client_publish(writer, &(struct publish){.topic = "t",
                                                     .payload = "yes",
                                                     .qos = qos,
                                                     .user = USER("x", "1", "y", "5")});
            client_publish(writer, &(struct publish){.topic = "t",
                                                     .payload = "no",
                                                     .qos = qos,
                                                     .user = USER("x", "1", "y", "4")});
        }
        for (size_t i = 0; i < N_ROWS(members); i++) {
            size_t n = client_fence(members[i], writer);
            CHECK(n == N_MESSAGES / N_ROWS(members) && client_count_payload(members[i], "yes") == n,
                  "QoS %d: %zu messages for %s", qos, n, spellings[i]);
        }
    }
}

static void test_different_filters_lose_nothing(void) {
    for (int qos = 0; qos <= 2; qos++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE);
        struct client *writer = client_open(broker, "writer");
        struct client *one[] = {member(broker, "a", "$share/g/t?x=1", qos),
                                member(broker, "b", "$share/g/t?x=1", qos)};
        struct client *two = member(broker, "c", "$share/g/t?x=2", qos);
        struct client *more = member(broker, "d", "$share/g/t?x>1", qos);
        struct client *plain[] = {member(broker, "e", "$share/g/t", qos),
                                  member(broker, "f", "$share/g/t", qos)};
        struct client *old =
            client_connect(broker, &(struct client_options){.id = "old", .protocol = 4});
        subscribe(old, "$share/g/t", qos);
        publish_all(writer, "t", qos);

        struct client *all[] = {one[0], one[1], two, more, plain[0], plain[1], old};
        size_t n[] = {0, 0, 0};
        for (size_t i = 0; i < N_ROWS(all); i++) {
            (void)client_fence(all[i], writer);
            for (size_t x = 0; x < N_ROWS(n); x++) {
                n[x] += count_x(all[i], (char)('1' + x));
            }
        }
        CHECK(n[0] == N_MESSAGES && n[1] == N_MESSAGES && n[2] == N_MESSAGES,
              "QoS %d: %zu, %zu and %zu", qos, n[0], n[1], n[2]);
        CHECK(count_x(one[0], '1') == client_count(one[0]) &&
                  count_x(two, '2') == client_count(two) && count_x(more, '1') == 0,
              "QoS %d: a filter does not hold", qos);
    }
}

static void test_replacing_a_filter_moves_the_member(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *mover = member(broker, "mover", "$share/g/t?x=1", 1);
    struct client *one = member(broker, "one", "$share/g/t?x=1", 1);
    struct client *two = member(broker, "two", "$share/g/t?x=2", 1);
    struct client *all[] = {mover, one, two};
    static const struct {
        const char *subscription;
        const char *wanted; /* the values of x that the mover then gets */
        bool refused;
    } rows[] = {
        {"$share/g/t?x=1", "1"},     {"$share/g/t?x=2", "2"}, {"$share/g/t?x=3", "3"},
        {"$share/g/t?x", "3", true}, {"$share/g/t", "123"},   {"$share/g/t?x=1", "1"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        int code = client_subscribe(mover, rows[i].subscription, 1);
        CHECK(code == (rows[i].refused ? 0x87 : 1), "row %zu: 0x%02x", i, (unsigned)code);
        publish_all(writer, "t", 1);
        for (size_t k = 0; k < N_ROWS(all); k++) {
            (void)client_fence(all[k], writer);
        }
        for (const char *x = "123"; *x != '\0'; x++) {
            const bool is_wanted = strchr(rows[i].wanted, *x) != NULL;
            const size_t n = count_x(mover, *x) + count_x(one, *x) + count_x(two, *x);
            CHECK((count_x(mover, *x) > 0) == is_wanted, "row %zu: the mover and x=%c", i, *x);
            CHECK(n == (is_wanted || *x != '3' ? N_MESSAGES : 0), "row %zu: x=%c: %zu", i, *x, n);
        }
        for (size_t k = 0; k < N_ROWS(all); k++) {
            client_clear(all[k]);
        }
    }
}

static void test_unsubscribe(void) {
    static const char *const texts[] = {"$share/g/t", "$share/g/t?x=1", "$share/g/t?kv: x = 1",
                                        "$share/g/t?"};
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE);
        struct client *writer = client_open(broker, "writer");
        struct client *leaver = member(broker, "leaver", "$share/g/t?x=1", 1);
        struct client *stayer = member(broker, "stayer", "$share/g/t?x=1", 1);
        struct client *plain = member(broker, "plain", "$share/p/t", 1);
        subscribe(leaver, "$share/h/t?x=2", 1);
        CHECK(client_unsubscribe(leaver, texts[i]) == 0, "%s", texts[i]);
        CHECK(client_unsubscribe(leaver, texts[i]) == 0x11, "%s: none is left", texts[i]);
        publish_all(writer, "t", 1);
        CHECK(client_fence(stayer, writer) == N_MESSAGES, "%s: %zu", texts[i],
              client_count(stayer));
        CHECK(client_fence(plain, writer) == 3 * N_MESSAGES, "%s: %zu", texts[i],
              client_count(plain));
        CHECK(client_fence(leaver, writer) == N_MESSAGES && count_x(leaver, '2') == N_MESSAGES,
              "%s: the other group", texts[i]);
        /* And back. */
        subscribe(leaver, "$share/g/t?x=1", 1);
        client_clear(stayer);
        publish(writer, "t", "1", 1, "1");
        publish(writer, "t", "1", 1, "1");
        CHECK(client_fence(stayer, writer) == 1, "%s: %zu", texts[i], client_count(stayer));
    }
}

/* The broker queues for a member that is offline when it is its turn; no message is lost, and none comes twice. */
static void test_a_member_offline(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE "max_queued_messages 0\n");
    struct client *writer = client_open(broker, "writer");
    struct client *kept = keep(broker, "kept");
    subscribe(kept, "$share/g/t?x=1", 1);
    struct client *other = member(broker, "other", "$share/g/t?x=1", 1);
    struct client *gone = member(broker, "gone", "$share/g/t?x=1", 1);
    client_disconnect(kept);
    client_disconnect(gone); /* its session ends: it leaves the group */
    client_ping(writer);
    publish_all(writer, "t", 1);
    client_reconnect(kept);
    size_t n = client_fence(kept, writer);
    CHECK(n == N_MESSAGES / 2 && count_x(kept, '1') == n, "kept: %zu", n);
    n = client_fence(other, writer);
    CHECK(n == N_MESSAGES / 2 && count_x(other, '1') == n, "other: %zu", n);
    client_clear(kept);
    client_clear(other);
    publish_all(writer, "t", 2);
    CHECK(client_fence(kept, writer) + client_fence(other, writer) == N_MESSAGES, "afterwards");
    CHECK(client_count(kept) == N_MESSAGES / 2, "it is still a member");
}

/* In the broker a group with a filter has a name that holds the filter. Whoever could subscribe to it by that name would
 * take messages from its members. */
static void test_nobody_enters_by_the_inner_name(void) {
    static const char inner[] = "$share/g\x01kv:x=1/t";
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *rightful = member(broker, "rightful", "$share/g/t?x=1", 1);
    member(broker, "stranger", "$share/g%01kv:x=1/t", 1);
    for (int protocol = 4; protocol <= 5; protocol++) {
        struct fields packets = {.n = 0};
        put_connect(&packets,
                    &(struct mqtt_connect){.id = "i", .protocol = protocol, .clean = true});
        struct fields subscribe = {.n = 0};
        put(&subscribe, "\0\1\0", protocol == 5 ? 3 : 2);
        put_text(&subscribe, inner, sizeof inner - 1);
        put_byte(&subscribe, 1);
        put_packet(&packets, RAW_SUBSCRIBE | 2, &subscribe);
        unsigned char answer[256];
        size_t n = talk(broker, packets.bytes, packets.n, answer, sizeof answer);
        free(packets.bytes);
        size_t connack = 2U + answer[1];
        CHECK(n == connack || answer[connack] == RAW_DISCONNECT, "MQTT %d: 0x%02x", protocol,
              answer[connack]);
    }
    publish_all(writer, "t", 1);
    CHECK(client_fence(rightful, writer) == N_MESSAGES, "%zu", client_count(rightful));
}

/* What stands in a filter may mean something else in the name of a group. */
static void test_any_filter_can_be_shared(void) {
    static const struct {
        const char *filter, *value;
    } rows[] = {
        {"x=a/b", "a/b"}, {"x=%2B", "+"}, {"x=%23", "#"},
        {"x=/", "/"},     {"x=%25", "%"}, {"x=$share/g/t", "$share/g/t"},
        {"x=a?b", "a?b"},
    };
    struct broker *broker = broker_start(PLUGIN SQLITE);
    struct client *members[N_ROWS(rows)];
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char id[8], text[64];
        snprintf(id, sizeof id, "m%zu", i);
        snprintf(text, sizeof text, "$share/g/t?%s", rows[i].filter);
        members[i] = keep(broker, id);
        subscribe(members[i], text, 1);
    }
    for (int start = 1; start <= 2; start++) {
        struct client *writer = client_open(broker, "writer");
        for (size_t i = 0; i < N_ROWS(rows); i++) {
            publish(writer, "t", rows[i].value, 1, rows[i].value);
        }
        for (size_t i = 0; i < N_ROWS(rows); i++) {
            const char *got = arrived(members[i], writer);
            CHECK(strcmp(got, rows[i].value) == 0, "start %d, %s: '%s' arrived", start,
                  rows[i].filter, got);
        }
        restart(broker);
        for (size_t i = 0; i < N_ROWS(rows); i++) {
            client_reconnect(members[i]);
        }
    }
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        CHECK(client_unsubscribe(members[i], "$share/g/t") == 0, "%s", rows[i].filter);
    }
}

/* Names of groups that only look alike. */
static void test_similar_groups_are_different(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    static const char *const texts[] = {
        "$share/g/t?x=1", "$share/gg/t?x=1",  "$share/g/+/u?x=1",
        "$share/G/t?x=1", "$share/g/%23?x=1", "$share/g /t?x=1",
    };
    struct client *members[N_ROWS(texts)];
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        char id[8];
        snprintf(id, sizeof id, "m%zu", i);
        members[i] = member(broker, id, texts[i], 1);
    }
    publish_all(writer, "t", 1);
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        size_t n = client_fence(members[i], writer);
        CHECK(n == (i == 2 ? 0 : N_MESSAGES), "%s: %zu", texts[i], n);
    }
}

/* ---- one client, several subscriptions --------------------------------------------------------------------------- */

/* Shared subscriptions are asked about after the others, so with one of them everything is exact. */
static void test_one_shared_subscription_among_others(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    static const struct subscribe subscriptions[] = {
        {.topic = "t?x=1", .qos = 1, .id = 1},
        {.topic = "$share/g/t?x=2", .qos = 1, .id = 2},
        {.topic = "%23?x=3", .qos = 1, .id = 3},
    };
    struct client *clients[2];
    for (size_t c = 0; c < N_ROWS(clients); c++) {
        clients[c] = client_open(broker, c == 0 ? "a" : "b");
        for (size_t i = 0; i < N_ROWS(subscriptions); i++) {
            REQUIRE(client_subscribe_with(clients[c], &subscriptions[i]) == 1, "%s",
                    subscriptions[i].topic);
        }
    }
    for (int qos = 0; qos <= 2; qos++) {
        publish_all(writer, "t", qos);
        for (size_t c = 0; c < N_ROWS(clients); c++) {
            client_fence(clients[c], writer);
            CHECK(count_x(clients[c], '1') == N_MESSAGES &&
                      count_x(clients[c], '2') == N_MESSAGES / 2 &&
                      count_x(clients[c], '3') == N_MESSAGES,
                  "QoS %d: %zu, %zu, %zu", qos, count_x(clients[c], '1'), count_x(clients[c], '2'),
                  count_x(clients[c], '3'));
            for (size_t i = 0; i < client_count(clients[c]); i++) {
                const struct message *message = client_message(clients[c], i);
                CHECK(message->n_ids == 1 && message->payload[0] == (char)('0' + message->ids[0]),
                      "QoS %d: %s for %u", qos, message->payload,
                      message->n_ids == 1 ? message->ids[0] : 0);
            }
            client_clear(clients[c]);
        }
    }
}

/* Each message comes once for each group whose filter holds, whichever member gets it. */
static void test_clients_in_several_groups(void) {
    static const char *const texts[] = {"$share/g/t?x=1", "$share/h/t?x=2", "$share/g/%2B?x=2",
                                        "$share/h/%23?x=3", "$share/i/t?x=2"};
    static const char filters[] = "12232";
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct client *writer = client_open(broker, "writer");
    struct client *members[] = {client_open(broker, "a"), client_open(broker, "b")};
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        for (size_t m = 0; m < N_ROWS(members); m++) {
            const struct subscribe subscribe = {.topic = texts[i], .qos = 1, .id = (uint32_t)i + 1};
            REQUIRE(client_subscribe_with(members[m], &subscribe) == 1, "%s", texts[i]);
        }
    }
    publish_all(writer, "t", 1);
    size_t copies[N_ROWS(texts)] = {0};
    for (size_t m = 0; m < N_ROWS(members); m++) {
        size_t n = client_fence(members[m], writer);
        for (size_t i = 0; i < n; i++) {
            const struct message *message = client_message(members[m], i);
            size_t group = message->ids[0] - 1;
            copies[group]++;
            CHECK(message->payload[0] == filters[group], "%s for %s", message->payload,
                  texts[group]);
        }
    }
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        CHECK(copies[i] == N_MESSAGES, "%s: %zu", texts[i], copies[i]);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_equal_filters_balance),
        TEST(test_different_filters_lose_nothing),
        TEST(test_replacing_a_filter_moves_the_member),
        TEST(test_unsubscribe),
        TEST(test_a_member_offline),
        TEST(test_nobody_enters_by_the_inner_name),
        TEST(test_any_filter_can_be_shared),
        TEST(test_similar_groups_are_different),
        TEST(test_one_shared_subscription_among_others),
        TEST(test_clients_in_several_groups),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
