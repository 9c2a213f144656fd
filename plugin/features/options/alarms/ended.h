/* SPDX-License-Identifier: BSD-3-Clause
 *
 * ended: marks the pending alarms that are known to have ended. Read outbox.h first.
 *
 * A client with door?becomes&.open=true and QoS 0 is offline when the door opens, so the alarm waits in the plugin. The
 * door closes. When the client returns, it gets the alarm, perhaps after newer messages of that topic, and would
 * believe that the door is open. So we *mark* such an alarm: it is sent with the User Property alarm_ended=true.
 *
 * Clients may ignore marked alarms, so a false mark is a lost alarm. One live message on the alarm's topic must prove
 * the end by itself (common/throttle/recovery.h). The mark is removed whenever the condition may be back without a
 * new alarm to follow. A subscription under a `read` rule gets no marks: the rule could hide the message with which the
 * condition returns, or deny an alarm for its mark. Nor has an alarm of a former filter a mark: the present filter may
 * have other keys, or none, and cannot tell when that condition is back.
 *
 * The same proof ends an alarm that is kept for a crash or after a denial (sent_alarms.h). For those, what the throttle
 * remembers of earlier messages counts too.
 */
#ifndef PLUGIN_ENDED_H
#define PLUGIN_ENDED_H

#include "plugin/core/broker/broker.h"
#include "plugin/features/options/alarms/alarm_parts.h"

#define ENDED_PROPERTY "alarm_ended"

static inline bool ended_is_marked(const struct pending *pending) {
    return pending->mark_epoch == feed_alarms(pending->feed)->mark_epoch && !pending->ticket.is_inherited;
}

/* Whether ENDED_PROPERTY must be added to a copy. `own` are the properties of its message. It is not added if the
 * message has it already, or if one more property would exceed the number that filters can read. */
bool ended_needs_property(const struct pending *pending, const mosquitto_property *own);

/* Apply what a message shows to the earlier alarms of its key: mark or unmark the pending ones, and stop repeating
 * those that have ended. Call this after throttle_take, with its `truth`, answer and ticket, for a feed with
 * alarms. */
void ended_take(struct feed *feed, struct throttle_message *message, enum sf_truth truth, enum throttle_answer answer,
                const struct throttle_ticket *ticket);

/* Record that an alarm has ended, and mark it unless a `read` rule applies to its subscription. */
void ended_mark(struct pending *alarm);

/* Remove all marks of a feed, in constant time. */
void ended_unmark_all(struct feed *feed);

#endif
