/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/deletions.h"

#include <stdlib.h>
#include <string.h>

enum { N_SETS = 8192, SET_SIZE = 8 }; /* 1 MB */

struct deletion {
    uint64_t id;       /* the key, which is a hash, plus throttle.deletions_number */
    uint64_t until_ms; /* another deletion is a repeat before this time */
};

struct deletions {
    size_t n_throttles; /* that have a number */
    uint64_t last_number;
    struct deletion sets[N_SETS][SET_SIZE]; /* in each, the newest comes first */
};

/* The entry of a key. If there is none and `adds`, a new one replaces the oldest of its set. Otherwise NULL. */
static struct deletion *find(struct throttle *throttle, uint64_t key, bool adds) {
    const uint64_t id = key + throttle->deletions_number;
    struct deletion *set = throttle->records.host->deletions->sets[id % N_SETS];
    for (size_t i = 0; i < SET_SIZE; i++) {
        if (set[i].id == id) {
            return &set[i];
        }
    }
    if (!adds) {
        return NULL;
    }
    memmove(set + 1, set, (SET_SIZE - 1) * sizeof *set);
    *set = (struct deletion){.id = id};
    return set;
}

/* Give the throttle a number, if it has none. False: out of memory. */
static bool join(struct throttle *throttle) {
    struct throttle_host *host = throttle->records.host;
    if (host->deletions == NULL) {
        host->deletions = calloc(1, sizeof *host->deletions);
    }
    if (host->deletions != NULL && throttle->deletions_number == 0) {
        throttle->deletions_number = ++host->deletions->last_number;
        host->deletions->n_throttles++;
    }
    return host->deletions != NULL;
}

/* When the options let the next equal message through. */
static uint64_t end_of_repeats(const struct throttle *throttle, uint64_t now_ms) {
    const uint64_t refresh_ms = (uint64_t)throttle->delivery->refresh_s * MS_PER_S;
    if (throttle->delivery->has_changed && refresh_ms == 0) {
        return THROTTLE_NEVER;
    }
    return now_ms + (refresh_ms > interval_ms(throttle) ? refresh_ms : interval_ms(throttle));
}

bool deletions_take(struct throttle *throttle, const struct throttle_message *message, uint64_t key,
                    uint64_t now_ms) {
    /* Each deletion counts as new if it may differ in a User Property, is for another topic of a Sparkplug device, or
     * follows a message of the subscriber itself. With per:, the host cannot replace a lost deletion by its repeat. */
    if (throttle->delivery->reads_beside_payload || message->topic_hash == 0 ||
        message->is_no_local || throttle->records.has_topics || !join(throttle)) {
        return true;
    }
    struct deletion *last = find(throttle, key, true);
    if (now_ms < last->until_ms) {
        return false;
    }
    last->until_ms = end_of_repeats(throttle, now_ms);
    return true;
}

void deletions_forget(struct throttle *throttle, uint64_t key) {
    struct deletion *last = throttle->deletions_number == 0 ? NULL : find(throttle, key, false);
    if (last != NULL) {
        last->until_ms = 0;
    }
}

void deletions_forget_all(struct throttle *throttle) {
    struct throttle_host *host = throttle->records.host;
    if (throttle->deletions_number != 0 && --host->deletions->n_throttles == 0) {
        free(host->deletions);
        host->deletions = NULL;
    }
    throttle->deletions_number = 0;
}
