/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/alarms/sent_alarms.h"

#include "common/throttle/sample.h"
#include "filter/base/invariant.h"
#include "plugin/core/state/broker_saves.h"
#include "plugin/features/options/outbox/ordering.h"

#include <stdlib.h>

#include <utlist.h>

enum { MAX_UNSAVED = 20000 };

/* ---- the tables ---- */

static struct sent_alarm *look_up(const struct map *map, const struct feed *feed, uint64_t hash) {
    return feed_alarms(feed)->sent == NULL ? NULL : feed_map_get(map, feed, hash);
}

struct sent_alarm *sent_alarms_find(const struct feed *feed, uint64_t key) {
    return look_up(&all_alarms(feed)->sent.by_key, feed, key);
}

struct sent_alarm *sent_alarms_find_denied(const struct feed *feed, uint64_t key) {
    struct sent_alarm *sent = feed_alarms(feed)->n_denied == 0 ? NULL : sent_alarms_find(feed, key);
    return sent != NULL && sent->state == SENT_DENIED ? sent : NULL;
}

static void link_topic(struct sent_alarm *sent, struct map *by_topic) {
    struct throttle_message message = {.topic = sent->message->text, .topic_bytes = sent->message->topic_bytes};
    sent->topic_hash = sample_topic(sent->feed->options, &sent->feed->outboxes->host, &message);
    struct sent_alarm *list = look_up(by_topic, sent->feed, sent->topic_hash);
    DL_APPEND2(list, sent, prev_of_topic, next_of_topic);
    feed_map_set(by_topic, sent->feed, sent->topic_hash, list);
}

static void unlink_topic(struct sent_alarm *sent, struct map *by_topic) {
    struct sent_alarm *list = look_up(by_topic, sent->feed, sent->topic_hash);
    DL_DELETE2(list, sent, prev_of_topic, next_of_topic);
    feed_map_set(by_topic, sent->feed, sent->topic_hash, list);
}

void sent_alarms_report(const struct sent_alarm *sent) {
    const struct alarm_observer *observer = &all_alarms(sent->feed)->observer;
    if (observer->on_sent != NULL) {
        observer->on_sent(observer->user, sent);
    }
}

void sent_alarms_report_all(const struct feed *feed) {
    for (const struct sent_alarm *sent = feed_alarms(feed)->sent; sent != NULL; sent = sent->next_sibling) {
        sent_alarms_report(sent);
    }
}

/* Two detached alarms can have had the same key, but not the same message. */
static uint64_t detached_key(uint64_t key, const struct deferred_message *message) {
    return key + message->number * UINT64_C(0x9e3779b97f4a7c15);
}

static uint64_t key_of(const struct throttle_ticket *ticket, const struct deferred_message *message) {
    return ticket->is_detached ? detached_key(ticket->key, message) : ticket->key;
}

struct sent_alarm *sent_alarms_find_kept(const struct pending *copy) {
    struct sent_alarm *sent =
        copy->message == NULL ? NULL : sent_alarms_find(copy->feed, key_of(&copy->ticket, copy->message));
    return sent != NULL && sent->message == copy->message ? sent : NULL;
}

/* Replace the alarm of a key. The caller must append the new one to the list of its state. NULL: out of memory. */
static struct sent_alarm *add(struct feed *feed, enum sent_state state, const struct throttle_ticket *ticket,
                              struct deferred_message *message) {
    struct sent_alarms *all = &all_alarms(feed)->sent;
    struct sent_alarm *sent = malloc(sizeof *sent);
    const uint64_t key = key_of(ticket, message);
    sent_alarms_drop(sent_alarms_find(feed, key));
    if (sent == NULL || !map_reserve(&all->by_key) || !map_reserve(&all->by_topic)) {
        free(sent);
        return NULL;
    }
    *sent = (struct sent_alarm){.feed = feed, .ticket = *ticket, .message = message, .state = state};
    sent->ticket.key = key;
    feed_map_set(&all->by_key, feed, key, sent);
    DL_APPEND2(feed_alarms(feed)->sent, sent, prev_sibling, next_sibling);
    if (ticket->label == LABEL_NONE && (feed_has_per(feed) || ticket->is_detached)) {
        link_topic(sent, &all->by_topic);
    }
    sent_alarms_report(sent);
    return sent;
}

void sent_alarms_drop(struct sent_alarm *sent) {
    if (sent == NULL) {
        return;
    }
    struct feed *feed = sent->feed;
    struct sent_alarms *all = &all_alarms(feed)->sent;
    switch (sent->state) {
    case SENT_RESTORED:
        DL_DELETE(client_alarms(feed->alarm_outbox)->restored, sent);
        deferred_message_unref(sent->message);
        break;
    case SENT_DENIED:
        DL_DELETE(all_alarms(feed)->denied.lists[sent->n_denials - 1], sent);
        feed_alarms(feed)->n_denied--;
        deferred_message_unref(sent->message);
        break;
    case SENT_UNSAVED:
        DL_DELETE(all->unsaved, sent);
        all->n_unsaved--;
        deferred_message_unpin(sent->message, &all->account.bytes);
        break;
    }
    charge_refund(&sent->charge);
    sent->message = NULL;
    sent_alarms_report(sent);
    if (sent->topic_hash != 0) {
        unlink_topic(sent, &all->by_topic);
    }
    feed_map_set(&all->by_key, feed, sent->ticket.key, NULL);
    DL_DELETE2(feed_alarms(feed)->sent, sent, prev_sibling, next_sibling);
    free(sent);
}

void sent_alarms_detach(struct sent_alarm *sent) {
    struct feed *feed = sent->feed;
    struct sent_alarms *all = &all_alarms(feed)->sent;
    const uint64_t old_key = sent->ticket.key, key = detached_key(old_key, sent->message);
    if (!map_reserve(&all->by_key) || !map_reserve(&all->by_topic) || sent_alarms_find(feed, key) != NULL) {
        return;
    }
    sent->ticket.is_detached = true;
    sent->ticket.key = key;
    feed_map_set(&all->by_key, feed, key, sent);
    feed_map_set(&all->by_key, feed, old_key, NULL);
    if (sent->topic_hash == 0) {
        link_topic(sent, &all->by_topic);
    }
}

void sent_alarms_retire(const struct feed *feed, uint64_t topic_hash) {
    const struct sent_alarms *all = &all_alarms(feed)->sent;
    sent_alarms_drop(sent_alarms_find(feed, topic_hash));
    for (struct sent_alarm *sent; (sent = look_up(&all->by_topic, feed, topic_hash)) != NULL;) {
        sent_alarms_drop(sent);
    }
}

/* ---- until the broker saves ---- */

/* During a listing, the broker cannot find the client to count its subscriptions. */
static bool may_have_second_subscription(const struct session *session) {
    const struct mosquitto *client = mosquitto_client(session->id);
    return client == NULL || mosquitto_client_sub_count(client) > 1;
}

/* After a crash, a saved copy without a tag (prefix.h) can be taken for that of another subscription. An alarm of `becomes`
 * may have none, and persist-sqlite loses all tags. Such an alarm is kept while it stands. */
static bool may_lose_prefix(const struct feed *feed) {
    return feed->group == NULL && feed_prefix(feed) != NULL &&
           (feed->options->has_becomes || all_alarms(feed)->sent.saves->keeps_removed) &&
           may_have_second_subscription(feed_payer(feed));
}

bool sent_alarms_may_be_mistaken(const struct feed *feed) {
    const struct session *session = feed_payer(feed);
    return session->n_prefixed > 0 && feed->options->has_becomes && feed->alarm_outbox != NULL &&
           may_have_second_subscription(session);
}

/* The broker has saved its queues since the alarm left. */
static void end_unsaved(struct sent_alarms *all, struct sent_alarm *sent) {
    const bool is_for_crash = may_lose_prefix(sent->feed);
    const bool can_end = !sent->ticket.is_detached && sent->ticket.label <= LABEL_REPEATED;
    if (!can_end || (!is_for_crash && sent->identity == 0)) {
        sent_alarms_drop(sent);
        return;
    }
    if (!is_for_crash && !sent->is_only_for_doubt) {
        sent->is_only_for_doubt = true;
        sent_alarms_report(sent);
    }
    sent->save = all->saves->number;
    DL_DELETE(all->unsaved, sent);
    DL_APPEND(all->unsaved, sent);
}

/* Drop the alarms that are saved, and the oldest at a limit: their clients have most likely read them. Unsaved alarms
 * may use half of the memory that deferred messages leave free. */
static void trim(struct all_alarms *alarms) {
    struct sent_alarms *all = &alarms->sent;
    const struct throttle_budget *budget = &alarms->outboxes->host.all;
    struct limit_warning *warning = &alarms->outboxes->warnings.of[LIMIT_SENT_NOT_KEPT];
    while (all->saves != NULL && all->unsaved != NULL && all->unsaved->save != all->saves->number) {
        end_unsaved(all, all->unsaved);
    }
    while (all->unsaved != NULL) {
        const char *client = feed_payer(all->unsaved->feed)->id;
        if (all->n_unsaved > MAX_UNSAVED) {
            limit_warning_count(warning, client, NULL, MAX_UNSAVED);
        } else if (budget->waiting_bytes + 2 * all->account.bytes > budget->max_waiting_bytes) {
            limit_warning_count(warning, client, "max_waiting_bytes", budget->max_waiting_bytes);
        } else {
            return;
        }
        sent_alarms_drop(all->unsaved);
    }
}

void sent_alarms_tick(struct all_alarms *alarms) {
    if (alarms->sent.unsaved == NULL) {
        return;
    }
    if (alarms->sent.saves != NULL) {
        (void)broker_saves_look(alarms->sent.saves);
    }
    trim(alarms);
}

/* Check whether the broker has saved its queues. A save from before this delivery lacks the message. If it were noticed
 * only later, the alarm would count as saved. One check serves all subscribers of the message. */
static void look_for_saves(struct sent_alarms *all, uint64_t order) {
    if (all->saves != NULL && all->looked_at != order) {
        all->looked_at = order;
        broker_saves_begin_event(all->saves);
        (void)broker_saves_look(all->saves);
    }
}

/* A copy with a label shares its message with no other. */
static bool may_be_mistaken(const struct pending *copy) {
    return copy->ticket.label == LABEL_NONE && sent_alarms_may_be_mistaken(copy->feed);
}

static bool is_worth_keeping(const struct pending *copy) {
    return (all_alarms(copy->feed)->sent.saves != NULL && copy->ticket.label != LABEL_REPEATED) ||
           may_be_mistaken(copy);
}

/* NULL: out of memory. */
static struct sent_alarm *add_unsaved(struct feed *feed, const struct throttle_ticket *ticket,
                                      struct deferred_message *message) {
    struct sent_alarms *all = &all_alarms(feed)->sent;
    struct sent_alarm *sent = add(feed, SENT_UNSAVED, ticket, message);
    if (sent != NULL) {
        sent->save = all->saves == NULL ? 0 : all->saves->number;
        DL_APPEND(all->unsaved, sent);
        all->n_unsaved++;
        deferred_message_pin(message, &all->account.bytes);
        charge_set(&sent->charge, &all->account, feed->name_bytes, 0);
    }
    return sent;
}

void sent_alarms_merge(struct feed *feed, const struct feed *from) {
    for (const struct sent_alarm *sent = feed_alarms(from)->sent; sent != NULL; sent = sent->next_sibling) {
        if (sent->state == SENT_UNSAVED && !sent->is_only_for_doubt &&
            sent_alarms_find(feed, sent->ticket.key) == NULL) {
            (void)add_unsaved(feed, &sent->ticket, sent->message);
        }
    }
}

/* Whether a newer alarm of its key makes up for the loss of a copy. */
static bool is_replaced(const struct pending *copy) {
    const uint64_t key = copy->ticket.key;
    return !copy->ticket.is_detached &&
           (pending_newest_own(copy->feed, key) != copy || sent_alarms_find_denied(copy->feed, key) != NULL);
}

void sent_alarms_keep(const struct pending *copy, uint8_t qos) {
    struct feed *feed = copy->feed;
    struct all_alarms *alarms = all_alarms(feed);
    struct sent_alarms *all = &alarms->sent;
    if (!feed->has_alarms || qos == 0 || !is_worth_keeping(copy) || copy->has_ended || is_replaced(copy)) {
        return;
    }
    look_for_saves(all, copy->handover.order);
    const struct session *session = feed_payer(feed);
    const bool may_be_saved = session->may_be_saved || copy->handover.outbox->session->may_be_saved;
    if (!may_be_saved && (all->saves == NULL || !all->saves->keeps_removed)) {
        return; /* only persist-sqlite saves after a Clean Start */
    }
    struct sent_alarm *sent = copy->message == NULL ? NULL : add_unsaved(feed, &copy->ticket, copy->message);
    if (sent == NULL) {
        limit_warning_few_bytes(&alarms->outboxes->warnings, LIMIT_SENT_NOT_KEPT, session->id, feed->budget,
                                &alarms->outboxes->host.all);
        return;
    }
    sent->identity = may_be_mistaken(copy) ? copy->handover.identity : 0;
    trim(alarms);
}

/* ---- after a denial ---- */

bool sent_alarms_keep_denied(struct feed *feed, const struct throttle_ticket *ticket, struct deferred_message *message,
                             unsigned n_denials, uint64_t due_ms) {
    struct denied_alarms *denied = &all_alarms(feed)->denied;
    struct deferred_message *packed = deferred_message_pack(message, &denied->messages);
    struct sent_alarm *sent = packed == NULL ? NULL : add(feed, SENT_DENIED, ticket, packed);
    if (sent == NULL) {
        deferred_message_unref(packed);
        return false;
    }
    sent->n_denials = n_denials;
    sent->due_ms = due_ms;
    DL_APPEND(denied->lists[n_denials - 1], sent);
    feed_alarms(feed)->n_denied++;
    charge_set(&sent->charge, &feed_alarms(feed)->denied, sent_alarms_bytes(feed, packed), 0);
    return true;
}

/* ---- sending again ---- */

bool sent_alarms_restore(struct feed *feed, const struct throttle_ticket *ticket, struct live_message *live) {
    struct deferred_message *message = live_message_pack(live);
    struct sent_alarm *sent = message == NULL ? NULL : add(feed, SENT_RESTORED, ticket, message);
    if (sent == NULL) {
        deferred_message_unref(message);
        return false;
    }
    DL_APPEND(client_alarms(feed->alarm_outbox)->restored, sent);
    return true;
}

void sent_alarms_repeat(struct sent_alarm *sent) {
    INVARIANT(sent->feed->outboxes->spare != NULL);
    if (pending_newest_own(sent->feed, sent->ticket.key) == NULL) {
        pending_set_resent(ordering_due(sent->feed, &sent->ticket, deferred_message_ref_pinned(sent->message)));
    }
    sent_alarms_drop(sent);
}

/* If memory runs out, the rest waits for the next connection. */
void sent_alarms_resend(struct outbox *outbox) {
    while (client_alarms(outbox)->restored != NULL && pending_reserve(outbox->outboxes)) {
        sent_alarms_repeat(client_alarms(outbox)->restored);
    }
}
