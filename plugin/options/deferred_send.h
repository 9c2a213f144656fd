/* SPDX-License-Identifier: BSD-3-Clause
 *
 * deferred_send: sends a deferred message to exactly one subscription. It must go through the broker's own delivery, with access
 * control, rules, queues and the Subscription Identifier, but nobody else may get it. So it is published on a topic that
 * no client can have, $lat<0x01>/<place>/<topic>. Only a hidden session subscribes there, the *dispatcher*. Its READ
 *
 * - gives the client a *route*, a subscription behind its own, which is removed when another client is next;
 * - moves the real topic to the front of the broker's buffer, so that everybody sees only that from now on;
 * - publishes another copy. The broker goes on with it in the same *run* if another comes in between
 *   (docs/broker.md, F43), so there are two places, and an empty message fills one that has no copy.
 *
 * The message keeps its retain flag. The dispatcher answers with an error, which keeps the broker from retaining it (F60).
 *
 * A *probe* takes the same way with QoS 0, and MESSAGE_OUT drops it (F44). If it does not get that far, access control has
 * denied it or the socket is full. An empty message directly before it, which needs no permission, tells which. The dispatcher's
 * next READ ends a probe at the latest, or the removal of its route.
 */
#ifndef PLUGIN_DEFERRED_SEND_H
#define PLUGIN_DEFERRED_SEND_H

#include "plugin/broker/self_check.h"
#include "plugin/options/traffic.h"
#include "plugin/store/markers.h"
#include "plugin/store/tracker.h"
#include "util/text_buffer.h"

#include <stdbool.h>
#include <string.h>

#define DEFERRED_TOPICS "$lat\x01/"

struct mosquitto_evt_acl_check;
struct mosquitto_evt_message;
struct mosquitto_evt_tick;

struct deferred_sender {
    struct scheduler *scheduler;
    struct tracker *tracker;
    struct markers *markers;
    const struct self_check *self_check;
    struct hidden_session *dispatcher; /* NULL: nothing was sent yet */
    struct pending *places[2];         /* NULL: an empty message, or one that is out of date */
    unsigned n_published;              /* messages that the dispatcher has yet to see */
    unsigned n_steps;                  /* those that it has seen since the last TICK */
    unsigned n_ticks;                  /* since the run was begun */
    uint64_t began_ms;
    uint64_t now_ms;
    uint64_t checked_ms;      /* when it last looked whether clients wait */
    int epoll_fd;             /* the broker's, found with the dispatcher */
    struct pending *probed;   /* NULL: no probe is under way */
    const char *probe_topic;  /* the broker's text, only compared; NULL: the same */
    bool is_writable;         /* the message before the probe has reached MESSAGE_OUT */
    uint8_t route_options;    /* subscription options of the current route, if any */
    struct text_buffer topic; /* scratch memory */
};

/* Free its memory. A zeroed struct is allowed. */
void deferred_send_deinit(struct deferred_sender *sender);

/* Whether a topic, or a topic filter, is the sender's. */
static inline bool deferred_send_is_topic(const char *topic) {
    return strncmp(topic, DEFERRED_TOPICS, sizeof DEFERRED_TOPICS - 1) == 0;
}

/* READ on such a topic. Returns the answer, which is never yes. */
int deferred_send_dispatch(struct deferred_sender *sender, const struct mosquitto_evt_acl_check *check);

/* READ has allowed any message. */
static inline void deferred_send_allowed(struct deferred_sender *sender, const struct mosquitto_evt_acl_check *check) {
    if (check->topic != sender->probe_topic) { /* a probe takes no place in the queue */
        traffic_allowed(sender->scheduler, check, sender->tracker->messages);
    }
}

/* MESSAGE_OUT, before get: changes the payload. false: drop the copy, which was only a probe. */
bool deferred_send_message_out(struct deferred_sender *sender, struct mosquitto_evt_message *event)
    __attribute__((warn_unused_result));

/* Whether that is needed. */
static inline bool deferred_send_needs_message_out(const struct deferred_sender *sender, const char *topic) {
    return traffic_is_watched(sender->scheduler) || topic[0] == '$';
}

/* Remove the route. Call this first at each event that cannot come during a delivery. */
void deferred_send_remove_route(struct deferred_sender *sender);

/* Begin a run if anything is due. */
void deferred_send_tick(struct deferred_sender *sender, struct mosquitto_evt_tick *tick);

#endif
