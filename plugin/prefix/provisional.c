/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/prefix/provisional.h"

enum {
    MAX_IDLE_S = 3600,
    MAX_COPIES = 200000, /* of all clients */
};

static void find_identifier(void *is_found, const struct unfiltered_subscription *subscription, uint64_t rank) {
    (void)rank;
    *(bool *)is_found |= subscription->identifier != 0 || subscription->options == OPTIONS_UNKNOWN;
}

bool provisional_is_needed_for_listing(const struct store *store, const struct mosquitto *client) {
    bool is_found = store_session(store, client) != NULL;
    unfiltered_visit(&store->unfiltered, client_key_of(client), find_identifier, &is_found);
    return is_found;
}

/* If no copy has left yet, the listed ones have probably expired, were denied, or only wait for PUBCOMP. */
bool provisional_is_needed_after_listing(const struct renamed_client *renamed) {
    return renamed->provisional.has_sent && provisional_awaits_retained(renamed);
}

void provisional_await_newest(struct renamed_client *renamed, time_t now_s) {
    renamed->provisional.awaited = renamed->queue.last_order;
    renamed->provisional.moved_at_s = now_s;
}

bool provisional_awaits_retained(const struct renamed_client *renamed) {
    return renamed->provisional.awaited > queue_model_last_sent(&renamed->queue);
}

/* Each model lives a whole second, because the next SUBSCRIBE may be on its way. */
bool provisional_review(struct renamed_client *renamed, time_t now_s) {
    struct provisional *provisional = &renamed->provisional;
    if (!provisional_awaits_retained(renamed)) {
        return now_s == provisional->moved_at_s + 1;
    }
    if (provisional->last_sent != queue_model_last_sent(&renamed->queue)) {
        provisional->last_sent = queue_model_last_sent(&renamed->queue);
        provisional->moved_at_s = now_s;
    }
    return now_s - provisional->moved_at_s <= MAX_IDLE_S;
}

/* The oldest model is the most likely to have only copies that will never leave. */
struct renamed_client *provisional_find_surplus(struct renamed_client *list, const struct renamed_client *growing) {
    if (growing->queue.counts->provisional < MAX_COPIES) {
        return NULL;
    }
    return list == growing ? list->provisional.next : list;
}
