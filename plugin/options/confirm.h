/* SPDX-License-Identifier: BSD-3-Clause
 *
 * confirm: settles a handed copy, which either leaves the broker or is lost. Delivery options hold back all repeats of a
 * message, so one loss would otherwise last for ever.
 *
 * MESSAGE_OUT confirms a copy. If it does not come at once, the copy is queued, dropped or denied, and the broker does
 * not say which (docs/broker.md, F42). These facts tell them apart:
 *
 * - A probe (deferred_send.h) shows whether access control denies the message.
 * - Only a full queue drops a copy. Some brokers say that a copy has found room (F79). Otherwise
 *   the estimate (queue_estimate.h) shows whether the queue could be full.
 * - The queue is in order. When a message leaves it, the copies that were handed over earlier are lost (landmarks.h).
 * - When a client returns, the broker lists its queue (F13). The copies that it does not name are lost.
 *
 * traffic.h reads these facts from the broker's events. One case stays in *doubt*: the queue may have been full, and now stands
 * still. retry.h then sends a copy again.
 */
#ifndef PLUGIN_CONFIRM_H
#define PLUGIN_CONFIRM_H

#include "plugin/options/pending.h"

/* ---- copies ---- */

/* The broker gets an unsent copy now. `receiver` has an outbox. Call map_reserve for by_identity first. */
void confirm_hand_over(struct pending *pending, enum pending_state state, const struct subscription *receiver,
                       const struct mosquitto_evt_acl_check *check, uint64_t order);

/* After a restart: the broker may have saved this unsent alarm in its queue. The client's return will show it. */
void confirm_restored(struct pending *alarm);

/* The copy of a message that was handed over last. `address` is that of its topic in the broker, or NULL to find a restored
 * alarm. NULL: there is none. */
struct pending *confirm_find_handed(const struct outbox *outbox, const char *address, const char *topic,
                                    const void *payload, uint32_t payload_bytes);

/* The copy that was handed over last has had its chance to leave at once. */
void confirm_settle(struct outboxes *outboxes);

/* Probe a handed copy that has a message. */
void confirm_inquire(struct pending *pending);

/* What a probe has shown about a handed copy. */
enum probe_result { PROBE_ALLOWED, PROBE_DENIED, PROBE_CONGESTED };
void confirm_probed(struct pending *pending, enum probe_result result, uint64_t now_ms);

/* Access control may have denied a handed copy, and a probe cannot show that any more. It is sent again soon if it does
 * not leave. */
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

/* ---- the client ---- */

void confirm_offline(struct outbox *outbox);

/* The broker's settings may have changed, such as access control. */
void confirm_reload(struct outbox *outbox);

/* The session has ended, or has no filters any more. Free its outbox. */
void confirm_end(struct outbox *outbox);

#endif
