/* SPDX-License-Identifier: BSD-3-Clause
 *
 * doubted_alarms: repeats a standing alarm that may miss its callback when a session is resumed.
 *
 * An alarm of `becomes` is a live message, so the client's other subscriptions can have copies of it, with other
 * prefixes. The broker does not show which of these copies the client has acknowledged. With QoS 2, it also lists those
 * that only wait for PUBCOMP, but does not send them. The others then get the prefixes of earlier copies.
 *
 *     the broker lists the queue           doubted_alarms_add      the doubt begins
 *     it sends the unacknowledged copies   doubted_alarms_left     the doubt ends if the alarm's copy is among them
 *     CONNECT                              doubted_alarms_repeat   the other alarms become unsent copies
 *
 * A repeat is a message of its own with only one copy, so it cannot be mistaken again.
 */
#ifndef PLUGIN_DOUBTED_ALARMS_H
#define PLUGIN_DOUBTED_ALARMS_H

#include "plugin/broker/broker.h"
#include "plugin/outbox/outbox.h"

/* The broker lists a message whose copies may be mistaken for each other. One of them was for the prefix with this tag.
 * `may_be_shifted`: that copy has QoS 2, and follows one that may be waiting for PUBCOMP. */
void doubted_alarms_add(struct outbox *outbox, const struct mosquitto_evt_acl_check *check, uint32_t tag,
                        bool may_be_shifted);

void doubted_alarms_left(struct outbox *outbox, const struct mosquitto_evt_message *event, struct departure departure);

void doubted_alarms_repeat(struct outbox *outbox);

#endif
