/* SPDX-License-Identifier: BSD-3-Clause
 *
 * saved_groups: protects against a broker that saves share groups in mosquitto.db (docs/internals/broker.md, F107). It would
 * restore them under our internal names. These change with the rules, and a client may have left since the save, so
 * clients would get unfiltered and double messages. The start therefore removes all such subscriptions. Members with a
 * filter rejoin by their witnesses (witnesses.h), as with any broker.
 */
#ifndef PLUGIN_SAVED_GROUPS_H
#define PLUGIN_SAVED_GROUPS_H

#include "plugin/store/store.h"

/* Empty when zeroed. */
struct saved_groups {
    size_t n;
    bool lacks_memory;
};

/* Remove a subscription from restored_list.h if it has an internal name. That changes `text`. Call this before
 * store_restore. false: it has no such name. */
bool saved_groups_remove(struct saved_groups *groups, const struct store *store, const struct mosquitto *client,
                         char *text) __attribute__((warn_unused_result));

/* Log the outcome, after the list has ended. false: some may remain. */
bool saved_groups_report(const struct saved_groups *groups, bool is_list_complete) __attribute__((warn_unused_result));

#endif
