/* SPDX-License-Identifier: BSD-3-Clause
 *
 * answer_cache: what filters and guards have found in one message. Each entry has the message's number (tracker.h), so
 * it is stale for the next one.
 */
#ifndef PLUGIN_ANSWER_CACHE_H
#define PLUGIN_ANSWER_CACHE_H

#include "filter/host.h"

/* The value of one field of a message, as guards compare it (host.h). It is read once for each message. */
struct message_key {
    uint64_t message;      /* the number of the message that `key` was read from */
    uint64_t falsifies;    /* equals `message` if a filter is false when its guard excludes `key`; otherwise 0 */
    uint8_t unknown_cause; /* why such a filter is unknown instead (watch.h); 0: it is not */
    struct sf_key key;
};

/* Empty when zeroed. */
struct answer_cache {
    uint64_t *answers; /* by filter id: number of the message << ANSWER_BITS | its answer (delivery.c) */
    size_t n_answers;
    struct message_key *keys; /* by key id */
    size_t n_keys;
};

/* Make room for the answers and keys of a new reference to `filter`, and return it. Call this before a subscription uses
 * it. NULL: out of memory, and the reference is released. */
struct sf_filter *answer_cache_admit(struct answer_cache *cache, const struct sf_schema *schema,
                                     struct sf_filter *filter) __attribute__((warn_unused_result));

void answer_cache_deinit(struct answer_cache *cache);

#endif
