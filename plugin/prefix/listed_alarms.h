/* SPDX-License-Identifier: BSD-3-Clause
 *
 * listed_alarms: finds the messages in a listing whose copies may be mistaken for each other, and doubts the alarms
 * among these copies (plugin/outbox/doubted_alarms.h).
 */
#ifndef PLUGIN_LISTED_ALARMS_H
#define PLUGIN_LISTED_ALARMS_H

#include "plugin/outbox/outbox.h"
#include "plugin/prefix/queue_listing.h"

/* The broker has listed a copy of `message`, in the queue of the client with this outbox. */
void listed_alarms_check(struct outbox *outbox, const struct listed_message *message,
                         const struct mosquitto_evt_acl_check *check);

#endif
