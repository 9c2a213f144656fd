/* SPDX-License-Identifier: BSD-3-Clause
 *
 * group_split: when new rules divide a share group, gives each watchdog only to the groups that may read its message.
 * Read outbox.h and group_merge.h first.
 *
 * Suppose that new rules let each of 100 members read only its own sensors. The group becomes 100 groups. If each got
 * all watchdogs, they would take 100 times the memory, and those beyond max_topics would be lost.
 *
 * A key without a watchdog has no message that rules could judge, so each group gets a copy of it. If that fills
 * max_topics, such keys make room for the watchdogs.
 *
 * While the members move, the watchdogs stay in one feed, which lists the new groups as its `heirs`. A watchdog
 * that no group may read stays there afterwards, because the rule may have a mistake. The next reload offers it to all
 * groups with the same name and filter. A mistake can also leave all watchdogs to one group, such as that of an
 * administrator. So a new group without any watchdog is offered those of the older groups.
 */
#ifndef PLUGIN_GROUP_SPLIT_H
#define PLUGIN_GROUP_SPLIT_H

#include "plugin/core/tree/sections.h"
#include "plugin/features/rules/permissions.h"

/* Hand out the watchdogs. Call this at a reload, when all members have moved. */
void group_split_finish(const struct sections *sections, struct permissions *permissions);

/* Note it if a group may not read a watchdog or alarm that it has got from the state file, so that the next reload
 * offers its watchdogs to the other groups. Call this for each restored message. `section` need not be a share
 * group. */
void group_split_restored(const struct section *section, struct permissions *permissions,
                          const struct mosquitto_evt_acl_check *check);

/* Whether the rules let the members of a group read a message. All have the same rules, so this asks for the first.
 * check->client is ignored. */
bool group_may_read(const struct section *group, struct permissions *permissions,
                    const struct mosquitto_evt_acl_check *check);

#endif
