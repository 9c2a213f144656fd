/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The fast path of `every` for many subscribers of one topic: throttle_replace.
 *
 * Nearly every message only replaces the one that waits. Finding that one takes a cache miss each for the subscription,
 * its throttle, its table and its record. But a host offers messages to its subscribers in the same order each time. So
 * the messages that wait on one topic are linked in that order, and are each other's *peers*:
 *
 *     topic a    [for c1] <-> [for c2] <-> [for c5]
 *     topic b    [for c1] <-> [for c3]
 *
 * throttle_take finds the first, and each leads to the next. A link is only a guess about who comes next. If it is wrong,
 * throttle_take does the work and corrects it. */
#ifndef THROTTLE_PEERS_H
#define THROTTLE_PEERS_H

#include "throttle/throttle.h"
#include "throttle/waiting.h"

/* Takes the place of waiting.words: throttles with peers compare no values. */
struct peer {
    struct waiting *next;
    const void *subscriber; /* NULL: only throttle_take may replace it */
    const struct sf_filter *filter;
    struct waiting *prev;
};

static inline struct peer *peer_of(struct waiting *waiting) {
    return (struct peer *)waiting->words;
}

/* throttle_take has put `message` into `waiting`, the only one of its record. Make it the next peer. */
void peers_add(struct throttle_peers *peers, struct waiting *waiting,
               const struct throttle_message *message, const void *subscriber,
               const struct sf_filter *filter);

/* Call this before `waiting` is freed. */
void peers_remove(struct throttle_peers *peers, struct waiting *waiting);

#endif
