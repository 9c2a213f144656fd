/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Two clients have a subscription with every:1s in the small broker. One of them comes and goes, is kicked in the middle of a
 * message and subscribes again; the configuration is reloaded, another plugin ends hidden sessions, and memory runs out. Nothing
 * comes twice or after a newer message, nobody else gets a deferred copy, and when all is well again the last message arrives. */
#include "tests/plugin/delivery_world.h"
#include "tests/support/failing_memory.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

enum { N_ROUNDS = 3000, N_LONG_ROUNDS = 100000, STEPS = 8, MAX_DEFERRED = 100 };

static const char *subscription;
static const char *const topics[] = {"a/b", "a/c", "a/d"};

static int last[N_ROWS(topics)]; /* the number of the last message */
static int got[N_ROWS(topics)];  /* of the newest one that the reader got */
static int number;
static bool is_kicked; /* at the next READ for `other` or the reader */
/* Markers are gone: a message may arrive at once, and before an older one that waits. */
static bool is_in_doubt;

/* What the plugin has published for the reader: the broker delivers it before the next TICK. */
static struct deferred_message {
    char topic[64];
    int payload;
} deferred[MAX_DEFERRED];
static int n_deferred;

static void post(const char *topic, const void *payload, size_t bytes) {
    if (strncmp(topic, "$lat\x01/", 6) == 0) {
        REQUIRE(n_deferred < MAX_DEFERRED && bytes <= sizeof(int), "%d messages", n_deferred);
        snprintf(deferred[n_deferred].topic, sizeof deferred[0].topic, "%s", topic);
        memcpy(&deferred[n_deferred++].payload, bytes == 0 ? "" : payload, bytes);
    }
}

static void publish(char *topic, int payload) {
    const struct mosquitto_evt_acl_check message = {
        .topic = topic, .payload = &payload, .payloadlen = sizeof payload, .qos = 1};
    broker_publish(NULL, &message);
}

static void publish_next(size_t topic) {
    char text[8];
    snprintf(text, sizeof text, "%s", topics[topic]);
    last[topic] = ++number;
    publish(text, number);
}

static void note_copy(const struct leaf *leaf, const struct mosquitto_evt_acl_check *message,
                      bool is_delivered) {
    bool is_reader = strcmp(leaf->client->id, "reader") == 0;
    bool is_other = strcmp(leaf->client->id, "other") == 0;
    bool is_deferred = strncmp(leaf->text, "$lat", 4) == 0;
    int payload;
    memcpy(&payload, message->payload, sizeof payload);
    CHECK(!is_other || !is_deferred || !is_delivered, "%s gets a deferred copy", leaf->client->id);
    for (size_t i = 0; is_reader && is_delivered && i < N_ROWS(topics); i++) {
        if (strcmp(topics[i], message->topic) == 0) {
            CHECK(payload > got[i] || is_in_doubt, "%s: %d comes after %d", topics[i], payload,
                  got[i]);
            got[i] = payload > got[i] ? payload : got[i];
        }
    }
    if (is_kicked && leaf->client->id[0] != '\x01') {
        is_kicked = false;
        (void)mosquitto_kick_client_by_clientid("reader", false);
    }
}

/* One turn of the broker's loop. */
static void turn(void) {
    for (int i = 0; i < n_deferred; i++) {
        publish(deferred[i].topic, deferred[i].payload);
    }
    n_deferred = 0;
    broker_tick(++world.now_s);
}

static void subscribe(void) {
    struct mosquitto *reader = mosquitto_client("reader");
    if (reader == NULL || !reader->is_connected) {
        reader = broker_connect("reader", 5, KEEP_SESSION);
    }
    (void)broker_subscribe(reader, subscription, 1, 0);
}

static void end_hidden_session(void) {
    const struct mosquitto *client = broker.clients;
    for (int n = world_pick(4); client != NULL && (client->id[0] != '\x01' || n-- > 0);) {
        client = client->next;
    }
    if (client != NULL) {
        char id[64];
        snprintf(id, sizeof id, "%s", client->id);
        (void)mosquitto_persist_client_delete(id);
        is_in_doubt = true;
    }
}

/* Returns whether what waits may be lost. */
static bool step(void) {
    struct mosquitto *reader = mosquitto_client("reader");
    switch (world_pick(12)) {
    case 0:
        subscribe();
        return false;
    case 1:
        if (reader != NULL && reader->is_connected) {
            broker_disconnect(reader);
        }
        return false;
    case 2:
        is_kicked = true;
        return false;
    case 3:
        end_hidden_session();
        return false;
    case 4:
        broker_call(MOSQ_EVT_RELOAD, &(struct mosquitto_evt_reload){0});
        return false;
    case 5:
        broker_connect("reader", 5, CLEAN_START | KEEP_SESSION);
        return true;
    case 6:
        /* Without memory, other plugins see the broker's names of share groups. */
        is_kicked = false;
        memory_arm_one((size_t)world_pick(30));
        publish_next((size_t)world_pick(N_ROWS(topics)));
        turn();
        return memory_disarm();
    case 7:
    case 8:
        turn();
        return false;
    default:
        publish_next((size_t)world_pick(N_ROWS(topics)));
        return false;
    }
}

static void run(const char *text) {
    subscription = text;
    memset(last, 0, sizeof last);
    memset(got, 0, sizeof got);
    n_deferred = 0;
    world_load(NULL, NULL);
    broker.after_read = note_copy;
    broker.on_publish = post;
    (void)broker_subscribe(broker_connect("other", 5, 0), "#", 1, 0);
    (void)broker_subscribe(mosquitto_client("other"), "a/+?every:30d", 1, 0);
    (void)broker_subscribe(broker_connect("second", 5, 0), "a/+?every:1s", 1, 0);
    subscribe();
    for (int round = 0; round < (test_long() ? N_LONG_ROUNDS : N_ROUNDS) && !test_has_failed();
         round++) {
        bool is_lost = false;
        for (int i = 0; i < STEPS; i++) {
            is_lost |= step();
        }
        is_kicked = false;
        subscribe();
        for (size_t i = 0; is_lost && i < N_ROWS(topics); i++) {
            publish_next(i);
            publish_next(i);
        }
        for (int i = 0; i < 5; i++) {
            turn();
        }
        for (size_t i = 0; i < N_ROWS(topics); i++) {
            CHECK(got[i] == last[i], "round %d, %s: %d has arrived last, not %d", round, topics[i],
                  got[i], last[i]);
        }
        is_in_doubt = false;
    }
}

static void test_a_subscription(void) {
    run("a/+?every:1s");
}

static void test_a_share_group(void) {
    run("$share/g/a/+?every:1s");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_subscription),
        TEST(test_a_share_group),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
