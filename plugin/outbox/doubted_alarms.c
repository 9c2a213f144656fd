/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/outbox/doubted_alarms.h"

#include "plugin/outbox/confirm.h"
#include "plugin/outbox/sent_alarms.h"

static bool has_tag(const struct sent_alarm *sent, uint32_t tag) {
    return prefix_tag(schedule_prefix(sent->schedule)) == tag;
}

/* A queued alarm would leave only after CONNECT, and a later copy that gets its prefix would confirm it. */
static void doubt_queued(struct pending *copy) {
    if (!sent_alarms_may_be_mistaken(copy->schedule)) {
        return;
    }
    sent_alarms_keep(copy, copy->handover.qos);
    struct sent_alarm *sent = sent_alarms_find(copy->schedule, copy->ticket.key);
    if (sent != NULL && sent->message == copy->message) {
        sent_alarms_set_doubt(sent, ALARM_MISSING);
        confirm_finish(copy);
    }
}

void doubted_alarms_add(struct outbox *outbox, const struct mosquitto_evt_acl_check *check, uint32_t tag,
                        bool may_be_shifted) {
    struct sent_alarm *sent = sent_alarms_of_message(outbox, check->topic, check->payload, check->payloadlen);
    for (; sent != NULL; sent = sent->next_of_message) {
        if (has_tag(sent, tag) && sent->doubt == ALARM_UNDOUBTED) {
            sent_alarms_set_doubt(sent, ALARM_LISTED);
        }
    }
    struct pending *copy = confirm_find_handed(outbox, check->topic, check->topic, check->payload, check->payloadlen);
    while (copy != NULL && copy->handover.prefix_tag != tag) {
        copy = copy->handover.earlier_equal;
    }
    if (copy != NULL && may_be_shifted) {
        doubt_queued(copy);
    }
}

/* A copy of the alarm's message has left. With QoS 2, the alarm's prefix on it is not enough: Node-RED drops a copy
 * whose Subscription Identifier belongs to another prefix. But the first copy to leave is the alarm's own, unless the
 * client already has the alarm. And if the last copy leaves too, the broker has skipped none. */
static enum alarm_doubt doubt_after(const struct sent_alarm *sent, uint8_t qos, struct departure departure) {
    const bool has_prefix = has_tag(sent, departure.prefix_tag);
    if (has_prefix && (qos == 1 || sent->doubt == ALARM_LISTED)) {
        return ALARM_UNDOUBTED;
    }
    if (has_prefix || sent->doubt == ALARM_MAY_BE_SHIFTED) {
        return departure.is_last ? ALARM_UNDOUBTED : ALARM_MAY_BE_SHIFTED;
    }
    return ALARM_MISSING;
}

void doubted_alarms_left(struct outbox *outbox, const struct mosquitto_evt_message *event, struct departure departure) {
    struct sent_alarm *sent = sent_alarms_of_message(outbox, event->topic, event->payload, event->payloadlen);
    for (; sent != NULL; sent = sent->next_of_message) {
        if (sent->doubt != ALARM_UNDOUBTED && event->qos > 0) {
            sent_alarms_set_doubt(sent, doubt_after(sent, event->qos, departure));
        }
    }
}

/* If memory runs out, the rest waits for the next connection. */
void doubted_alarms_repeat(struct outbox *outbox) {
    while (outbox->doubted != NULL && pending_reserve(outbox->outboxes)) {
        struct sent_alarm *sent = outbox->doubted;
        if (sent->doubt == ALARM_LISTED) { /* all copies that were sent wait for PUBCOMP, so the client has them */
            sent_alarms_set_doubt(sent, ALARM_UNDOUBTED);
        } else {
            sent_alarms_repeat(sent);
        }
    }
}
