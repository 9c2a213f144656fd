/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Subscribers share what they calculate from a message. Otherwise many of them could stop the broker with one large payload.
 * The linker sends the throttle's calls of the engine to this file, which counts them. */
#include "common/throttle/sample.h"
#include "tests/support/runner.h"
#include "tests/throttle/world.h"

#include <stdio.h>
#include <string.h>

enum { N_SUBSCRIBERS = 10, LONG_BYTES = 500 };

enum work { LONG_HASH, READ, DIGEST, WRITE, N_KINDS };
static size_t n_calls[N_KINDS];

/* clang-format off */
#define COUNT_CALLS(type, name, kind, counts, parameters, arguments) \
    type __real_##name parameters; \
    type __wrap_##name parameters; \
    type __wrap_##name parameters { \
        n_calls[kind] += (counts); \
        return __real_##name arguments; \
    }

COUNT_CALLS(uint64_t, sf_hash, LONG_HASH, text.bytes >= LONG_BYTES,
            (const uint64_t key[2], struct sf_text text), (key, text))
COUNT_CALLS(enum sf_content, sf_read_text, READ, 1,
            (struct sf_message *message, uint32_t slot, const char **text, size_t *bytes), (message, slot, text, bytes))
COUNT_CALLS(uint64_t, sf_digest_values, DIGEST, 1,
            (struct sf_message *message, const uint64_t key[2], const uint32_t *ignored, size_t n), (message, key, ignored, n))
COUNT_CALLS(enum sf_content, sf_write_payload, WRITE, 1,
            (const struct sf_filter *filter, struct sf_message *message, sf_write_fn *write, void *user), (filter, message, write, user))
/* clang-format on */

/* Offer one message to subscribers that take turns with two filters. */
static void offer_to_all(const char *first, const char *second) {
    static char payload[2 * LONG_BYTES];
    struct world *world = world_open(first);
    struct sf_filter *filters[2] = {world->filter, NULL};
    REQUIRE(sf_compile_delivery(world->schema, NULL, second, strlen(second), &filters[1], NULL) ==
                SF_OK,
            "%s", second);
    size_t bytes = (size_t)sprintf(payload, "{\"a\":\"%*d\",\"b\":1}", LONG_BYTES, 0);
    REQUIRE(sf_message_reset(world->message) == SF_OK, "out of memory");
    (void)sf_message_set_payload(world->message, payload, bytes);
    struct sample_cache cache;
    struct throttle_message message = {
        .topic = "t",
        .topic_bytes = 1,
        .payload = payload,
        .payload_bytes = bytes,
        .content = world->message,
        .cache = sample_cache_clear(&cache),
    };
    memset(n_calls, 0, sizeof n_calls);
    for (size_t i = 0; i < N_SUBSCRIBERS; i++) {
        struct throttle *throttle = throttle_new(filters[i % 2], &world->host, &world->budget);
        CHECK(throttle_take(throttle, &message, SF_TRUE, 0, &(struct throttle_ticket){0}).answer ==
                  THROTTLE_DELIVER,
              "%s", first);
        throttle_free(throttle);
    }
    sf_filter_unref(filters[1]);
}

static void test_the_work_is_done_once(void) {
    static const struct {
        const char *first, *second;
        enum work work;
    } rows[] = {
        {"changed", "every:1m&changed", LONG_HASH},
        {"changed:.a", "changed:.b,.a", LONG_HASH},
        {"every:1m&per:.a", "every:2m&per:.a", LONG_HASH},
        {"changed&except:.b", "every:1m&changed&except:.b", DIGEST},
        {"changed:.a", "changed:.a", READ},
        {"spike:.b:1", "spike:.b:1", READ},
        {"every:1m&get:.a", "every:1m&get:.a", WRITE},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        offer_to_all(rows[i].first, rows[i].second);
        CHECK(n_calls[rows[i].work] == 1, "%s and %s: %zu times", rows[i].first, rows[i].second,
              n_calls[rows[i].work]);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_work_is_done_once),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
