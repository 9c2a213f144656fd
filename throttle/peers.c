/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/peers.h"

/* ---- links ------------------------------------------------------------------------------------------------------- */

/* Either may be NULL. */
static void join(struct waiting *first, struct waiting *second) {
    if (first != NULL) {
        peer_of(first)->next = second;
    }
    if (second != NULL) {
        peer_of(second)->prev = first;
    }
}

static bool waits_for(const struct throttle_peers *peers, const struct sf_filter *filter) {
    for (size_t i = 0; i < peers->n_filters; i++) {
        if (peers->filters[i] == filter) {
            return true;
        }
    }
    return false;
}

void peers_add(struct throttle_peers *peers, struct waiting *waiting,
               const struct throttle_message *message, const void *subscriber,
               const struct sf_filter *filter) {
    struct peer *peer = peer_of(waiting);
    if (peers->number != message->number) {
        peers->number = message->number;
        peers->n_filters = 0;
    } else if (peers->last != NULL && peers->last != waiting && peers->last != peer->prev) {
        join(peer->prev, NULL);
        join(NULL, peer_of(peers->last)->next);
        join(peers->last, waiting);
    }
    if (peers->n_filters < THROTTLE_PEER_FILTERS && !waits_for(peers, filter)) {
        peers->filters[peers->n_filters++] = filter;
    }
    peer->subscriber = subscriber;
    peer->filter = filter;
    peers->last = waiting;
}

void peers_remove(struct throttle_peers *peers, struct waiting *waiting) {
    const struct peer *peer = peer_of(waiting);
    join(peer->prev, peer->next);
    if (peers->last == waiting) {
        peers->last = NULL;
    }
}

/* ---- replacing --------------------------------------------------------------------------------------------------- */

/* Whether `message` can replace `waiting` by changing only `copy` and `order`. is_qos0 is ignored: it matters only to
 * throttles that compare values. Most payloads vary a little in size, so the new one may be slightly smaller. The old
 * size then stays charged, because updating the budgets would take two more cache misses. */
static bool is_alike(const struct waiting *waiting, const struct throttle_message *message) {
    return waiting->is_retained == message->is_retained && message->copy_bytes <= waiting->bytes &&
           waiting->bytes - message->copy_bytes <= waiting->bytes / 8;
}

bool throttle_replace(struct throttle_host *host, const struct throttle_message *message,
                      const void *subscriber) {
    struct throttle_peers *peers = &host->peers;
    bool has_begun = peers->number == message->number && peers->last != NULL;
    struct waiting *waiting = has_begun ? peer_of(peers->last)->next : NULL;
    if (waiting == NULL) {
        return false;
    }
    const struct peer *peer = peer_of(waiting);
    if (peer->subscriber != subscriber || !waits_for(peers, peer->filter) ||
        waiting->order <= peers->forgotten || !is_alike(waiting, message)) {
        return false;
    }
    if (peer->next != NULL) { /* load it while the host moves on to its next subscriber */
        __builtin_prefetch(&peer->next->copy);
        __builtin_prefetch(&peer_of(peer->next)->filter);
    }
    void *copy = host->copy(message->own);
    if (copy == NULL) {
        return false;
    }
    host->free(waiting->copy);
    waiting->copy = copy;
    waiting->order = ++host->n_held;
    peers->last = waiting;
    return true;
}
