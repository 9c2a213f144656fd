/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/deliver/deferred_send.h"

#include "filter/host.h"
#include "plugin/broker/broker.h"
#include "plugin/broker/quirks.h"
#include "plugin/store/broker_tree.h"
#include "util/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include <utlist.h>

#define ROUTE DEFERRED_TOPICS "#" /* what the dispatcher and the route subscribe to */

enum { MOST_AT_ONCE = 1000 }; /* deferred messages in one TICK: others wait for some milliseconds */

/* ---- READ ---- */

void deferred_send_remove_route(struct deferred_sender *sender) {
    struct tracker *tracker = sender->tracker;
    if (tracker->late != NULL) {
        (void)broker_tree_remove(tracker->late->session->id, ROUTE);
        tracker->late = NULL;
        tracker->late_client = NULL;
        tracker->late_topic = NULL;
    }
}

/* Give the route to the client of a subscription. The broker comes to it next. false: out of memory. */
static bool add_route(struct deferred_sender *sender, struct subscription *subscription, const char *topic) {
    struct tracker *tracker = sender->tracker;
    const struct mosquitto_subscription route = {
        .clientid = subscription->session->id,
        .topic_filter = (char *)(uintptr_t)ROUTE,
        .identifier = subscription->terms.identifier,
        .options = subscription->terms.options,
    };
    if (mosquitto_subscription_add(&route) > 0) {
        return false;
    }
    tracker->late = subscription;
    tracker->late_client = mosquitto_client(subscription->session->id);
    tracker->late_topic = topic;
    return true;
}

static struct deferred_message *find_deferred(const struct scheduler *scheduler, uint64_t number) {
    struct deferred_message *deferred = scheduler->sent;
    while (deferred != NULL && deferred->number != number) {
        deferred = deferred->next;
    }
    return deferred;
}

/* Remove the route unless it is for the client that gets the next deferred message too: the broker looks through all subscriptions of a
 * client to remove one. */
static void remove_other_route(struct deferred_sender *sender, const struct subscription *receiver) {
    const struct subscription *late = sender->tracker->late;
    if (receiver == NULL || late == NULL || late->session != receiver->session) {
        deferred_send_remove_route(sender);
    }
}

void deferred_send_dispatch(struct deferred_sender *sender, const struct mosquitto_evt_acl_check *check) {
    char *topic = quirk_writable_topic(check->topic);
    char *real_topic = NULL;
    tracker_event(sender->tracker); /* the broker publishes this between two events */
    struct deferred_message *deferred =
        find_deferred(sender->scheduler, strtoull(topic + sizeof DEFERRED_TOPICS - 1, &real_topic, 16));
    memmove(topic, real_topic + 1, strlen(real_topic + 1) + 1);
    /* no deferred message: a newer message has come first, or the subscription is gone */
    struct subscription *receiver = deferred == NULL ? NULL : schedule_receiver(deferred->schedule);
    if (receiver != NULL && mosquitto_client(receiver->session->id) == NULL) {
        receiver = NULL;
    }
    remove_other_route(sender, receiver);
    if (receiver != NULL && !add_route(sender, receiver, topic)) {
        deferred_send_remove_route(sender); /* the next TICK sends it again */
    } else if (deferred != NULL) {
        throttle_sent(deferred->schedule->throttle, deferred->key, (uint64_t)clock_ms());
        scheduler_not_sent(sender->scheduler, deferred);
        deferred_message_free(deferred);
    }
}

/* ---- TICK ---- */

/* The properties of a late copy. false: out of memory. */
static bool copy_properties(const struct deferred_message *deferred, mosquitto_property **copy_out) {
    const struct sf_delivery *delivery = sf_filter_delivery(deferred->schedule->filter);
    char seconds[16];
    snprintf(seconds, sizeof seconds, "%" PRIu32, delivery->silent_s);
    *copy_out = NULL;
    bool is_copied =
        (deferred->properties == NULL ||
         mosquitto_property_copy_all(copy_out, deferred->properties) == MOSQ_ERR_SUCCESS) &&
        (delivery->silent_s == 0 ||
         mosquitto_property_add_string_pair(copy_out, MQTT_PROP_USER_PROPERTY, "silent", seconds) == MOSQ_ERR_SUCCESS);
    if (!is_copied) {
        mosquitto_property_free_all(copy_out);
    }
    return is_copied;
}

/* If this fails, the deferred message is not asked about, and sent again. */
static void publish(struct deferred_sender *sender, struct deferred_message *deferred) {
    deferred->number = ++sender->last_number;
    snprintf(sender->topic, sizeof sender->topic, DEFERRED_TOPICS "%" PRIx64 "/%s", deferred->number, deferred->text);
    mosquitto_property *properties;
    if (copy_properties(deferred, &properties) &&
        mosquitto_broker_publish_copy(NULL, sender->topic, (int)deferred->payload_bytes,
                                      deferred->text + deferred->topic_bytes + 1, deferred->qos, false,
                                      properties) != MOSQ_ERR_SUCCESS) {
        mosquitto_property_free_all(&properties);
    }
}

static void renew_dispatcher(struct deferred_sender *sender) {
    if (sender->dispatcher != NULL) {
        marker_remove(sender->markers, sender->dispatcher, ROUTE, 0);
    }
    sender->dispatcher = marker_add(sender->markers, MARKER_BEGIN, ROUTE, 0, NULL);
}

/* READ has not come for some deferred messages: memory ran out, or another plugin has ended the session of the dispatcher. */
static size_t send_again(struct deferred_sender *sender) {
    size_t n = 0;
    struct deferred_message *deferred;
    if (sender->scheduler->sent != NULL) {
        renew_dispatcher(sender);
    }
    DL_FOREACH(sender->scheduler->sent, deferred) {
        publish(sender, deferred);
        n++;
    }
    return n;
}

/* Log the first client beyond a limit. READ must not (docs/broker.md, F15). */
static void log_beyond(struct scheduler *scheduler) {
    if (scheduler->beyond_limit != NULL && !scheduler->is_beyond_logged) {
        scheduler->is_beyond_logged = true;
        log_warning(
            "client %s: its filters with options cannot remember more, because plugin_opt_%s allows %zu. Messages "
            "arrive at once instead, and silent: and becomes:<time> watch no further topics. Only the first client is "
            "named here; $SYS/broker/subscription-filter/messages/beyondLimit counts the messages.",
            scheduler->beyond_client, scheduler->beyond_limit, scheduler->beyond_value);
    }
}

void deferred_send_tick(struct deferred_sender *sender, struct mosquitto_evt_tick *tick) {
    log_beyond(sender->scheduler);
    size_t n = send_again(sender);
    struct deferred_message *deferred;
    while (n < MOST_AT_ONCE && (deferred = scheduler_due(sender->scheduler)) != NULL) {
        if (sender->dispatcher == NULL) {
            renew_dispatcher(sender);
        }
        scheduler_sent(sender->scheduler, deferred);
        publish(sender, deferred);
        n++;
    }
    quirk_request_tick(tick, scheduler_next_ms(sender->scheduler));
}
