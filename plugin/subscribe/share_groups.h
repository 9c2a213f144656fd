/* SPDX-License-Identifier: BSD-3-Clause
 *
 * share_groups: who shares a group. The broker gives each message to one member of a share group, so members take turns only if
 * all of them get the same messages: their filters have the same sorted text (filter/host.h), and the rules let them read
 * the same (sections.h).
 *
 * With a config_file or with queues (queues.h), the plugin holds the members without a filter too, so that a new rule can
 * move them, and a queue can pass them over. A member beyond a limit is *plain* instead: it stays in the group that it has
 * named, which needs no markers. Then all other members without a filter are plain too, or each message would arrive twice.
 *
 * Nobody can be plain where a rule depends on the reader. If such a rule comes later, the members that are still beyond a
 * limit are unsubscribed, because they would take turns with members that may read other messages.
 */
#ifndef PLUGIN_SHARE_GROUPS_H
#define PLUGIN_SHARE_GROUPS_H

#include "common/config/settings.h"
#include "plugin/access/permissions.h"
#include "plugin/store/store.h"

/* A rule that depends on the reader, and so allows no plain member here. NULL: there is none, or `text` is not a
 * shared subscription. */
const struct rule *share_groups_find_rule(const struct permissions *permissions, const char *text);

/* A text that says which messages a client gets as a member of a share group: its `filter` (may be NULL), and what the
 * rules let it read. Members with equal texts take turns (section_for_group). `plain` is the subscription without its filter.
 * *rule_out: see rules_describe_member; NULL is allowed. The caller frees the text. NULL: out of memory. */
char *share_groups_describe_member(const struct permissions *permissions, const struct mosquitto *client,
                                   const char *plain, struct sf_filter *filter, const struct rule **rule_out);

/* Move a client to the groups that it belongs to now. Call this when the client's user may have changed.
 * `is_new_user`: it has changed, so the new groups do not get what alarms have learnt. */
void share_groups_regroup(struct store *store, const struct permissions *permissions, const struct session *session,
                          bool is_new_user);

/* The same for all clients, when the rules may have changed. This can disconnect clients. `is_start`: the members were
 * restored, so they get the groups that rules need even beyond the limits for arrangements. */
void share_groups_regroup_all(struct store *store, struct permissions *permissions, const struct settings *settings,
                              bool is_start);

/* A client has subscribed to `plain` without a filter. If it is a plain member, make the held ones without a filter plain too. */
void share_groups_follow_plain(struct store *store, const char *plain);

#endif
