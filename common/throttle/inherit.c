/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/inherit.h"

#include "common/throttle/becomes.h"
#include "common/throttle/silent.h"

#include <string.h>

bool inherit_is_same_kind(const struct sf_filter *one, const struct sf_filter *other) {
    if (!sf_filter_has_alarms(one) || !sf_filter_has_alarms(other)) {
        return false;
    }
    const struct sf_delivery *a = sf_filter_delivery(one), *b = sf_filter_delivery(other);
    return a->has_becomes == b->has_becomes &&
           (sf_compares_fields_of(a, b) || sf_compares_fields_of(b, a));
}

/* A timer of the old filter, as it would run under the new one. */
struct timer {
    struct throttle_message *message;
    uint64_t due_ms;
    uint64_t order; /* as in struct deferral */
    bool may_have_ended;
    bool is_unconfirmed;
};

/* The record that the timer gets. NULL: the key needs no timer, or a limit is reached. */
static struct record *place_timer(struct throttle *throttle, const struct timer *timer,
                                  uint64_t key, uint64_t now_ms) {
    struct records *records = &throttle->records;
    struct record *own = records_find(records, key);
    struct deferral *running = own == NULL ? NULL : own->deferral;
    if (running != NULL && records->is_silent && running->order < timer->order) {
        records_drop(records, own); /* two keys have become one, and the newer message counts */
    } else if (own != NULL && is_up_to_date(throttle, own)) {
        /* A later start shows nothing, unless it is a sign of life. */
        if (running != NULL && (!records->is_silent || running->is_replay) &&
            timer->due_ms < running->due_ms) {
            running->due_ms = timer->due_ms;
            records_move(records, own, PLACE_TIMED);
        }
        return NULL;
    }
    struct record *record = get_record(throttle, timer->message, key, now_ms);
    if (record == NULL) {
        records_count_beyond_limit(records);
    }
    return record;
}

/* Take the message as a true one, and set the timer that it starts. */
static void start_timer(struct throttle *throttle, const struct timer *timer, uint64_t key,
                        uint64_t now_ms) {
    struct records *records = &throttle->records;
    struct throttle_ticket ticket;
    struct sample sample;
    sample.key = key;
    sample.fields = FIELDS_REST;
    const enum throttle_answer answer =
        records->is_silent ? silent_take(throttle, timer->message, &sample, now_ms, &ticket)
                           : becomes_take(throttle, timer->message, &sample, now_ms, &ticket);
    struct record *record = records_find(records, key);
    if (answer == THROTTLE_DEFER) {
        record->may_have_ended = timer->may_have_ended;
        record->deferral->is_unconfirmed = timer->is_unconfirmed;
        record->deferral->due_ms = timer->due_ms;
        record->deferral->order = timer->order;
        records_move(records, record, PLACE_TIMED);
    } else if (answer == THROTTLE_DELIVER) {
        record->may_have_ended = timer->may_have_ended || timer->is_unconfirmed;
        throttle->send_early(throttle->user, &ticket, records->host->copy(timer->message->own));
    } else if (record != NULL) {
        records_remove(records, record);
    }
}

static bool has_values(const struct throttle *throttle, const struct throttle_message *message) {
    return sf_delivery_n(throttle->delivery, SF_LIST_GET) == 0 ||
           sf_find_payload(throttle->filter, message->content) != SF_CONTENT_MISSING;
}

size_t inherit_timers(struct throttle *throttle, struct throttle *old,
                      const struct inheritance *inheritance, uint64_t now_ms) {
    const char *old_text = sf_filter_text(old->filter, NULL);
    const char *new_text = sf_filter_text(throttle->filter, NULL);
    const bool keeps_options = sf_keeps_options(old_text, new_text);
    const bool keeps_condition = strcmp(sf_condition_of(old_text), sf_condition_of(new_text)) == 0;
    /* Otherwise the old filter may have ignored a sign of life, or the end of a fault. */
    const bool has_seen_all =
        keeps_options && (keeps_condition || *sf_condition_of(old_text) == '\0');
    /* The message need not be true by itself then: `partial` may have completed it. */
    const bool is_still_true = keeps_options && keeps_condition;
    const uint64_t old_ms = timer_ms(old->delivery), new_ms = timer_ms(throttle->delivery);
    const size_t bytes = old->records.waiting_bytes;

    while (inheritance->empties_old && old->records.oldest != NULL) {
        records_remove(&old->records, old->records.oldest);
    }
    for (uint32_t i = old->records.n_timed; i-- > 0;) {
        struct record *original = old->records.heap[i];
        const struct deferral *deferral = original->deferral;
        const struct timer timer = {
            .message = inheritance->read(throttle->user, deferral->message),
            .due_ms = old->records.is_silent && !has_seen_all
                          ? now_ms + new_ms
                          : moved_end_ms(deferral->due_ms, old_ms, new_ms, now_ms),
            .order = deferral->order,
            .may_have_ended = original->may_have_ended,
            .is_unconfirmed = deferral->is_unconfirmed || !has_seen_all,
        };
        uint64_t results[3 * SF_MAX_COMPARISON_WORDS];
        const size_t n_results =
            is_still_true && old->delivery->keeps_results ? old->records.n_comparison_words : 0;
        memcpy(results, original->words, n_results * sizeof *results);
        if (inheritance->empties_old) {
            records_remove(&old->records, original);
        }
        uint64_t key;
        if (timer.message == NULL ||
            (!is_still_true && sf_judge(throttle->filter, timer.message->content) != SF_TRUE) ||
            !has_values(throttle, timer.message) || !throttle_key(throttle, timer.message, &key)) {
            continue;
        }
        struct record *record = place_timer(throttle, &timer, key, now_ms);
        if (record != NULL) {
            memcpy(record->words, results, n_results * sizeof *results);
            record->was_healthy = true; /* skip:first must not skip a fault that is under way */
            start_timer(throttle, &timer, key, now_ms);
        }
        inheritance->report(throttle->user, key);
    }
    return bytes;
}
