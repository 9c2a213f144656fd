/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Random messages on a few topics, with pauses, new subscriptions and reloads. Whatever happens, a subscriber ends up
 * with the newest value that it would have got without the filter, or a newer one, sees no value twice, and none before its
 * time. */
#include "tests/common/throttle/world.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

enum { N_TOPICS = 5, N_STEPS = 400, EVERY_MS = 10000 };

/* What was sent and what arrived, by topic. Values count up. */
static struct {
    unsigned sent;
    unsigned last; /* that arrived */
    uint64_t last_ms;
} topics[N_TOPICS];

/* Read what has arrived since the last call: "12 a 3; 12 b 1". `may_hurry`: what was delivered is forgotten. */
static void take_arrivals(struct world *world, bool may_hurry) {
    char *at = world->got;
    unsigned value;
    char topic;
    for (int bytes = 0; sscanf(at, "%*u %c %u%n", &topic, &value, &bytes) == 2; at += bytes) {
        unsigned i = (unsigned)(topic - 'a');
        CHECK(value > topics[i].last, "%c: %u after %u", topic, value, topics[i].last);
        CHECK(may_hurry || topics[i].last == 0 || world->now_ms >= topics[i].last_ms + EVERY_MS,
              "%c: %u at %llu, the one before at %llu", topic, value,
              (unsigned long long)world->now_ms, (unsigned long long)topics[i].last_ms);
        topics[i].last = value;
        topics[i].last_ms = world->now_ms;
        at += strspn(at + bytes, "; ");
    }
    world->got[0] = '\0';
}

static void send_next(struct world *world, unsigned i) {
    char topic[] = {(char)('a' + i), '\0'};
    char value[16];
    snprintf(value, sizeof value, "%u", ++topics[i].sent);
    (void)world_send(world, topic, value);
}

/* Let the time pass until `end_ms`, and look at what arrives each time. */
static void pass_time(struct world *world, uint64_t end_ms, bool may_hurry) {
    for (uint64_t next; (next = throttle_next_ms(world->throttle)) <= end_ms;) {
        world_wait(world, next > world->now_ms ? next : world->now_ms);
        take_arrivals(world, may_hurry);
    }
    world_wait(world, end_ms);
}

static void run_once(uint64_t *random, const char *filter) {
    struct world *world = world_open(filter);
    memset(topics, 0, sizeof topics);
    world->budget.max_topics = test_random(random) % 4 == 0 ? 3 : 1000;
    bool may_hurry = world->budget.max_topics == 3 || filter[0] != 'e';
    for (int step = 0; step < N_STEPS && !test_has_failed(); step++) {
        uint64_t what = test_random(random) % 40;
        pass_time(world, world->now_ms + test_random(random) % 3000, may_hurry);
        if (what == 0) {
            throttle_forget(world->throttle);
            may_hurry = true;
        } else if (what < 3) {
            throttle_forget_values(world->throttle);
        } else {
            send_next(world, (unsigned)(test_random(random) % N_TOPICS));
            take_arrivals(world, may_hurry);
        }
    }
    pass_time(world, world->now_ms + 2 * EVERY_MS, true);
    for (unsigned i = 0; i < N_TOPICS; i++) {
        CHECK(topics[i].last >= topics[i].sent, "%s: %c ends with %u, not %u", filter, 'a' + (int)i,
              topics[i].last, topics[i].sent);
    }
}

static void test_random_messages(void) {
    static const char *const filters[] = {"every:10s", "every:10s&changed:.t", "changed",
                                          "every:10s&changed&refresh:1s"};
    uint64_t random = test_seed();
    for (int i = 0; i < (test_long() ? 20000 : 400) && !test_has_failed(); i++) {
        run_once(&random, filters[i % (int)N_ROWS(filters)]);
    }
}

/* Each message puts off the alarm of its topic, so alarms change their order all the time. */
static void test_random_silence(void) {
    enum { N = 40, SILENT_MS = 10000 };
    uint64_t random = test_seed();
    uint64_t sent_ms[N] = {0};
    struct world *world = world_open("silent:10s");
    for (int step = 0; step < 20000 && !test_has_failed(); step++) {
        uint64_t end_ms = world->now_ms + test_random(&random) % 1000;
        for (uint64_t next; (next = throttle_next_ms(world->throttle)) <= end_ms;) {
            unsigned i = N;
            world->got[0] = '\0';
            world_wait(world, next);
            sscanf(world->got, "%*u %u", &i);
            CHECK(i < N && next == sent_ms[i] + SILENT_MS, "%s: not due", world->got);
        }
        world_wait(world, end_ms);
        char topic[8];
        unsigned i = (unsigned)(test_random(&random) % N);
        snprintf(topic, sizeof topic, "%u", i);
        sent_ms[i] = end_ms;
        CHECK(world_send(world, topic, "1") == THROTTLE_DEFER, "it does not wait");
    }
}

/* Events take messages out of the middle of those that wait. Nothing may be due later than it should be. */
static void test_random_events(void) {
    uint64_t random = test_seed();
    struct world *world = world_open("every:10s&unless:.b");
    for (int step = 0; step < 20000 && !test_has_failed(); step++) {
        uint64_t end_ms = world->now_ms + test_random(&random) % 300;
        for (uint64_t next; (next = throttle_next_ms(world->throttle)) <= end_ms;) {
            CHECK(next >= world->now_ms, "due at %llu, found at %llu", (unsigned long long)next,
                  (unsigned long long)world->now_ms);
            world_wait(world, next);
        }
        world_wait(world, end_ms);
        world->got[0] = '\0';
        char topic[8];
        snprintf(topic, sizeof topic, "%u", (unsigned)(test_random(&random) % 40));
        (void)world_send(world, topic, test_random(&random) % 4 == 0 ? "{\"b\":1}" : "1");
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_random_messages),
        TEST(test_random_silence),
        TEST(test_random_events),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
