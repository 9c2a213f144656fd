/* SPDX-License-Identifier: BSD-3-Clause
 *
 * flow: how many deferred messages a client's queue may hold, and when to retry (retry.h). It knows no broker and no
 * clock. Only this module writes the struct.
 */
#ifndef PLUGIN_FLOW_H
#define PLUGIN_FLOW_H

#include <stdbool.h>
#include <stdint.h>

struct flow {
    uint32_t n_departures;      /* QoS 1 and 2 messages that have left the queue */
    uint32_t n_departures_seen; /* n_departures at the last review */
    uint64_t quiet_since_ms;    /* the last departure that a review has seen, allowed probe or retry */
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

/* A message with QoS 1 or 2 has left the queue. */
static inline void flow_departed(struct flow *flow) {
    flow->n_departures++;
}

/* A copy in the window has left. The new window is half the number of messages that left while it was queued. */
void flow_resize(struct flow *flow, uint32_t departures_at_handover);

/* The client keeps up, or has reconnected: reset the time between retries. */
void flow_reset_backoff(struct flow *flow);

/* Access control allows a copy that has not left. The time until its retry starts now. */
void flow_probe_allowed(struct flow *flow, uint64_t now_ms);

void flow_set_congested(struct flow *flow, bool is_congested);

enum flow_state {
    FLOW_WAIT,    /* it is too early for a retry */
    FLOW_QUIET,   /* the queue stands still: retry if messages have left since the copy's handover */
    FLOW_STALLED, /* the queue has stood still for very long: retry in any case */
};

/* Call this regularly while copies are queued. It also ends a congestion. */
enum flow_state flow_review(struct flow *flow, uint64_t now_ms) __attribute__((warn_unused_result));

/* After a retry: make room for one more copy. If a copy was given up or is sent again (`has_tried`), wait twice as long
 * for the next retry. */
void flow_retried(struct flow *flow, uint64_t now_ms, uint32_t n_in_window, bool has_tried);

#endif
