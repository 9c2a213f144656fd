/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A message *jumps* if one of its numbers is too far from the last that was accepted. Of several jumps in a row, only the
 * first is dropped. "In a row" is kept for each field, because fields can come in separate messages. A jump marks all
 * the numbers of its message, or two fields that jump in turn would drop every message. */
#include "throttle/spike.h"

#include "filter/base/number.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* The words of a record. The first two have one bit for each field. */
enum {
    KNOWN,   /* it has an accepted number */
    JUMPED,  /* the last message with a number in it has jumped */
    NUMBERS, /* from here on: the accepted number of each field, as a double */
};
_Static_assert(SF_MAX_OPTION_FIELDS <= 64, "one bit for each");

static size_t n_fields(const struct throttle *throttle) {
    return sf_delivery_n(throttle->delivery, SF_LIST_SPIKE);
}

void spike_init(struct throttle *throttle) {
    throttle->spikes = (struct records){
        .host = throttle->records.host,
        .budget = throttle->records.budget,
        .n_words = NUMBERS + n_fields(throttle),
        .has_topics = throttle->records.has_topics,
        .is_evictable = n_fields(throttle) > 0,
    };
}

/* Returns a bit for each field that has a number. */
static uint64_t read_numbers(const struct throttle *throttle, struct sf_message *content,
                             double *numbers) {
    const uint32_t *slots = throttle->delivery->slots + throttle->delivery->starts[SF_LIST_SPIKE];
    uint64_t present = 0;
    for (size_t i = 0; i < n_fields(throttle); i++) {
        struct sf_text text;
        (void)sf_read_text(content, slots[i], &text.data, &text.bytes);
        const struct sf_number number = sf_number_parse(text);
        if (number.kind != SF_NUMBER_NONE) {
            numbers[i] = sf_number_to_real(number);
            present |= (uint64_t)(isfinite(numbers[i]) != 0) << i;
        }
    }
    return present;
}

/* Those of `fields` whose numbers are too far from the accepted ones. */
static uint64_t find_far(const struct throttle *throttle, const struct record *record,
                         const double *numbers, uint64_t fields) {
    uint64_t far = 0;
    for (; fields != 0; fields &= fields - 1) {
        const int i = __builtin_ctzll(fields);
        double old;
        memcpy(&old, &record->words[NUMBERS + i], sizeof old);
        const double rounding = fabs(numbers[i]) * DBL_EPSILON + fabs(old) * DBL_EPSILON;
        far |= (uint64_t)(fabs(numbers[i] - old) - rounding > throttle->delivery->jumps[i]) << i;
    }
    return far;
}

static void accept_numbers(struct record *record, const double *numbers, uint64_t fields) {
    record->words[KNOWN] |= fields;
    for (; fields != 0; fields &= fields - 1) {
        const int i = __builtin_ctzll(fields);
        memcpy(&record->words[NUMBERS + i], &numbers[i], sizeof *numbers);
    }
}

/* NULL: a limit is reached. Other options may evict these records, but never lose one of theirs here. */
static struct record *record_for(struct throttle *throttle, struct throttle_message *message,
                                 uint64_t key) {
    struct records *spikes = &throttle->spikes;
    struct record *record = records_find(spikes, key);
    if (record != NULL) {
        records_move(spikes, record, PLACE_IDLE);
        if (spikes->has_topics && !message->is_replay) {
            records_set_topic(spikes, record, topic_hash_of(throttle, message));
        }
        return record;
    }
    if (!records_have_room(spikes) && spikes->has_topics && spikes->oldest != NULL) {
        records_remove(spikes, spikes->oldest); /* values of per: come and go */
    }
    return records_have_room(spikes) ? records_add(spikes, key, topic_hash_of(throttle, message))
                                     : NULL;
}

/* Unlike role_of, this does not depend on per_topic: a birth must arrive even if it has a key of its own. */
static bool is_birth_or_death(const struct throttle *throttle,
                              const struct throttle_message *message) {
    const struct formats *formats = throttle->records.host->formats;
    char data_topic[BIRTH_TOPIC_BYTES];
    return message->topic_hash == 0 && formats != NULL && formats_has_any(formats) &&
           formats_role(formats, message->topic, data_topic) != FORMAT_OTHER;
}

bool spike_take(struct throttle *throttle, struct throttle_message *message) {
    double numbers[SF_MAX_OPTION_FIELDS];
    uint64_t key;
    const bool begins_anew = is_birth_or_death(throttle, message);
    if (begins_anew && !message->is_replay) {
        spike_forget_topic(throttle, message);
    }
    const uint64_t present = read_numbers(throttle, message->content, numbers);
    if (present == 0 || !sample_key(throttle->delivery, throttle->records.host, message, &key)) {
        return false;
    }
    struct record *record = record_for(throttle, message, key);
    if (record == NULL) {
        COUNT(&throttle->records, beyond_limit, 1);
        return false;
    }
    uint64_t *words = record->words;
    const uint64_t far =
        begins_anew ? 0 : find_far(throttle, record, numbers, present & words[KNOWN]);
    if (message->is_replay) { /* it is no new reading, so it must not confirm itself */
        const bool is_spike = (far & words[JUMPED]) != 0;
        accept_numbers(record, numbers, is_spike ? 0 : present & ~words[KNOWN]);
        return is_spike;
    }
    const bool is_spike = far != 0 && (present & words[JUMPED]) == 0;
    words[JUMPED] = far != 0 ? words[JUMPED] | present : words[JUMPED] & ~present;
    accept_numbers(record, numbers, is_spike ? 0 : present);
    return is_spike;
}

void spike_forget_topic(struct throttle *throttle, struct throttle_message *message) {
    struct records *spikes = &throttle->spikes;
    const uint64_t topic = topic_hash_of(throttle, message);
    struct record *record;
    while ((record = spikes->has_topics ? records_find_topic(spikes, topic)
                                        : records_find(spikes, topic)) != NULL) {
        records_remove(spikes, record);
    }
}

void spike_forget_all(struct throttle *throttle) {
    while (throttle->spikes.oldest != NULL) {
        records_remove(&throttle->spikes, throttle->spikes.oldest);
    }
}
