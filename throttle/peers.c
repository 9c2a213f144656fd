/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/peers.h"

/* ---- links ------------------------------------------------------------------------------------------------------- */

/* Link two peers in this order. Either may be NULL. */
static void join(struct deferral *first, struct deferral *second) {
    if (first != NULL) {
        peer_of(first)->next = second;
    }
    if (second != NULL) {
        peer_of(second)->prev = first;
    }
}

static bool has_deferral_for(const struct throttle_peers *peers, const struct sf_filter *filter) {
    for (size_t i = 0; i < peers->n_filters; i++) {
        if (peers->filters[i] == filter) {
            return true;
        }
    }
    return false;
}

void peers_add(struct throttle_peers *peers, struct deferral *deferral,
               const struct throttle_message *message, const void *subscriber,
               const struct sf_filter *filter) {
    struct peer *peer = peer_of(deferral);
    if (peers->number != message->number) {
        peers->number = message->number;
        peers->n_filters = 0;
    } else if (peers->last != NULL && peers->last != deferral && peers->last != peer->prev) {
        join(peer->prev, NULL);
        join(NULL, peer_of(peers->last)->next);
        join(peers->last, deferral);
    }
    if (peers->n_filters < THROTTLE_PEER_FILTERS && !has_deferral_for(peers, filter)) {
        peers->filters[peers->n_filters++] = filter;
    }
    peer->subscriber = subscriber;
    peer->filter = filter;
    peers->last = deferral;
}

void peers_remove(struct throttle_peers *peers, struct deferral *deferral) {
    const struct peer *peer = peer_of(deferral);
    join(peer->prev, peer->next);
    if (peers->last == deferral) {
        peers->last = NULL;
    }
}

/* ---- replacing --------------------------------------------------------------------------------------------------- */

/* Whether `message` can replace `deferral` by changing only its message and `order`. is_losable is ignored: it matters only to
 * throttles that compare values. Most payloads vary a little in size, so the new one may be slightly smaller. The old
 * size then stays charged, because updating the budgets would take two more cache misses. */
static bool is_alike(const struct deferral *deferral, const struct throttle_message *message) {
    return deferral->is_retained == message->is_retained &&
           message->deferred_bytes <= deferral->bytes &&
           deferral->bytes - message->deferred_bytes <= deferral->bytes / 8;
}

void **throttle_replace(struct throttle_host *host, const struct throttle_message *message,
                        const void *subscriber) {
    struct throttle_peers *peers = &host->peers;
    bool has_begun = peers->number == message->number && peers->last != NULL;
    struct deferral *deferral = has_begun ? peer_of(peers->last)->next : NULL;
    if (deferral == NULL) {
        return NULL;
    }
    const struct peer *peer = peer_of(deferral);
    if (peer->subscriber != subscriber || !has_deferral_for(peers, peer->filter) ||
        deferral->order <= peers->forgotten || !is_alike(deferral, message)) {
        return NULL;
    }
    if (peer->next != NULL) { /* prefetch the next peer while the host moves on to its subscriber */
        __builtin_prefetch(&peer->next->message);
        __builtin_prefetch(&peer_of(peer->next)->filter);
    }
    deferral->order = ++host->last_order;
    peers->last = deferral;
    return &deferral->message;
}
