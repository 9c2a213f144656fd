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
    uint64_t last_number;
    struct deletion sets[N_SETS][SET_SIZE]; /* in each, the newest comes first */
};

/* The entry with this id, or else the oldest one of its set. */
static struct deletion *find(struct deletions *cache, uint64_t id) {
    struct deletion *entry = cache->sets[id % N_SETS];
    for (size_t i = 1; i < SET_SIZE && entry->id != id; i++) {
        entry++;
    }
    return entry;
}

/* When the options let the next equal message through. */
static uint64_t end_of_repeats(const struct throttle *throttle, uint64_t now_ms) {
    const uint64_t refresh_ms = (uint64_t)throttle->delivery->refresh_s * MS_PER_S;
    const uint64_t pause_ms =
        refresh_ms > interval_ms(throttle) ? refresh_ms : interval_ms(throttle);
    return throttle->delivery->has_changed && refresh_ms == 0 ? THROTTLE_NEVER : now_ms + pause_ms;
}

bool deletions_take(struct throttle *throttle, const struct throttle_message *message, uint64_t key,
                    uint64_t now_ms) {
    struct throttle_host *host = throttle->records.host;
    /* Each deletion counts as new if it may differ in a User Property, is for another topic of a Sparkplug device, or
     * follows a message of the subscriber itself. With per:, the host cannot replace a lost deletion by its repeat. */
    if (throttle->delivery->reads_beside_payload || message->topic_hash == 0 ||
        message->is_no_local || throttle->records.has_topics) {
        return true;
    }
    if (host->deletions == NULL && (host->deletions = calloc(1, sizeof *host->deletions)) == NULL) {
        return true;
    }
    if (throttle->deletions_number == 0) {
        throttle->deletions_number = ++host->deletions->last_number;
    }
    const uint64_t id = key + throttle->deletions_number;
    struct deletion *set = host->deletions->sets[id % N_SETS];
    const struct deletion *old = find(host->deletions, id);
    if (old->id == id && now_ms < old->until_ms) {
        return false;
    }
    memmove(set + 1, set, (size_t)(old - set) * sizeof *set);
    set[0] = (struct deletion){id, end_of_repeats(throttle, now_ms)};
    return true;
}

void deletions_forget(struct throttle *throttle, uint64_t key) {
    const uint64_t id = key + throttle->deletions_number;
    struct deletion *entry =
        throttle->deletions_number == 0 ? NULL : find(throttle->records.host->deletions, id);
    if (entry != NULL && entry->id == id) {
        entry->until_ms = 0;
    }
}
