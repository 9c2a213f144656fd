/* SPDX-License-Identifier: BSD-3-Clause
 *
 * saved_groups: protects against a broker that saves share groups in mosquitto.db (docs/broker.md, F107). It would
 * restore them under our internal names. These change with the rules, and a client may have left since the save, so
 * clients would get unfiltered and double messages. The start therefore removes all such subscriptions. Members with a
 * filter rejoin by their witnesses (witnesses.h), as with any broker.
 *
 * The broker names a client's subscriptions only when it is kicked (F7). A kick is logged, and changes the session. So
 * a child process kicks its own copies of the sessions, and writes the names into a pipe.
 */
#ifndef PLUGIN_SAVED_GROUPS_H
#define PLUGIN_SAVED_GROUPS_H

#include "plugin/store/store.h"

/* Remove the restored subscriptions that have internal names, and log the outcome. Call this before store_restore, and
 * only while the plugin is being loaded (quirk_fork). false: some may remain. */
bool saved_groups_remove(struct store *store) __attribute__((warn_unused_result));

/* Call this for ACL_CHECK(SUBSCRIBE) during store_kick. */
void saved_groups_note(const struct mosquitto *client, const char *text);

#endif
