/* SPDX-License-Identifier: BSD-3-Clause
 *
 * outgoing: the callbacks for MESSAGE_OUT, where a copy leaves the broker. Delivery options learn that it has left, get:
 * replaces its payload, and it gets its prefix.
 */
#ifndef PLUGIN_OUTGOING_H
#define PLUGIN_OUTGOING_H

#include <stdbool.h>

/* The callback that runs before those of other plugins. */
int outgoing_on_message(int event, void *event_data, void *user);

/* Once a client has a prefix, register the callbacks that run after those of other plugins. Other brokers do not pay for
 * them. Call this from the first TICK on. false: out of memory. */
bool outgoing_begin_renaming(void);

#endif
