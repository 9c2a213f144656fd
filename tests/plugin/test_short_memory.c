/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Out of memory at each allocation in turn, the broker's included: a request may be refused or close the connection, and copies
 * may be missing until there is memory again. But nobody gets a message that his filter excludes (delivery_world checks each
 * READ), and afterwards everything works. */
#include "tests/plugin/delivery_world.h"
#include "tests/support/failing_memory.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

enum { NONE = -1 }; /* no subscription */

static void publish_all(void) {
    for (int topic = 0; topic < N_TOPICS; topic++) {
        for (int k = 1; k <= MAX_K; k++) {
            world_publish(-1, topic, k);
        }
    }
}

static void set(int c, int text, int k) {
    if (world_client(c) == NULL || !world_client(c)->is_connected) {
        world_connect(c, KEEP_SESSION);
    }
    if (k == NONE) {
        world_unsubscribe(c, text);
    } else {
        world_subscribe(c, text, k, 0);
    }
}

/* Change one subscription while allocation n fails, and all after it unless only_one. Returns whether one has failed. */
static bool change(int text, int before, int after, size_t n, bool only_one) {
    set(0, text, before);
    world_tick();
    (only_one ? memory_arm_one : memory_arm)(n);
    set(0, text, after);
    world.lacks_memory = true;
    const struct mosquitto_evt_tick tick = {.now_s = ++world.now_s};
    broker_call(MOSQ_EVT_TICK, (void *)(uintptr_t)&tick);
    bool has_failed = memory_disarm();
    publish_all();
    world_tick();
    world_tick();
    publish_all();
    return has_failed;
}

static void test_changes(void) {
    static const int texts[] = {1, 2, 4, 9, 11}; /* a/b, a/+, #, and two share groups */
    static const int steps[][2] = {{NONE, 1}, {NONE, 0}, {0, 1}, {1, 2}, {1, 0}, {1, NONE}};
    world_load(NULL, NULL);
    for (int text = 0; text < N_TEXTS; text++) { /* somebody else is always there */
        set(1, text, 1);
        set(2, text, text % 2);
    }
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        for (size_t k = 0; k < N_ROWS(steps); k++) {
            for (int only_one = 0; only_one < 2; only_one++) {
                size_t n = 0;
                while (change(texts[i], steps[k][0], steps[k][1], n, only_one) &&
                       !test_has_failed()) {
                    n++;
                }
                CHECK(n > 0 || test_has_failed(), "no allocation in '%s'", world_texts[texts[i]]);
            }
        }
    }
}

/* End the hidden sessions, as another plugin can. */
static void end_hidden_sessions(void) {
    for (const struct mosquitto *client = broker.clients, *next; client != NULL; client = next) {
        next = client->next;
        if (client->id[0] == '\x01') {
            (void)mosquitto_persist_client_delete(client->id);
        }
    }
    world.has_moved = true;
}

/* Place all markers again while allocation n fails. Returns whether one has failed. */
static bool try_repair(size_t n, bool only_one) {
    end_hidden_sessions();
    (only_one ? memory_arm_one : memory_arm)(n);
    world.lacks_memory = true;
    const struct mosquitto_evt_tick tick = {.now_s = ++world.now_s};
    broker_call(MOSQ_EVT_TICK, (void *)(uintptr_t)&tick);
    return memory_disarm();
}

static bool repair(size_t n, bool only_one) {
    bool has_failed = try_repair(n, only_one);
    publish_all();
    world_tick();
    world_tick();
    publish_all();
    return has_failed;
}

static void test_repairs(void) {
    world_load(NULL, NULL);
    for (int text = 0; text < N_TEXTS; text++) {
        set(1, text, 1);
        set(2, text, text % 2);
    }
    for (int only_one = 0; only_one < 2; only_one++) {
        size_t n = 0;
        while (repair(n, only_one) && !test_has_failed()) {
            n++;
        }
        CHECK(n > 0 || test_has_failed(), "no allocation");
    }
}

static void test_a_new_session_gets_nothing_that_a_repair_left_out(void) {
    world_load(NULL, NULL);
    bool has_failed = true;
    for (size_t n = 0; has_failed; n++) {
        set(1, 0, 1);
        has_failed = try_repair(n, false);
        world_connect(1, CLEAN_START | KEEP_SESSION);
        world_tick();
        world_tick();
        CHECK(mosquitto_client_sub_count(world_client(1)) == 0, "allocation %zu", n);
    }
}

static int n_delivered[N_CLIENTS];

static void count_delivered(const struct leaf *leaf, const struct mosquitto_evt_acl_check *message,
                            bool delivered) {
    (void)message;
    if (delivered && leaf->client->id[0] == 'c') {
        n_delivered[leaf->client->id[1] - '0']++;
    }
}

/* The tracker has no memory to remember the topic of the first message. */
static void test_a_topic_that_is_longer_than_all_before(void) {
    enum { ALL = 4, BELOW_A = 5 }; /* texts */
    static char topic[70000] = "a/";
    memset(topic + 2, 'b', sizeof topic - 3);
    world_load(NULL, NULL);
    for (int c = 0; c < 2; c++) {
        set(c, ALL, c + 1);
        set(c, BELOW_A, c + 1);
    }
    publish_all();
    broker.after_read = count_delivered;
    for (int k = 1; k <= 2; k++) {
        const struct mosquitto_evt_acl_check message =
            message_new(topic, (const char *const[]){"k", k == 1 ? "1" : "2", NULL});
        memory_arm_one(k == 1 ? 0 : SIZE_MAX);
        broker_publish(NULL, &message);
        CHECK(memory_disarm() == (k == 1), "whether memory ran out for k=%d", k);
        CHECK(n_delivered[0] == 2 && n_delivered[1] == 2 * (k - 1), "%d and %d copies after k=%d",
              n_delivered[0], n_delivered[1], k);
        message_free(&message);
    }
}

static size_t failing_at_start;

static void fail_once(void) {
    memory_arm_one(failing_at_start);
}

static void prepare_start(void) {
    world.restore_sessions = fail_once;
}

static void test_the_self_check_passes_at_its_second_try(void) {
    bool has_failed = true;
    world_load(NULL, NULL);
    for (failing_at_start = 0; has_failed; failing_at_start++) {
        world_restart(prepare_start);
        has_failed = memory_disarm();
        for (int i = 0; i < 4; i++) {
            world_tick();
        }
        CHECK(broker_subscribe(broker_connect("reader", 5, 0), "a?k=1", 1, 0) == MOSQ_ERR_SUCCESS,
              "allocation %zu: %s", failing_at_start, broker.log);
    }
}

static char watched[64];

static void keep_watched(const char *topic, const void *payload, size_t bytes) {
    if (strstr(topic, "/clients/pager/watched") != NULL) {
        snprintf(watched, sizeof watched, "%.*s", (int)bytes, (const char *)payload);
    }
}

static void report(const char *topic) {
    const struct mosquitto_evt_acl_check message = message_new(topic, (const char *const[]){NULL});
    broker_publish(NULL, &message);
    message_free(&message);
}

static void pass_sys_interval(void) {
    world.now_s += 10;
    world_tick();
}

static void test_the_list_of_watched_topics_is_whole_or_missing(void) {
    bool has_failed = true;
    for (size_t n = 0; has_failed; n++) {
        world_load("sys_clients", "pager");
        broker.after_read = NULL;
        broker.on_publish = keep_watched;
        struct mosquitto *pager = broker_connect("pager", 5, 0);
        REQUIRE(broker_subscribe(pager, "%2B?silent:1h", 1, 0) == MOSQ_ERR_SUCCESS, "refused");
        report("b");
        report("a");
        watched[0] = '\0';
        broker.n_refused = 1000;
        pass_sys_interval();
        broker.n_refused = 0;

        memory_arm_one(n);
        pass_sys_interval();
        has_failed = memory_disarm();
        CHECK(strcmp(watched, "2") == 0 || strcmp(watched, "2\na\nb") == 0, "%zu: %s", n, watched);
        pass_sys_interval();
        CHECK(strcmp(watched, "2\na\nb") == 0, "after allocation %zu: %s", n, watched);
        world_unload();
    }
}

/* Returns the ms within which the plugin wants the next TICK; 0: it has no deadline. */
static long tick_after(long ms) {
    world.more_ms += ms;
    struct mosquitto_evt_tick tick = {.now_s = world.now_s};
    broker_call(MOSQ_EVT_TICK, &tick);
    return tick.next_ms;
}

/* A broker without WebSockets would otherwise sleep for seconds, and keep the buffers. */
static void test_a_long_payload_wakes_the_broker_to_free_its_buffers(void) {
    enum { ALL = 4 }; /* a text */
    static char payload[100000];
    world_load("notes", "none");
    set(0, ALL, 1);
    publish_all();
    for (int i = 0; i < 10; i++) { /* until the plugin rests */
        world_tick();
    }
    REQUIRE(tick_after(0) == 0, "%s", "it has other work");
    const struct mosquitto_evt_acl_check message = {
        .topic = "a/b", .payload = payload, .payloadlen = sizeof payload};
    broker.after_read = NULL;
    broker_publish(NULL, &message);
    const long due_ms = tick_after(0);
    CHECK(due_ms > 0 && due_ms < 1000, "%ld ms", due_ms);
    CHECK(tick_after(due_ms) == 0, "%s", "it goes on waking the broker");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_changes),
        TEST(test_repairs),
        TEST(test_a_long_payload_wakes_the_broker_to_free_its_buffers),
        TEST(test_a_new_session_gets_nothing_that_a_repair_left_out),
        TEST(test_a_topic_that_is_longer_than_all_before),
        TEST(test_the_self_check_passes_at_its_second_try),
        TEST(test_the_list_of_watched_topics_is_whole_or_missing),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
