/* SPDX-License-Identifier: BSD-3-Clause
 *
 * share_groups: who shares a group. The broker gives each message to one member of a share group, so members take turns only if
 * all of them get the same messages: they have the same filter, and the rules let them read the same (sections.h).
 */
#ifndef PLUGIN_SHARE_GROUPS_H
#define PLUGIN_SHARE_GROUPS_H

#include "plugin/access/permissions.h"
#include "plugin/store/store.h"

struct mosquitto;

/* A text that says which messages a client gets as a member of a share group: its `filter`, and what the rules let it
 * read. Members with equal texts take turns (section_for_group). `plain` is the subscription without its filter.
 * *rule_out: see rules_describe_member; NULL is allowed. The caller frees the text. NULL: out of memory. */
char *share_groups_describe_member(const struct permissions *permissions, const struct mosquitto *client,
                                   const char *plain, const char *filter, const struct rule **rule_out);

/* Move a client to the groups that it belongs to now. Call this when the rules or the client's user may have changed. */
void share_groups_regroup(struct store *store, const struct permissions *permissions, const struct session *session);

/* The same for all clients. */
void share_groups_regroup_all(struct store *store, const struct permissions *permissions);

#endif
