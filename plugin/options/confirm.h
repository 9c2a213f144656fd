/* SPDX-License-Identifier: BSD-3-Clause
 *
 * confirm: makes sure that what delivery options let through leaves the broker, and in order. Options hold back all
 * repeats of a message, so one loss would otherwise last for ever.
 *
 * MESSAGE_OUT confirms a copy. If it does not come at once, the copy is queued, dropped or denied, and the broker does
 * not say which (docs/broker.md, F42). Three things tell them apart:
 *
 * - The queue is in order. When a copy leaves it, those that were handed over earlier and have not left are lost. A copy
 *   for another subscription of the client shows that too (landmarks.h).
 * - A probe (deferred_send.h) shows whether access control denies a message.
 * - If a queue has moved and then stands still, it is probably empty. One copy is sent again to find out.
 */
#ifndef PLUGIN_CONFIRM_H
#define PLUGIN_CONFIRM_H

#include "plugin/options/pending.h"

struct mosquitto_evt_message;

enum { CONFIRM_REVIEW_MS = 100 };

/* ---- what the throttle has decided: each of these reads its ticket ---- */

/* READ: a message is to be delivered now. false: deny it, because it is sent later. */
bool confirm_live(struct schedule *schedule, struct subscription *subscription, struct original *original,
                  bool is_replay) __attribute__((warn_unused_result));

/* READ: a message is held back as a repeat. It stands in if the copy that it repeats is lost. */
void confirm_repeat(struct schedule *schedule, struct original *original);

/* A message is due, or its repeat is. This takes over the reference. */
void confirm_due(struct schedule *schedule, const struct throttle_ticket *ticket, struct deferred_message *message);

/* Give up the copies with a key. */
void confirm_cancel(struct schedule *schedule, uint64_t key);

/* ---- what the broker does ---- */

/* The broker gets an unsent copy now. Call map_reserve for by_identity first. */
void confirm_late(struct pending *pending, const struct subscription *receiver,
                  const struct mosquitto_evt_acl_check *check, uint64_t order);

/* The copy that was handed over last has had its chance to leave at once. */
void confirm_settle(struct outboxes *outboxes);

/* MESSAGE_IN. `order` is the highest so far. */
static inline void confirm_published(struct outboxes *outboxes, const char *topic, uint64_t order) {
    if (outboxes->to_review != NULL) {
        *landmarks_place(&outboxes->landmarks, topic) = (struct landmark){topic, order};
    }
}

/* The same at READ, for a subscription without a filter. */
static inline void confirm_plain_read(struct outboxes *outboxes, const char *topic, uint64_t order) {
    if (outboxes->to_review != NULL) {
        outboxes->landmarks.last_read = (struct landmark){topic, order};
    }
}

/* MESSAGE_OUT, before get: changes the payload. */
void confirm_left(struct outbox *outbox, struct mosquitto_evt_message *event);

/* What a probe has shown about a handed copy. */
enum probe_result { PROBE_ALLOWED, PROBE_DENIED, PROBE_CONGESTED };
void confirm_probed(struct pending *pending, enum probe_result result, uint64_t now_ms);

/* TICK: look after the queues that stand still. */
void confirm_review(struct outboxes *outboxes, uint64_t now_ms);

/* ---- what the client does ---- */

void confirm_offline(struct outbox *outbox);

/* CONNECT. The broker has sent what it could of the queue. */
void confirm_online(struct outbox *outbox, bool was_offline);

/* Copies that were denied may be allowed now. */
void confirm_reload(struct outbox *outbox);

/* Count the handed copies of a schedule (NULL: all) as lost. */
void confirm_lose_all(struct outbox *outbox, const struct schedule *schedule);

/* The session has ended. Free its outbox. */
void confirm_end(struct outbox *outbox);

#endif
