/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Each run is a case, named after its seed.
 */
#include "tests/random/extremes/extremes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RUNS = 8, PREFIX_RUNS = 3, LONG_RUNS = 100, LONG_PREFIX_RUNS = 50 };

static size_t n_prefixed; /* run.n_prefixed of all runs */

struct run run;

static void end_run(void *user) {
    (void)user;
    for (int i = 0; i < CLIENTS; i++) {
        for (int side = 0; side < SIDES; side++) {
            forget_copies(&run.clients[i].on[side]);
            wire_deinit(&run.clients[i].on[side].wire);
        }
    }
    wire_deinit(&run.remote_writer);
    for (size_t at = 0; at < run.blocks.n; at += sizeof(void *)) {
        void *block;
        memcpy(&block, run.blocks.bytes + at, sizeof block);
        free(block);
    }
    fields_free(&run.blocks);
}

static void begin_run(uint64_t seed) {
    memset(&run, 0, sizeof run);
    run.seed = seed;
    run.random = seed;
    run.step_name = "start";
    for (int i = 0; i < CLIENTS; i++) {
        for (int side = 0; side < SIDES; side++) {
            wire_init(&run.clients[i].on[side].wire);
            run.clients[i].on[side].wire.on_message = collect;
        }
    }
    wire_init(&run.remote_writer);
    test_defer(end_run, NULL);
}

static void test_run(void) {
    const struct configuration *c = &run.configuration;
    const char *name = CU_get_current_test()->pName;
    test_note("history %" PRIu64 " %s", test_seed(), name); /* see support/sort_failures.py */
    begin_run(strtoull(strchr(name, '_') + 1, NULL, 10));
    run.has_prefixes = strstr(name, "prefix") == name;
    draw_run();
    test_note("mount point of %zu bytes, bridge %d, store %d, rules %d, format %d, publisher %d",
              strlen(c->mount), c->prefix != NULL, c->store, c->has_rules, c->has_format,
              c->names_publisher);
    brokers_start();
    connect_all();
    size_t n_copies = 0;
    for (run.step = 1; run.step <= STEPS; run.step++) {
        take_step();
        n_copies += judge();
    }
    test_note("%zu copies had to arrive, %zu of them with a prefix", n_copies, run.n_prefixed);
    n_prefixed += run.n_prefixed;
}

static void test_some_copies_had_a_prefix(void) {
    CHECK(n_prefixed > 0, "no run has judged a copy with a prefix");
}

int main(int argc, char **argv) {
    static struct test_case cases[LONG_RUNS + LONG_PREFIX_RUNS + 1];
    static char names[N_ROWS(cases)][32];
    const size_t n_without = test_long() ? LONG_RUNS : RUNS;
    const size_t n = n_without + (test_long() ? LONG_PREFIX_RUNS : PREFIX_RUNS);
    for (size_t i = 0; i < n; i++) {
        snprintf(names[i], sizeof names[i], "%s_%" PRIu64 ".", i < n_without ? "seed" : "prefix",
                 test_seed() + i);
        cases[i] = (struct test_case){names[i], test_run};
    }
    cases[n] = (struct test_case){"coverage", test_some_copies_had_a_prefix};
    return run_tests(argc, argv, cases, n + 1);
}
