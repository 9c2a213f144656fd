/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/confirm.h"

#include "plugin/broker/broker.h"
#include "plugin/broker/content.h"
#include "plugin/options/outbox.h"
#include "plugin/options/retain_flags.h"
#include "plugin/store/subscriptions.h"

#include <string.h>

#include <utlist.h>

enum {
    MAX_WINDOW = 100,
    PATIENCE_MS = 2000, /* with a queue that has moved and stands still. It doubles with each try … */
    MAX_DOUBLINGS = 5,
    STALLED_FACTOR = 30, /* … and is longer if it has not moved: a copy is lost there only if all before it expire */
    HASHED_BYTES = 64,
};

/* ---- outcomes ---- */

/* Others may have waited for this copy, or for its place in the window. */
static void finish(struct pending *pending) {
    struct schedule *schedule = pending->schedule;
    if (pending->outbox != NULL) {
        outbox_wake(pending->outbox);
    }
    pending_free(pending);
    outbox_enlist(schedule);
}

static void forget(const struct pending *pending) {
    if (pending->fields != 0) { /* otherwise newer copies have said it all */
        throttle_lost(pending->schedule->throttle, pending->key);
    }
}

static void give_up(struct pending *pending) {
    forget(pending);
    finish(pending);
}

/* Lose the newest first: then they are sent again in their order. */
static void lose(struct pending *pending) {
    outbox_wake(pending->outbox);
    if (!pending_is_owed(pending)) {
        give_up(pending);
        return;
    }
    if (pending->is_inexact) {
        forget(pending);
    }
    pending_take_back(pending);
    outbox_enlist(pending->schedule);
}

/* To go through the handed copies of an outbox from the newest to the oldest. NULL: there is none. */
static struct pending *last_handed(const struct outbox *outbox) {
    return outbox->handed == NULL ? NULL : outbox->handed->prev_handed;
}

static struct pending *handed_before(const struct pending *pending) {
    return pending == pending->outbox->handed ? NULL : pending->prev_handed;
}

void confirm_lose_all(struct outbox *outbox, const struct schedule *schedule) {
    for (struct pending *pending = last_handed(outbox), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        if (schedule == NULL || pending->schedule == schedule) {
            lose(pending);
        }
    }
}

static void set_review(struct outbox *outbox, bool needs_review) {
    if (needs_review && outbox->prev_review == NULL) {
        DL_APPEND2(outbox->outboxes->to_review, outbox, prev_review, next_review);
    } else if (!needs_review && outbox->prev_review != NULL) {
        DL_DELETE2(outbox->outboxes->to_review, outbox, prev_review, next_review);
        outbox->prev_review = NULL;
    }
}

/* Find out what has become of a copy that is owed. */
static void inquire(struct pending *pending) {
    pending_set_probe(pending, true);
    if (!pending->outbox->session->is_offline) {
        set_review(pending->outbox, true);
        outbox_wake(pending->outbox);
    }
}

void confirm_settle(struct outboxes *outboxes) {
    struct pending *pending = outboxes->last;
    if (pending == NULL) {
        return;
    }
    outboxes->last = NULL;
    if (pending->message != NULL) {
        inquire(pending);
    } else if (!(pending->may_be_queued || pending->is_replay) || !pending_may_use(pending->schedule, 0)) {
        give_up(pending);
    }
}

void confirm_probed(struct pending *pending, enum probe_result result, uint64_t now_ms) {
    struct outbox *outbox = pending->outbox;
    if (result == PROBE_CONGESTED) {
        outbox->is_congested = true;
        inquire(pending);
    } else if (result == PROBE_DENIED) {
        give_up(pending);
    } else if (!pending->may_be_queued) {
        lose(pending); /* it would have left before the probe */
    } else {
        pending_set_probe(pending, false);
        outbox->quiet_since_ms = pending->was_probed ? outbox->quiet_since_ms : now_ms;
        pending->was_probed = true;
    }
}

/* ---- MESSAGE_OUT ---- */

/* READ and MESSAGE_OUT have the same address for the topic (F42). The broker reuses addresses, so the topic and both ends
 * of the payload count too. */
static uintptr_t identify(const struct outboxes *outboxes, const char *topic, const char *payload, size_t bytes) {
    return (uintptr_t)content_hash_ends(outboxes->host.key, (uintptr_t)topic, topic, (struct sf_text){payload, bytes},
                                        HASHED_BYTES);
}

/* Several subscriptions of a client can have copies of one message. The first with the right QoS leaves first. */
static struct pending *find_leaving(const struct outbox *outbox, const struct mosquitto_evt_message *event) {
    uintptr_t identity = identify(outbox->outboxes, event->topic, event->payload, event->payloadlen);
    struct pending *found = map_get(&outbox->outboxes->by_identity, outbox, (const void *)identity);
    for (struct pending *each = found; each != NULL && (each->order == found->order || found->is_replay);
         each = each->earlier_equal) {
        if (each->qos == event->qos) {
            found = each;
        }
    }
    return found;
}

static void lose_those_before(const struct pending *left) {
    for (struct pending *pending = handed_before(left), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        if (pending->order != left->order) {
            lose(pending);
        }
    }
}

/* A copy without a `pending` has left the queue. A busy client's queue may never stand still, so do not wait for that. */
static void lose_overtaken(struct outbox *outbox, const char *topic) {
    uint64_t order = landmarks_find(&outbox->outboxes->landmarks, topic);
    struct pending *newest = NULL;
    for (struct pending *each = outbox->handed; each != NULL && each->order <= order; each = each->next_handed) {
        newest = each;
    }
    for (struct pending *pending = newest, *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        lose(pending);
    }
}

/* The broker sends unacknowledged copies again before CONNECT (F17). */
static bool needs_flag_again(const struct outbox *outbox, const struct mosquitto_evt_message *event) {
    const struct session *session = outbox->session;
    return outbox->retain_flags != NULL && (session->is_offline || session->client != event->client) &&
           retain_flags_have(outbox, identify(outbox->outboxes, event->topic, event->payload, event->payloadlen));
}

void confirm_left(struct outbox *outbox, struct mosquitto_evt_message *event) {
    struct pending *pending = outbox->handed == NULL ? NULL : find_leaving(outbox, event);
    outbox->n_left += event->qos > 0;
    if (pending == NULL) {
        if (event->qos > 0) {
            event->retain |= needs_flag_again(outbox, event);
            lose_overtaken(outbox, event->topic);
        }
        return;
    }
    event->retain |= pending->needs_retain;
    if (pending->needs_retain && event->qos > 0) {
        retain_flags_add(outbox, pending->identity);
    }
    if (pending->qos == 0 && pending->max_qos > 0) {
        outbox->outboxes->knows_qos = true;
        outbox->outboxes->upgrades_qos |= event->qos > 0;
    }
    /* QoS 0 overtakes the queue, and a retained message can be in it more than once */
    if (event->qos > 0 && !pending->is_replay) {
        lose_those_before(pending);
    }
    if (pending->is_in_window) { /* the queue has shown that it holds twice as many */
        uint32_t half = (outbox->n_left - pending->n_left) / 2;
        outbox->window = half < MAX_WINDOW ? half + (half == 0) : MAX_WINDOW;
    }
    if (pending == outbox->outboxes->last && event->qos > 0) {
        outbox->n_doublings = 0;
    }
    finish(pending);
}

/* ---- queues that stand still ---- */

static bool needs_answer(const struct pending *pending) {
    return pending->message != NULL || pending->is_in_window;
}

/* Send one copy through the queue again. Those with QoS 0 would not go through it, so they all are sent again. */
static void try_again(struct outbox *outbox) {
    bool has_sent = false;
    for (struct pending *pending = last_handed(outbox), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        bool is_queued =
            pending_is_owed(pending) && outbox_qos(outbox->outboxes, pending->message->qos, pending->max_qos) > 0;
        if (needs_answer(pending) && !(is_queued && has_sent)) {
            has_sent |= is_queued;
            lose(pending);
        }
    }
    outbox->window = outbox->n_in_window + 1;
    outbox->n_doublings += outbox->n_doublings < MAX_DOUBLINGS;
}

static void review_quiet(struct outbox *outbox, uint64_t now_ms) {
    uint64_t patience_ms = (uint64_t)PATIENCE_MS << outbox->n_doublings;
    if (now_ms < outbox->quiet_since_ms + patience_ms) {
        return;
    }
    const struct pending *newest = last_handed(outbox);
    while (newest != NULL && !needs_answer(newest)) {
        newest = handed_before(newest);
    }
    if (newest == NULL) {
        set_review(outbox, false);
    } else if (newest->prev_probe == NULL &&
               (newest->n_left != outbox->n_left || now_ms >= outbox->quiet_since_ms + STALLED_FACTOR * patience_ms)) {
        outbox->quiet_since_ms = now_ms;
        try_again(outbox);
    }
}

static void review(struct outbox *outbox, uint64_t now_ms) {
    if (outbox->n_left_seen != outbox->n_left) {
        outbox->n_left_seen = outbox->n_left;
        outbox->quiet_since_ms = now_ms;
    }
    outbox->is_congested = false;
    review_quiet(outbox, now_ms);
    struct schedule *schedule, *next;
    DL_FOREACH_SAFE2(outbox->ready, schedule, next, next_ready) {
        if (schedule->group != NULL) {
            outbox_enlist(schedule); /* another member may be faster */
        }
    }
    outbox_wake(outbox);
}

void confirm_review(struct outboxes *outboxes, uint64_t now_ms) {
    if (now_ms < outboxes->reviewed_ms + CONFIRM_REVIEW_MS) {
        return;
    }
    outboxes->reviewed_ms = now_ms;
    struct outbox *outbox, *next;
    DL_FOREACH_SAFE2(outboxes->to_review, outbox, next, next_review) {
        review(outbox, now_ms);
    }
}

/* ---- the copies of one key ---- */

static bool overlap(const struct pending *older, uint64_t fields) {
    return (older->fields & fields) != 0;
}

/* Free the unsent copies that a new one makes obsolete. Returns whether it must wait behind one that stays. */
static bool replace_unsent(struct pending *pending) {
    bool has_room = pending_may_use(pending->schedule, 0), must_wait = false;
    struct pending *older = pending->older;
    for (size_t i = 0; older != NULL && i < MAX_OF_KEY; i++) {
        struct pending *next = older->older;
        if (older->outbox == NULL && overlap(older, pending->fields)) {
            if (pending_covers(pending, older) && !(older->is_event && has_room)) {
                pending_free(older);
            } else {
                must_wait = true;
            }
        }
        older = next;
    }
    return must_wait || older != NULL;
}

/* The broker gets a copy, so no older one may be sent after it. Those in the window keep their place there. */
static void replace_older(struct pending *pending) {
    struct pending *older = pending->older;
    for (size_t i = 0; older != NULL; i++) {
        struct pending *next = older->older;
        if (pending_covers(pending, older) && !(older->outbox != NULL && older->is_in_window)) {
            pending_free(older);
        } else if (i >= MAX_OF_KEY || (older->outbox == NULL && overlap(older, pending->fields))) {
            give_up(older);
        } else if (overlap(older, pending->fields)) {
            /* the throttle remembers nothing of a deletion or an unreadable message */
            older->fields = older->fields == THROTTLE_ALL_FIELDS ? 0 : older->fields & ~pending->fields;
            pending_set_message(older, NULL);
        }
        older = next;
    }
}

/* The newest copy that has to do with a ticket. NULL: there is none. */
static struct pending *find_related(const struct schedule *schedule, const struct throttle_ticket *ticket) {
    struct pending *pending = pending_newest(schedule, ticket->key);
    for (size_t i = 0; pending != NULL && i < MAX_OF_KEY; i++, pending = pending->older) {
        if (overlap(pending, ticket->fields)) {
            return pending;
        }
    }
    return NULL;
}

void confirm_cancel(struct schedule *schedule, uint64_t key) {
    for (struct pending *pending; (pending = pending_newest(schedule, key)) != NULL;) {
        finish(pending);
    }
}

/* ---- messages that may be about any key of their topic (throttle_ticket.topic_key) ---- */

static bool is_qos0(const struct schedule *schedule, const struct subscription *subscription, uint8_t qos) {
    return outbox_qos(schedule->outboxes, qos, MQTT_SUB_OPT_GET_QOS(subscription->terms.options)) == 0;
}

/* The broker gets such a message, so no older one of its topic may be sent again after it. */
static void stop_owing(struct schedule *schedule, const struct subscription *receiver,
                       const struct mosquitto_evt_acl_check *check) {
    if (schedule->handed == NULL || (receiver->session->is_offline && is_qos0(schedule, receiver, check->qos))) {
        return;
    }
    struct pending *pending = schedule->handed;
    for (size_t i = 0; i == 0 || (i < MAX_OF_KEY && pending != schedule->handed); i++) {
        pending = pending->prev;
        if (pending->message != NULL && strcmp(pending->message->text, check->topic) == 0) {
            pending->is_last_try = true;
        }
    }
}

static bool is_behind_keyless(const struct schedule *schedule, const struct throttle_ticket *ticket) {
    const struct pending *keyless = ticket->topic_key == 0 ? NULL : pending_newest(schedule, ticket->topic_key);
    return keyless != NULL && keyless->outbox == NULL;
}

/* ---- handing over ---- */

static void hand_over(struct pending *pending, const struct subscription *receiver,
                      const struct mosquitto_evt_acl_check *check, uint64_t order) {
    struct outbox *outbox = receiver->session->outbox;
    pending->order = order;
    pending->was_probed = false;
    pending->max_qos = MQTT_SUB_OPT_GET_QOS(receiver->terms.options);
    pending->qos = outbox_qos(outbox->outboxes, check->qos, pending->max_qos);
    pending->may_be_queued =
        pending->qos > 0 || receiver->session->is_offline || (pending->max_qos > 0 && !outbox->outboxes->knows_qos);
    pending_hand_over(pending, outbox, identify(outbox->outboxes, check->topic, check->payload, check->payloadlen));
    if (outbox->retain_flags != NULL) {
        retain_flags_remove(outbox, pending->identity);
    }
    replace_older(pending);
    if (pending->is_keyless) {
        pending->is_last_try = true; /* no newer one could replace it */
        stop_owing(pending->schedule, receiver, check);
    }
    outbox_enlist(pending->schedule);
}

void confirm_late(struct pending *pending, const struct subscription *receiver,
                  const struct mosquitto_evt_acl_check *check, uint64_t order) {
    bool is_silence = sf_filter_delivery(pending->schedule->filter)->silent_s > 0; /* not a state to retain */
    pending->needs_retain =
        pending->message->retain && MQTT_SUB_OPT_GET_RETAIN_AS_PUBLISHED(receiver->terms.options) && !is_silence;
    pending->is_in_window = !receiver->session->is_offline;
    pending->is_replay = false;
    hand_over(pending, receiver, check, order);
}

/* Whether the broker would drop a copy for an offline client, although it or another member should get it. */
static bool needs_other_time_or_member(const struct schedule *schedule, const struct subscription *subscription,
                                       uint8_t qos) {
    return subscription->session->is_offline && is_qos0(schedule, subscription, qos) &&
           (schedule->has_alarms || schedule->group != NULL);
}

bool confirm_live(struct schedule *schedule, struct subscription *subscription, struct original *original,
                  bool is_replay) {
    const struct throttle_ticket *ticket = throttle_ticket(schedule->throttle);
    const struct mosquitto_evt_acl_check *check = original->check;
    if (ticket->fields == 0) {
        return true;
    }
    const struct pending *related = find_related(schedule, ticket);
    const struct deferred_message *owed = related == NULL ? NULL : related->message;
    bool replaces_waiting = ticket->is_owed && !schedule->has_alarms;
    if (is_replay && !replaces_waiting && owed != NULL && !owed->retain) { /* a newer message is on its way */
        throttle_lost(schedule->throttle, ticket->key);
        return false;
    }
    bool is_owed = ticket->is_owed || owed != NULL || ticket->is_mirrored;
    bool is_behind = throttle_is_keyless(ticket) ? schedule->unsent != NULL : is_behind_keyless(schedule, ticket);
    bool is_ready =
        outbox_get(schedule->outboxes, subscription->session) != NULL && map_reserve(&schedule->outboxes->by_identity);
    struct pending *pending = is_ready ? pending_new(schedule, ticket) : NULL;
    if (pending == NULL) {
        confirm_cancel(schedule, ticket->key);
        throttle_lost(schedule->throttle, ticket->key);
        return true;
    }
    bool must_wait = replace_unsent(pending) || is_behind || pending_is_blocked(pending) ||
                     needs_other_time_or_member(schedule, subscription, check->qos);
    if ((is_owed || must_wait) && pending_may_use(schedule, original->bytes)) {
        pending_set_message(pending, original_copy(original));
    }
    if (must_wait && pending->message != NULL) {
        /* the broker would have delivered it, so no newer one replaces it */
        pending->is_event |= !subscription->session->is_offline || !is_qos0(schedule, subscription, check->qos);
        outbox_enlist(schedule);
        return false;
    }
    pending->is_replay = is_replay;
    hand_over(pending, subscription, check, original->number);
    return true;
}

/* ---- repeats ---- */

/* The copy that a repeat should stand in for. NULL: none. One that is owed keeps its own message, unless per: joins it with
 * another topic: access control may deny the one and allow the other. */
static struct pending *find_repeated(const struct schedule *schedule, const struct throttle_ticket *ticket,
                                     const char *topic) {
    struct pending *pending = find_related(schedule, ticket);
    if (pending == NULL || pending->outbox == NULL || !outbox_is_anybody_online(schedule)) {
        return NULL;
    }
    return pending->message == NULL || pending->has_stand_in || strcmp(pending->message->text, topic) != 0 ? pending
                                                                                                           : NULL;
}

static void stand_in(struct pending *pending, const struct throttle_ticket *ticket, struct deferred_message *repeat) {
    const struct sf_delivery *delivery = sf_filter_delivery(pending->schedule->filter);
    bool is_same_topic = pending->message != NULL && strcmp(pending->message->text, repeat->text) == 0;
    bool needs_probe = !is_same_topic || pending->prev_probe != NULL;
    pending_set_message(pending, NULL); /* withdraws a probe of the old one */
    pending_set_message(pending, repeat);
    pending->has_stand_in = true;
    pending->is_last_try = false;
    pending->is_inexact = (pending->fields & ~ticket->fields) != 0 || delivery->by > 0 || delivery->by_percent > 0;
    pending->fields |= ticket->fields;
    if (pending->schedule->joins_topics) {
        pending->n_left--; /* it may have been denied, so do not wait for the queue to move */
    }
    if (needs_probe) {
        inquire(pending);
    }
}

void confirm_repeat(struct schedule *schedule, struct original *original) {
    const struct throttle_ticket *ticket = throttle_ticket(schedule->throttle);
    struct pending *pending = find_repeated(schedule, ticket, original->check->topic);
    if (pending == NULL) {
        return;
    }
    struct deferred_message *repeat = pending_may_use(schedule, original->bytes) ? original_copy(original) : NULL;
    if (repeat != NULL) {
        stand_in(pending, ticket, repeat);
    } else if (pending->message == NULL) {
        give_up(pending);
    }
}

void confirm_due(struct schedule *schedule, const struct throttle_ticket *ticket, struct deferred_message *message) {
    struct pending *pending =
        ticket->is_repeat ? find_repeated(schedule, ticket, message->text) : pending_new(schedule, ticket);
    if (pending == NULL) {
        deferred_message_unref(message);
    } else if (ticket->is_repeat) {
        stand_in(pending, ticket, message);
    } else {
        pending_set_message(pending, message);
        (void)replace_unsent(pending);
        outbox_enlist(schedule);
    }
    pending_report(schedule, ticket->key, NULL);
}

/* ---- connections ---- */

void confirm_offline(struct outbox *outbox) {
    outbox->n_left_seen = outbox->n_left;
    outbox->is_congested = false;
    set_review(outbox, false);
}

void confirm_online(struct outbox *outbox, bool was_offline) {
    if (was_offline && outbox->n_left == outbox->n_left_seen) { /* the queue is empty */
        confirm_lose_all(outbox, NULL);
    }
    outbox->n_doublings = 0;
    confirm_reload(outbox);
    set_review(outbox, true);
    outbox_wake(outbox);
}

void confirm_reload(struct outbox *outbox) {
    outbox->n_left += !outbox->session->is_offline;
}

void confirm_end(struct outbox *outbox) {
    confirm_lose_all(outbox, NULL);
    set_review(outbox, false);
    retain_flags_free(outbox);
    outbox_free(outbox);
}
