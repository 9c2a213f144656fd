/* SPDX-License-Identifier: BSD-3-Clause
 *
 * group_merge: takes the state of delivery options along when a member changes its share group. Read outbox.h first.
 *
 * Behind one shared subscription, we keep separate share groups for members that differ in their filter, or in what the
 * rules let them read. So a member moves when the rules change, or when it reconnects as another user. If its new group
 * began empty, deferred messages would be lost, and a dead sensor would never raise its alarm. So the new group gets
 * the old one's keys, and the copies that it still owes (pending.h). The last member takes the whole feed along,
 * unless the new group has one already.
 */
#ifndef PLUGIN_GROUP_MERGE_H
#define PLUGIN_GROUP_MERGE_H

#include "plugin/core/upcalls.h"
#include "plugin/features/options/outbox/feed.h"

/* Carry a group's state across the move of a member. Before the move, group_merge_leave returns the old group's
 * feed, or NULL. Afterwards, pass that to group_merge_join with the member's group. Do so even if the move has
 * failed, because a last member has taken the feed out of its group. */
struct feed *group_merge_leave(const struct subscription *member);
void group_merge_join(struct feed *feed, struct section *group, enum move_cause cause);

/* ---- for group_split.c ---- */

/* Note that `group` may get watchdogs of `feed` in group_split_finish. false: out of memory. */
bool feed_add_heir(struct feed *feed, struct section *group) __attribute__((warn_unused_result));

/* Copy a watchdog to a group with the same filter. At max_topics, some new group, the *donor*, forgets a key without a
 * watchdog to make room. The search for it begins at *donor in sections->all, and leaves *donor where the next call
 * can go on. The log names what the limits have cost. false: a limit is reached, or out of memory. */
bool group_merge_watchdog(const struct feed *from, uint64_t key, struct section *group, const struct section **donor)
    __attribute__((warn_unused_result));

#endif
