/* SPDX-License-Identifier: BSD-3-Clause
 *
 * deferred_send: sends a message that has waited to exactly one subscription. It must go through the broker's own delivery, with
 * access control, rules, queues and the Subscription Identifier, but nobody else may get it. So it is published on a topic
 * that no client can have, and the subscriber gets a *route* there: a subscription that exists only for this message.
 *
 *     TICK                     publish $lat<0x01>/7/<topic>. The broker delivers it before the next TICK
 *     READ, for the dispatcher       a hidden session, the only one that subscribes to these topics all the time. Give the client
 *                              the route behind it, and move the real topic to the front of the broker's buffer. So
 *                              everybody sees only that from now on
 *     READ, for the client     the route's: rules and other plugins decide about the message
 *     the next READ for the    remove the route, unless the next message is for the same client
 *     dispatcher, or the next event
 */
#ifndef PLUGIN_DEFERRED_SEND_H
#define PLUGIN_DEFERRED_SEND_H

#include "plugin/deliver/scheduler.h"
#include "plugin/deliver/tracker.h"
#include "plugin/store/markers.h"

#include <stdbool.h>
#include <string.h>

#define DEFERRED_TOPICS "$lat\x01/" /* before the number of the deferred message */

struct mosquitto_evt_acl_check;
struct mosquitto_evt_tick;

struct deferred_sender {
    struct scheduler *scheduler;
    struct tracker *tracker;
    struct markers *markers;
    struct hidden_session *dispatcher; /* NULL: nothing was sent yet */
    uint64_t last_number;              /* of a deferred message */
    char topic[TOPIC_CAPACITY + 32];
};

/* Whether a topic, or a topic filter, is the sender's. */
static inline bool deferred_send_is_topic(const char *topic) {
    return strncmp(topic, DEFERRED_TOPICS, sizeof DEFERRED_TOPICS - 1) == 0;
}

/* READ for the dispatcher: give the client its route. The answer to READ is no. */
void deferred_send_dispatch(struct deferred_sender *sender, const struct mosquitto_evt_acl_check *check);

/* Remove the route. Call this first at each event that cannot come during a delivery. */
void deferred_send_remove_route(struct deferred_sender *sender);

/* Send what is due. */
void deferred_send_tick(struct deferred_sender *sender, struct mosquitto_evt_tick *tick);

#endif
