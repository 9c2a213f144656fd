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
    struct throttle_ticket ticket;
    /* To forget is to begin a new epoch. Values count only in their own, and intervals from `first_epoch` on. */
    uint32_t epoch;
    uint32_t first_epoch;
    bool has_qos0;  /* something was delivered with QoS 0 since throttle_lost_since */
    bool is_ending; /* throttle_end_every */
};

/* Add 1 to a member of throttle_counts, for the subscription, the client and all clients. */
#define COUNT(throttle, member)                                                                    \
    ((throttle)->records.counts.member++, (throttle)->records.budget->counts.member++,             \
     (throttle)->records.host->all.counts.member++)

/* ---- records --------------------------------------------------------------------------------------------------- */

/* Whether it is still known what was delivered last. */
static bool is_known(const struct throttle *throttle, const struct record *record) {
    return record->is_delivered && record->epoch == throttle->epoch;
}

/* Whether an interval of `every` has begun, and is not forgotten. */
static bool has_interval(const struct throttle *throttle, const struct record *record) {
    return record->epoch >= throttle->first_epoch;
}

static bool is_running(const struct throttle *throttle, const struct record *record,
                       uint64_t now_ms) {
    return now_ms < record->until_ms && has_interval(throttle, record);
}

static bool is_alarm(const struct throttle *throttle) {
    return throttle->delivery->has_becomes || throttle->delivery->silent_s > 0;
}

/* Whether the next message would be treated the same without this idle record. */
static bool is_useless(const struct throttle *throttle, const struct record *record,
                       uint64_t now_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    if (is_running(throttle, record, now_ms) || record->has_retained) {
        return false;
    }
    if (!is_known(throttle, record)) {
        return true;
    }
    uint64_t refresh_ms = (uint64_t)delivery->refresh_s * MS_PER_S;
    /* With several fields, those that the next message lacks must be remembered. */
    bool is_refreshed = refresh_ms > 0 && now_ms >= record->delivered_ms + refresh_ms &&
                        sf_delivery_n(delivery, SF_LIST_CHANGED) <= 1;
    return !is_alarm(throttle) && (!delivery->has_changed || is_refreshed) &&
           sf_delivery_n(delivery, SF_LIST_UNLESS_CHANGED) == 0;
}

/* The record of a message. NULL: there is none. */
static inline struct record *find_record(struct throttle *throttle,
                                         struct throttle_message *message, uint64_t key) {
    struct records *records = &throttle->records;
    struct record *record = records_find(records, key);
    if (records->has_topics && record != NULL && !message->is_replay) {
        records_set_topic(records, record, sample_topic(records->host, message));
    }
    return record;
}

/* The same, but a missing one is added. It is idle, and knows nothing. NULL: a limit is reached. */
static struct record *get_record(struct throttle *throttle, struct throttle_message *message,
                                 uint64_t key, uint64_t now_ms) {
    struct records *records = &throttle->records;
    struct record *record = find_record(throttle, message, key);
    if (record != NULL) {
        return record;
    }
    /* Two go for each new one, so the table shrinks again when topics come and go. */
    for (size_t i = 0; i < 2; i++) {
        if (records->oldest != NULL && is_useless(throttle, records->oldest, now_ms)) {
            records_remove(records, records->oldest);
        }
    }
    return records_add(records, key, sample_topic(records->host, message));
}

static bool hold(struct throttle *throttle, struct record *record,
                 const struct throttle_message *message, const struct sample *sample,
                 uint64_t due_ms) {
    return records_hold(&throttle->records, record, message, sample->marks, sample->words, due_ms);
}

/* ---- every and changed ----------------------------------------------------------------------------------------- */

/* The bits of the fields that `changed` compares. */
static uint32_t compared(const struct throttle *throttle) {
    return (uint32_t)((UINT64_C(1) << sample_n_changed(throttle->delivery)) - 1);
}

/* For a ticket. One more bit stands for the rest of the message, unless only the fields count. */
static uint64_t fields_of(const struct throttle *throttle, struct marks marks) {
    bool has_rest = !throttle->delivery->has_changed || marks.present == 0;
    return marks.present | (uint64_t)has_rest << MAX_WORDS;
}

/* The ticket of an alarm, or of a message that has waited. */
static struct throttle_ticket due_ticket(const struct throttle *throttle, uint64_t key,
                                         struct marks marks) {
    return (struct throttle_ticket){.key = key,
                                    .fields = fields_of(throttle, marks),
                                    .is_event = is_alarm(throttle),
                                    .is_owed = true};
}

/* Remember what is delivered now. Fields that the message lacks keep their old values. */
static void remember(struct throttle *throttle, struct record *record, struct marks marks,
                     const uint64_t *words, bool is_qos0, uint64_t now_ms) {
    struct marks old = is_known(throttle, record) ? record->marks : (struct marks){0};
    for (size_t i = 0; i < throttle->records.n_words; i++) {
        record->words[i] = (marks.present >> i & 1) != 0 ? words[i] : record->words[i];
    }
    record->marks.present = old.present | marks.present;
    record->marks.numbers = (old.numbers & ~marks.present) | marks.numbers;
    if (!is_running(throttle, record, now_ms)) {
        record->until_ms = now_ms + (uint64_t)throttle->delivery->every_s * MS_PER_S;
    }
    record->delivered_ms = now_ms;
    record->epoch = throttle->epoch & MAX_EPOCH;
    record->is_delivered = true;
    record->is_qos0 = is_qos0;
    throttle->has_qos0 |= is_qos0;
    if (record->waiting == NULL) {
        records_move(&throttle->records, record, PLACE_IDLE);
    }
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

/* Whether a message says nothing about the fields of `changed` that wait, and contradicts no others. */
static bool is_unrelated(const struct throttle *throttle, const struct waiting *waiting,
                         const struct sample *sample) {
    struct marks both = sample->marks;
    both.present &= waiting->marks.present;
    return throttle->delivery->has_changed && (both.present & compared(throttle)) == 0 &&
           !sample_differs(both, sample->words, waiting->marks, waiting->words, 0,
                           throttle->records.n_words, 0);
}

/* A message that is delivered now takes the place of the one that waits. */
static void replace_waiting(struct throttle *throttle, struct record *record) {
    throttle->ticket.is_owed |= record->waiting != NULL;
    records_drop(&throttle->records, record);
}

static enum throttle_answer deliver(struct throttle *throttle, struct record *record,
                                    const struct throttle_message *message,
                                    const struct sample *sample, uint64_t now_ms) {
    if (record->waiting != NULL && !is_unrelated(throttle, record->waiting, sample)) {
        replace_waiting(throttle, record);
    }
    remember(throttle, record, sample->marks, sample->words, message->is_qos0, now_ms);
    return THROTTLE_DELIVER;
}

/* Whether a message waits for the end of an interval. One without news does not push out the news of other fields. */
static bool must_wait(const struct throttle *throttle, const struct record *record,
                      const struct sample *sample, uint64_t now_ms) {
    if (record->waiting == NULL) {
        return is_running(throttle, record, now_ms) && !throttle->is_ending;
    }
    return has_interval(throttle, record) &&
           (!is_unrelated(throttle, record->waiting, sample) ||
            has_changed(throttle, record, sample->marks, sample->words, now_ms));
}

static enum throttle_answer pace(struct throttle *throttle, struct record *record,
                                 const struct throttle_message *message,
                                 const struct sample *sample, bool is_urgent, uint64_t now_ms) {
    if (!is_urgent && must_wait(throttle, record, sample, now_ms)) {
        if (hold(throttle, record, message, sample, record->until_ms)) {
            return THROTTLE_WAIT;
        }
        COUNT(throttle, beyond_limit);
        return deliver(throttle, record, message, sample, now_ms);
    }
    if (is_urgent || has_changed(throttle, record, sample->marks, sample->words, now_ms)) {
        throttle->ticket.is_event = is_urgent;
        return deliver(throttle, record, message, sample, now_ms);
    }
    COUNT(throttle, unchanged);
    throttle->ticket.is_repeat = true;
    if (throttle->records.is_evictable && record->waiting == NULL) {
        records_move(&throttle->records, record, PLACE_IDLE); /* it was used just now */
    }
    return THROTTLE_DROP;
}

/* Whether a retained message that is replayed may be older than the one that waits. */
static bool is_behind(const struct throttle *throttle, const struct record *record) {
    const struct waiting *waiting = record == NULL ? NULL : record->waiting;
    return waiting != NULL && !waiting->is_replay &&
           (!waiting->is_retained || throttle->records.has_topics);
}

/* Nobody knows what the message says. It arrives, nothing older follows it, and the next one is news. */
static enum throttle_answer take_unreadable(struct throttle *throttle, struct record *record) {
    throttle->ticket.fields = THROTTLE_ALL_FIELDS;
    if (record != NULL) {
        replace_waiting(throttle, record);
        record->is_delivered = false;
    }
    return THROTTLE_DELIVER;
}

static enum throttle_answer take_paced(struct throttle *throttle, struct throttle_message *message,
                                       struct sample *sample, bool is_readable, uint64_t now_ms) {
    struct record *record = find_record(throttle, message, sample->key);
    if (message->is_replay && is_behind(throttle, record)) {
        return THROTTLE_DROP;
    }
    if (!is_readable || !sample_values(throttle->filter, throttle->records.host, message, sample)) {
        return take_unreadable(throttle, record);
    }
    bool is_urgent = is_event(throttle, record, sample);
    if (throttle->delivery->has_changed && !is_urgent &&
        (sample->marks.present & compared(throttle)) == 0) {
        return THROTTLE_DROP;
    }
    throttle->ticket.fields = fields_of(throttle, sample->marks);
    record = record == NULL ? get_record(throttle, message, sample->key, now_ms) : record;
    if (record == NULL) {
        COUNT(throttle, beyond_limit);
        return THROTTLE_DELIVER;
    }
    return pace(throttle, record, message, sample, is_urgent, now_ms);
}

/* ---- becomes --------------------------------------------------------------------------------------------------- */

/* Whether a record knows at least as much as the retained message of its topic. */
static bool is_up_to_date(const struct throttle *throttle, const struct record *record) {
    return record->waiting != NULL || is_known(throttle, record) || record->has_ended;
}

/* While the condition is true, the message of a record waits or was delivered. */
static enum throttle_answer take_becomes(struct throttle *throttle,
                                         struct throttle_message *message,
                                         const struct sample *sample, uint64_t now_ms) {
    struct record *record = get_record(throttle, message, sample->key, now_ms);
    bool has_time = throttle->delivery->becomes_s > 0;
    throttle->ticket = due_ticket(throttle, sample->key, sample->marks);
    if (record == NULL) {
        COUNT(throttle, beyond_limit);
        return has_time ? THROTTLE_DROP : THROTTLE_DELIVER;
    }
    record->has_retained |= message->is_retained;
    if (message->is_replay && is_up_to_date(throttle, record)) {
        return THROTTLE_DROP;
    }
    record->has_ended = false;
    if (record->waiting == NULL && is_known(throttle, record)) {
        throttle->ticket.is_repeat = true;
        records_move(&throttle->records, record, PLACE_IDLE);
        return THROTTLE_DROP;
    }
    if (!has_time) {
        return deliver(throttle, record, message, sample, now_ms);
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
    if (message->is_replay ||
        !sample_key(throttle->delivery, throttle->records.host, message, &throttle->ticket.key)) {
        return;
    }
    struct record *record = records_find(&throttle->records, throttle->ticket.key);
    if (record == NULL) {
        return;
    }
    if (record->has_retained && !message->is_retained) { /* its replay must not raise the alarm */
        records_drop(&throttle->records, record);
        record->is_delivered = false;
        record->has_ended = true;
    } else {
        records_remove(&throttle->records, record);
    }
}

/* ---- silent ---------------------------------------------------------------------------------------------------- */

/* A record stays after its alarm, because a replay of the retained message is no sign of life. */
static enum throttle_answer take_silent(struct throttle *throttle, struct throttle_message *message,
                                        const struct sample *sample, uint64_t now_ms) {
    uint64_t due_ms = now_ms + (uint64_t)throttle->delivery->silent_s * MS_PER_S;
    struct record *record = get_record(throttle, message, sample->key, now_ms);
    if (message->is_replay && record != NULL && is_up_to_date(throttle, record)) {
        return THROTTLE_DROP;
    }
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

/* Whether the message has something for get:. Subscribers in a row with the same filter share the answer. */
static enum sf_content find_values(const struct throttle *throttle,
                                   struct throttle_message *message) {
    if (sf_delivery_n(throttle->delivery, SF_LIST_GET) == 0) {
        return SF_CONTENT_TEXT;
    }
    if (message->has_values_for == throttle->filter) {
        return SF_CONTENT_TEXT;
    }
    enum sf_content content =
        sf_write_payload(throttle->filter, message->content, ignore_text, NULL);
    if (content == SF_CONTENT_TEXT) {
        message->has_values_for = throttle->filter;
    }
    return content;
}

static enum throttle_answer take_true(struct throttle *throttle, struct throttle_message *message,
                                      uint64_t now_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    struct sample sample;
    sample.marks = (struct marks){0};
    enum sf_content content = find_values(throttle, message);
    if (content == SF_CONTENT_MISSING) {
        return THROTTLE_DROP;
    }
    if (!sample_key(delivery, throttle->records.host, message, &sample.key)) {
        return THROTTLE_DELIVER;
    }
    throttle->ticket.key = sample.key;
    if (delivery->every_s > 0 || delivery->has_changed) {
        return take_paced(throttle, message, &sample, content == SF_CONTENT_TEXT, now_ms);
    }
    if (delivery->has_becomes) {
        return take_becomes(throttle, message, &sample, now_ms);
    }
    return delivery->silent_s > 0 ? take_silent(throttle, message, &sample, now_ms)
                                  : THROTTLE_DELIVER;
}

bool throttle_retire_key(struct throttle *throttle, struct throttle_message *message,
                         uint64_t *key_out) {
    struct records *records = &throttle->records;
    uint64_t topic = sample_topic(records->host, message);
    struct record *record =
        records->has_topics ? records_find_topic(records, topic) : records_find(records, topic);
    if (record == NULL) {
        return false;
    }
    *key_out = record->key;
    records_remove(records, record);
    return true;
}

/* Whoever keeps values must hear of a deletion. It is never an alarm. */
static enum throttle_answer take_deletion(struct throttle *throttle,
                                          struct throttle_message *message, enum sf_truth truth) {
    for (uint64_t key; throttle_retire_key(throttle, message, &key);) {
    }
    throttle->ticket.key = sample_topic(throttle->records.host, message);
    /* with per: the next message of the topic has another key, and could not replace this one */
    throttle->ticket.fields = throttle->records.has_topics ? 0 : THROTTLE_ALL_FIELDS;
    return truth == SF_TRUE && !is_alarm(throttle) ? THROTTLE_DELIVER : THROTTLE_DROP;
}

enum throttle_answer throttle_take(struct throttle *throttle, struct throttle_message *message,
                                   enum sf_truth truth, uint64_t now_ms) {
    throttle->ticket = (struct throttle_ticket){0};
    if (throttle_retires(message)) {
        return take_deletion(throttle, message, truth);
    }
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
    if (first == NULL) {
        return THROTTLE_NEVER;
    }
    return throttle->is_ending ? 0 : first->waiting->due_ms;
}

void *throttle_due_or_repeat(struct throttle *throttle, uint64_t now_ms) {
    struct record *record = records_first(&throttle->records);
    if (record == NULL || throttle_next_ms(throttle) > now_ms) {
        return NULL;
    }
    const struct waiting *waiting = record->waiting;
    throttle->ticket = due_ticket(throttle, record->key, waiting->marks);
    if (has_changed(throttle, record, waiting->marks, waiting->words, now_ms)) {
        COUNT(throttle, late);
        remember(throttle, record, waiting->marks, waiting->words, waiting->is_qos0, now_ms);
    } else {
        COUNT(throttle, unchanged);
        throttle->ticket.is_repeat = true;
    }
    return records_take(&throttle->records, record);
}

void *throttle_due(struct throttle *throttle, uint64_t now_ms) {
    void *copy;
    while ((copy = throttle_due_or_repeat(throttle, now_ms)) != NULL &&
           throttle->ticket.is_repeat) {
        throttle->records.host->free(copy);
    }
    return copy;
}

/* ---- what became of a message ------------------------------------------------------------------------------------ */

const struct throttle_ticket *throttle_ticket(const struct throttle *throttle) {
    return &throttle->ticket;
}

void throttle_sent(struct throttle *throttle, uint64_t key, uint64_t now_ms) {
    struct record *record = records_find(&throttle->records, key);
    if (record == NULL || !has_interval(throttle, record)) {
        return;
    }
    throttle->has_qos0 |= record->is_qos0;
    record->delivered_ms = now_ms;
    record->until_ms = now_ms + (uint64_t)throttle->delivery->every_s * MS_PER_S;
    if (record->waiting != NULL && throttle->delivery->every_s > 0) {
        record->waiting->due_ms = record->until_ms;
        records_move(&throttle->records, record, PLACE_TIMED);
    }
}

void throttle_lost(struct throttle *throttle, uint64_t key) {
    struct record *record = records_find(&throttle->records, key);
    if (record == NULL) {
        return;
    }
    record->is_delivered = false;
    if (record->waiting == NULL && is_useless(throttle, record, record->delivered_ms)) {
        records_remove(&throttle->records, record);
    }
}

void throttle_lost_since(struct throttle *throttle, uint64_t since_ms) {
    struct record *record = NULL;
    while (throttle->has_qos0 && (record = records_next(&throttle->records, record)) != NULL) {
        if (record->is_qos0 && record->delivered_ms >= since_ms) {
            record->is_delivered = false;
        }
    }
    throttle->has_qos0 = false;
}

/* ---- when the subscription changes ------------------------------------------------------------------------------- */

void throttle_forget_values(struct throttle *throttle) {
    if (!is_alarm(throttle)) {
        throttle->epoch = throttle->epoch % MAX_EPOCH + 1;
    }
}

void throttle_forget(struct throttle *throttle) {
    throttle_forget_values(throttle);
    throttle->first_epoch = throttle->epoch;
}

bool throttle_end_every(struct throttle *throttle, bool is_ending) {
    throttle->is_ending = is_ending && throttle->delivery->every_s > 0;
    return throttle->is_ending && throttle->records.n_timed > 0;
}

void throttle_set_budget(struct throttle *throttle, struct throttle_budget *budget) {
    records_set_budget(&throttle->records, budget);
}

void throttle_merge(struct throttle *throttle, const struct throttle *from,
                    void *(*share)(void *copy)) {
    throttle->has_qos0 |= from->has_qos0;
    struct record *original = NULL;
    while ((original = records_next(&from->records, original)) != NULL) {
        if (records_find(&throttle->records, original->key) != NULL) {
            continue;
        }
        struct record *record = records_add_copy(&throttle->records, original, share);
        if (record == NULL) {
            COUNT(throttle, beyond_limit);
        } else {
            record->is_delivered = is_known(from, original);
            record->epoch = has_interval(from, original) ? throttle->epoch & MAX_EPOCH : 0;
        }
    }
}

/* ---- restarts ---------------------------------------------------------------------------------------------------- */

const void *throttle_waiting(const struct throttle *throttle, uint64_t key) {
    const struct record *record = records_find(&throttle->records, key);
    return record == NULL || record->waiting == NULL ? NULL : record->waiting->copy;
}

void throttle_save(const struct throttle *throttle, uint64_t now_ms, throttle_save_fn *save,
                   void *user) {
    for (uint32_t i = 0; i < throttle->records.n_timed; i++) {
        const struct record *record = throttle->records.heap[i];
        uint64_t due_ms = record->waiting->due_ms;
        save(user, record->key, record->waiting->copy, due_ms > now_ms ? due_ms - now_ms : 0);
    }
}

/* Read a message that was saved, and make its ticket. False: it has no key. */
static bool read_saved(struct throttle *throttle, struct throttle_message *message,
                       struct sample *sample) {
    if (!sample_key(throttle->delivery, throttle->records.host, message, &sample->key)) {
        return false;
    }
    /* it may have been readable before a limit was changed */
    if (!sample_values(throttle->filter, throttle->records.host, message, sample)) {
        sample->marks = (struct marks){0};
    }
    throttle->ticket = due_ticket(throttle, sample->key, sample->marks);
    if (sample->marks.present == 0 && throttle->delivery->has_changed) {
        throttle->ticket.fields = THROTTLE_ALL_FIELDS;
    }
    return true;
}

bool throttle_restore(struct throttle *throttle, struct throttle_message *message, uint64_t now_ms,
                      uint64_t left_ms) {
    const struct sf_delivery *delivery = throttle->delivery;
    uint32_t whole_s = delivery->becomes_s > 0 ? delivery->becomes_s : delivery->silent_s;
    struct sample sample;
    if ((delivery->every_s == 0 && whole_s == 0) || !read_saved(throttle, message, &sample)) {
        return false;
    }
    struct record *record = get_record(throttle, message, sample.key, now_ms);
    uint64_t due_ms = now_ms + (whole_s > 0 ? (uint64_t)whole_s * MS_PER_S : left_ms);
    return record != NULL && hold(throttle, record, message, &sample, due_ms);
}

bool throttle_restore_due(struct throttle *throttle, struct throttle_message *message,
                          uint64_t now_ms) {
    struct sample sample;
    if (!read_saved(throttle, message, &sample)) {
        return false;
    }
    /* Not for `becomes`: its condition may have ended since, and the next alarm must come. */
    struct record *record =
        throttle->delivery->silent_s > 0 ? get_record(throttle, message, sample.key, now_ms) : NULL;
    if (record != NULL) {
        remember(throttle, record, sample.marks, sample.words, message->is_qos0, now_ms);
    }
    return true;
}

/* ---- the whole ------------------------------------------------------------------------------------------------- */

struct throttle *throttle_new(struct sf_filter *filter, struct throttle_host *host,
                              struct throttle_budget *budget) {
    struct throttle *throttle = calloc(1, sizeof *throttle);
    if (throttle != NULL) {
        throttle->filter = filter;
        throttle->delivery = sf_filter_delivery(filter);
        bool has_per = sf_delivery_n(throttle->delivery, SF_LIST_PER) > 0;
        throttle->records = (struct records){
            .host = host,
            .budget = budget,
            .n_words = sample_n_words(throttle->delivery),
            .has_topics = has_per,
            .is_evictable = has_per || throttle->delivery->silent_s > 0,
        };
        throttle->epoch = throttle->first_epoch = 1;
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
