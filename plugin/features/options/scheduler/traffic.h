/* SPDX-License-Identifier: BSD-3-Clause
 *
 * traffic: finds out from the broker's events whether a handed copy has left for the client. Read outbox.h first.
 *
 * With `changed` or an alarm, no repeat follows a lost message, so we must notice the loss. But the broker does not
 * report that it has dropped a message from a full queue. So these functions follow each client's queue from outside:
 *
 *     READ          traffic_allowed     a message may enter the queue
 *     MESSAGE_OUT   traffic_left        it leaves; with QoS 1 or 2, older ones that have not left are lost
 *     a reconnect   traffic_returning   the broker calls READ for each queued message; the others are lost
 *
 * confirm.h decides what to do about a loss. The queue has the messages of all the client's subscriptions, so those
 * without a filter count too.
 */
#ifndef PLUGIN_TRAFFIC_H
#define PLUGIN_TRAFFIC_H

#include "plugin/core/broker/broker.h"
#include "plugin/features/options/outbox/confirm.h"
#include "plugin/features/options/scheduler/scheduler.h"

/* ---- messages ---- */

/* Whether any client has an outbox. If not, traffic_allowed and traffic_left have nothing to do. */
static inline bool traffic_is_watched(const struct scheduler *scheduler) {
    return scheduler->outboxes.n > 0;
}

/* Count a message that our READ has allowed, with or without a filter. `order` is the highest message number so far. */
void traffic_allowed(struct scheduler *scheduler, const struct mosquitto_evt_acl_check *check, uint64_t order);

/* For a client with subscriptions such as ?a=1/topic: which of them a leaving message is for, as
 * plugin/features/prefix/renaming.h has worked out. Zeroed for all other clients. */
struct departure {
    uint32_t prefix_tag; /* 0: it has no prefix */
    bool is_last;        /* the queue has no further copy of its message */
};

/* Record that a message leaves, and settle the copies whose fate that shows. Call this at MESSAGE_OUT, before the
 * option `get:` replaces the payload: we recognize a message by its payload. Returns whether we have more to send to
 * this client now. */
bool traffic_left(struct scheduler *scheduler, const struct mosquitto_evt_message *event, struct departure departure);

/* Record that the copy just handed over has found room in the queue, if the event is about that copy. Call this at
 * PERSIST_CLIENT_MSG_ADD. */
void traffic_queued(struct scheduler *scheduler, const struct mosquitto_client_msg *copy);

/* Remember when a message was published (landmarks.h). Call this at MESSAGE_IN. `order` is as for traffic_allowed. */
static inline void traffic_published(struct scheduler *scheduler, const char *topic, uint64_t order) {
    if (scheduler->outboxes.to_review != NULL) {
        *landmarks_place(&scheduler->landmarks, topic) = (struct landmark){topic, order};
    }
}

/* Count retained messages as replays until the next event. Call this for any SUBSCRIBE. If a live message is mistaken
 * for one, the estimate of the queue only stays high for longer. */
void traffic_expect_replays(struct scheduler *scheduler);

/* ---- connections ---- */

/* Prepare for the *listing*, in which the broker calls READ for each queued message (docs/internals/broker.md, F13).
 * Call this when a new connection takes over the session. The listing ends with traffic_connected, traffic_disconnected
 * or traffic_end. */
void traffic_returning(struct scheduler *scheduler, struct session *session);

/* traffic_connected treats the copies that were not listed as lost, and sends what has waited for the client.
 * traffic_disconnected stops the retries. If the old connection broke or was taken over, the throttles forget the
 * messages that it may have lost. Call these after store_set_online or store_set_offline, which return `was_offline`.
 * `is_broken`: the client sent no DISCONNECT. */
void traffic_connected(struct session *session, const struct mosquitto *client, bool was_offline);
void traffic_disconnected(struct session *session, const struct mosquitto *client, bool was_offline, bool is_broken);

/* Settle the handed copies, and free the outbox. Call this when the session has ended, or has no filters any more. */
void traffic_end(struct outbox *outbox);

#endif
