/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/lists.h"

static struct lists *lists_of(const struct throttle *throttle, struct record *record) {
    return (struct lists *)(record->words + throttle->records.n_words);
}

/* A bit for each value of `changed` that the message lacks. */
static uint64_t find_missing(const struct throttle *throttle, const struct sample *sample) {
    uint64_t missing = 0;
    for (size_t i = 0; i < throttle->n_changed; i++) {
        missing |= (uint64_t)(sample->words[i] == WORD_MISSING) << i;
    }
    return missing;
}

void lists_update(struct throttle *throttle, struct record *record,
                  struct throttle_message *message, const struct sample *sample) {
    if (throttle->records.lists_bytes == 0 ||
        sample_has_only_changes(throttle->delivery, message)) {
        return;
    }
    struct lists *lists = lists_of(throttle, record);
    const bool has_where = throttle->delivery->n_where > 0;
    /* The names are those of one message, so they cannot stand for the lists of an earlier one. */
    const bool keeps_others = has_where || sample->lists == 0;
    lists->present &= keeps_others ? find_missing(throttle, sample) : 0;
    lists->present |= sample->lists;
    if (sample->lists != 0 && !has_where) {
        lists->names = sample_names_in_word(message);
    }
    throttle->has_lists = true;
}

static bool is_report(const struct throttle *throttle, const struct lists *lists,
                      struct throttle_message *message) {
    return sf_message_structure(message->content) == SF_CONTENT_TEXT &&
           (throttle->delivery->n_where > 0 ||
            (sample_names_in_word(message) & ~lists->names) == 0);
}

/* Make a remembered value differ from the list when that returns. Equal words stay equal, so a deferred repeat is still
 * a repeat. */
static void outdate(uint64_t *word) {
    *word += *word != WORD_MISSING;
}

/* The values of `changed` that the message lacks, as far as it is about them. */
static uint64_t find_omitted(const struct throttle *throttle, struct throttle_message *message,
                             enum sf_truth truth) {
    const struct sf_delivery *delivery = throttle->delivery;
    const bool lacks_values =
        sf_delivery_n(delivery, SF_LIST_GET) > 0 &&
        sf_find_payload(throttle->filter, message->content) == SF_CONTENT_MISSING;
    if (lacks_values) { /* the host may call it unknown for that reason alone */
        truth = sf_judge(throttle->filter, message->content);
    }
    /* As in pace_take_untrue, a message that fails the condition counts only for the fields which that tests. */
    const uint64_t counted = truth == SF_TRUE ? UINT64_MAX : delivery->tested;
    if (lacks_values && sf_delivery_n(delivery, SF_LIST_CHANGED) == 0) {
        return counted & 1;
    }
    struct sample sample;
    if (counted == 0 ||
        !sample_values(throttle->filter, throttle->records.host, message, &sample)) {
        return 0;
    }
    return counted & find_missing(throttle, &sample);
}

void lists_take(struct throttle *throttle, struct throttle_message *message, enum sf_truth truth) {
    /* A replay may be older than the list. */
    const uint64_t omitted = message->is_replay ? 0 : find_omitted(throttle, message, truth);
    uint64_t key;
    if (omitted == 0 || !find_key(throttle, &throttle->records, message, &key)) {
        return;
    }
    struct record *record = records_find(&throttle->records, key);
    struct lists *lists = record == NULL ? NULL : lists_of(throttle, record);
    const uint64_t gone = lists == NULL ? 0 : lists->present & omitted;
    if (gone == 0 || !is_report(throttle, lists, message)) {
        return;
    }
    lists->present &= ~gone;
    for (size_t i = 0; i < throttle->n_changed; i++) {
        if ((gone >> i & 1) == 0) {
            continue;
        }
        outdate(&record->words[i]);
        for (struct deferral *each = record->deferral; each != NULL; each = each->newer) {
            outdate(&each->words[i]);
        }
    }
}
