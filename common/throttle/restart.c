/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Gives a host the deferred messages to save, and takes them back after a restart. throttle.h declares these functions. */
#include "common/throttle/alarm_memory.h"
#include "common/throttle/carrier.h"
#include "common/throttle/evidence.h"
#include "common/throttle/levels.h"
#include "common/throttle/lists.h"
#include "common/throttle/pace.h"
#include "common/throttle/results.h"
#include "common/throttle/state.h"

const void *throttle_deferred(const struct throttle *throttle, uint64_t key) {
    const struct record *record = records_find(&throttle->records, key);
    return record == NULL || record->deferral == NULL ? NULL : record->deferral->message;
}

void throttle_send_results(struct throttle *throttle, uint64_t now_ms) {
    for (uint32_t i = 0; has_aggregates(throttle) && i < throttle->records.n_timed; i++) {
        pace_send_results(throttle, throttle->records.heap[i], now_ms);
    }
}

static uint64_t left_ms_of(const struct record *record, uint64_t now_ms) {
    return record->deferral->due_ms > now_ms ? record->deferral->due_ms - now_ms : 1;
}

uint64_t throttle_left_ms(const struct throttle *throttle, uint64_t key, uint64_t now_ms) {
    const bool goes_on = throttle->delivery->has_becomes || throttle_keeps_time(throttle, key);
    const struct record *record = goes_on ? records_find(&throttle->records, key) : NULL;
    return record == NULL || record->deferral == NULL ? 0 : left_ms_of(record, now_ms);
}

void throttle_save(const struct throttle *throttle, uint64_t now_ms, throttle_save_fn *save,
                   void *user) {
    for (uint32_t i = 0; i < throttle->records.n_timed; i++) {
        const struct record *record = throttle->records.heap[i];
        for (const struct deferral *each = record->deferral; each != NULL; each = each->newer) {
            save(user, record->key, each->message, left_ms_of(record, now_ms));
        }
    }
}

/* Read a message that was saved, and make its ticket. It may not be readable any more: a limit has changed, or its
 * Sparkplug birth is forgotten. False: it is unreadable, and has a key of its own. */
static bool read_saved(struct throttle *throttle, struct throttle_message *message,
                       struct sample *sample, struct throttle_ticket *ticket) {
    const struct throttle_host *host = throttle->records.host;
    bool has_key = find_key(throttle, &throttle->records, message, &sample->key);
    if (!has_key) {
        sample->key = sample_own_key(throttle->delivery, host, message);
    }
    if (!sample_values(throttle->filter, host, message, sample)) {
        sample_unreadable(throttle->delivery, host, message, sample);
    }
    if (throttle->delivery->silent_s > 0 && throttle->delivery->has_changed) {
        sample->fields = FIELDS_REST; /* as in silent_take */
    }
    *ticket = due_ticket(throttle, sample->key, sample->fields);
    ticket->is_mirrored = message->is_mirrored;
    /* The restored message may carry results, so no newer one may replace it. */
    ticket->is_event |= has_aggregates(throttle);
    return has_key;
}

enum throttle_outcome throttle_restore(struct throttle *throttle, struct throttle_message *message,
                                       uint64_t now_ms, const struct throttle_saved *saved,
                                       struct throttle_ticket *ticket) {
    const struct sf_delivery *delivery = throttle->delivery;
    uint32_t whole_s = delivery->becomes_s > 0 ? delivery->becomes_s : delivery->silent_s;
    struct sample sample;
    /* If its key cannot be read, an alarm is refused, because no message could stop it. A message of `every` is due at
     * once instead, so that it cannot arrive after a newer one. */
    bool has_key = read_saved(throttle, message, &sample, ticket);
    if (delivery->every_s == 0 && (whole_s == 0 || !has_key)) {
        return THROTTLE_NOT_DEFERRABLE;
    }
    if (levels_ignore(throttle, message)) {
        /* Earlier versions have saved watchdogs for such messages. Drop these without an error. */
        return THROTTLE_OK;
    }
    if (skips_interval(throttle, message)) {
        /* Up to 1.22.0, births and deaths were deferred without an entry in `formats`. DATA must not replace them. */
        sample.key = sample_own_key(delivery, throttle->records.host, message);
        has_key = false;
    }
    const uint64_t left_ms = has_key ? saved->left_ms : 0;
    struct record *record = get_record(throttle, message, sample.key, now_ms);
    if (record == NULL) {
        return records_have_room(&throttle->records) ? THROTTLE_NO_MEMORY : THROTTLE_BEYOND_LIMIT;
    }
    const bool goes_on =
        whole_s == 0 || saved->keeps_time || (delivery->has_becomes && left_ms > 0);
    const uint64_t due_ms = now_ms + (goes_on ? left_ms : (uint64_t)whole_s * MS_PER_S);
    if (has_aggregates(throttle)) {
        const struct readings *readings = results_read(throttle, message);
        const enum throttle_outcome outcome =
            carrier_defer(throttle, record, message, &sample, readings, due_ms, now_ms);
        aggregates_begin(aggregates_of(throttle, record), delivery, now_ms);
        /* The restored messages may have arrived before the restart, so treat them as overdue. Exception: a topic
         * without numbers is paced as by every: alone. */
        if (outcome == THROTTLE_OK && carrier_of(throttle, record->deferral)->numbers != 0) {
            carrier_set_overdue(throttle, record);
        }
        return outcome;
    }
    enum throttle_outcome outcome = defer_until(throttle, record, message, &sample, due_ms);
    if (outcome != THROTTLE_OK) {
        return outcome;
    }
    record->deferral->was_restored = true;
    lists_keep(throttle, record, message, &sample);
    evidence_keep_names(throttle, record, message);
    alarm_memory_restore_timed(throttle, record, message, saved, now_ms);
    return THROTTLE_OK;
}

bool throttle_keeps_time(const struct throttle *throttle, uint64_t key) {
    const struct record *record = records_find(&throttle->records, key);
    return throttle->records.is_silent && record != NULL && record->deferral != NULL &&
           record->deferral->was_restored;
}

void throttle_restore_due(struct throttle *throttle, struct throttle_message *message,
                          uint64_t now_ms, struct throttle_ticket *ticket) {
    struct sample sample;
    if (!read_saved(throttle, message, &sample, ticket) ||
        throttle_retires(throttle->delivery, message, SF_TRUE)) {
        ticket->topic_key = topic_key(throttle, message);
        ticket->key = ticket->topic_key != 0 ? ticket->topic_key : ticket->key;
        return;
    }
    /* For `silent`, remember the alarm as delivered. Not for `becomes`: its condition may have ended since, and the
     * next alarm must come. */
    struct record *record =
        throttle->delivery->silent_s > 0 ? get_record(throttle, message, sample.key, now_ms) : NULL;
    if (record != NULL) {
        remember(throttle, record, sample.words, message->is_losable, now_ms);
        evidence_keep_names(throttle, record, message);
    }
}
