/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/traffic.h"

#include "common/util/clock.h"
#include "filter/base/invariant.h"
#include "plugin/core/broker/quirks.h"
#include "plugin/core/broker/user_property.h"
#include "plugin/features/options/alarms/labels.h"
#include "plugin/features/options/alarms/sent_alarms.h"
#include "plugin/features/options/outbox/replays.h"
#include "plugin/features/options/outbox/turns.h"
#include "plugin/features/options/scheduler/filter_change.h"

#include <string.h>

/* The outbox of a registered client. NULL: it has none. */
static struct outbox *find_outbox(const struct scheduler *scheduler, const struct mosquitto *client) {
    uint32_t hash = mosquitto_client_id_hashv(client);
    if (!client_set_may_have(scheduler->subscriptions->clients, hash)) {
        return NULL;
    }
    const struct session *session = session_find(scheduler->subscriptions, mosquitto_client_id(client), hash);
    return session == NULL ? NULL : session->outbox;
}

/* A copy has left with `qos`. */
static void finish_left(struct pending *copy, uint8_t qos) {
    if (copy->ticket.label != LABEL_NONE) {
        labels_left(copy);
    }
    sent_alarms_keep(copy, qos);
    confirm_finish(copy);
}

/* ---- READ ---- */

/* Whether a queued message can be this alarm, rather than the same message for another subscription. An
 * alarm of `silent` must have the User Property "silent". */
static bool may_be_alarm(const struct pending *alarm, const struct mosquitto_evt_acl_check *check) {
    static const char *const name = "silent";
    return feed_silent_s(alarm->feed, &alarm->ticket) == 0 || user_property_find(check->properties, &name, 1) != NULL;
}

/* Whether a restored alarm is sent even if the queue has an equal message, which may be an earlier alarm. The newest
 * alarm of a key is always sent. After a crash the queue can be old, so each subscription's newest is sent too.
 * So are all with a prefix, because their queued copies may get another one. Exception: if the filter has no alarms any
 * more, only a crash causes a repeat, because that would follow the newer messages of the new filter. */
static bool is_sent_anyway(const struct pending *alarm) {
    return (alarm->newer == NULL && sf_filter_has_alarms(feed_subscriber(alarm->feed)->terms.filter)) ||
           (alarm->had_crash &&
            (feed_prefix(alarm->feed) != NULL || pending_newest_own(alarm->feed, alarm->ticket.key) == alarm));
}

/* The broker lists a queued message. If it is a restored alarm, do not send it again: it would follow newer ones. */
static void finish_restored(const struct outbox *outbox, const struct mosquitto_evt_acl_check *check) {
    struct pending *alarm = confirm_find_handed(outbox, NULL, check->topic, check->payload, check->payloadlen);
    for (size_t i = 0; alarm != NULL && alarm->handover.earlier_equal != NULL && i < MAX_OF_KEY; i++) {
        alarm = alarm->handover.earlier_equal; /* of equal alarms, the queue has the oldest */
    }
    if (alarm != NULL && !is_sent_anyway(alarm) && may_be_alarm(alarm, check)) {
        confirm_finish(alarm);
    }
}

/* The broker lists a message in the queue of a returning client. Mark its copy as queued. */
static void note_listed(struct outbox *outbox, const struct mosquitto_evt_acl_check *check) {
    struct pending *pending =
        confirm_find_handed(outbox, check->topic, check->topic, check->payload, check->payloadlen);
    while (pending != NULL && pending->handover.evidence != PENDING_UNLISTED) {
        pending = pending->handover.earlier_equal;
    }
    if (pending != NULL) {
        confirm_listed(pending);
    } else if (check->qos == 2 || outbox->outboxes->upgrade == QOS_UPGRADE_ON) {
        /* The message may be waiting for PUBCOMP. Its PUBREL is then in flight without MESSAGE_OUT, so silence does
         * not prove an empty queue. */
        scheduler_of(outbox->outboxes)->returning.may_have_inflight = true;
    }
}

/* The broker may give an MQTT 3 client only one copy for all its subscriptions (F11). Such a client cannot tell copies
 * apart, so the first that leaves confirms them all. */
static bool may_merge_copies(const struct mosquitto *client) {
    return mosquitto_client_protocol_version(client) < MQTT_PROTOCOL_V5;
}

static void note_read(struct outbox *outbox, const struct mosquitto_evt_acl_check *check, uint64_t event) {
    struct last_read *last = &client_scheduling(outbox)->last_read;
    outbox->outboxes->n_reads++;
    if (last->topic != check->topic || last->event != event) {
        *last = (struct last_read){.topic = check->topic, .event = event};
    } else if (last->has_left && may_merge_copies(check->client)) {
        struct pending *pending =
            confirm_find_handed(outbox, check->topic, check->topic, check->payload, check->payloadlen);
        if (pending != NULL && pending->handover.prefix_tag == 0) {
            finish_left(pending, pending->handover.qos);
        }
    }
}

void traffic_expect_replays(struct scheduler *scheduler) {
    scheduler->subscribed_at = scheduler->subscriptions->changes;
    scheduler->outboxes.subscribed_ms = (uint64_t)clock_ms();
}

void traffic_allowed(struct scheduler *scheduler, const struct mosquitto_evt_acl_check *check, uint64_t order) {
    struct outbox *returning = scheduler->returning.outbox;
    bool is_listed = returning != NULL && !quirk_is_registered(check->client) &&
                     strcmp(returning->session->id, mosquitto_client_id(check->client)) == 0;
    struct outbox *outbox = is_listed ? returning : find_outbox(scheduler, check->client);
    if (outbox == NULL) {
        return;
    }
    uint64_t event = scheduler->subscriptions->changes;
    const bool is_replay = !is_listed && check->retain && event == scheduler->subscribed_at;
    const struct queue_entry entry = {
        .landmark = {check->topic, is_listed ? 0 : order},
        .bytes = check->payloadlen,
        .event = event,
        .is_old = is_listed || is_replay,
    };
    if (is_replay) {
        replays_add(outbox);
    }
    note_read(outbox, check, event);
    queue_estimate_add(&outbox->watch.estimate, &entry);
    if (outbox == returning) {
        note_listed(outbox, check);
        finish_restored(outbox, check);
    }
}

/* Note that the copy just handed over is queued. If the plugin has denied that copy after all, the event may be about
 * the next message; a probe corrects that mistake. */
void traffic_queued(struct scheduler *scheduler, const struct mosquitto_client_msg *copy) {
    struct pending *pending = scheduler->outboxes.last;
    if (copy->direction != mosq_bmd_out || pending == NULL || scheduler->outboxes.n_reads != 1 ||
        strcmp(pending->handover.outbox->session->id, copy->clientid) != 0) {
        return;
    }
    /* QoS 0 for an online client bypasses the queue. */
    if (copy->qos > 0 || pending->handover.outbox->session->is_offline) {
        confirm_queued(pending);
    }
}

/* ---- MESSAGE_OUT ---- */

/* The newest handed copy of the message in MESSAGE_OUT. NULL: there is none. */
static struct pending *find_equal(const struct outbox *outbox, const struct mosquitto_evt_message *event) {
    return confirm_find_handed(outbox, event->topic, event->topic, event->payload, event->payloadlen);
}

/* The handed copy that MESSAGE_OUT is about. NULL: there is none. If several subscriptions of the client have copies of
 * the message, the oldest with the event's QoS leaves first. A copy with another prefix reaches another callback, so it
 * does not count. `found` is from find_equal. */
static struct pending *find_leaving(struct pending *found, const struct mosquitto_evt_message *event,
                                    uint32_t prefix_tag) {
    while (found != NULL && found->handover.prefix_tag != prefix_tag) {
        found = found->handover.earlier_equal;
    }
    for (struct pending *each = found;
         each != NULL && (each->handover.order == found->handover.order || found->state == PENDING_HANDED_REPLAY);
         each = each->handover.earlier_equal) {
        if (each->handover.qos == event->qos && each->handover.prefix_tag == prefix_tag) {
            found = each;
        }
    }
    return found;
}

static void lose_those_before(const struct pending *left) {
    for (struct pending *pending = pending_handed_before(left), *before; pending != NULL; pending = before) {
        before = pending_handed_before(pending);
        if (pending->handover.order != left->handover.order) {
            confirm_lose(pending);
        }
    }
}

/* The highest handover.order of the copies that were handed over before the message with this topic address. 0: it is
 * not known. */
static uint64_t order_before(const struct outbox *outbox, const char *topic) {
    /* Try the newest queued message first. It may be a $SYS message, which has no MESSAGE_IN and so no other
     * landmark. */
    const struct landmark *newest = &outbox->watch.estimate.newest;
    const struct landmark *landmark =
        newest->topic == topic ? newest : landmarks_place(&scheduler_of(outbox->outboxes)->landmarks, topic);
    return landmark->topic == topic ? landmark->order : 0;
}

/* A message without a pending copy has left the queue, so the copies that were handed over before it are lost. retry.c
 * would not notice that, because a busy client's queue may never stand still. */
static void lose_overtaken(struct outbox *outbox, const char *topic) {
    uint64_t order = order_before(outbox, topic);
    struct pending *newest = NULL;
    for (struct pending *each = outbox->copies.handed; each != NULL && each->handover.order <= order;
         each = each->next_queued) {
        newest = each;
    }
    for (struct pending *pending = newest, *before; pending != NULL; pending = before) {
        before = pending_handed_before(pending);
        confirm_lose(pending);
    }
}

/* The last copy of a message has left, so those that were handed over for other prefixes are lost. */
static void lose_other_prefixes(const struct outbox *outbox, const struct mosquitto_evt_message *event,
                                uint32_t prefix_tag) {
    for (struct pending *pending = find_equal(outbox, event), *earlier; pending != NULL; pending = earlier) {
        earlier = pending->handover.earlier_equal;
        if (pending->handover.prefix_tag != prefix_tag) {
            confirm_lose(pending);
        }
    }
}

static void count_departure(struct outbox *outbox, const struct mosquitto_evt_message *event) {
    flow_departed(&outbox->flow);
    if (!queue_estimate_remove(&outbox->watch.estimate, event->topic, event->payloadlen)) {
        confirm_distrust_estimate(outbox);
    }
}

/* Adapt the window and the time between retries to the speed of the client. */
static void adapt_to_client(const struct pending *pending, uint8_t qos) {
    struct outboxes *outboxes = pending->handover.outbox->outboxes;
    struct flow *flow = &pending->handover.outbox->flow;
    if (pending->state == PENDING_HANDED_IN_WINDOW) {
        flow_resize(flow, pending->handover.n_departures);
    }
    if (pending == outboxes->last && qos > 0) { /* the copy has left at once, so reset the time between retries */
        flow_reset_backoff(flow);
    }
}

/* The message of a handed copy has left the broker. Settle that copy, or for an MQTT 3 client all its copies. */
static void conclude_left(struct outbox *outbox, struct pending *pending, const struct mosquitto_evt_message *event) {
    bool is_merged = may_merge_copies(event->client);
    const uint32_t prefix_tag = pending->handover.prefix_tag;
    if (pending->handover.max_qos == 0 && event->qos > 0 && !is_merged) {
        confirm_lose(pending); /* the copy that has left is that of an overlapping subscription */
        return;
    }
    adapt_to_client(pending, event->qos);
    for (; pending != NULL; pending = is_merged ? find_leaving(find_equal(outbox, event), event, prefix_tag) : NULL) {
        if (pending->duty == PENDING_OVERTAKEN) {
            confirm_give_up(pending); /* the client now has an old value, so the next report must arrive */
        } else {
            finish_left(pending, is_merged ? pending->handover.qos : event->qos);
        }
    }
}

bool traffic_left(struct scheduler *scheduler, const struct mosquitto_evt_message *event, struct departure departure) {
    struct outbox *outbox = find_outbox(scheduler, event->client);
    if (outbox == NULL) {
        return false;
    }
    /* Any message that leaves may count as in flight, even a queued one with QoS 0 (docs/internals/broker.md, F91). */
    scheduler_of(outbox->outboxes)->returning.may_have_inflight = true;
    client_scheduling(outbox)->last_read.has_left |= event->topic == client_scheduling(outbox)->last_read.topic;
    struct pending *equal = find_equal(outbox, event);
    struct pending *pending = find_leaving(equal, event, departure.prefix_tag);
    if (event->qos == 0) {
        queue_estimate_bypass(&outbox->watch.estimate, event->topic, event->payloadlen);
    } else {
        if (equal == NULL) {
            lose_overtaken(outbox, event->topic);
        } else if (pending != NULL && pending->state != PENDING_HANDED_REPLAY) {
            /* Older copies are lost. A replay would not prove that: a retained message can be queued more than once. */
            lose_those_before(pending);
        }
        count_departure(outbox, event);
    }
    if (pending != NULL) {
        conclude_left(outbox, pending, event);
    }
    if (departure.is_last) {
        lose_other_prefixes(outbox, event, departure.prefix_tag);
    }
    return outbox_is_active(outbox);
}

/* ---- connections ---- */

/* The earliest time at which a broken connection may have died: two keepalives ago, because the broker notices after
 * one and a half. 0: at any time. */
static uint64_t dead_since_ms(const struct mosquitto *client) {
    uint64_t now_ms = (uint64_t)clock_ms();
    uint64_t dead_ms = (uint64_t)mosquitto_client_keepalive(client) * 2 * 1000;
    return dead_ms == 0 || dead_ms > now_ms ? 0 : now_ms - dead_ms;
}

static void change_connection(struct session *session, const struct mosquitto *client, bool is_broken) {
    for (struct subscription *s = session->subscriptions; s != NULL; s = s->next_of_session) {
        struct feed *feed = s->state == SUBSCRIPTION_HELD ? scheduler_find(s) : NULL;
        if (feed != NULL && is_broken) {
            throttle_lost_since(feed->throttle, dead_since_ms(client), feed_receiver(session));
        }
        for (; feed != NULL; feed = scheduling(feed)->predecessor) {
            filter_change_check_deserted(feed);
            turns_enlist(feed);
        }
    }
}

void traffic_returning(struct scheduler *scheduler, struct session *session) {
    const struct subscription *s = session->outbox == NULL ? session->subscriptions : NULL;
    while (s != NULL && !s->remembers) {
        s = s->next_of_session;
    }
    struct outbox *outbox = s == NULL ? session->outbox : outbox_get(&scheduler->outboxes, session);
    if (outbox == NULL) {
        return;
    }
    confirm_expect_listing(outbox);
    queue_estimate_reset(&outbox->watch.estimate, ESTIMATE_KNOWN);
    outbox->watch.replays_read_ms = 0;
    scheduler_of(outbox->outboxes)->returning = (struct returning_client){.outbox = outbox};
}

/* End the listing of a client's queue. Returns false if the client was not returning. */
static bool end_listing(const struct outbox *outbox) {
    struct returning_client *returning = &scheduler_of(outbox->outboxes)->returning;
    if (returning->outbox != outbox) {
        return false;
    }
    returning->outbox = NULL;
    return true;
}

/* A client has connected: treat the handed copies that the broker has not listed in its queue as lost, and probe the
 * others. After the listing, the broker removes denied and expired messages. So if it has sent nothing although no
 * message is in flight, the queue is empty, and all copies are lost. */
static void lose_unlisted(struct outbox *outbox) {
    const bool was_listed = end_listing(outbox);
    const bool is_empty = was_listed && !scheduler_of(outbox->outboxes)->returning.may_have_inflight;
    for (struct pending *pending = pending_last_handed(outbox), *before; pending != NULL; pending = before) {
        before = pending_handed_before(pending);
        if (is_empty || pending->handover.evidence == PENDING_UNLISTED) {
            confirm_lose(pending);
        } else if (pending->message != NULL) {
            pending_set_probe(pending, true); /* the client may have connected as another user */
        }
    }
    flow_reset_backoff(&outbox->flow);
    outbox_set_review(outbox, true);
    outbox_wake(outbox);
}

void traffic_connected(struct session *session, const struct mosquitto *client, bool was_offline) {
    INVARIANT(!session->is_offline);
    if (session->outbox != NULL) {
        lose_unlisted(session->outbox);
        sent_alarms_resend(session->outbox);
    }
    change_connection(session, client, !was_offline);
}

void traffic_disconnected(struct session *session, const struct mosquitto *client, bool was_offline, bool is_broken) {
    INVARIANT(session->is_offline);
    if (session->outbox != NULL) {
        end_listing(session->outbox); /* a reconnect can fail before the CONNECT event */
        confirm_offline(session->outbox);
    }
    if (!was_offline) {
        change_connection(session, client, is_broken);
    }
}

void traffic_end(struct outbox *outbox) {
    const bool was_returning = end_listing(outbox);
    INVARIANT(client_alarms(outbox)->active.bytes == 0 && client_alarms(outbox)->rollbacks.bytes == 0);
    confirm_end(outbox, !outbox->session->is_offline && !was_returning);
}
