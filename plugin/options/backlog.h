/* SPDX-License-Identifier: BSD-3-Clause
 *
 * backlog: an upper bound for the size of a client's queue in the broker. It counts the messages that READ has allowed,
 * minus those that have left. The broker drops a copy only if the queue is full, so a copy behind a small backlog is
 * certainly queued, unless access control has denied it.
 *
 * Denied, dropped and expired messages never leave, and make the bound too high. The queue is in order, so the bound is
 * exact again when the newest message leaves.
 */
#ifndef PLUGIN_BACKLOG_H
#define PLUGIN_BACKLOG_H

#include "plugin/broker/queue_limit.h"
#include "plugin/options/landmarks.h"

#define BACKLOG_NO_BOUND ((struct queue_size){UINT64_MAX, UINT64_MAX})

enum backlog_state {
    BACKLOG_UNKNOWN, /* the broker has restored the queue, or it was filled before the counting began */
    BACKLOG_ASSUMED, /* the client has just subscribed, so its queue was probably empty. The first departure shows it */
    BACKLOG_KNOWN,
};

struct backlog {
    enum backlog_state state;
    struct queue_size size;
    const char *last_added;         /* its topic, only compared; NULL: it has left */
    struct landmark newest;         /* the newest message that is in the queue only once; topic NULL: none */
    uint64_t newest_at;             /* backlog_entry.event of that message */
    struct queue_size after_newest; /* the part of `size` behind that message */
};

/* A message that READ has allowed. */
struct backlog_entry {
    struct landmark landmark;
    uint32_t bytes;
    uint64_t event; /* subscriptions.changes: equal for all copies of a message */
    bool is_old;    /* a replayed retained message, or one that the broker lists at a reconnect */
};

/* Begin to count with an empty queue. */
static inline void backlog_reset(struct backlog *backlog, enum backlog_state state) {
    *backlog = (struct backlog){.state = state};
}

static inline struct queue_size backlog_bound(const struct backlog *backlog) {
    return backlog->state == BACKLOG_UNKNOWN ? BACKLOG_NO_BOUND : backlog->size;
}

void backlog_add(struct backlog *backlog, const struct backlog_entry *entry);

/* MESSAGE_OUT with QoS 1 or 2. false: the queue was not empty as assumed, so earlier bounds were wrong. */
bool backlog_remove(struct backlog *backlog, const char *topic, uint32_t bytes) __attribute__((warn_unused_result));

/* MESSAGE_OUT with QoS 0. The message may have been counted, but has bypassed the queue. */
void backlog_bypass(struct backlog *backlog, const char *topic, uint32_t bytes);

#endif
