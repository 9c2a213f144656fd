/* SPDX-License-Identifier: BSD-3-Clause
 *
 * get_choice: finds out whose get: applies to a copy that leaves. Read projection.h first.
 *
 * MESSAGE_OUT does not say which subscription a copy is for, so all of a client's copies of a message have one form. They
 * are cut only if each subscription that can have taken the message has the same get:. Otherwise they stay whole, which
 * loses nothing.
 *
 * Usually the topic settles that. If the subscriptions to the topic differ in get:, their conditions run again. Nothing
 * that options remember is asked, so the answer is the same for a live copy, a queued one, and after a restart.
 *
 * A SUBSCRIBE or a reconnect can send thousands of copies at once. So these runs have a budget like that for retained
 * messages (retained_budget.h). A filter beyond it counts as true.
 *
 * Subscriptions with a prefix take no part, because their copies are known (renaming.h).
 */
#ifndef PLUGIN_GET_CHOICE_H
#define PLUGIN_GET_CHOICE_H

#include "common/util/map.h"
#include "common/util/text_buffer.h"
#include "plugin/core/deliver/delivery.h"

#include <stdbool.h>
#include <stdint.h>

/* What some subscriptions of a client want. */
struct wishes {
    struct subscription *with_get; /* one that has get:; NULL: none has */
    enum {
        WISHES_AGREE,
        WISHES_DIFFER,     /* another filter has no get:, or a different one */
        WISHES_UNFILTERED, /* a subscription without a filter takes every message */
    } kind;
};

/* The last answers. A client with 1,000 subscriptions to one topic gets 1,000 copies, and each search would visit all
 * of them. Zero it, then set the first three members. */
struct get_choice {
    const struct store *store;
    const struct delivery *delivery;
    struct retained_budget budget;
    const struct session *session; /* NULL: nothing is cached */
    struct text_buffer topic;
    uint64_t changes; /* of the subscriptions */
    struct wishes by_topic;
    struct wishes by_message;
    bool has_by_message;
    bool had_retain_flag; /* the copy of by_message */
    bool was_end;         /* likewise */

    /* The copies of several clients can alternate, and then each one replaces the answers above. So each filter's
     * result for the message is kept too. */
    struct map results;      /* filter -> whether it may have let the message through */
    uint64_t results_change; /* the subscriptions' `changes` for which `results` is valid; 0: it is not */
};

void get_choice_deinit(struct get_choice *choice);

/* The wishes of the session's subscriptions that match the topic. */
struct wishes get_choice_by_topic(struct get_choice *choice, struct session *session, const char *topic);

/* The wishes of those among them that can have taken this copy. Call it directly after get_choice_by_topic. `message`
 * is the copy as filters read it, with its payload set. */
struct wishes get_choice_by_message(struct get_choice *choice, struct session *session,
                                    const struct mosquitto_evt_message *copy, struct sf_message *message);

/* The next copy is of another message. */
static inline void get_choice_forget_message(struct get_choice *choice) {
    choice->has_by_message = false;
    choice->results_change = 0;
}

/* Call this at each TICK. */
static inline void get_choice_renew_budget(struct get_choice *choice) {
    choice->budget.client = NULL;
}

/* Whether the subscription is a watchdog, and a message with these properties is an ordinary report. A watchdog sends
 * only its alarms. */
bool is_report_for_watchdog(const struct subscription *subscription, const mosquitto_property *properties);

/* Whether a copy with these properties is an end of `resolve`. */
bool is_end_of_alarm(const mosquitto_property *properties);

#endif
