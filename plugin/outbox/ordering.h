/* SPDX-License-Identifier: BSD-3-Clause
 *
 * ordering: turns the throttle's decisions into pending copies (pending.h), and keeps the copies of a key in order. A
 * new copy replaces the older ones that it makes obsolete, and waits behind the others. Once it is handed over, no
 * older one is sent again.
 */
#ifndef PLUGIN_ORDERING_H
#define PLUGIN_ORDERING_H

#include "plugin/outbox/pending.h"

/* READ: the throttle has let a message through. Returns whether the message is
 * delivered now. If not, it is sent later, or it is a replay and older than a copy that is on its way. */
bool ordering_live(struct schedule *schedule, const struct throttle_ticket *ticket, struct subscription *subscription,
                   struct live_message *live, bool is_replay) __attribute__((warn_unused_result));

/* READ: the throttle has held a message back as a repeat. Keep it, to send it if the handed copy that it repeats is
 * lost. */
void ordering_repeat(struct schedule *schedule, const struct throttle_ticket *ticket, struct live_message *live);

/* Make an unsent copy of a deferred message that is due. If the ticket says that the message is a repeat, give it to
 * the handed copy that it repeats instead. This takes over the reference. Returns the copy. NULL: there is none. */
struct pending *ordering_due(struct schedule *schedule, const struct throttle_ticket *ticket,
                             struct deferred_message *message);

/* The same with `may_exceed_limit`, as in struct throttle_message. A message from the state file needs that. */
struct pending *ordering_add_due(struct schedule *schedule, const struct throttle_ticket *ticket,
                                 struct deferred_message *message, bool may_exceed_limit);

/* Record that the broker gets an unsent copy now, as a deferred message. Call map_reserve for by_identity first. */
void ordering_send(struct pending *pending, const struct subscription *receiver,
                   const struct mosquitto_evt_acl_check *check, uint64_t order);

/* Free the copies of a schedule with this key. */
void ordering_cancel(struct schedule *schedule, uint64_t key);

#endif
