/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/confirm.h"

#include "plugin/broker/broker.h"
#include "plugin/broker/content.h"
#include "plugin/broker/invariant.h"
#include "plugin/broker/user_property.h"
#include "plugin/options/turns.h"
#include "plugin/store/subscriptions.h"

#include <string.h>

#include <utlist.h>

enum {
    MAX_WINDOW = 100,
    PATIENCE_MS = 2000, /* with a queue that has moved and then stands still; it doubles with each try */
    MAX_DOUBLINGS = 5,
    STALLED_FACTOR = 30, /* if nothing has left since the handover: the client is probably just slow */
    HASHED_BYTES = 64,
};

/* ---- outcomes ---- */

void confirm_finish(struct pending *pending) {
    struct schedule *schedule = pending->schedule;
    if (pending_is_handed(pending)) {
        outbox_wake(pending->outbox); /* a place in the window is free */
    }
    pending_free(pending);
    turns_enlist(schedule);
}

static void forget(const struct pending *pending) {
    if (pending->ticket.fields != 0) { /* 0: newer copies carry all its fields, so nothing is lost */
        throttle_lost(pending->schedule->throttle, pending->ticket.key);
    }
}

void confirm_give_up(struct pending *pending) {
    forget(pending);
    confirm_finish(pending);
}

/* Of several copies, lose the newest first: then they are sent again in their order. */
void confirm_lose(struct pending *pending) {
    INVARIANT(pending_is_handed(pending));
    if (pending->duty != PENDING_OWED) {
        confirm_give_up(pending);
        return;
    }
    if (pending->content == PENDING_INEXACT_REPEAT) {
        forget(pending);
    }
    outbox_wake(pending->outbox);
    pending_take_back(pending);
    turns_enlist(pending->schedule);
}

/* To go through the handed copies of an outbox from the newest to the oldest. NULL: there is none. */
static struct pending *last_handed(const struct outbox *outbox) {
    return outbox->copies.handed == NULL ? NULL : outbox->copies.handed->prev_queued;
}

static struct pending *handed_before(const struct pending *pending) {
    return pending == pending->outbox->copies.handed ? NULL : pending->prev_queued;
}

void confirm_lose_all(struct outbox *outbox, const struct schedule *schedule) {
    for (struct pending *pending = last_handed(outbox), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        if (pending->schedule == schedule) {
            confirm_lose(pending);
        }
    }
}

/* ---- handing over ---- */

/* READ and MESSAGE_OUT have the same address for the topic (F42). The broker reuses addresses, so the topic and both ends
 * of the payload count too. */
static uintptr_t identify(const struct outboxes *outboxes, const char *address, const char *topic,
                          struct sf_text payload) {
    return (uintptr_t)content_hash_ends(outboxes->host.key, (uintptr_t)address, topic, payload, HASHED_BYTES);
}

/* The copy of this message that was handed over last. `address` is NULL for a restored one. NULL: there is none. */
static struct pending *find_handed(const struct outbox *outbox, const char *address, const char *topic,
                                   struct sf_text payload) {
    if (outbox->copies.handed == NULL) {
        return NULL;
    }
    uintptr_t identity = identify(outbox->outboxes, address, topic, payload);
    return map_get(&outbox->outboxes->by_identity, outbox, (const void *)identity);
}

static struct sf_text payload_of(const struct mosquitto_evt_acl_check *check) {
    return (struct sf_text){check->payload, check->payloadlen};
}

void confirm_restored(struct pending *alarm) {
    struct outbox *outbox = alarm->schedule->alarm_outbox;
    const struct deferred_message *message = alarm->message;
    if (map_reserve(&outbox->outboxes->by_identity)) {
        alarm->ahead = BACKLOG_NO_BOUND;
        pending_hand_over(alarm, PENDING_HANDED_RESTORED, outbox,
                          identify(outbox->outboxes, NULL, message->text, deferred_message_payload(message)));
    }
}

void confirm_hand_over(struct pending *pending, enum pending_state state, const struct subscription *receiver,
                       const struct mosquitto_evt_acl_check *check, uint64_t order) {
    struct outbox *outbox = receiver->session->outbox;
    struct outboxes *outboxes = outbox->outboxes;
    INVARIANT(!pending_is_handed(pending));
    outboxes->n_reads = 0;
    pending->order = order;
    pending->evidence = PENDING_NO_EVIDENCE;
    pending->max_qos = MQTT_SUB_OPT_GET_QOS(receiver->terms.options);
    pending->qos = outbox_qos(check->qos, receiver);
    pending->ahead = pending->qos == 0 ? BACKLOG_NO_BOUND : backlog_bound(&outbox->watch.backlog);
    pending->departures_at_handover = outbox->watch.n_departures;
    pending_hand_over(pending, state, outbox, identify(outboxes, check->topic, check->topic, payload_of(check)));
    if (outboxes->queue_limit.messages > 0 && outbox->watch.backlog.size.messages >= outboxes->queue_limit.messages) {
        outboxes->has_long_queue = true;
    }
}

/* ---- probes ---- */

static void set_review(struct outbox *outbox, bool needs_review) {
    if (needs_review && outbox->watch.prev == NULL) {
        DL_APPEND2(outbox->outboxes->to_review, outbox, watch.prev, watch.next);
    } else if (!needs_review && outbox->watch.prev != NULL) {
        DL_DELETE2(outbox->outboxes->to_review, outbox, watch.prev, watch.next);
        outbox->watch.prev = NULL;
    }
}

void confirm_inquire(struct pending *pending) {
    pending_set_probe(pending, true);
    if (!pending->outbox->session->is_offline) {
        set_review(pending->outbox, true);
        outbox_wake(pending->outbox);
    }
}

/* false: the copy leaves at once or never. The broker also queues QoS 0 if it has upgrade_outgoing_qos, or
 * queue_qos0_messages and the client is offline. Plugins cannot read these settings. */
static bool may_be_queued(const struct pending *pending) {
    return pending->max_qos > 0 || pending->outbox->session->is_offline || pending->evidence == PENDING_LISTED;
}

void confirm_settle(struct outboxes *outboxes) {
    struct pending *pending = outboxes->last;
    if (pending == NULL) {
        return;
    }
    outboxes->last = NULL;
    bool may_leave_later = may_be_queued(pending) || pending->state == PENDING_HANDED_REPLAY;
    if (pending->message != NULL) {
        confirm_inquire(pending);
    } else if (!may_leave_later || !pending_may_use(pending->schedule, 0)) {
        confirm_give_up(pending);
    }
}

static void note_allowed(struct pending *pending, uint64_t now_ms) {
    pending_set_probe(pending, false);
    pending_set_standby(pending, NULL);
    if (pending->evidence == PENDING_NO_EVIDENCE) {
        pending->evidence = PENDING_ALLOWED;
        pending->outbox->watch.quiet_since_ms = now_ms;
    }
    if (pending->duty == PENDING_KEPT && !pending->schedule->has_alarms) {
        pending_drop_message(pending);
    }
}

void confirm_probed(struct pending *pending, enum probe_result result, uint64_t now_ms) {
    INVARIANT(pending_is_handed(pending) && pending->message != NULL);
    if (result == PROBE_CONGESTED) {
        pending->outbox->watch.is_congested = true; /* the next review probes it again */
    } else if (result == PROBE_DENIED && pending->standby != NULL) {
        pending_set_repeat(pending, deferred_message_ref(pending->standby), true);
        confirm_lose(pending);
    } else if (result == PROBE_DENIED) {
        confirm_give_up(pending);
    } else if (!may_be_queued(pending)) {
        confirm_lose(pending); /* it would have left before the probe */
    } else {
        note_allowed(pending, now_ms);
    }
}

void confirm_doubt(struct pending *pending) {
    pending->ahead = BACKLOG_NO_BOUND;
    pending->departures_at_handover--; /* as if the queue had moved: retry after 2 s instead of 60 s */
}

/* ---- READ ---- */

/* Another subscription of the client can have the same message. Only an alarm of `silent` has this User Property. */
static bool may_be_alarm_of(const struct schedule *schedule, const struct mosquitto_evt_acl_check *check) {
    static const char *const name = "silent";
    return schedule->options->silent_s == 0 || user_property_find(check->properties, &name, 1) != NULL;
}

/* A restored alarm that the queue has is not sent again, or it would follow newer ones. The newest of a key is sent in any case:
 * after a crash the queue can be old, and its equal message can be an earlier alarm. */
static void finish_restored(const struct outbox *outbox, const struct mosquitto_evt_acl_check *check) {
    struct pending *alarm = find_handed(outbox, NULL, check->topic, payload_of(check));
    for (size_t i = 0; alarm != NULL && alarm->earlier_equal != NULL && i < MAX_OF_KEY; i++) {
        alarm = alarm->earlier_equal; /* of equal alarms, the queue has the oldest */
    }
    if (alarm != NULL && alarm->newer != NULL && may_be_alarm_of(alarm->schedule, check)) {
        confirm_finish(alarm);
    }
}

/* The broker names a message in the queue of a returning client. */
static void note_listed(struct outbox *outbox, const struct mosquitto_evt_acl_check *check) {
    struct pending *pending = find_handed(outbox, check->topic, check->topic, payload_of(check));
    while (pending != NULL && pending->evidence != PENDING_UNLISTED) {
        pending = pending->earlier_equal;
    }
    if (pending != NULL) {
        pending->evidence = PENDING_LISTED;
        pending->ahead = (struct queue_size){0};
    } else if (check->qos == 2) {
        outbox->outboxes->is_window_in_use = true; /* only its PUBREL may be sent again, without MESSAGE_OUT */
    }
}

/* The broker may give an MQTT 3 client only one copy for all its subscriptions (F11). Such a client cannot tell copies apart, so
 * the first that leaves confirms them all. */
static bool may_merge_copies(const struct mosquitto *client) {
    return mosquitto_client_protocol_version(client) < MQTT_PROTOCOL_V5;
}

static void note_read(struct outbox *outbox, const struct mosquitto_evt_acl_check *check, uint64_t event) {
    struct last_read *last = &outbox->watch.last_read;
    outbox->outboxes->n_reads++;
    if (last->topic != check->topic || last->event != event) {
        *last = (struct last_read){.topic = check->topic, .event = event};
    } else if (last->has_left && may_merge_copies(check->client)) {
        struct pending *pending = find_handed(outbox, check->topic, check->topic, payload_of(check));
        if (pending != NULL) {
            confirm_finish(pending);
        }
    }
}

void confirm_allowed(struct outbox *outbox, const struct mosquitto_evt_acl_check *check,
                     const struct backlog_entry *entry) {
    note_read(outbox, check, entry->event);
    backlog_add(&outbox->watch.backlog, entry);
    if (outbox == outbox->outboxes->returning) {
        note_listed(outbox, check);
        finish_restored(outbox, check);
    }
}

/* ---- the queue ---- */

/* If the plugin has denied the last copy after all, this may be about the next message. Its probe corrects that. */
void confirm_queued(struct outboxes *outboxes, const char *client_id, uint8_t qos) {
    struct pending *pending = outboxes->last;
    if (pending == NULL || outboxes->n_reads != 1 || strcmp(pending->outbox->session->id, client_id) != 0) {
        return;
    }
    if (qos > 0 || pending->outbox->session->is_offline) { /* otherwise it bypasses the queue */
        pending->ahead = (struct queue_size){0};
    }
}

/* ---- MESSAGE_OUT ---- */

/* Several subscriptions of a client can have copies of one message. The first with the right QoS leaves first. */
static struct pending *find_leaving(const struct outbox *outbox, const struct mosquitto_evt_message *event) {
    struct pending *found =
        find_handed(outbox, event->topic, event->topic, (struct sf_text){event->payload, event->payloadlen});
    for (struct pending *each = found;
         each != NULL && (each->order == found->order || found->state == PENDING_HANDED_REPLAY);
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
            confirm_lose(pending);
        }
    }
}

/* Copies up to this order were handed over before the message with this topic. 0: none are known to be. */
static uint64_t order_before(const struct outbox *outbox, const char *topic) {
    const struct landmark *newest = &outbox->watch.backlog.newest; /* also $SYS, which has no MESSAGE_IN */
    const struct landmark *landmark =
        newest->topic == topic ? newest : landmarks_place(&outbox->outboxes->landmarks, topic);
    return landmark->topic == topic ? landmark->order : 0;
}

/* A message without a pending copy has left the queue. A busy client's queue may never stand still, so do not wait for that. */
static void lose_overtaken(struct outbox *outbox, const char *topic) {
    uint64_t order = order_before(outbox, topic);
    struct pending *newest = NULL;
    for (struct pending *each = outbox->copies.handed; each != NULL && each->order <= order; each = each->next_queued) {
        newest = each;
    }
    for (struct pending *pending = newest, *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        confirm_lose(pending);
    }
}

static void count_departure(struct outbox *outbox, const struct mosquitto_evt_message *event) {
    outbox->watch.n_departures++;
    if (!backlog_remove(&outbox->watch.backlog, event->topic, event->payloadlen)) {
        for (struct pending *each = outbox->copies.handed; each != NULL; each = each->next_queued) {
            each->ahead = BACKLOG_NO_BOUND;
        }
    }
}

/* What a copy that leaves shows about the queue. */
static void learn_from(const struct pending *pending, uint8_t qos) {
    struct outboxes *outboxes = pending->outbox->outboxes;
    struct queue_watch *watch = &pending->outbox->watch;
    if (pending->state == PENDING_HANDED_IN_WINDOW) { /* half of what has left while it was queued */
        uint32_t half = (watch->n_departures - pending->departures_at_handover) / 2;
        watch->window = half < MAX_WINDOW ? half + (half == 0) : MAX_WINDOW;
    }
    if (pending == outboxes->last && qos > 0) { /* it has left at once: the client keeps up again */
        watch->n_doublings = 0;
    }
}

/* A copy has left. If a newer one has overtaken it, the client now has an old value. */
static void finish_left(struct pending *pending) {
    if (pending->duty == PENDING_OVERTAKEN) {
        confirm_give_up(pending);
    } else {
        confirm_finish(pending);
    }
}

void confirm_left(struct outbox *outbox, const struct mosquitto_evt_message *event) {
    outbox->outboxes->is_window_in_use = true; /* queued messages with QoS 0 count too */
    outbox->watch.last_read.has_left |= event->topic == outbox->watch.last_read.topic;
    struct pending *pending = find_leaving(outbox, event);
    if (event->qos == 0) {
        backlog_bypass(&outbox->watch.backlog, event->topic, event->payloadlen);
    } else {
        if (pending == NULL) {
            lose_overtaken(outbox, event->topic);
        } else if (pending->state != PENDING_HANDED_REPLAY) { /* a retained message can be queued more than once */
            lose_those_before(pending);
        }
        count_departure(outbox, event);
    }
    if (pending != NULL && pending->max_qos == 0 && event->qos > 0 && !may_merge_copies(event->client)) {
        confirm_lose(pending); /* the copy that has left is that of an overlapping subscription */
    } else if (pending != NULL) {
        learn_from(pending, event->qos);
        finish_left(pending);
    }
    while (pending != NULL && may_merge_copies(event->client) && (pending = find_leaving(outbox, event)) != NULL) {
        finish_left(pending);
    }
}

/* ---- queues that stand still ---- */

/* Whether anything depends on the fate of a copy. */
static bool needs_answer(const struct pending *pending) {
    return pending->message != NULL || pending->state == PENDING_HANDED_IN_WINDOW;
}

/* A copy without a message cannot be probed. */
static bool is_in_doubt(const struct pending *pending) {
    return needs_answer(pending) && (pending->message == NULL || !pending_has_found_room(pending));
}

bool confirm_may_have_expired(const struct pending *pending) {
    bool is_deferred = pending->state == PENDING_HANDED_OFFLINE || pending->state == PENDING_HANDED_IN_WINDOW;
    return pending->evidence == PENDING_LISTED && !is_deferred;
}

/* Send the newest doubted copy with QoS 1 or 2 again: its departure settles the older ones. QoS 0 bypasses the queue, so send all
 * such copies. A copy that may have expired is sent only if it has a repeat, which is another message. */
static void try_again(struct outbox *outbox) {
    bool has_tried = false, has_queued = false;
    for (struct pending *pending = last_handed(outbox), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        bool has_repeat = pending->duty == PENDING_OWED && pending->content != PENDING_OWN_MESSAGE;
        bool is_queued_again =
            pending->duty == PENDING_OWED && pending->max_qos > 0 && pending_publish_qos(pending) > 0;
        if ((is_in_doubt(pending) || (has_repeat && confirm_may_have_expired(pending))) &&
            !(is_queued_again && has_queued)) {
            has_tried = true;
            has_queued |= is_queued_again;
            confirm_lose(pending);
        }
    }
    outbox->watch.window = outbox->copies.n_in_window + 1;
    outbox->watch.n_doublings += has_tried && outbox->watch.n_doublings < MAX_DOUBLINGS;
}

/* The newest handed copy that passes a test. NULL: there is none. */
static const struct pending *find_newest(const struct outbox *outbox, bool (*test)(const struct pending *)) {
    const struct pending *pending = last_handed(outbox);
    while (pending != NULL && !test(pending)) {
        pending = handed_before(pending);
    }
    return pending;
}

static void examine_quiet(struct outbox *outbox, uint64_t now_ms, bool is_stalled) {
    const struct pending *doubted = find_newest(outbox, is_in_doubt);
    bool has_moved = doubted != NULL && doubted->departures_at_handover != outbox->watch.n_departures;
    bool awaits_probe = doubted != NULL && doubted->prev_probe != NULL;
    if (find_newest(outbox, needs_answer) == NULL) {
        set_review(outbox, false);
    } else if ((has_moved || is_stalled) && !awaits_probe) {
        outbox->watch.quiet_since_ms = now_ms;
        try_again(outbox);
    }
}

static void review(struct outbox *outbox, uint64_t now_ms) {
    struct queue_watch *watch = &outbox->watch;
    if (watch->n_departures_seen != watch->n_departures) {
        watch->n_departures_seen = watch->n_departures;
        watch->quiet_since_ms = now_ms;
    }
    watch->is_congested = false;
    uint64_t quiet_ms = now_ms - watch->quiet_since_ms;
    uint64_t patience_ms = (uint64_t)PATIENCE_MS << watch->n_doublings;
    if (quiet_ms >= patience_ms && now_ms >= watch->examined_ms + PATIENCE_MS) {
        watch->examined_ms = now_ms;
        examine_quiet(outbox, now_ms, quiet_ms >= STALLED_FACTOR * patience_ms);
    }
    struct schedule *schedule, *next;
    DL_FOREACH_SAFE2(outbox->ready, schedule, next, turn.next) {
        if (schedule->group != NULL) {
            turns_enlist(schedule); /* another member may be faster */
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
    DL_FOREACH_SAFE2(outboxes->to_review, outbox, next, watch.next) {
        review(outbox, now_ms);
    }
}

/* ---- the client ---- */

void confirm_begin(struct outbox *outbox) {
    backlog_reset(&outbox->watch.backlog, BACKLOG_ASSUMED);
}

static void end_return(struct outbox *outbox) {
    if (outbox->outboxes->returning == outbox) {
        outbox->outboxes->returning = NULL;
    }
}

void confirm_offline(struct outbox *outbox) {
    end_return(outbox);
    outbox->watch.is_congested = false;
    set_review(outbox, false);
}

void confirm_returning(struct outbox *outbox) {
    for (struct pending *each = outbox->copies.handed; each != NULL; each = each->next_queued) {
        each->evidence = PENDING_UNLISTED;
    }
    backlog_reset(&outbox->watch.backlog, BACKLOG_KNOWN);
    outbox->outboxes->returning = outbox;
    outbox->outboxes->is_window_in_use = false;
}

void confirm_online(struct outbox *outbox) {
    /* After listing the queue, the broker removes the messages that are denied or have expired. If it has then sent nothing
     * into a free window, none are left. */
    bool is_empty = outbox == outbox->outboxes->returning && !outbox->outboxes->is_window_in_use;
    end_return(outbox);
    for (struct pending *pending = last_handed(outbox), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        if (is_empty || pending->evidence == PENDING_UNLISTED) {
            confirm_lose(pending);
        } else if (pending->message != NULL) {
            pending_set_probe(pending, true); /* this may be another user */
        }
    }
    outbox->watch.n_doublings = 0;
    set_review(outbox, true);
    outbox_wake(outbox);
}

void confirm_reload(struct outbox *outbox) {
    for (struct pending *each = outbox->copies.to_probe; each != NULL; each = each->next_probe) {
        if (each->evidence == PENDING_NO_EVIDENCE && !outbox->session->is_offline) {
            confirm_doubt(each);
        }
    }
}

void confirm_end(struct outbox *outbox) {
    bool keeps_queue = !outbox->session->is_offline && outbox != outbox->outboxes->returning;
    for (struct pending *pending = last_handed(outbox), *before; pending != NULL; pending = before) {
        before = handed_before(pending);
        if (keeps_queue && pending_has_found_room(pending)) {
            confirm_finish(pending);
        } else {
            confirm_lose(pending);
        }
    }
    confirm_offline(outbox);
    outbox_free(outbox);
}
