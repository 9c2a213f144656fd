/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/prefix/listed_alarms.h"

#include "plugin/outbox/doubted_alarms.h"

/* Skip the candidates with QoS 0, which need no acknowledgement. NULL: no other is left. */
static const struct candidate *skip_qos0(const struct candidate *each) {
    while (each != NULL && each->copy.qos == 0) {
        each = each->next;
    }
    return each;
}

/* Whether the copies have different prefixes, and the listing has just shown that one of them was sent but is still in
 * the queue. If the model has forgotten the message, any copy may have been sent. */
static bool begins_doubt(const struct listed_message *message) {
    const struct candidate *first = skip_qos0(message->candidates);
    if (first == NULL || (message->is_guess ? message->n_listed > 1 : !first->copy.is_sent)) {
        return false;
    }
    if (message->n_listed == message->n_candidates + 1) {
        return true; /* the model lacks a copy, such as one that has waited for PUBCOMP through the last connection */
    }
    uint32_t n_unsent = 0;
    bool has_two_prefixes = false;
    for (const struct candidate *each = first; each != NULL; each = skip_qos0(each->next)) {
        n_unsent += !each->copy.is_sent;
        has_two_prefixes |= !prefix_equal(first->copy.prefix, each->copy.prefix);
    }
    return has_two_prefixes && (message->is_guess || message->n_listed == n_unsent + 1);
}

void listed_alarms_check(struct outbox *outbox, const struct listed_message *message,
                         const struct mosquitto_evt_acl_check *check) {
    if (!begins_doubt(message)) {
        return;
    }
    bool follows_handshake = false;
    for (const struct candidate *each = skip_qos0(message->candidates); each != NULL; each = skip_qos0(each->next)) {
        const struct noted_copy *copy = &each->copy;
        doubted_alarms_add(outbox, check, prefix_tag(copy->prefix), follows_handshake && copy->qos == 2);
        follows_handshake |= copy->is_sent && copy->qos == 2;
    }
}
