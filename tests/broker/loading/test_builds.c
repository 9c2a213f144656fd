/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Behaviour that could depend on how the broker was built. meson.build runs this with each build.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

/* jemalloc aligns the smallest blocks to 8 bytes, glibc to 16 (docs/internals/broker.md, F7). */
static void test_short_subscriptions_are_filtered(void) {
    static const char *const subscriptions[] = {"t?x=1", "t?x<1.5", "t?x<1.50"};
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    struct client *readers[40];
    for (size_t i = 0; i < N_ROWS(readers); i++) {
        char id[8];
        snprintf(id, sizeof id, "c%zu", i);
        readers[i] = client_open(broker, id);
        subscribe(readers[i], subscriptions[i % N_ROWS(subscriptions)], 1);
    }
    publish_pairs(writer, "t");
    for (size_t i = 0; i < N_ROWS(readers); i++) {
        CHECK_ARRIVED(readers[i], writer, "t1");
    }
}

/* A broker built with make does not export the function that measures properties. */
static void test_properties_count_as_waiting_bytes(void) {
    static char large[60000];
    memset(large, 'x', sizeof large - 1);
    struct broker *broker = start_plugin("plugin_opt_max_waiting_bytes_per_client 300000\n");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "%2B?every:1h", 1);
    for (char topic[] = "0"; topic[0] <= '9'; topic[0]++) {
        publish(writer, topic, "first", 1, NULL);
        publish(writer, topic, "second", 1, large);
    }
    size_t waiting = 20 - count_arrived(reader, writer);
    CHECK(waiting >= 1 && waiting <= 5, "%zu messages of 60 kB wait in 300 kB", waiting);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_short_subscriptions_are_filtered),
        TEST(test_properties_count_as_waiting_bytes),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
