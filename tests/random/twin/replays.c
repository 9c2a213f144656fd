/* SPDX-License-Identifier: BSD-3-Clause
 *
 * More retained messages than a client's window holds (see twin.h). The copies for one SUBSCRIBE are then still queued
 * when the next one comes, which may bring the client's first prefix.
 */
#include "tests/random/twin/twin.h"

#include <stdio.h>

enum {
    RETAINED_TOPICS = 3 * BURST, /* two thirds have QoS 1 or 2; the broker's own window holds 20 */
    LONGEST_PAUSE_MS = 20000,
};

void do_retain_many(int client) {
    for (unsigned topic = 0; topic < RETAINED_TOPICS && !run.failed;) {
        struct move move = {.client = client, .n = BURST};
        for (size_t i = 0; i < move.n; i++) {
            move.messages[i] = new_message(run.clients[client].protocol);
            struct twin_message *message = &run.messages[move.messages[i]];
            snprintf(message->topic, sizeof message->topic, "%s%u", with_root("a/"), topic++);
            message->retain = true;
        }
        plan_sending(&move);
        make_move(&move);
    }
}

static void subscribe_to_many(int client, bool has_filter) {
    static const char *const topics[] = {"a/+", "a/+", "a/#", "#"};
    const unsigned id = new_subscription();
    struct subscription *subscription = &run.subscriptions[id];
    *subscription = (struct subscription){.client = client, .qos = (int)below(3), .gone = 1};
    snprintf(subscription->topic, sizeof subscription->topic, "%s", with_root(ONE_OF(topics)));
    subscription->filter = has_filter ? pool_filter() : NO_FILTER;
    choose_prefix(subscription);
    struct move move = {.client = client};
    note("; ");
    plan_subscription(&move, id, 0);
    make_move(&move);
}

void do_start_slowly(int client) {
    struct move move = {.client = client, .wishes = {.clean = true, .kept = true}};
    if (run.clients[client].protocol != 5) {
        do_publish(client);
        return;
    }
    move.wishes.receive_maximum = (uint16_t)below(3);
    plan_connection(&move);
    make_move(&move);
    note("; ");
    do_deafen(client);
    for (unsigned n = 2 + below(2); n > 0 && !run.failed; n--) {
        subscribe_to_many(client, often(60));
        if (often(30)) {
            pass_time(below(LONGEST_PAUSE_MS));
        }
    }
}
