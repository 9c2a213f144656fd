/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Copies records from one throttle to another of the same filter, when share groups join or split. throttle.h declares
 * these functions. */
#include "common/throttle/deletions.h"
#include "common/throttle/results.h"
#include "common/throttle/state.h"

static uint64_t last_event_ms(const struct record *record) {
    return record->deferral == NULL ? record->delivered_ms : record->deferral->due_ms;
}

bool throttle_give_up_topic(struct throttle *throttle) {
    struct records *records = &throttle->records;
    if (!is_alarm(throttle) || records->has_topics || records->is_silent ||
        records->oldest == NULL) {
        return false;
    }
    records_remove(records, records->oldest);
    records_count_beyond_limit(records);
    return true;
}

/* false: a limit is reached. */
static bool merge_record(struct throttle *throttle, const struct throttle *from,
                         struct record *original, void *(*share)(void *deferred)) {
    throttle->has_losable |= from->has_losable;
    throttle->has_numbers |= from->has_numbers;
    throttle->has_lists |= from->has_lists;
    deletions_forget(throttle, original->key);
    struct record *own = records_find(&throttle->records, original->key);
    if (own != NULL && last_event_ms(own) >= last_event_ms(original)) {
        return true;
    }
    if (own != NULL) {
        records_remove(&throttle->records, own);
    }
    if (original->deferral != NULL && !records_have_room(&throttle->records)) {
        (void)throttle_give_up_topic(throttle);
    }
    struct record *record = records_add_copy(&throttle->records, original, share);
    if (record == NULL) {
        results_count_beyond_limit(throttle);
        return false;
    }
    record->is_delivered = is_known(from, original) || is_suspended(original);
    record->epoch = has_interval(from, original) ? throttle->epoch & MAX_EPOCH : 0;
    return true;
}

void throttle_merge(struct throttle *throttle, const struct throttle *from,
                    void *(*share)(void *deferred)) {
    for (uint32_t i = 0; i < from->records.n_timed; i++) {
        (void)merge_record(throttle, from, from->records.heap[i], share);
    }
    throttle_merge_idle(throttle, from);
}

void throttle_merge_idle(struct throttle *throttle, const struct throttle *from) {
    for (struct record *idle = from->records.oldest; idle != NULL; idle = idle->newer) {
        (void)merge_record(throttle, from, idle, NULL);
    }
    struct record *record = NULL;
    while (from->records.n_extra > 0 && (record = records_next(&from->records, record)) != NULL) {
        if (record->place == PLACE_EXTRA) {
            (void)merge_record(throttle, from, record, NULL);
        }
    }
}

bool throttle_merge_key(struct throttle *throttle, const struct throttle *from, uint64_t key,
                        void *(*share)(void *deferred)) {
    return merge_record(throttle, from, records_find(&from->records, key), share);
}

void throttle_drop_deferred(struct throttle *throttle, throttle_drop_fn *must_go,
                            void (*report)(void *user, uint64_t key), void *user) {
    struct records *records = &throttle->records;
    for (struct record *record = records_next(records, NULL), *next; record != NULL;
         record = next) {
        const uint64_t key = record->key;
        const bool goes = record->deferral != NULL && must_go(user, key, record->deferral->message);
        next = records_next(records, record); /* only now: must_go may have evicted idle records */
        if (goes) {
            records_remove(records, record);
            report(user, key);
        }
    }
}
