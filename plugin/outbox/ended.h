/* SPDX-License-Identifier: BSD-3-Clause
 *
 * ended: marks the pending alarms that are known to have ended. An alarm that waits in the plugin can arrive after
 * newer messages of its topic, so a marked one is sent with the User Property alarm_ended=true.
 *
 * Clients ignore marked alarms, so a false mark is a lost alarm. One live message on the alarm's topic must prove the
 * end. The mark is removed whenever the condition may be back without a new alarm to follow.
 *
 * A subscription under a `read` rule has no marks: the rule could hide a relapse, or deny an alarm for its mark.
 *
 * The same proof ends an alarm that is kept for a crash or after a denial (sent_alarms.h). There the throttle's
 * records count too.
 */
#ifndef PLUGIN_ENDED_H
#define PLUGIN_ENDED_H

#include "plugin/broker/broker.h"
#include "plugin/outbox/pending.h"

#define ENDED_PROPERTY "alarm_ended"

static inline bool ended_is_marked(const struct pending *pending) {
    return pending->mark_epoch == pending->schedule->mark_epoch;
}

/* Whether a copy is sent with ENDED_PROPERTY. `own` are the properties of its message. */
bool ended_needs_property(const struct pending *pending, const mosquitto_property *own);

/* Update the marks and the sent alarms of a schedule with alarms. Call this after throttle_take, with its `truth`,
 * answer and ticket. */
void ended_take(struct schedule *schedule, struct throttle_message *message, enum sf_truth truth,
                enum throttle_answer answer, const struct throttle_ticket *ticket);

/* Mark an alarm, unless a `read` rule applies to its subscription. */
void ended_mark(struct pending *alarm);

/* Remove all marks of a schedule, in constant time. */
void ended_unmark_all(struct schedule *schedule);

#endif
