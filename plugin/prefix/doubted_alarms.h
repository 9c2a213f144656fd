/* SPDX-License-Identifier: BSD-3-Clause
 *
 * doubted_alarms: repeats a standing alarm that may miss its callback when a session is resumed.
 *
 * An alarm of `becomes` is a live message, so the client's other subscriptions can have copies of it, with other
 * prefixes. The broker does not show which of these copies the client has acknowledged. With QoS 2, it also lists those
 * that only wait for PUBCOMP, but does not send them. The others then get the prefixes of earlier copies.
 *
 *     the broker lists the queue           doubted_alarms_listed   notes the messages with a copy that was in flight
 *     it sends the unacknowledged copies   doubted_alarms_left     notes which prefixes they get
 *     CONNECT                              doubted_alarms_repeat   repeats the other alarms, and empties the notes
 *
 * A repeat is a message of its own with only one copy, so it cannot be mistaken again.
 */
#ifndef PLUGIN_DOUBTED_ALARMS_H
#define PLUGIN_DOUBTED_ALARMS_H

#include "plugin/outbox/traffic.h"
#include "plugin/prefix/queue_listing.h"

void doubted_alarms_listed(struct map *notes, struct outbox *outbox, const struct mosquitto_evt_acl_check *check,
                           const struct listed_message *message);

void doubted_alarms_left(struct map *notes, const struct outbox *outbox, const struct mosquitto_evt_message *event,
                         struct departure departure);

void doubted_alarms_repeat(struct map *notes, const struct outbox *outbox);

#endif
