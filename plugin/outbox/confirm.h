/* SPDX-License-Identifier: BSD-3-Clause
 *
 * confirm: settles a handed copy, which either leaves the broker or is lost. Delivery options hold back all repeats of
 * a message, so one loss would otherwise last for ever.
 *
 * MESSAGE_OUT confirms a copy. If it does not come at once, the copy is queued, dropped or denied, and the broker does
 * not say which (docs/internals/broker.md, F42). These facts tell them apart:
 *
 * - A probe (deferred_send.h) shows whether access control denies the message.
 * - Only a full queue drops a copy. Brokers without `persistence true` report the copies that they queue for a
 *   persistent session (F79). Otherwise the estimate (queue_estimate.h) shows whether the queue could be full.
 * - The queue is in order. When a message leaves it, the copies that were handed over earlier are lost (landmarks.h).
 * - When a client returns, the broker lists its queue (F13). The copies that it does not name are lost.
 *
 * traffic.h reads these facts from the broker's events. One case stays in *doubt*: the queue may have been full, and
 * now stands still. retry.h then sends a copy again.
 */
#ifndef PLUGIN_CONFIRM_H
#define PLUGIN_CONFIRM_H

#include "plugin/outbox/pending.h"

/* ---- copies ---- */

/* Record that the broker gets an unsent copy now. `receiver` must have an outbox. Call map_reserve for by_identity
 * first. */
void confirm_hand_over(struct pending *pending, enum pending_state state, const struct subscription *receiver,
                       const struct mosquitto_evt_acl_check *check, uint64_t order);

/* After a restart: treat an unsent alarm as handed, because the broker's saved queue may have it. The broker lists that
 * queue when the client returns. If `was_handed` is false, the alarm matches nothing in the queue. */
void confirm_restored(struct pending *alarm);

/* Find the newest handed copy of a message. `address` is that of its topic in the broker, or NULL to find a restored
 * alarm. NULL: there is none. */
struct pending *confirm_find_handed(const struct outbox *outbox, const char *address, const char *topic,
                                    const void *payload, uint32_t payload_bytes);

/* A hash by which MESSAGE_OUT recognizes a copy. READ and MESSAGE_OUT have the same address for the topic (F42). The
 * broker reuses addresses, so the topic and both ends of the payload count too. */
uintptr_t confirm_identify(const struct outboxes *outboxes, const char *address, const char *topic,
                           struct sf_text payload);

/* Call this when outboxes->last has had its chance to leave at once. If that copy is still pending, it is probed. One
 * without a message is given up instead, unless it may be queued and there is memory to keep track of it. */
void confirm_settle(struct outboxes *outboxes);

/* Schedule a probe (deferred_send.h) for a handed copy. The copy must have a message. */
void confirm_inquire(struct pending *pending);

/* Act on the result of a probe for a handed copy. PROBE_CONGESTED: the probe could not be sent. */
enum probe_result { PROBE_ALLOWED, PROBE_DENIED, PROBE_CONGESTED };
void confirm_probed(struct pending *pending, enum probe_result result, uint64_t now_ms);

/* Put a handed copy in doubt: access control may have denied it, and a probe cannot show that any more. The copy is
 * sent again soon if it does not leave. */
void confirm_doubt(struct pending *pending);

/* Whether a handed copy was in the queue of an offline client, where its Message Expiry may have passed. */
bool confirm_may_have_expired(const struct pending *pending);

/* A handed copy is lost: send it again if it is owed, otherwise give it up. */
void confirm_lose(struct pending *pending);

/* Call confirm_lose for each copy of `schedule` that was handed over for this outbox. */
void confirm_lose_all(struct outbox *outbox, const struct schedule *schedule);

/* Free a copy, and let the copies behind it be sent. confirm_give_up also tells the throttle that the copy is lost, so
 * that the device's next report is delivered. */
void confirm_finish(struct pending *pending);
void confirm_give_up(struct pending *pending);

/* ---- what the broker shows of its queue ---- */

/* A handed copy has found room in the queue. */
void confirm_queued(struct pending *pending);

/* The estimate of the queue was too low, so any handed copy may have met a full queue. */
void confirm_distrust_estimate(struct outbox *outbox);

/* The broker is about to list the queue. Each handed copy is PENDING_UNLISTED until confirm_listed is called for it. */
void confirm_expect_listing(struct outbox *outbox);
void confirm_listed(struct pending *pending);

/* ---- the client ---- */

void confirm_offline(struct outbox *outbox);

/* The broker has reloaded its settings, so a probe cannot show any more what access control said before. If the client
 * is online, put the copies that await their first probe in doubt. */
void confirm_reload(struct outbox *outbox);

/* Settle all handed copies, and free the outbox. `keeps_queue`: the copies in the broker's queue will still arrive. */
void confirm_end(struct outbox *outbox, bool keeps_queue);

#endif
