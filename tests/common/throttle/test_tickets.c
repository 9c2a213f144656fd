/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a throttle tells its host about a message: which others may replace it, and which must stay in order with it. */
#include "tests/common/throttle/world.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

static struct throttle_ticket ticket_of(struct world *world, const char *topic,
                                        const char *payload) {
    (void)world_send(world, topic, payload);
    return world->ticket;
}

static void test_no_newer_message_replaces_an_event(void) {
    static const struct {
        const char *filter, *payload;
        bool is_event;
    } rows[] = {
        {"every:1m&unless:.a", "{\"a\":1}", true},
        {"every:1m&unless:.a", "{\"t\":1}", false},
        {"every:1m&partial", "{\"t\":", true},
        {"changed:.t", "{\"t\":", false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        CHECK(ticket_of(world_open(rows[i].filter), "a", rows[i].payload).is_event ==
                  rows[i].is_event,
              "%s: %s", rows[i].filter, rows[i].payload);
    }
}

static void test_a_loss_matters_unless_the_message_changed_nothing_that_is_remembered(void) {
    static const struct {
        const char *filter, *topic, *payload;
        bool matters;
    } rows[] = {
        {"changed:.t&unless:.a", "a", "{\"a\":1}", false},
        {"changed:.t&unless:.a", "a", "{\"a\":1,\"t\":1}", true},
        {"changed:.t&unless:.a", "+a", "{\"a\":1}", true},
        {"changed:.t&unless:.a&refresh:1h", "a", "{\"a\":1}", true},
        {"every:1m&changed:.t&only:.t", "a", "{\"a\":1}", true},
        {"becomes&.a=1", "a", "{\"a\":1}", true},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct world *world = world_open(rows[i].filter);
        world->is_mirror = true;
        const struct throttle_ticket ticket = ticket_of(world, rows[i].topic, rows[i].payload);
        CHECK(throttle_relies_on(world->throttle, &ticket) == rows[i].matters, "row %zu", i);
    }
}

enum relation { UNRELATED, IN_ORDER, OBSOLETE };

/* What the second message makes of the first. */
static enum relation relate(const char *filter, const char *first, const char *second) {
    struct world *world = world_open(filter);
    uint64_t older = ticket_of(world, "a", first).fields;
    uint64_t newer = ticket_of(world, "a", second).fields;
    return (older & newer) == 0 ? UNRELATED : (older & ~newer) == 0 ? OBSOLETE : IN_ORDER;
}

static void test_fields_say_what_is_obsolete(void) {
    char many[1024] = "changed:.a,.b,.c";
    for (int i = 3; i < 64; i++) {
        sprintf(many + strlen(many), ",.f%d", i);
    }
    const struct {
        const char *filter, *first, *second;
        enum relation relation;
    } rows[] = {
        {"changed:.a,.b", "{\"a\":1}", "{\"b\":1}", UNRELATED},
        {"changed:.a,.b", "{\"a\":1}", "{\"a\":2,\"b\":1}", OBSOLETE},
        {"changed:.a,.b", "{\"a\":1,\"b\":1}", "{\"a\":2}", IN_ORDER},
        /* any other field is an event, and both may have it */
        {"every:1m&changed:.a,.b&only:.a,.b", "{\"a\":1,\"c\":1}", "{\"b\":1,\"c\":2}", IN_ORDER},
        {many, "{\"a\":1}", "{\"a\":2}", OBSOLETE},
        {many, "{\"a\":1}", "{\"b\":1}", IN_ORDER},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        CHECK(relate(rows[i].filter, rows[i].first, rows[i].second) == rows[i].relation, "row %zu",
              i);
    }
}

/* They may be about any key of their topic. */
static void test_deletions_and_unreadable_messages_have_the_key_of_their_topic(void) {
    static const char *const payloads[] = {"-", "{"};
    for (size_t i = 0; i < N_ROWS(payloads); i++) {
        struct world *world = world_open("every:1m&per:.t");
        uint64_t topic_key = ticket_of(world, "a", "1").topic_key;
        const struct throttle_ticket live = ticket_of(world, "+a", payloads[i]);
        const struct throttle_ticket restored = world_restore_due(world, "+a", payloads[i]);
        CHECK(throttle_is_keyless(&live) && live.key == topic_key, "%s", payloads[i]);
        CHECK(throttle_is_keyless(&restored) && restored.key == topic_key, "%s after a restart",
              payloads[i]);
    }
}

static void test_a_restored_alarm_that_cannot_be_read_takes_no_topic(void) {
    struct world *world = world_open("silent:1m&per:.t");
    (void)world_restore_due(world, "a", "{");
    CHECK(world->budget.n_topics == 0, "%zu topics", world->budget.n_topics);
}

static void test_retained_state_stays_that_in_a_restart(void) {
    struct world *world = world_open("every:1m");
    world->is_mirror = true;
    CHECK(world_restore_due(world, "+a", "1").is_mirrored, "a retained message");
    CHECK(!world_restore_due(world, "a", "2").is_mirrored, "another one");
}

/* The host writes to the state file for each such message, so it must learn of these and of no others. */
static void test_the_host_learns_when_to_save_a_key(void) {
    static const struct {
        const char *filter, *script;
        bool must_save; /* after the last message */
    } rows[] = {
        {"silent:1m", "0 a 1", true},
        {"silent:1m", "0 a 1; 1 a 2", false},
        {"silent:1m", "0 a 1; 90 a 2", true},
        {"becomes&.t>5", "0 a 9", false},
        {"becomes:1m&.t>5", "0 a 9", true},
        {"becomes:1m&.t>5", "0 a 9; 1 a 8", false},
        {"becomes:1m&.t>5", "0 a 9; 1 a 1", true},
        {"becomes:1m&.t>5", "0 a 9; 90 a 9", false},
        {"becomes:1m&.s=on", "0 a {\"s\":\"on\"}; 1 a {\"s\":null}", true}, /* the wait goes on */
        {"becomes:1m&.t>5", "0 !forget; 0 *a 9; 1 a 9", true}, /* one wait ends, and one begins */
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct world *world = world_open(rows[i].filter);
        (void)world_run(world, rows[i].script);
        CHECK(world->effects.changes_deferred == rows[i].must_save, "%s: %s", rows[i].filter,
              rows[i].script);
    }
}

static void test_the_host_learns_which_message_is_beyond_a_limit(void) {
    static const char *const filters[] = {"silent:1m", "becomes:1m&.t>5", "every:1m"};
    for (size_t i = 0; i < N_ROWS(filters); i++) {
        struct world *world = world_open(filters[i]);
        world->budget.max_waiting_bytes = 10;
        (void)world_run(world, "0 a 9; 1 a 9; 2 b 123456789; 3 b 123456789");
        CHECK(world->effects.is_beyond_limit, "%s: a long message", filters[i]);
        (void)world_run(world, "4 a 8");
        CHECK(!world->effects.is_beyond_limit, "%s: the next one", filters[i]);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_no_newer_message_replaces_an_event),
        TEST(test_a_loss_matters_unless_the_message_changed_nothing_that_is_remembered),
        TEST(test_fields_say_what_is_obsolete),
        TEST(test_deletions_and_unreadable_messages_have_the_key_of_their_topic),
        TEST(test_a_restored_alarm_that_cannot_be_read_takes_no_topic),
        TEST(test_retained_state_stays_that_in_a_restart),
        TEST(test_the_host_learns_when_to_save_a_key),
        TEST(test_the_host_learns_which_message_is_beyond_a_limit),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
