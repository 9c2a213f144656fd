/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Decides what a subscriber gets. Each function that begins with take_ is one row of the table of options. */
#include "throttle/throttle.h"

#include "filter/host.h"
#include "throttle/records.h"
#include "throttle/sample.h"

#include <stdlib.h>

enum { MS_PER_S = 1000 };

struct throttle {
    struct sf_filter *filter;
    const struct sf_delivery *delivery;
    struct records records;
    /* Each connection has a number, and each time offline. Records with another one have forgotten what was delivered. */
    uint32_t number;
    uint32_t offline_number; /* 0: the client is online */
    uint32_t last_number;
    uint64_t last_key;
    bool is_ending; /* throttle_end_every */
};

/* Add 1 to a member of throttle_counts, for the subscription, the client and all clients. */
#define COUNT(throttle, member)                                                                    \
    ((throttle)->records.counts.member++, (throttle)->records.budget->counts.member++,             \
     (throttle)->records.host->all.counts.member++)

/* ---- records --------------------------------------------------------------------------------------------------- */

/* Whether it is still known what was delivered last. */
static bool is_known(const struct throttle *throttle, const struct record *record) {
    return record->number != 0 &&
           (record->number == throttle->number || record->number == throttle->offline_number);
}

/* Whether the next message would be treated the same without this idle record. */
static bool is_useless(const struct throttle *throttle, const struct record *record,
                       uint64_t now_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    if (!is_known(throttle, record)) {
        return true;
    }
    uint64_t refresh_ms = (uint64_t)delivery->refresh_s * MS_PER_S;
    /* With several fields, those that the next message lacks must be remembered. */
    bool is_refreshed = refresh_ms > 0 && now_ms >= record->delivered_ms + refresh_ms &&
                        sf_delivery_n(delivery, SF_LIST_CHANGED) <= 1;
    return !delivery->has_becomes && record->until_ms <= now_ms &&
           (!delivery->has_changed || is_refreshed) &&
           sf_delivery_n(delivery, SF_LIST_UNLESS_CHANGED) == 0;
}

/* Forget the record that was used longest ago if nobody needs it, or with per: if its place is needed. */
static bool forget_oldest(struct throttle *throttle, bool is_full, uint64_t now_ms) {
    struct record *oldest = throttle->records.lists[PLACE_IDLE].oldest;
    bool may_go =
        oldest != NULL && (is_useless(throttle, oldest, now_ms) ||
                           (is_full && sf_delivery_n(throttle->delivery, SF_LIST_PER) > 0));
    if (may_go) {
        records_remove(&throttle->records, oldest);
    }
    return may_go;
}

/* The record of a key. A new one is idle, and knows nothing. NULL: a limit is reached. */
static struct record *get_record(struct throttle *throttle, uint64_t key, uint64_t now_ms) {
    struct record *record = records_find(&throttle->records, key);
    if (record != NULL) {
        return record;
    }
    /* Two for each new one: so the table shrinks again when topics come and go. */
    for (size_t i = 0; i < 2; i++) {
        (void)forget_oldest(throttle, false, now_ms);
    }
    record = records_add(&throttle->records, key);
    return record == NULL && forget_oldest(throttle, true, now_ms)
               ? records_add(&throttle->records, key)
               : record;
}

static bool hold(struct throttle *throttle, struct record *record,
                 const struct throttle_message *message, const struct sample *sample,
                 uint64_t due_ms) {
    return records_hold(&throttle->records, record, message, sample->marks, sample->words, due_ms);
}

/* ---- every and changed ----------------------------------------------------------------------------------------- */

/* Remember what is delivered now. Fields that the message lacks keep their old values. */
static void remember(struct throttle *throttle, struct record *record, struct marks marks,
                     const uint64_t *words, uint64_t now_ms) {
    bool is_known_before = is_known(throttle, record);
    struct marks old = is_known_before ? record->marks : (struct marks){0};
    for (size_t i = 0; i < throttle->records.n_words; i++) {
        record->words[i] = (marks.present >> i & 1) != 0 ? words[i] : record->words[i];
    }
    record->marks.present = old.present | marks.present;
    record->marks.numbers = (old.numbers & ~marks.present) | marks.numbers;
    if (!is_known_before || record->until_ms <= now_ms) {
        record->until_ms = now_ms + (uint64_t)throttle->delivery->every_s * MS_PER_S;
    }
    record->delivered_ms = now_ms;
    record->number = throttle->offline_number != 0 ? throttle->offline_number : throttle->number;
    records_move(&throttle->records, record, PLACE_IDLE);
}

/* Whether `changed` lets a message through. */
static bool has_changed(const struct throttle *throttle, const struct record *record,
                        struct marks marks, const uint64_t *words, uint64_t now_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    uint64_t refresh_ms = (uint64_t)delivery->refresh_s * MS_PER_S;
    return !delivery->has_changed || !is_known(throttle, record) ||
           (refresh_ms > 0 && now_ms >= record->delivered_ms + refresh_ms) ||
           sample_differs(marks, words, record->marks, record->words, 0, sample_n_changed(delivery),
                          delivery->by);
}

/* Whether a message arrives at once, because of unless:. */
static bool is_event(const struct throttle *throttle, const struct record *record,
                     const struct sample *sample) {
    static const struct marks nothing;
    bool knows = record != NULL && is_known(throttle, record);
    return sample->is_event ||
           sample_differs(sample->marks, sample->words, knows ? record->marks : nothing,
                          knows ? record->words : NULL, sample_n_changed(throttle->delivery),
                          throttle->records.n_words, 0);
}

/* Whether the broker drops a message, because its client is offline. */
static bool is_lost(const struct throttle *throttle, const struct throttle_message *message) {
    return throttle->offline_number != 0 && message->needs_client;
}

static enum throttle_answer deliver(struct throttle *throttle, struct record *record,
                                    const struct throttle_message *message,
                                    const struct sample *sample, uint64_t now_ms) {
    if (record->waiting == NULL || !is_lost(throttle, message)) {
        records_drop(&throttle->records, record);
        remember(throttle, record, sample->marks, sample->words, now_ms);
    }
    return THROTTLE_DELIVER;
}

/* Whether a message waits for the end of an interval, or with an older one for the client. */
static bool must_wait(const struct throttle *throttle, const struct record *record,
                      const struct throttle_message *message, uint64_t now_ms) {
    bool is_running = now_ms < record->until_ms && !throttle->is_ending;
    return record->waiting != NULL ? is_known(throttle, record) || is_lost(throttle, message)
                                   : is_known(throttle, record) && is_running;
}

static enum throttle_answer pace(struct throttle *throttle, struct record *record,
                                 const struct throttle_message *message,
                                 const struct sample *sample, bool is_urgent, uint64_t now_ms) {
    if (!is_urgent && must_wait(throttle, record, message, now_ms)) {
        if (hold(throttle, record, message, sample, record->until_ms)) {
            return THROTTLE_WAIT;
        }
        COUNT(throttle, beyond_limit);
        return deliver(throttle, record, message, sample, now_ms);
    }
    if (is_urgent || has_changed(throttle, record, sample->marks, sample->words, now_ms)) {
        return deliver(throttle, record, message, sample, now_ms);
    }
    COUNT(throttle, unchanged);
    if (sf_delivery_n(throttle->delivery, SF_LIST_PER) > 0) {
        records_move(&throttle->records, record, PLACE_IDLE); /* it was used just now */
    }
    return THROTTLE_DROP;
}

static enum throttle_answer take_paced(struct throttle *throttle, struct throttle_message *message,
                                       struct sample *sample, uint64_t now_ms) {
    if (!sample_values(throttle->filter, throttle->records.host, message, sample)) {
        return THROTTLE_DELIVER;
    }
    struct record *record = records_find(&throttle->records, sample->key);
    bool is_urgent = is_event(throttle, record, sample);
    uint32_t compared = (uint32_t)((UINT64_C(1) << sample_n_changed(throttle->delivery)) - 1);
    if (throttle->delivery->has_changed && !is_urgent && (sample->marks.present & compared) == 0) {
        return THROTTLE_DROP;
    }
    record = record == NULL ? get_record(throttle, sample->key, now_ms) : record;
    if (record == NULL) {
        COUNT(throttle, beyond_limit);
        return THROTTLE_DELIVER;
    }
    return pace(throttle, record, message, sample, is_urgent, now_ms);
}

/* ---- becomes --------------------------------------------------------------------------------------------------- */

/* A record means that the condition is true: its message waits, or was delivered. */
static enum throttle_answer take_becomes(struct throttle *throttle,
                                         const struct throttle_message *message,
                                         const struct sample *sample, uint64_t now_ms) {
    struct record *record = get_record(throttle, sample->key, now_ms);
    bool has_time = throttle->delivery->becomes_s > 0;
    if (record == NULL) {
        COUNT(throttle, beyond_limit);
        return has_time ? THROTTLE_DROP : THROTTLE_DELIVER;
    }
    if (record->waiting == NULL && is_known(throttle, record)) {
        records_move(&throttle->records, record, PLACE_IDLE);
        return THROTTLE_DROP;
    }
    if (!has_time) {
        remember(throttle, record, sample->marks, sample->words, now_ms);
        return THROTTLE_DELIVER;
    }
    uint64_t due_ms = record->waiting != NULL
                          ? record->waiting->due_ms
                          : now_ms + (uint64_t)throttle->delivery->becomes_s * MS_PER_S;
    if (!hold(throttle, record, message, sample, due_ms)) {
        COUNT(throttle, beyond_limit);
        if (record->waiting == NULL) {
            records_remove(&throttle->records, record);
            return THROTTLE_DROP;
        }
    }
    return THROTTLE_WAIT;
}

/* The condition is false. */
static void take_false(struct throttle *throttle, struct throttle_message *message) {
    uint64_t key;
    if (sample_key(throttle->delivery, throttle->records.host, message, &key)) {
        struct record *record = records_find(&throttle->records, key);
        if (record != NULL) {
            records_remove(&throttle->records, record);
        }
    }
}

/* ---- silent ---------------------------------------------------------------------------------------------------- */

/* Each topic has a record until its message was delivered again. */
static enum throttle_answer take_silent(struct throttle *throttle,
                                        const struct throttle_message *message,
                                        const struct sample *sample, uint64_t now_ms) {
    uint64_t due_ms = now_ms + (uint64_t)throttle->delivery->silent_s * MS_PER_S;
    struct record *record = get_record(throttle, sample->key, now_ms);
    if (record != NULL && hold(throttle, record, message, sample, due_ms)) {
        return THROTTLE_WAIT;
    }
    COUNT(throttle, beyond_limit);
    if (record != NULL && record->waiting != NULL) { /* an older message is better than no word */
        record->waiting->due_ms = due_ms;
        records_move(&throttle->records, record, PLACE_TIMED);
        return THROTTLE_WAIT;
    }
    if (record != NULL) {
        records_remove(&throttle->records, record);
    }
    return THROTTLE_DROP;
}

/* ---- messages -------------------------------------------------------------------------------------------------- */

static void ignore_text(void *user, const char *text, size_t bytes) {
    (void)user, (void)text, (void)bytes;
}

static enum throttle_answer take_true(struct throttle *throttle, struct throttle_message *message,
                                      uint64_t now_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    struct sample sample;
    sample.marks = (struct marks){0};
    throttle->last_key = 0;
    if (sf_delivery_n(delivery, SF_LIST_GET) > 0) {
        enum sf_content content =
            sf_write_payload(throttle->filter, message->content, ignore_text, NULL);
        if (content != SF_CONTENT_TEXT) {
            return content == SF_CONTENT_MISSING ? THROTTLE_DROP : THROTTLE_DELIVER;
        }
    }
    if (!sample_key(delivery, throttle->records.host, message, &sample.key)) {
        return THROTTLE_DELIVER;
    }
    throttle->last_key = sample.key;
    return delivery->has_becomes    ? take_becomes(throttle, message, &sample, now_ms)
           : delivery->silent_s > 0 ? take_silent(throttle, message, &sample, now_ms)
           : delivery->every_s > 0 || delivery->has_changed
               ? take_paced(throttle, message, &sample, now_ms)
               : THROTTLE_DELIVER;
}

enum throttle_answer throttle_take(struct throttle *throttle, struct throttle_message *message,
                                   enum sf_truth truth, uint64_t now_ms) {
    if (truth == SF_TRUE) {
        return take_true(throttle, message, now_ms);
    }
    if (truth == SF_FALSE && throttle->delivery->has_becomes) {
        take_false(throttle, message);
    }
    return THROTTLE_DROP;
}

/* ---- messages that have waited --------------------------------------------------------------------------------- */

uint64_t throttle_next_ms(const struct throttle *throttle) {
    const struct record *first = records_first(&throttle->records);
    return first == NULL ? THROTTLE_NEVER : throttle->is_ending ? 0 : first->waiting->due_ms;
}

/* The message of a record is due. NULL: it is not delivered. */
static void *take_due(struct throttle *throttle, struct record *record, uint64_t now_ms) {
    const struct waiting *waiting = record->waiting;
    throttle->last_key = record->key;
    if (throttle->offline_number != 0 && waiting->needs_client) {
        records_move(&throttle->records, record, PLACE_PARKED);
        return NULL;
    }
    if (!has_changed(throttle, record, waiting->marks, waiting->words, now_ms)) {
        COUNT(throttle, unchanged);
        records_drop(&throttle->records, record);
        return NULL;
    }
    remember(throttle, record, waiting->marks, waiting->words, now_ms);
    void *copy = records_take(&throttle->records, record);
    COUNT(throttle, late);
    if (throttle->delivery->silent_s > 0) {
        records_remove(&throttle->records, record);
    }
    return copy;
}

void *throttle_due(struct throttle *throttle, uint64_t now_ms) {
    void *copy = NULL;
    struct record *first;
    while (copy == NULL && (first = records_first(&throttle->records)) != NULL &&
           throttle_next_ms(throttle) <= now_ms) {
        copy = take_due(throttle, first, now_ms);
    }
    return copy;
}

uint64_t throttle_last_key(const struct throttle *throttle) {
    return throttle->last_key;
}

void throttle_sent(struct throttle *throttle, uint64_t key, uint64_t now_ms) {
    struct record *record = records_find(&throttle->records, key);
    if (record == NULL || throttle->delivery->every_s == 0 || !is_known(throttle, record)) {
        return;
    }
    record->delivered_ms = now_ms;
    record->until_ms = now_ms + (uint64_t)throttle->delivery->every_s * MS_PER_S;
    if (record->place >= PLACE_TIMED) { /* not if its message waits for the client */
        record->waiting->due_ms = record->until_ms;
        records_move(&throttle->records, record, PLACE_TIMED);
    }
}

/* ---- when the state ends ------------------------------------------------------------------------------------------ */

void throttle_forget(struct throttle *throttle) {
    if (!throttle->delivery->has_becomes) {
        throttle->number = ++throttle->last_number;
        throttle->offline_number = throttle->offline_number == 0 ? 0 : ++throttle->last_number;
    }
}

bool throttle_end_every(struct throttle *throttle, bool is_ending) {
    throttle->is_ending = is_ending && throttle->delivery->every_s > 0;
    return throttle->is_ending && throttle->records.n_timed > 0;
}

void throttle_set_online(struct throttle *throttle, bool is_online, uint64_t now_ms) {
    if (is_online == (throttle->offline_number == 0)) {
        return;
    }
    throttle->offline_number = is_online ? 0 : ++throttle->last_number;
    struct record *record;
    while (is_online && (record = throttle->records.lists[PLACE_PARKED].oldest) != NULL) {
        record->waiting->due_ms = now_ms;
        records_move(&throttle->records, record, PLACE_TIMED);
    }
}

/* ---- restarts -------------------------------------------------------------------------------------------------- */

void throttle_save(const struct throttle *throttle, uint64_t now_ms, throttle_save_fn *save,
                   void *user) {
    for (uint32_t i = 0; i < throttle->records.n_timed; i++) {
        const struct waiting *waiting = throttle->records.heap[i]->waiting;
        save(user, waiting->copy, waiting->due_ms > now_ms ? waiting->due_ms - now_ms : 0);
    }
    for (const struct record *record = throttle->records.lists[PLACE_PARKED].oldest; record != NULL;
         record = record->newer) {
        save(user, record->waiting->copy, 0);
    }
}

bool throttle_restore(struct throttle *throttle, struct throttle_message *message, uint64_t now_ms,
                      uint64_t left_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    uint32_t whole_s = delivery->becomes_s > 0 ? delivery->becomes_s : delivery->silent_s;
    struct sample sample;
    if ((delivery->every_s == 0 && whole_s == 0) ||
        !sample_key(delivery, throttle->records.host, message, &sample.key)) {
        return false;
    }
    if (!sample_values(throttle->filter, throttle->records.host, message, &sample)) {
        sample.marks =
            (struct marks){0}; /* it could be read when it came, before a limit changed */
    }
    struct record *record = get_record(throttle, sample.key, now_ms);
    uint64_t due_ms = now_ms + (whole_s > 0 ? (uint64_t)whole_s * MS_PER_S : left_ms);
    return record != NULL && hold(throttle, record, message, &sample, due_ms);
}

/* ---- the whole ------------------------------------------------------------------------------------------------- */

struct throttle *throttle_new(struct sf_filter *filter, struct throttle_host *host,
                              struct throttle_budget *budget) {
    struct throttle *throttle = calloc(1, sizeof *throttle);
    if (throttle != NULL) {
        throttle->filter = filter;
        throttle->delivery = sf_filter_delivery(filter);
        throttle->records = (struct records){
            .host = host, .budget = budget, .n_words = sample_n_words(throttle->delivery)};
        throttle->number = throttle->last_number = 1;
    }
    return throttle;
}

void throttle_free(struct throttle *throttle) {
    if (throttle != NULL) {
        records_deinit(&throttle->records);
        free(throttle);
    }
}

const struct throttle_counts *throttle_counts(const struct throttle *throttle) {
    return &throttle->records.counts;
}

void throttle_reset_counts(struct throttle *throttle) {
    struct throttle_counts *counts = &throttle->records.counts;
    *counts = (struct throttle_counts){.waiting = counts->waiting};
}
