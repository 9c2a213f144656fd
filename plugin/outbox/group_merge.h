/* SPDX-License-Identifier: BSD-3-Clause
 *
 * group_merge: when a member moves to another share group, that group gets the state of the old one: its keys, and the
 * copies that it still owes. The last member takes the schedule along, unless the new group has one already.
 */
#ifndef PLUGIN_GROUP_MERGE_H
#define PLUGIN_GROUP_MERGE_H

#include "plugin/outbox/schedule.h"

/* Why a member moves to another share group. That decides what the new group gets of the old one's state. */
enum move_cause {
    MOVE_RECONNECT, /* all */
    MOVE_NEW_USER,  /* all but the alarm memory that scheduler_change_user would forget */
    MOVE_NEW_RULES, /* all but the watchdogs, which follow in group_split_finish */
};

/* Call these before and after the move. */
struct schedule *group_merge_leave(const struct subscription *member);
void group_merge_join(struct schedule *schedule, struct section *group, enum move_cause cause);

/* ---- for group_split.c ---- */

/* false: out of memory. */
bool schedule_add_heir(struct schedule *schedule, struct section *group) __attribute__((warn_unused_result));

/* Copy a watchdog to a group with the same filter. At max_topics, a healthy topic of a new group loses its place: the
 * search for one begins at *donor, in sections->all, and advances it. false: that is beyond a limit. The log names all
 * losses. */
bool group_merge_watchdog(const struct schedule *from, uint64_t key, struct section *group,
                          const struct section **donor) __attribute__((warn_unused_result));

#endif
