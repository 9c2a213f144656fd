/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Random messages for subscriptions with options, on a real broker, while clients come and go, and log lines are messages too. Four
 * rules hold for each topic, whatever happens:
 *
 *     a message never comes after a newer one (nothing is stale or doubled)
 *     the last message always arrives
 *     every:1s lets at most one message through in a second
 *     changed lets through exactly what a loop of five lines does
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    N_TOPICS = 12,
    ORDINARY_MESSAGES = 10000,
    LONG_MESSAGES = 100000,
    EVERY = 1, /* Subscription Identifiers */
    UNLESS,
    CHANGED,
    PLAIN,
    N_KINDS,
};

static const char *const filters[N_KINDS] = {
    [EVERY] = "r/%2B?every:1s",
    [UNLESS] = "%2B/%23?every:1s&unless:.event",
    [CHANGED] = "%2B/%2B?changed:.k",
    [PLAIN] = "r/#",
};

static struct {
    int last;         /* number of the last message */
    int k;            /* what `changed` has let through last */
    int n_changed;    /* how much it has let through */
    int got[N_KINDS]; /* the number that has arrived last */
    int n_got[N_KINDS];
} topics[N_TOPICS];

static void publish_one(struct client *writer, uint64_t *random, int number) {
    size_t topic = test_random(random) % N_TOPICS;
    int k = (int)(test_random(random) % 3) + 1;
    char name[16], payload[64];
    snprintf(name, sizeof name, "r/%zu", topic);
    snprintf(payload, sizeof payload, "{\"n\":%d,\"k\":%d,\"event\":%d}", number, k,
             test_random(random) % 20 == 0);
    client_publish_later(writer, &(struct publish){.topic = name, .payload = payload, .qos = 2});
    topics[topic].last = number;
    topics[topic].n_changed += k != topics[topic].k;
    topics[topic].k = k;
}

/* Look at all messages that have arrived, and take them. */
static void read_all(struct client *reader) {
    for (size_t i = 0; i < client_count(reader); i++) {
        const struct message *message = client_message(reader, i);
        int number = atoi(message->payload + strlen("{\"n\":"));
        int topic = atoi(message->topic + strlen("r/"));
        uint32_t kind = message->n_ids == 1 ? message->ids[0] : 0;
        REQUIRE(kind > 0 && kind < N_KINDS, "%s: identifier %u", message->topic, kind);
        CHECK(number > topics[topic].got[kind], "%s, %s: %d after %d", filters[kind],
              message->topic, number, topics[topic].got[kind]);
        topics[topic].got[kind] = number;
        topics[topic].n_got[kind]++;
    }
    client_clear(reader);
}

static bool has_last(uint32_t kind) {
    size_t n = 0;
    for (size_t i = 0; i < N_TOPICS; i++) {
        n += topics[i].got[kind] == topics[i].last;
    }
    return n == N_TOPICS;
}

static void subscribe_all(struct client *reader) {
    for (uint32_t kind = 1; kind < N_KINDS; kind++) {
        int code = client_subscribe_with(
            reader, &(struct subscribe){.topic = filters[kind], .qos = 2, .id = kind});
        REQUIRE(code == 2, "%s: %d", filters[kind], code);
    }
}

/* Publish for a while. `disturb` is called now and then. Returns the seconds that have passed. */
static double run(struct client *reader, struct client *writer,
                  void (*disturb)(struct client *, uint64_t *)) {
    uint64_t random = test_seed();
    int64_t passed_ms = 0;
    memset(topics, 0, sizeof topics);
    for (int number = 1; number <= (test_long() ? LONG_MESSAGES : ORDINARY_MESSAGES); number++) {
        publish_one(writer, &random, number);
        if (test_random(&random) % 50 == 0) {
            int64_t step_ms = (int64_t)(test_random(&random) % 200);
            broker_pass_time(client_broker(writer), step_ms);
            passed_ms += step_ms;
            REQUIRE(client_flush(writer), "flush");
            read_all(reader);
            disturb(reader, &random);
        }
    }
    REQUIRE(client_flush(writer), "flush");
    /* A copy that waits for a slow reader begins its interval when it is sent. So let all such copies arrive first. */
    while (client_fence(reader, writer) > 0) {
        read_all(reader);
    }
    advance_clocks(writer, 1);
    passed_ms += 1020;
    while (!has_last(EVERY) || !has_last(UNLESS) || !has_last(PLAIN)) {
        REQUIRE(client_await(reader, 1), "the last messages");
        read_all(reader);
    }
    CHECK(client_fence(reader, writer) == 0, "nothing more");
    return (double)passed_ms / 1000;
}

static void leave_alone(struct client *reader, uint64_t *random) {
    (void)reader, (void)random;
}

static void test_random_messages(void) {
    struct broker *broker = start_plugin("max_queued_messages 0\nmax_inflight_messages 0\n");
    struct client *reader = client_open(broker, "reader");
    struct client *writer = client_open(broker, "writer");
    subscribe_all(reader);
    double took_s = run(reader, writer, leave_alone);
    for (size_t i = 0; i < N_TOPICS; i++) {
        CHECK(topics[i].n_got[CHANGED] == topics[i].n_changed, "r/%zu: %d changes of %d", i,
              topics[i].n_got[CHANGED], topics[i].n_changed);
        CHECK(topics[i].n_got[EVERY] <= (int)took_s + 1, "r/%zu: %d messages in %.2f s", i,
              topics[i].n_got[EVERY], took_s);
        CHECK(topics[i].n_got[EVERY] >= 2, "r/%zu: deferred ones too", i);
    }
}

static struct client *other;

static void disturb(struct client *reader, uint64_t *random) {
    switch (test_random(random) % 6) {
    case 0:
        (void)client_fence(reader, other); /* libmosquitto trips over what it has not read */
        client_disconnect(reader);
        client_reconnect(reader);
        break;
    case 1:
        subscribe_all(reader);
        break;
    case 2:
        subscribe(other, "$SYS/broker/log/%23?every:1s&changed", 0);
        break;
    default:
        break;
    }
}

static void test_random_messages_while_clients_come_and_go(void) {
    struct broker *broker =
        start_plugin("max_queued_messages 0\nmax_inflight_messages 0\nlog_dest topic\n");
    struct client *reader = keep(broker, "reader");
    struct client *writer = client_open(broker, "writer");
    other = client_open(broker, "other");
    subscribe_all(reader);
    (void)run(reader, writer, disturb);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_random_messages),
        TEST(test_random_messages_while_clients_come_and_go),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
