/* SPDX-License-Identifier: BSD-3-Clause
 *
 * scheduler_changes: tells the throttles about whatever outdates their state: a new SUBSCRIBE, another user, the end of a
 * default filter, or a reload. An edit of the filter is in filter_change.h. Read scheduler.h first.
 */
#ifndef PLUGIN_SCHEDULER_CHANGES_H
#define PLUGIN_SCHEDULER_CHANGES_H

#include "plugin/features/options/scheduler/scheduler.h"

/* Forget the numbers of `mean:`, `min:`, `max:` and `spike:`, and what alarms have learnt from earlier messages. Call
 * this when another user takes over the feed, if those messages may be hidden from that user. */
void scheduler_change_user(struct feed *feed);

/* Let `every` and `changed` forget what they have delivered, as throttle_forget describes. A share group forgets
 * nothing, and `resolve` repeats its active alarms instead. Call this for each SUBSCRIBE that the plugin stores.
 * `is_repeated`: the client already had this subscription with the same delivery options. */
void scheduler_subscribed(struct scheduler *scheduler, struct subscription *subscription, bool is_repeated);

/* Make all that `every` has deferred due now. Call this before the operator's change of a default filter ends the
 * feed, or those messages would be lost. Returns true while they are on their way; call it again later. `is_ending`
 * false undoes this, if the filter stays after all. */
bool scheduler_end_every(struct subscription *subscription, bool is_ending) __attribute__((warn_unused_result));

/* Whether the end of an unshared subscription's feed could lose an alarm, or leave an incident open. */
bool scheduler_owes_alarms(const struct subscription *subscription);

/* ---- the broker's settings ---- */

/* Find out whether the broker has upgrade_outgoing_qos, which changes the QoS of copies (outbox_qos). Call this at each
 * TICK, before scheduler_tick. */
void scheduler_measure_upgrade(struct scheduler *scheduler);

/* Let `changed` forget the values that it has delivered, because a new ACL may allow what the old one denied. Also
 * measure the queue limits and upgrade_outgoing_qos again. Call this when the broker reloads its configuration,
 * with the per_topic that is in force now. */
void scheduler_reload(struct scheduler *scheduler, enum per_topic per_topic);

/* Note the fingerprint of the `read` rules. If it has changed, no pending alarm is sent with alarm_ended any more
 * (ended.h). Call this when the rules were loaded again. */
void scheduler_set_read_rules(struct scheduler *scheduler, uint32_t fingerprint);

#endif
