/* SPDX-License-Identifier: BSD-3-Clause
 *
 * confirm: finds out whether a handed copy has left the broker or is lost. Delivery options hold back all repeats of a
 * message, so one loss would otherwise last for ever.
 *
 * MESSAGE_OUT confirms a copy. If it does not come at once, the copy is queued, dropped or denied, and the broker does
 * not say which (docs/broker.md, F42). These facts tell them apart:
 *
 * - A probe (deferred_send.h) shows whether access control denies the message.
 * - Only a full queue drops a copy. Some brokers say that a copy has found room (F79). Otherwise
 *   the backlog (backlog.h) shows whether the queue could be full.
 * - The queue is in order. When a message leaves it, the copies that were handed over earlier are lost (landmarks.h).
 * - When a client returns, the broker lists its queue (F13). The copies that it does not name are lost.
 *
 * One case stays in *doubt*: the queue may have been full, and now stands still. One copy is sent again to find out.
 */
#ifndef PLUGIN_CONFIRM_H
#define PLUGIN_CONFIRM_H

#include "plugin/options/pending.h"

struct mosquitto_evt_message;

enum { CONFIRM_REVIEW_MS = 100 };

/* ---- copies ---- */

/* The broker gets an unsent copy now. `receiver` has an outbox. Call map_reserve for by_identity first. */
void confirm_hand_over(struct pending *pending, enum pending_state state, const struct subscription *receiver,
                       const struct mosquitto_evt_acl_check *check, uint64_t order);

/* After a restart: the broker may have saved this unsent alarm in its queue. The client's return will show it. */
void confirm_restored(struct pending *alarm);

/* The copy that was handed over last has had its chance to leave at once. */
void confirm_settle(struct outboxes *outboxes);

/* Probe a handed copy that has a message. */
void confirm_inquire(struct pending *pending);

/* What a probe has shown about a handed copy. */
enum probe_result { PROBE_ALLOWED, PROBE_DENIED, PROBE_CONGESTED };
void confirm_probed(struct pending *pending, enum probe_result result, uint64_t now_ms);

/* Access control may have denied a handed copy, and a probe cannot show that any more. */
void confirm_doubt(struct pending *pending);

/* Whether a handed copy was in the queue of an offline client, where its Message Expiry may have passed. */
bool confirm_may_have_expired(const struct pending *pending);

/* A handed copy is lost: send it again if it is owed, otherwise give it up. */
void confirm_lose(struct pending *pending);

/* The same for the handed copies of a schedule. */
void confirm_lose_all(struct outbox *outbox, const struct schedule *schedule);

/* Free a copy, and send those that have waited for it. confirm_give_up also lets the device's next report through. */
void confirm_finish(struct pending *pending);
void confirm_give_up(struct pending *pending);

/* ---- the broker's queue ---- */

/* MESSAGE_IN. `order` is the highest so far. */
static inline void confirm_published(struct outboxes *outboxes, const char *topic, uint64_t order) {
    if (outboxes->to_review != NULL) {
        *landmarks_place(&outboxes->landmarks, topic) = (struct landmark){topic, order};
    }
}

/* READ has allowed a message for this client, for any of its subscriptions. */
void confirm_allowed(struct outbox *outbox, const struct mosquitto_evt_acl_check *check,
                     const struct backlog_entry *entry);

/* The broker has added a copy to the queue of a persistent session. */
void confirm_queued(struct outboxes *outboxes, const char *client_id, uint8_t qos);

/* MESSAGE_OUT, before get: changes the payload. */
void confirm_left(struct outbox *outbox, const struct mosquitto_evt_message *event);

/* TICK: look after the queues that stand still. */
void confirm_review(struct outboxes *outboxes, uint64_t now_ms);

/* ---- the client ---- */

/* An online client has got its first subscription with delivery options. */
void confirm_begin(struct outbox *outbox);

void confirm_offline(struct outbox *outbox);

/* A new connection takes the session over. The broker lists the queue next, and sends what it can. CONNECT comes last. */
void confirm_returning(struct outbox *outbox);
void confirm_online(struct outbox *outbox);

/* The broker's settings may have changed, such as access control. */
void confirm_reload(struct outbox *outbox);

/* The session has ended, or has no filters any more. Free its outbox. */
void confirm_end(struct outbox *outbox);

#endif
