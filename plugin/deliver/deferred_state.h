/* SPDX-License-Identifier: BSD-3-Clause
 *
 * deferred_state: messages that wait (scheduler.h) survive an orderly stop of the broker, in the state file. Those of share groups do
 * not, because mosquitto.db has no share groups.
 */
#ifndef PLUGIN_DEFERRED_STATE_H
#define PLUGIN_DEFERRED_STATE_H

#include "plugin/deliver/delivery.h"
#include "plugin/store/store.h"

/* The broker ends: add all messages that wait to the state file. */
void deferred_state_save(const struct store *store, const struct scheduler *scheduler);

/* The subscriptions have their filters back: let their messages wait again, and free the records of the state file. */
void deferred_state_restore(struct store *store, struct delivery *delivery);

#endif
