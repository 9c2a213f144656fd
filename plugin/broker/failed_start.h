/* SPDX-License-Identifier: BSD-3-Clause
 *
 * failed_start: keeps a failed start from emptying mosquitto.db. A broker that cannot open a listener frees its
 * subscriptions and messages, sends all wills, and then saves (docs/internals/broker.md, F98).
 *
 * Until the first TICK, a hidden session has a will and a subscription. When the broker asks about that will, we remove
 * the subscription. If the broker cannot find it, it has freed its data, and we end the process before it saves (F103).
 * No client has been served yet, so the files lack nothing. This is the only place where the plugin ends the process.
 *
 * This needs global_plugin, or plugin without per_listener_settings. It does not work with plugin_use.
 */
#ifndef PLUGIN_FAILED_START_H
#define PLUGIN_FAILED_START_H

#include <stdbool.h>

struct mosquitto;

/* Call this last when the plugin is loaded, if the broker saves to mosquitto.db. */
void failed_start_watch(void);

/* Call this at the first TICK, before anything looks at the broker's sessions. */
void failed_start_unwatch(void);

/* DISCONNECT: another plugin has kicked a hidden session. The start is no longer protected if it had the will. */
void failed_start_kicked(const char *id);

/* WRITE before the first TICK. false: it is the hidden session's will, which must be denied. Does not return if the
 * broker has freed its data. */
bool failed_start_check_write_or_exit(const struct mosquitto *client) __attribute__((warn_unused_result));

#endif
