/* SPDX-License-Identifier: BSD-3-Clause
 *
 * filter_change: what a subscription keeps when its filter is edited. Read outbox.h first.
 *
 * One rule holds for every edit. The alarms that wait in the plugin stay, as the broker keeps a client's queue. If the
 * new filter raises the same kind of alarm, the timers whose messages satisfy it go on (common/throttle/inherit.h). All
 * else is forgotten, so an active alarm can repeat. A value that `every` has deferred would be stale under another
 * condition, because newer messages may have failed the old one.
 *
 * The new filter *inherits* the alarms. They keep the User Property "silent" of the filter that has raised them, and the
 * new filter cannot mark them as ended (ended.h), because its condition may be another one. edits.h has the rest.
 *
 * An edit has three forms. With topic?filter or a default filter, the subscription stays, and so can its feed:
 *
 *     the new filter               the feed
 *     differs only in its times    goes on with all its state (throttle_change_times)
 *     raises alarms                goes on with a new throttle
 *     has no options with state    stays only to send its alarms. It keeps the old filter, and gets no more messages
 *     has other options            likewise, as the `predecessor` of a new feed
 *
 * In the last two cases a restart no longer has the old filter, and uses one that raises nothing
 * (scheduler_get_for_alarms).
 *
 * A member of a share group moves to the group of its new filter, the *successor*. That gets a copy of the timers, and
 * the old group keeps its own, because its other members may never follow. The alarms move when the old group ends, or
 * has nobody online. They move back in the same way, because the rollout may be given up.
 *
 * A new prefix is a second subscription, which the client may want beside the first. Only the UNSUBSCRIBE of the old
 * prefix shows that it was an edit, so timers and alarms move then. A new prefix of another kind gets only the starts and
 * ends of `resolve`: it may have no alarms at all, and yet the incidents must end.
 */
#ifndef PLUGIN_FILTER_CHANGE_H
#define PLUGIN_FILTER_CHANGE_H

#include "plugin/features/options/scheduler/scheduler.h"

/* Adapt or end the feed of an unshared subscription, whose terms have the new filter already. Returns the feed
 * that the subscription has from now on. NULL: none. */
struct feed *filter_change_carry_over(struct feed *feed) __attribute__((warn_unused_result));

/* The client of `leaving` has joined the share group of another filter as `member`. Call this before `leaving` ends. Its
 * group must have a feed. */
void filter_change_of_member(const struct subscription *leaving, struct subscription *member);

/* Move the alarms of a share group that has nobody online to its successor. `feed` can be either of the two. Call
 * this when a member has connected, disconnected or left, and before the feed ends. */
void filter_change_check_deserted(struct feed *feed);

/* Note that a subscription may replace a prefix. Call this at its SUBSCRIBE, unless the client had its delivery
 * options already. `is_new_secondary` is as in struct subscribed. */
void filter_change_subscribed(struct scheduler *scheduler, struct subscription *subscription, bool is_new_secondary);

/* Give the timers and alarms of a subscription to those that have just been added on its topic filter. Call this at its
 * UNSUBSCRIBE. */
void filter_change_unsubscribing(const struct subscription *subscription);

#endif
