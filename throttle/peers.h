/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The fast path of `every` for many subscribers of one topic: throttle_replace.
 *
 * Nearly every message only replaces a deferred message. Looking that up takes four cache misses: the subscription, its
 * throttle, its table and its record. But a host offers messages to its subscribers in the same order each time. The
 * deferred messages of one topic are therefore linked in that order, and are called *peers*:
 *
 *     topic a    [for c1] <-> [for c2] <-> [for c5]
 *     topic b    [for c1] <-> [for c3]
 *
 * throttle_take looks up the first peer, and throttle_replace follows the links. A link only predicts the next
 * subscriber. If it is wrong, the host falls back to throttle_take, which corrects the link. */
#ifndef THROTTLE_PEERS_H
#define THROTTLE_PEERS_H

#include "throttle/deferral.h"
#include "throttle/throttle.h"

/* Stored in deferral.words, which is unused because throttles with peers compare no values. */
struct peer {
    struct deferral *next;
    const void *subscriber; /* NULL: only throttle_take may replace the message */
    const struct sf_filter *filter;
    struct deferral *prev;
};

static inline struct peer *peer_of(struct deferral *deferral) {
    return (struct peer *)deferral->words;
}

/* Link `deferral` as the next peer, after throttle_take has stored `message` in it. It must be the only deferred
 * message of its record. */
void peers_add(struct throttle_peers *peers, struct deferral *deferral,
               const struct throttle_message *message, const void *subscriber,
               const struct sf_filter *filter);

/* Call this before `deferral` is freed. */
void peers_remove(struct throttle_peers *peers, struct deferral *deferral);

#endif
