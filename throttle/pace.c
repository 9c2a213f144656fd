/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/pace.h"

#include "throttle/peers.h"
#include "throttle/results.h"

enum { MAX_SHAPES = 16 }; /* deferred messages of one key with `partial` */

/* ---- comparing --------------------------------------------------------------------------------------------------- */

static bool has_any(const uint64_t *words, size_t n) {
    static const uint64_t nothing[MAX_WORDS];
    return sample_differs(words, nothing, n);
}

/* Whether `changed` lets a message through. */
static bool has_changed(const struct throttle *throttle, const struct record *record,
                        const uint64_t *words, bool is_mirrored, uint64_t now_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    return !delivery->has_changed || !is_known(throttle, record) ||
           (is_mirrored && !record->is_mirrored) || is_refresh_due(throttle, record, now_ms) ||
           sample_has_changed(delivery, words, record->words);
}

/* Whether a message arrives at once, because of unless: or only:. */
static bool is_event(const struct throttle *throttle, const struct record *record,
                     const struct sample *sample) {
    const size_t first = throttle->n_changed;
    const size_t n = throttle->records.n_words - first;
    if (sample->is_event || n == 0) {
        return sample->is_event;
    }
    return record != NULL && is_known(throttle, record)
               ? sample_differs(sample->words + first, record->words + first, n)
               : has_any(sample->words + first, n);
}

/* Whether a message lacks the `changed` fields of a deferred message, and has no other value that differs from it. */
static bool is_unrelated(const struct throttle *throttle, const struct deferral *deferral,
                         const struct sample *sample) {
    if (!throttle->delivery->has_changed || throttle->delivery->has_partial) {
        return false;
    }
    for (size_t i = 0; i < throttle->records.n_words; i++) {
        bool is_in_both = sample->words[i] != WORD_MISSING && deferral->words[i] != WORD_MISSING;
        if (is_in_both && (i < throttle->n_changed || sample->words[i] != deferral->words[i])) {
            return false;
        }
    }
    return true;
}

/* Whether a new message may be delivered ahead of the record's only deferred one, because they are unrelated. Not if
 * both are mirrored: the subscriber would end up retaining the older one. */
static bool may_overtake(const struct throttle *throttle, const struct record *record,
                         const struct throttle_message *message, const struct sample *sample) {
    const struct deferral *deferral = record->deferral;
    return deferral->newer == NULL && !(deferral->is_mirrored && message->is_mirrored) &&
           is_unrelated(throttle, deferral, sample);
}

/* ---- deferred messages ------------------------------------------------------------------------------------------- */

static struct throttle_ticket ticket_of_oldest(const struct throttle *throttle,
                                               struct record *record) {
    struct throttle_ticket ticket = due_ticket(throttle, record->key, record->deferral->fields);
    ticket.is_mirrored = record->deferral->is_mirrored;
    /* No later message makes up for the results of an interval. */
    ticket.is_event |= has_aggregates(throttle) && aggregates_of(throttle, record)->placed != 0;
    return ticket;
}

void *pace_take_due(struct throttle *throttle, struct record *record,
                    struct throttle_ticket *ticket_out, uint64_t now_ms) {
    const struct deferral *deferral = record->deferral;
    *ticket_out = ticket_of_oldest(throttle, record);
    /* A restored message that could not be read has no values to compare, so it is delivered. */
    if (is_alarm(throttle) ||
        has_changed(throttle, record, deferral->words, deferral->is_mirrored, now_ms) ||
        !has_any(deferral->words, throttle->n_changed)) {
        COUNT(&throttle->records, late, 1);
        remember(throttle, record, deferral->words, deferral->is_losable, now_ms);
        record->is_mirrored = deferral->is_mirrored;
    } else {
        COUNT(&throttle->records, unchanged, 1);
        ticket_out->is_repeat = true;
    }
    return records_take(&throttle->records, record);
}

static void send_oldest(struct throttle *throttle, struct record *record, uint64_t now_ms) {
    struct throttle_ticket ticket;
    void *deferred = pace_take_due(throttle, record, &ticket, now_ms);
    throttle->send_early(throttle->user, &ticket, deferred);
}

/* ---- the results of mean:, min: and max: ------------------------------------------------------------------------- */

/* End the interval of a record that has one deferred message. NULL: the message is to arrive as it is. */
static void *take_results(struct throttle *throttle, struct record *record,
                          struct throttle_ticket *ticket_out, uint64_t now_ms) {
    void *results = results_take(throttle, record, now_ms);
    if (results != NULL) {
        COUNT(&throttle->records, late, 1);
        *ticket_out = ticket_of_oldest(throttle, record);
    }
    return results;
}

void *pace_take_results(struct throttle *throttle, struct record *record, uint64_t now_ms) {
    struct deferral *deferral = record->deferral;
    void *results =
        deferral->newer == NULL ? take_results(throttle, record, &throttle->ticket, now_ms) : NULL;
    if (results == NULL) {
        return pace_take_due(throttle, record, &throttle->ticket, now_ms);
    }
    remember(throttle, record, deferral->words, deferral->is_losable, now_ms);
    record->is_mirrored = deferral->is_mirrored;
    record->until_ms = now_ms + (uint64_t)throttle->delivery->every_s * MS_PER_S;
    deferral->due_ms = record->until_ms;
    records_move(&throttle->records, record, PLACE_TIMED);
    return results;
}

bool pace_send_results(struct throttle *throttle, struct record *record, uint64_t now_ms) {
    while (record->deferral->newer != NULL) {
        send_oldest(throttle, record, now_ms);
    }
    struct throttle_ticket ticket;
    void *results = take_results(throttle, record, &ticket, now_ms);
    if (results != NULL) {
        throttle->send_early(throttle->user, &ticket, results);
    }
    return results != NULL;
}

/* A message with these `numbers` is delivered at once: send the results so far ahead of it. The deferred message follows
 * them unchanged if the new one lacks one of its numbers. Otherwise a result would stay the subscriber's last value. */
static void cut_interval(struct throttle *throttle, struct record *record, uint32_t numbers,
                         uint64_t now_ms) {
    const uint32_t placed = aggregates_of(throttle, record)->placed;
    const bool has_sent = pace_send_results(throttle, record, now_ms);
    if ((placed & ~numbers) != 0 || (placed != 0 && !has_sent)) {
        send_oldest(throttle, record, now_ms);
    }
}

/* ---- making room for a message ----------------------------------------------------------------------------------- */

void pace_release_topic(struct throttle *throttle, uint64_t topic, uint64_t now_ms) {
    struct records *records = &throttle->records;
    for (struct record *record = records_find_topic(records, topic); record != NULL;
         record = records_next_of_topic(records, record)) {
        if (record->deferral != NULL) {
            record->deferral->due_ms = 0; /* the heap puts them in their order */
            records_move(records, record, PLACE_TIMED);
        }
    }
    while (records->n_timed > 0 && records_first_ms(records) == 0) {
        struct record *record = records_first(records);
        if (has_aggregates(throttle)) {
            (void)pace_send_results(throttle, record, now_ms);
        }
        send_oldest(throttle, record, now_ms);
    }
}

/* Clear a record's deferred messages before `message` is delivered. Free the one that it replaces, and send the others
 * first. */
static void replace_deferral(struct throttle *throttle, struct record *record,
                             const struct throttle_message *message, const struct sample *sample,
                             uint64_t now_ms) {
    if (record->deferral != NULL && has_aggregates(throttle)) {
        cut_interval(throttle, record, sample->numbers, now_ms);
    }
    while (record->deferral != NULL) {
        if (place_for(throttle, record, message, sample) == &record->deferral &&
            (sample->fields == THROTTLE_ALL_FIELDS ||
             !is_unrelated(throttle, record->deferral, sample))) {
            throttle->ticket.is_owed = true;
            throttle->records.host->free(records_take(&throttle->records, record));
        } else {
            send_oldest(throttle, record, now_ms);
        }
    }
}

/* Send all deferred messages of a record ahead of a birth or death. They count as events, so nothing replaces them. */
static void release_deferral(struct throttle *throttle, struct record *record, uint64_t now_ms) {
    while (record->deferral != NULL) {
        struct throttle_ticket ticket;
        void *deferred = pace_take_due(throttle, record, &ticket, now_ms);
        ticket.is_event = true;
        throttle->send_early(throttle->user, &ticket, deferred);
    }
}

static size_t count_deferral(const struct record *record) {
    size_t n = 0;
    for (const struct deferral *each = record->deferral; each != NULL; each = each->newer) {
        n++;
    }
    return n;
}

/* Defer a message to the end of the interval. False: a limit is reached. */
static bool defer(struct throttle *throttle, struct record *record,
                  const struct throttle_message *message, const struct sample *sample,
                  uint64_t now_ms) {
    bool joins_others = throttle->delivery->has_partial && record->deferral != NULL;
    /* Keep the due time of an older deferred message, even if an event has begun a later interval since. */
    uint64_t due_ms = record->deferral != NULL ? record->deferral->due_ms : record->until_ms;
    if (defer_until(throttle, record, message, sample, due_ms) != THROTTLE_OK) {
        return false;
    }
    const struct records *records = &throttle->records;
    if (records->subscriber != NULL && record->deferral->newer == NULL && !message->is_replay) {
        peers_add(&records->host->peers, record->deferral, message, records->subscriber,
                  throttle->filter);
    }
    if (joins_others && count_deferral(record) > MAX_SHAPES) {
        send_oldest(throttle, record, now_ms);
    }
    return true;
}

/* ---- a new message ----------------------------------------------------------------------------------------------- */

static enum throttle_answer deliver(struct throttle *throttle, struct record *record,
                                    const struct throttle_message *message,
                                    const struct sample *sample, uint64_t now_ms) {
    if (record->deferral != NULL && !may_overtake(throttle, record, message, sample)) {
        replace_deferral(throttle, record, message, sample, now_ms);
    }
    remember(throttle, record, sample->words, message->is_losable, now_ms);
    record->is_mirrored = message->is_mirrored;
    return THROTTLE_DELIVER;
}

/* Whether a message must wait for the end of the interval. An unchanged message does not if it would replace a deferred
 * change of other fields. */
static bool must_defer(const struct throttle *throttle, const struct record *record,
                       const struct throttle_message *message, const struct sample *sample,
                       uint64_t now_ms) {
    if (record->deferral == NULL) {
        return is_running(throttle, record, now_ms) && !throttle->is_ending;
    }
    /* A repeated SUBSCRIBE ends no interval that has results. */
    return (has_interval(throttle, record) || has_aggregates(throttle)) &&
           (record->deferral->newer != NULL || !is_unrelated(throttle, record->deferral, sample) ||
            has_changed(throttle, record, sample->words, message->is_mirrored, now_ms));
}

/* Inline: a call would add 4 % to each message that `changed` holds back. */
__attribute__((always_inline)) static inline enum throttle_answer
pace(struct throttle *throttle, struct record *record, const struct throttle_message *message,
     const struct sample *sample, bool is_urgent, uint64_t now_ms) {
    if (!is_urgent && must_defer(throttle, record, message, sample, now_ms) &&
        !skips_interval(throttle, message)) {
        if (defer(throttle, record, message, sample, now_ms)) {
            return THROTTLE_DEFER;
        }
        results_count_beyond_limit(throttle);
        return deliver(throttle, record, message, sample, now_ms);
    }
    if (is_urgent || has_changed(throttle, record, sample->words, message->is_mirrored, now_ms)) {
        throttle->ticket.is_event = is_urgent || skips_interval(throttle, message);
        return deliver(throttle, record, message, sample, now_ms);
    }
    COUNT(&throttle->records, unchanged, 1);
    throttle->ticket.is_repeat = true;
    if (throttle->records.is_evictable && record->deferral == NULL) {
        records_move(&throttle->records, record, PLACE_IDLE); /* evict it last */
    }
    return THROTTLE_DROP;
}

/* `pace` with mean:, min: or max:. Only a key's first message arrives at once. After a pause, a number begins an interval
 * and waits for its end. The subscriber would otherwise take a peak of seconds for the mean of a whole interval. */
__attribute__((noinline)) static enum throttle_answer
pace_numbers(struct throttle *throttle, struct record *record, struct throttle_message *message,
             struct sample *sample, bool is_urgent, uint64_t now_ms) {
    if (message->is_replay && record->deferral != NULL) { /* the interval goes on */
        return has_interval(throttle, record) ? THROTTLE_DROP : THROTTLE_DELIVER;
    }
    struct aggregates *aggregates = aggregates_of(throttle, record);
    struct readings uncached;
    const struct readings *readings = results_read(throttle, message, &uncached);
    const bool follows_pause = record->deferral == NULL && !is_running(throttle, record, now_ms);
    if (follows_pause && readings->numbers != 0 && has_interval(throttle, record)) {
        record->until_ms = now_ms + (uint64_t)throttle->delivery->every_s * MS_PER_S;
    }
    sample->numbers = readings->numbers;
    const enum throttle_answer answer = pace(throttle, record, message, sample, is_urgent, now_ms);
    if (answer == THROTTLE_DEFER && !follows_pause) {
        aggregates_count(aggregates, throttle->delivery, now_ms);
    }
    aggregates_hold(aggregates, readings, answer == THROTTLE_DEFER, now_ms);
    return answer;
}

/* The fast path of pace_numbers: a message replaces the deferred one, and the options let none through at once. False:
 * nothing has changed. */
static bool only_count(struct throttle *throttle, struct record *record,
                       struct throttle_message *message, struct sample *sample, uint64_t now_ms) {
    sample->fields = throttle->ticket.fields = FIELDS_REST;
    if (message->is_replay || skips_interval(throttle, message) ||
        defer_until(throttle, record, message, sample, record->deferral->due_ms) != THROTTLE_OK) {
        return false;
    }
    struct aggregates *aggregates = aggregates_of(throttle, record);
    struct readings uncached;
    aggregates_count(aggregates, throttle->delivery, now_ms);
    aggregates_hold(aggregates, results_read(throttle, message, &uncached), true, now_ms);
    return true;
}

/* Whether a retained message that is replayed may be older than the deferred one. */
static bool is_replay_outdated(const struct throttle *throttle, const struct record *record) {
    const struct deferral *deferral = record == NULL ? NULL : record->deferral;
    while (deferral != NULL && deferral->newer != NULL) {
        deferral = deferral->newer;
    }
    return deferral != NULL && !deferral->is_replay &&
           (!deferral->is_retained || throttle->records.has_topics);
}

static bool defers_retained(const struct record *record) {
    const struct deferral *deferral = record->deferral;
    while (deferral != NULL && !deferral->is_retained) {
        deferral = deferral->newer;
    }
    return deferral != NULL;
}

/* The payload is unreadable. Deliver it after the key's deferred messages, and treat the next as changed. */
static enum throttle_answer take_unreadable(struct throttle *throttle, struct record *record,
                                            struct throttle_message *message, struct sample *sample,
                                            uint64_t now_ms) {
    sample_unreadable(throttle->delivery, throttle->records.host, message, sample);
    throttle->ticket.fields = sample->fields;
    throttle->ticket.is_event = throttle->delivery->has_partial;
    sample->numbers = 0;
    results_report_unread(throttle, message);
    if (record != NULL) {
        replace_deferral(throttle, record, message, sample, now_ms);
        record->is_delivered = false;
    }
    return THROTTLE_DELIVER;
}

enum throttle_answer pace_take(struct throttle *throttle, struct throttle_message *message,
                               struct sample *sample, bool is_readable, uint64_t now_ms) {
    struct record *record = find_record(throttle, message, sample->key);
    if (throttle->counts_all && record != NULL && record->deferral != NULL && is_readable &&
        only_count(throttle, record, message, sample, now_ms)) {
        return THROTTLE_DEFER;
    }
    if (message->is_replay && is_replay_outdated(throttle, record)) {
        /* Drop the outdated replay, unless the subscriber mirrors retained messages and no retained one is deferred for
         * it. The deferred messages then follow the replay. */
        return message->is_mirrored && !defers_retained(record) ? THROTTLE_DELIVER : THROTTLE_DROP;
    }
    if (record != NULL && record->deferral != NULL && skips_interval(throttle, message)) {
        release_deferral(throttle, record, now_ms);
    }
    if (!is_readable || !sample_values(throttle->filter, throttle->records.host, message, sample)) {
        return take_unreadable(throttle, record, message, sample, now_ms);
    }
    bool is_urgent = is_event(throttle, record, sample);
    if (throttle->delivery->has_changed && !is_urgent &&
        !has_any(sample->words, throttle->n_changed)) {
        return THROTTLE_DROP;
    }
    throttle->ticket.fields = sample->fields;
    record = record == NULL ? get_record(throttle, message, sample->key, now_ms) : record;
    if (record == NULL) {
        results_count_beyond_limit(throttle);
        return THROTTLE_DELIVER;
    }
    if (has_aggregates(throttle)) {
        return pace_numbers(throttle, record, message, sample, is_urgent, now_ms);
    }
    return pace(throttle, record, message, sample, is_urgent, now_ms);
}
