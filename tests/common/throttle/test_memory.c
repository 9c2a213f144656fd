/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Out of memory: each allocation fails once. A filter is then refused as a whole, and a message arrives rather than being
 * lost. */
#include "tests/common/throttle/world.h"
#include "tests/support/failing_memory.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

static void check_compiling(const char *text) {
    struct sf_schema *schema = sf_schema_new();
    enum sf_status status = SF_E_NOMEM;
    for (size_t n = 0; status == SF_E_NOMEM && n < 10000; n++) {
        long n_living = memory.n_living;
        struct sf_filter *filter = NULL;
        memory_arm(n);
        status = sf_compile_delivery(schema, NULL, text, strlen(text), &filter, NULL);
        memory_disarm();
        sf_filter_unref(filter);
        CHECK(filter != NULL || memory.n_living == n_living || status == SF_E_NOMEM, "%zu", n);
        CHECK(sf_schema_names(schema) == 0 && sf_schema_filters(schema) == 0,
              "%zu: a field is left", n);
    }
    CHECK(status == SF_OK, "%s", sf_status_name(status));
    sf_schema_free(schema);
}

static void test_compiling(void) {
    check_compiling("every:1m&changed:.a,b&by:0.5&unless:.c&unless:changed:.d&per:.e&"
                    "get:.f,.%22g&sql:.a > 1");
    check_compiling("becomes&sql:.a > 1 OR .b IN (1, 'on') AND NOT .c");
    check_compiling("spike:.b:1,.a:2&per:.c");
}

/* The newest value always arrives, however many older ones do. */
static void test_messages(void) {
    bool has_failed = true;
    for (size_t n = 0; has_failed && n < 1000; n++) {
        struct world *world = world_open("every:1m&changed:.t");
        memory_arm_one(n);
        const char *got = world_run(world, "0 a 1; 0 b 1; 1 a 2; 1 b 2; 2 a 3; 99; 100 a 4; 200");
        has_failed = memory_disarm();
        CHECK(strstr(got, " a 3") != NULL && strstr(got, " b 2") != NULL &&
                  strstr(got, " a 4") != NULL,
              "%zu: %s", n, got);
    }
    CHECK(!has_failed, "it never succeeds");
}

static void test_a_spike_is_dropped_or_counted_as_beyond_the_limit(void) {
    bool has_failed = true;
    for (size_t n = 0; has_failed && n < 100; n++) {
        struct world *world = world_open("spike:.t:5");
        memory_arm_one(n);
        throttle_free(throttle_new(world->filter, &world->host, &world->budget));
        const char *got = world_run(world, "0 a 20; 1 a 85");
        has_failed = memory_disarm();
        const bool is_beyond = throttle_counts(world->throttle)->beyond_limit > 0;
        CHECK(strcmp(got, is_beyond ? "0 a 20; 1 a 85" : "0 a 20") == 0, "%zu: %s", n, got);
    }
    CHECK(!has_failed, "it never succeeds");
}

/* This counts the outgrown hash tables too, just after the last has doubled. */
static void test_spike_takes_at_most_200_bytes_for_a_topic(void) {
    enum { N_TOPICS = 1025 };
    struct world *world = world_open("spike:.t:5&.t<0");
    world->budget.max_topics = world->host.all.max_topics = N_TOPICS;
    const size_t before = memory.bytes_wanted;
    for (int i = 0; i < N_TOPICS; i++) {
        char topic[16];
        snprintf(topic, sizeof topic, "%d", i);
        (void)world_send(world, topic, "20");
    }
    const size_t bytes = (memory.bytes_wanted - before) / N_TOPICS;
    CHECK(throttle_n_keys(world->throttle) == N_TOPICS && bytes <= 200, "%zu bytes", bytes);
}

/* The world's messages are a topic of one letter, a blank and the payload. */
static struct sf_text payload_of(const void *copy) {
    return (struct sf_text){(const char *)copy + 2, strlen(copy) - 2};
}

static struct world *rewriting;
static size_t n_missed;

static void *with_payload(const void *copy, struct sf_text payload) {
    char text[64];
    snprintf(text, sizeof text, "%.2s%.*s", (const char *)copy, (int)payload.bytes, payload.data);
    return rewriting->host.copy(text);
}

static void miss_results(void *user, const char *reason) {
    (void)user, (void)reason;
    n_missed++;
}

static void open_rewriting(const char *filter) {
    rewriting = world_open(filter);
    rewriting->host.payload_of = payload_of;
    rewriting->host.with_payload = with_payload;
    rewriting->host.miss_results = miss_results;
    n_missed = 0;
}

static void test_a_mean_arrives_or_is_reported_missing(void) {
    bool has_failed = true;
    for (size_t n = 0; has_failed && n < 100; n++) {
        open_rewriting("every:1m&mean:[0]");
        memory_arm_one(n);
        const char *got = world_run(rewriting, "0 a [1]; 30 a [3]; 200");
        has_failed = memory_disarm();
        CHECK(strstr(got, " a [3]") != NULL, "%zu: %s", n, got);
        CHECK((strstr(got, "60 a [2]") != NULL) == (n_missed == 0), "%zu: %s", n, got);
    }
    CHECK(!has_failed, "it never succeeds");
}

static void test_a_true_value_arrives_and_the_newest_message_is_the_last(void) {
    bool has_failed = true;
    for (size_t n = 0; has_failed && n < 100; n++) {
        open_rewriting("every:1m&mean:.p,.v");
        memory_arm_one(n);
        const char *got =
            world_run(rewriting, "0 a {\"p\":1}; 30 a {\"p\":3}; 40 a {\"v\":5}; 200");
        has_failed = memory_disarm();
        const char *true_value = strstr(got, "{\"p\":3}");
        CHECK(true_value != NULL && strstr(true_value, "{\"v\":5}") != NULL, "%zu: %s", n, got);
    }
    CHECK(!has_failed, "it never succeeds");
}

static enum throttle_outcome restore(struct world *world) {
    struct throttle_message message = {.topic = "a",
                                       .topic_bytes = 1,
                                       .payload = "1",
                                       .payload_bytes = 1,
                                       .content = world->message,
                                       .own = "a 1",
                                       .deferred_bytes = 100};
    return throttle_restore(world->throttle, &message, 0, &(struct throttle_saved){.left_ms = 1000},
                            &world->ticket);
}

/* The log tells the operator either to raise a limit or to find memory. */
static void test_restoring_names_the_cause(void) {
    bool has_failed = true;
    for (size_t n = 0; has_failed && n < 100; n++) {
        struct world *world = world_open("every:1m");
        memory_arm_one(n);
        enum throttle_outcome outcome = restore(world);
        has_failed = memory_disarm();
        CHECK(outcome == (has_failed ? THROTTLE_NO_MEMORY : THROTTLE_OK), "%zu: %d", n, outcome);
    }
    struct world *world = world_open("every:1m");
    world->budget.max_topics = 0;
    CHECK(restore(world) == THROTTLE_BEYOND_LIMIT, "topics");
    world = world_open("every:1m");
    world->budget.max_waiting_bytes = 99;
    CHECK(restore(world) == THROTTLE_BEYOND_LIMIT, "bytes");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_compiling),
        TEST(test_messages),
        TEST(test_spike_takes_at_most_200_bytes_for_a_topic),
        TEST(test_a_spike_is_dropped_or_counted_as_beyond_the_limit),
        TEST(test_a_mean_arrives_or_is_reported_missing),
        TEST(test_a_true_value_arrives_and_the_newest_message_is_the_last),
        TEST(test_restoring_names_the_cause),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
