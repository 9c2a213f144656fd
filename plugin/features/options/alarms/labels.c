/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/alarms/labels.h"

#include "common/throttle/sample.h"
#include "plugin/core/broker/packed_properties.h"
#include "plugin/features/options/alarms/denied_alarms.h"
#include "plugin/features/options/alarms/sent_alarms.h"
#include "plugin/features/options/outbox/confirm.h"
#include "plugin/features/options/outbox/ordering.h"
#include "plugin/features/options/outbox/turns.h"

#include <string.h>

static const struct {
    const char *name; /* in the state file. For an end, this is also the alarm_reason */
    const char *state;
} labels[] = {
    [LABEL_FIRING] = {"firing", "firing"},
    [LABEL_REPEATED] = {"repeated", "firing"},
    [LABEL_FIRING_EDITED] = {"firing_edited", "firing"},
    [LABEL_UNTRACKED] = {"untracked", "untracked"},
    [LABEL_RECOVERED] = {"recovered", "resolved"},
    [LABEL_RETIRED] = {"retired", "resolved"},
    [LABEL_EDITED] = {"edited", "resolved"},
    [LABEL_REPLACED] = {"replaced", "resolved"},
    [LABEL_FORGOTTEN] = {"forgotten", "resolved"},
};

/* ---- starts ---- */

struct throttle_ticket labels_ticket(uint64_t id, enum alarm_label label, uint64_t raised_key) {
    return (struct throttle_ticket){
        .key = id, .fields = FIELDS_REST, .is_event = true, .is_owed = true, .label = label, .raised_key = raised_key};
}

/* NULL: out of memory, and the log will say so. */
static struct pending *queue(struct feed *feed, struct throttle_ticket ticket, struct deferred_message *message) {
    struct pending *copy = ordering_due(feed, &ticket, deferred_message_ref(message));
    if (copy == NULL) {
        limit_warning_count(&feed->outboxes->warnings.of[LIMIT_ALARM_DROPPED], feed_payer(feed)->id, NULL, 0);
    }
    return copy;
}

/* Whether the backlog can grow. If not, the log will report a dropped alarm. The starts of active alarms are no backlog,
 * so the bytes of those alarms are added to each limit. The limit of all clients applies only to an offline client, or
 * absent clients would use up the room of those that read. */
static bool reserve_backlog(const struct feed *feed) {
    struct outboxes *outboxes = feed->outboxes;
    const struct client_alarms *client = client_alarms(feed->alarm_outbox);
    const size_t client_limit = feed->budget->max_waiting_bytes, limit = outboxes->host.all.max_waiting_bytes;
    struct limit_warning *warning = &outboxes->warnings.of[LIMIT_ALARM_DROPPED];
    if (feed->alarm_outbox->copies.labelled.bytes > client->active.bytes + client_limit / 4 * 3) {
        limit_warning_count(warning, feed_payer(feed)->id, "max_waiting_bytes_per_client", client_limit);
        return false;
    }
    if (outboxes->labelled_bytes > all_alarms(feed)->active.bytes + limit / 4 * 3 && !turns_is_anybody_online(feed)) {
        limit_warning_count(warning, feed_payer(feed)->id, "max_waiting_bytes", limit);
        return false;
    }
    return true;
}

struct pending *labels_send_start(const struct alarm *alarm, struct deferred_message *message) {
    denied_alarms_replace(alarm->feed, alarm->id);
    struct pending *newest = pending_newest_own(alarm->feed, alarm->id);
    if (newest != NULL && !pending_is_handed(newest)) {
        return newest;
    }
    return queue(alarm->feed, labels_ticket(alarm->id, LABEL_FIRING, alarm->key), message);
}

void labels_repeat(const struct alarm *alarm) {
    struct feed *feed = alarm->feed;
    if (pending_newest_own(feed, alarm->id) != NULL) {
        return;
    }
    if (alarm->phase == ALARM_RAISED || sent_alarms_find_denied(feed, alarm->id) != NULL) {
        (void)labels_send_start(alarm, alarm->message);
    } else {
        (void)queue(feed, labels_ticket(alarm->id, LABEL_REPEATED, alarm->key), alarm->message);
    }
}

struct pending *labels_send_untracked(struct feed *feed, uint64_t key, struct deferred_message *message) {
    if (!reserve_backlog(feed)) {
        return NULL;
    }
    return queue(feed, labels_ticket(alarm_make_id(feed, key, message), LABEL_UNTRACKED, key), message);
}

/* ---- ends ---- */

void labels_resend_start(const struct feed *feed, uint64_t id) {
    struct sent_alarm *sent = sent_alarms_find(feed, id);
    if (sent != NULL && sent->state == SENT_RESTORED && pending_reserve(feed->outboxes)) {
        sent_alarms_repeat(sent);
    }
}

static void send_end(const struct alarm *alarm, enum alarm_label label, struct deferred_message *message) {
    struct throttle_ticket ticket = labels_ticket(alarm->id, label, 0);
    if (label == LABEL_EDITED) { /* the feed may be about to get a filter of another kind */
        ticket.is_inherited = true;
        ticket.inherited_silent_s = alarm->feed->options->silent_s;
    }
    (void)queue(alarm->feed, ticket, message);
}

/* An edit has ended an alarm whose start has not left. The fault may go on, so the start keeps all its tries if access
 * control denies it. labels_left sends the end. */
static void let_end_follow(struct pending *start, struct sent_alarm *denied) {
    if (start != NULL) {
        start->ticket.label = LABEL_FIRING_EDITED;
        pending_report(start->feed, start->ticket.key, start);
    } else {
        denied->ticket.label = LABEL_FIRING_EDITED;
        sent_alarms_report(denied);
    }
}

/* End an alarm whose ID the client does not know yet. */
static void end_unknown(const struct alarm *alarm, enum alarm_label label, struct deferred_message *message) {
    struct feed *feed = alarm->feed;
    struct pending *start = pending_newest_own(feed, alarm->id);
    struct sent_alarm *denied = sent_alarms_find_denied(feed, alarm->id);
    const bool was_denied = denied != NULL || (start != NULL && pending_is_unsent_retry(start));
    if (start == NULL && denied == NULL) {
        return; /* the start was given up */
    }
    if (was_denied && label != LABEL_EDITED) {
        denied_alarms_give_up(feed, alarm->key, GIVE_UP_ENDED);
        denied_alarms_replace(feed, alarm->id);
    } else if (pending_is_never_handed(start) && start->older == NULL && !reserve_backlog(feed)) {
        confirm_finish(start);
    } else if (label == LABEL_EDITED && (start == NULL || start->older == NULL)) {
        let_end_follow(start, denied);
    } else {
        start->has_ended = start->older == NULL; /* if access control denies it, the end is not needed either */
        send_end(alarm, label, message);
    }
}

void labels_end(struct alarm *alarm, enum alarm_label label, struct deferred_message *message) {
    if (alarm->phase == ALARM_RAISED) {
        end_unknown(alarm, label, message);
    } else {
        denied_alarms_replace(alarm->feed, alarm->id);
        labels_resend_start(alarm->feed, alarm->id);
        send_end(alarm, label, message);
    }
    alarm_drop(alarm); /* last, so that the state file gets the end before it forgets the alarm */
}

/* ---- copies ---- */

bool labels_copy_properties(const struct pending *copy, mosquitto_property **list_out) {
    static const char *const names[] = {"alarm_state", "alarm_id", "alarm_reason"};
    const size_t n_names = sizeof names / sizeof names[0];
    const enum alarm_label label = copy->ticket.label;
    char id[ALARM_ID_BYTES];
    alarm_write_id(copy->ticket.key, id);
    const char *const values[] = {labels[label].state, id, label_is_end(label) ? labels[label].name : NULL};
    /* Only a lack of memory leaves the message unpacked. It loses its own properties then. */
    const struct packed_property *own = copy->message->is_packed ? copy->message->properties : NULL;
    bool is_copied = packed_properties_unpack_without(own, names, n_names, list_out);
    for (size_t i = 0; is_copied && i < n_names && values[i] != NULL; i++) {
        is_copied = mosquitto_property_add_string_pair(list_out, MQTT_PROP_USER_PROPERTY, names[i], values[i]) ==
                    MOSQ_ERR_SUCCESS;
    }
    return is_copied;
}

void labels_left(const struct pending *copy) {
    struct feed *feed = copy->feed;
    const struct throttle_ticket *ticket = &copy->ticket;
    struct alarm *alarm = alarm_with_id(feed, ticket->key);
    if (alarm != NULL && alarm->phase == ALARM_RAISED) {
        alarm->phase = ALARM_DELIVERED;
    }
    if (label_is_end(ticket->label)) {
        /* Forget the kept start, or a crash would repeat it without its end. */
        sent_alarms_drop(sent_alarms_find(feed, ticket->key));
    } else if (ticket->label == LABEL_FIRING_EDITED) {
        struct throttle_ticket end = *ticket;
        end.label = LABEL_EDITED;
        end.raised_key = 0;
        (void)queue(feed, end, copy->message);
    }
}

bool labels_withhold(struct pending *copy) {
    if (!label_is_end(copy->ticket.label) || !turns_is_anybody_online(copy->feed)) {
        return false;
    }
    const struct mosquitto *client = mosquitto_client(feed_payer(copy->feed)->id);
    if (client == NULL || mosquitto_client_protocol_version(client) >= MQTT_PROTOCOL_V5) {
        return false;
    }
    labels_left(copy);
    confirm_finish(copy);
    return true;
}

/* ---- restarts ---- */

const char *labels_name(enum alarm_label label) {
    return labels[label].name;
}

enum alarm_label labels_find(const char *name) {
    for (size_t label = LABEL_FIRING; name != NULL && label < sizeof labels / sizeof labels[0]; label++) {
        if (strcmp(labels[label].name, name) == 0) {
            return (enum alarm_label)label;
        }
    }
    return LABEL_NONE;
}

bool labels_has_end(const struct feed *feed, uint64_t id) {
    const struct pending *copy = pending_newest_own(feed, id);
    const struct sent_alarm *sent = sent_alarms_find(feed, id);
    return (copy != NULL && label_is_end(copy->ticket.label)) || (sent != NULL && label_is_end(sent->ticket.label));
}
