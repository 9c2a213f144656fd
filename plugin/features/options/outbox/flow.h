/* SPDX-License-Identifier: BSD-3-Clause
 *
 * flow: how many deferred messages we let into one client's queue, and when to retry (retry.h). Read outbox.h first.
 *
 * Thousands of deferred messages can be due at once. If we published them all, the broker would drop those beyond
 * max_queued_messages, and the client's other messages with them. So only a *window* of them may be in the queue at a
 * time. It begins at 1, and adapts to the client.
 *
 * A *review* is retry.c's regular look at a client with handed copies. This module knows no broker and no clock, and
 * only it writes the struct.
 */
#ifndef PLUGIN_FLOW_H
#define PLUGIN_FLOW_H

#include <stdbool.h>
#include <stdint.h>

struct flow {
    uint32_t n_departures;      /* QoS 1 and 2 messages that have left the queue */
    uint32_t n_departures_seen; /* n_departures at the last review */
    uint64_t quiet_since_ms;    /* when a review last saw a departure, or the last allowed probe or retry */
    uint64_t examined_ms;       /* when the copies in a quiet queue were last looked at */
    uint32_t n_doublings;       /* of the time after which a copy is sent again */
    uint32_t window;            /* how many copies may be PENDING_HANDED_IN_WINDOW */
    bool is_congested;          /* a probe could not be sent: send nothing until the next review */
};

#define FLOW_INIT ((struct flow){.window = 1})

/* Whether another copy may be sent, if `n_in_window` are in the queue. */
static inline bool flow_has_room(const struct flow *flow, uint32_t n_in_window) {
    return !flow->is_congested && n_in_window < flow->window;
}

/* Count a message with QoS 1 or 2 that has left the queue, whichever subscription it was for. */
static inline void flow_departed(struct flow *flow) {
    flow->n_departures++;
}

/* Set the window to half the number of messages that have left since a copy was handed over, but to 1 at least and 100
 * at most. Call this when a copy in the window has left. */
void flow_resize(struct flow *flow, uint32_t departures_at_handover);

/* Reset the time between retries. Call this when the client keeps up, or has reconnected. */
void flow_reset_backoff(struct flow *flow);

/* Begin the time until the next retry anew. Call this when a probe has shown that access control allows a copy. */
void flow_probe_allowed(struct flow *flow, uint64_t now_ms);

void flow_set_congested(struct flow *flow, bool is_congested);

enum flow_state {
    FLOW_WAIT,    /* it is too early for a retry */
    FLOW_QUIET,   /* the queue stands still: retry if messages have left since the copy's handover */
    FLOW_STALLED, /* the queue has stood still for very long: retry in any case */
};

/* Tell whether it is time for a retry, and end a congestion. Call this at each review. */
enum flow_state flow_review(struct flow *flow, uint64_t now_ms) __attribute__((warn_unused_result));

/* Let exactly one more copy into the queue. Call this after a retry. If that has given up a copy or will send one again
 * (`has_tried`), wait twice as long for the next retry: from 2 seconds up to 64. */
void flow_retried(struct flow *flow, uint64_t now_ms, uint32_t n_in_window, bool has_tried);

#endif
