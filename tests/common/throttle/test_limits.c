/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Limits: a message too many rather than one too few, and no more memory or work than they allow. */
#include "common/throttle/records.h"
#include "tests/common/throttle/world.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

/* clang-format off */

static const struct {
    const char *filter;
    size_t max_topics;
    size_t max_bytes; /* a message such as "a 1" takes 4 */
    const char *sent;
    const char *got;
    uint64_t beyond_limit;
} rows[] = {
    {"every:1m", 2, 99, "0 a 1; 0 b 1; 0 c 1; 1 a 2; 1 b 2; 1 c 2; 99", "0 a 1; 0 b 1; 0 c 1; 1 c 2; 60 a 2; 60 b 2", 2},
    {"changed", 1, 99, "0 a 1; 0 b 1; 1 a 1; 1 b 1", "0 a 1; 0 b 1; 1 b 1", 2},
    /* topics that are not needed any more make room */
    {"every:1m", 1, 99, "0 a 1; 60 b 1; 61 b 2; 99; 120", "0 a 1; 60 b 1; 120 b 2", 0},
    {"changed&refresh:1m", 1, 99, "0 a 1; 60 b 1; 61 b 1", "0 a 1; 60 b 1", 0},
    {"changed", 1, 99, "0 a 1; 1 !forget; 2 b 1; 3 b 1", "0 a 1; 2 b 1", 0},
    /* with per: the value used longest ago does */
    {"becomes&per:.t", 2, 99, "0 a 1; 1 a 2; 2 a 1; 3 a 3; 4 a 1; 5 a 2", "0 a 1; 1 a 2; 3 a 3; 5 a 2", 0},
    {"changed&per:.t", 2, 99, "0 a 1; 1 a 2; 2 a 1; 3 a 3; 4 a 1; 5 a 2", "0 a 1; 1 a 2; 3 a 3; 5 a 2", 0},
    {"changed&per:.t", 2, 99, "0 a 1; 1 a 2; 2 a {\"t\": 1}; 3 a 3; 4 a {\"t\": 1}", "0 a 1; 1 a 2; 2 a {\"t\": 1}; 3 a 3", 0},
    {"every:1m&per:.t", 1, 99, "0 a 1; 1 a 1; 2 a 2; 3 a 2; 60", "0 a 1; 2 a 2; 3 a 2; 60 a 1", 2},
    /* no memory for what has to wait: it arrives, and what waited is older */
    {"every:1m", 9, 4, "0 a 1; 1 a 2; 2 a 10; 60; 61 a 3; 120", "0 a 1; 2 a 10; 61 a 3", 1},
    {"every:1m", 9, 4, "0 a 1; 0 b 1; 1 a 2; 1 b 2; 60", "0 a 1; 0 b 1; 1 b 2; 60 a 2", 1},
    {"every:1m&changed", 9, 4, "0 a 10; 1 a 2; 2 a 10; 99", "0 a 10; 2 a 10", 1},
    /* no further topics are watched, but those that are stay */
    {"silent:1m", 1, 99, "0 a 1; 0 b 1; 60", "60 a 1", 1},
    {"silent:1m", 9, 4, "0 a 1; 10 a 10; 60; 70", "70 a 1", 1},
    {"becomes:1m&.t=1", 1, 99, "0 a 1; 0 b 1; 60", "60 a 1", 1},
    {"becomes:1m&.t>0", 9, 4, "0 a 1; 10 a 10; 60; 70", "60 a 1", 1},
    /* a denied alarm takes no topic, also during its retry and in another group … */
    {"becomes:1m&.t=1", 1, 9999, "0 a 1; 60 !denied; 64 !sent; 65 b 1; 125", "60 a 1; 125 b 1", 0},
    {"becomes:1m&.t=1", 1, 9999, "0 a 1; 60 !denied; 61 !merge; 65 b 1; 125", "60 a 1; 125 b 1", 0},
    {"becomes&per:.t", 2, 9999, "0 a 1; 1 a 2; 1 !denied; 2 a 3; 3 a 1", "0 a 1; 1 a 2; 2 a 3", 0},
    {"silent:1m&changed", 2, 9999, "0 a 1; 1 b 1; 60; 61 !denied; 62 b 1; 63 c 1; 64 a 1; 200", "60 a 1; 61 b 1; 123 c 1", 0},
    /* … but is remembered, and takes one again with its next report */
    {"becomes&.t=1", 1, 9999, "0 a 1; 0 !denied; 1 !merge; 4 !sent; 5 a 1; 6 b 1; 7 b 1", "0 a 1; 6 b 1; 7 b 1", 2},
    {"becomes&.t=1", 1, 9999, "0 a 1; 0 !denied; 4 !sent; 5 b 1; 6 a 1; 7 b 1", "0 a 1; 5 b 1; 6 a 1", 1},
    {"becomes&skip:first&.t=1", 1, 9999, "0 a 0; 1 a 1; 1 !denied; 2 b 0; 3 a 1", "1 a 1; 3 a 1", 1},
};

/* clang-format on */

static void test_limits_of_a_client(void) {
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct world *world = world_open(rows[i].filter);
        world->budget.max_topics = rows[i].max_topics;
        world->budget.max_waiting_bytes = rows[i].max_bytes;
        const char *got = world_run(world, rows[i].sent);
        CHECK(strcmp(got, rows[i].got) == 0, "%s, %zu topics: %s\n  got      %s\n  expected %s",
              rows[i].filter, rows[i].max_topics, rows[i].sent, got, rows[i].got);
        uint64_t beyond_limit = throttle_counts(world->throttle)->beyond_limit;
        CHECK(beyond_limit == rows[i].beyond_limit, "%s: %llu beyond the limit", rows[i].sent,
              (unsigned long long)beyond_limit);
    }
}

static void test_limits_of_all_clients(void) {
    struct world *world = world_open("changed");
    world->host.all.max_topics = 1;
    const char *got = world_run(world, "0 a 1; 0 b 1; 1 a 1; 1 b 1");
    CHECK(strcmp(got, "0 a 1; 0 b 1; 1 b 1") == 0, "%s", got);
}

static void test_keys_of_denied_alarms_have_a_limit_too(void) {
    struct world *world = world_open("becomes&.t=1");
    world->host.all.max_waiting_bytes = 1000; /* enough for one */
    const char *got =
        world_run(world, "0 a 1; 0 !denied; 4 !sent; 5 b 1; 5 !denied; 9 !sent; 10 a 1; 10 b 1");
    CHECK(strcmp(got, "0 a 1; 5 b 1; 10 b 1") == 0, "%s", got);
}

static void test_counts(void) {
    struct world *world = world_open("every:1m&changed");
    world_run(world, "0 a 1; 0 b 1; 1 a 2; 1 b 1; 60; 61 b 1; 62 a 3");
    const struct throttle_counts *counts = throttle_counts(world->throttle);
    CHECK(counts->waiting == 1, "%llu wait", (unsigned long long)counts->waiting);
    CHECK(counts->late == 1, "%llu late", (unsigned long long)counts->late);
    CHECK(counts->unchanged == 2, "%llu unchanged", (unsigned long long)counts->unchanged);
    CHECK(memcmp(counts, &world->budget.counts, sizeof *counts) == 0 &&
              memcmp(counts, &world->host.all.counts, sizeof *counts) == 0,
          "the client and all clients have other numbers");
}

/* What waits is freed as soon as something newer arrives at once. */
static void test_nothing_waits_behind_newer_messages(void) {
    struct world *world = world_open("every:1m&unless:.b");
    world_run(world, "0 a 1; 10 a 2; 20 a {\"b\":1}");
    CHECK(world->n_copies == 0 && throttle_counts(world->throttle)->waiting == 0, "%zu messages",
          world->n_copies);
    CHECK(throttle_next_ms(world->throttle) == THROTTLE_NEVER, "something is due");
}

static void test_what_is_lost_or_cannot_be_kept_takes_no_topic(void) {
    static const char *const alarms[] = {"becomes:1m&.t>0", "silent:1m"};
    for (size_t i = 0; i < N_ROWS(alarms); i++) {
        struct world *world = world_open(alarms[i]);
        world->budget.max_waiting_bytes = 1;
        CHECK(world_send(world, "+a", "1") == THROTTLE_DROP && world->budget.n_topics == 0, "%s",
              alarms[i]);
    }
    struct world *world = world_open("changed");
    world_run(world, "0 a 1; 1 !lost");
    CHECK(world->budget.n_topics == 0, "a lost message");
}

/* Ten times the usual number of topics, all due at once. Work that grows with their square would take hours. */
static void test_a_million_topics(void) {
    enum { N = 1000000 };
    struct world *world = world_open("every:1m&changed:.t");
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < N; i++) {
            char topic[32];
            snprintf(topic, sizeof topic, "%d", i);
            world->got[0] = '\0';
            enum throttle_answer answer = world_send(world, topic, round == 0 ? "1" : "2");
            if (answer != (round == 0 ? THROTTLE_DELIVER : THROTTLE_DEFER)) {
                CHECK(false, "topic %d: %d", i, answer);
                return;
            }
        }
    }
    size_t n = 0;
    for (void *copy; (copy = throttle_due(world->throttle, 60000, &world->ticket)) != NULL; n++) {
        world->host.free(copy);
    }
    CHECK(n == N, "%zu messages", n);
    CHECK(throttle_next_ms(world->throttle) == THROTTLE_NEVER, "something still waits");
}

/* A topic with seven values to compare takes 160 bytes, with its place in the table and what malloc adds. */
static void test_memory_of_a_topic(void) {
    size_t bytes = sizeof(struct record) + 7 * sizeof(uint64_t) + 2 * sizeof(void *) + 16;
    CHECK(bytes <= 160, "%zu bytes", bytes);
}

static void test_each_long_value_is_compared_by_itself(void) {
    static const struct {
        int a;
        int b;
        enum throttle_answer answer;
    } steps[] = {{1, 1, THROTTLE_DELIVER},
                 {1, 1, THROTTLE_DROP},
                 {1, 2, THROTTLE_DELIVER},
                 {2, 2, THROTTLE_DELIVER},
                 {1, 2, THROTTLE_DROP}};
    struct world *world = world_open("changed:.a,.b&per:.a");
    for (size_t i = 0; i < N_ROWS(steps); i++) {
        char payload[256];
        sprintf(payload, "{\"a\":\"%100d\",\"b\":\"%100d\"}", steps[i].a, steps[i].b);
        CHECK(world_send(world, "t", payload) == steps[i].answer, "step %zu", i);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_each_long_value_is_compared_by_itself),
        TEST(test_limits_of_a_client),
        TEST(test_limits_of_all_clients),
        TEST(test_keys_of_denied_alarms_have_a_limit_too),
        TEST(test_counts),
        TEST(test_nothing_waits_behind_newer_messages),
        TEST(test_what_is_lost_or_cannot_be_kept_takes_no_topic),
        TEST(test_a_million_topics),
        TEST(test_memory_of_a_topic),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
