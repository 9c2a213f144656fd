/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Lets `changed` notice a list that vanishes and returns. Only for this folder. Read throttle.h first.
 *
 * A missing field has not changed, because many devices send their fields in separate messages. But many also omit a
 * list while it is empty. Under changed:.faults, the second {"faults":["jam"]} is news if a healthy report came between.
 * So a list is *gone* once a report lacks it, and its return is a change. With where:, each selected message is a
 * report. Otherwise it must be similar: it has no top-level name that the last message with the list lacked.
 */
#ifndef THROTTLE_LISTS_H
#define THROTTLE_LISTS_H

#include "common/throttle/state.h"

/* What a record has after its words, if the options need it. */
struct lists {
    uint64_t present; /* sample.lists, for the lists that are not gone */
    uint64_t names;   /* sample_names_in_word of the last message with a list */
};

static inline size_t lists_record_bytes(const struct sf_delivery *delivery) {
    const bool has_fields =
        sf_delivery_n(delivery, SF_LIST_CHANGED) > 0 || sf_delivery_n(delivery, SF_LIST_GET) == 1;
    const bool follows_lists = delivery->has_changed && has_fields && !delivery->has_partial &&
                               !sf_delivery_has_alarms(delivery);
    return follows_lists ? sizeof(struct lists) : 0;
}

/* The slow part of lists_keep. */
void lists_update(struct throttle *throttle, struct record *record,
                  struct throttle_message *message, const struct sample *sample);

/* Note which lists a true message has. Call this when its record has taken it, also as a repeat. */
static inline void lists_keep(struct throttle *throttle, struct record *record,
                              struct throttle_message *message, const struct sample *sample) {
    if (sample->lists != 0 || throttle->has_lists) {
        lists_update(throttle, record, message, sample);
    }
}

/* Note which lists are gone with this message. If the throttle has_lists, call this first for each message. */
void lists_take(struct throttle *throttle, struct throttle_message *message, enum sf_truth truth);

#endif
