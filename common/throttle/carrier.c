/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/carrier.h"

#include "common/throttle/names.h"
#include "filter/base/invariant.h"

/* A key with more deferred messages or bytes than this gets no corrections. That bounds the work for each new
 * message. */
enum { MAX_CORRECTED = 16, MAX_CORRECTED_BYTES = 16384 };

struct carrier *carrier_newest(const struct throttle *throttle, const struct record *record) {
    struct deferral *newest = record->deferral;
    while (newest->newer != NULL) {
        newest = newest->newer;
    }
    return carrier_of(throttle, newest);
}

uint32_t carrier_last_numbers(const struct throttle *throttle, struct deferral *deferral) {
    uint32_t fields = carrier_of(throttle, deferral)->numbers;
    for (struct deferral *newer = deferral->newer; newer != NULL; newer = newer->newer) {
        fields &= ~(carrier_of(throttle, newer)->numbers | carrier_of(throttle, newer)->gaps);
    }
    return fields;
}

bool carrier_has_successor(const struct deferral *deferral) {
    const struct deferral *newer = deferral->newer;
    while (newer != NULL && newer->is_mirrored != deferral->is_mirrored) {
        newer = newer->newer;
    }
    return newer != NULL;
}

static bool follows_overdue(const struct throttle *throttle, const struct record *record,
                            const struct deferral *deferral) {
    return deferral != record->deferral && carrier_of(throttle, record->deferral)->is_overdue;
}

static bool has_too_much(const struct throttle_host *host, const struct record *record) {
    size_t n = 0, bytes = 0;
    for (const struct deferral *each = record->deferral; each != NULL; each = each->newer, n++) {
        bytes += host->payload_of(each->message).bytes;
    }
    return n > MAX_CORRECTED || bytes > MAX_CORRECTED_BYTES;
}

/* Whether a message has a name that an older, overdue message has too, and that all newer messages lack. */
static bool corrects(const struct throttle *throttle, const struct record *record,
                     const struct deferral *deferral) {
    const struct throttle_host *host = throttle->records.host;
    if (!follows_overdue(throttle, record, deferral) || has_too_much(host, record)) {
        return false;
    }
    struct names outdated = {0};
    for (struct deferral *older = record->deferral;
         older != deferral && carrier_of(throttle, older)->is_overdue; older = older->newer) {
        names_add(&outdated, host->payload_of(older->message));
    }
    for (const struct deferral *newer = deferral->newer; newer != NULL; newer = newer->newer) {
        (void)names_remove(&outdated, host->payload_of(newer->message));
    }
    return names_remove(&outdated, host->payload_of(deferral->message));
}

bool carrier_arrive(const struct throttle *throttle, const struct record *record,
                    struct deferral *deferral, uint32_t edited) {
    struct carrier *carrier = carrier_of(throttle, deferral);
    uint32_t untrue = edited & carrier->results;
    for (struct deferral *older = record->deferral; older != deferral; older = older->newer) {
        INVARIANT(carrier_of(throttle, older)->is_overdue && carrier->numbers != 0);
        untrue |= carrier_of(throttle, older)->numbers;
    }
    carrier->true_values = untrue & carrier_last_numbers(throttle, deferral);
    carrier->results = 0;
    if (carrier_is_needed(carrier) || deferral == record->deferral) {
        return carrier_is_needed(carrier);
    }
    if (!carrier_has_successor(deferral)) {
        return true;
    }
    carrier->is_correction = corrects(throttle, record, deferral);
    return carrier->is_correction;
}

void carrier_set_overdue(const struct throttle *throttle, const struct record *record) {
    for (struct deferral *each = record->deferral; each != NULL; each = each->newer) {
        carrier_of(throttle, each)->is_overdue = true;
    }
}

/* Whether a message is still needed, other than as a correction, once a newer one with these readings is deferred. */
static bool is_needed_beside(const struct carrier *carrier, const struct readings *newer) {
    if (carrier->numbers == 0) {
        return carrier->is_overdue;
    }
    return ((carrier->results | (carrier->true_values & ~newer->gaps)) & ~newer->numbers) != 0;
}

/* Make the newest message the carrier of its fields, and return it. Free older messages that need not arrive. */
static struct deferral *take_over(struct throttle *throttle, struct record *record,
                                  const struct readings *newest) {
    struct deferral **place = &record->deferral;
    while ((*place)->newer != NULL) {
        struct carrier *older = carrier_of(throttle, *place);
        const bool is_needed = is_needed_beside(older, newest);
        older->results &= ~newest->numbers;
        older->true_values &= ~(newest->numbers | newest->gaps);
        older->is_correction = !is_needed && corrects(throttle, record, *place);
        if (is_needed || older->is_correction || !carrier_has_successor(*place)) {
            place = &(*place)->newer;
        } else {
            throttle->records.host->free(records_take_at(&throttle->records, record, place));
        }
    }
    return *place;
}

enum throttle_outcome carrier_defer(struct throttle *throttle, struct record *record,
                                    const struct throttle_message *message,
                                    const struct sample *sample, const struct readings *readings,
                                    uint64_t due_ms, uint64_t now_ms) {
    /* Find a deferred message that the new one is sure to replace. */
    struct deferral **place = &record->deferral;
    while (*place != NULL && ((*place)->is_mirrored != message->is_mirrored ||
                              is_needed_beside(carrier_of(throttle, *place), readings) ||
                              follows_overdue(throttle, record, *place))) {
        place = &(*place)->newer;
    }
    const enum throttle_outcome outcome = records_defer(&throttle->records, record, place, message,
                                                        sample->fields, sample->words, due_ms);
    if (outcome != THROTTLE_OK) {
        return outcome;
    }
    struct deferral *newest = take_over(throttle, record, readings);
    struct carrier *carrier = carrier_of(throttle, newest);
    *carrier = (struct carrier){readings->numbers, readings->gaps, .results = readings->numbers};
    carrier->is_correction = readings->numbers == 0 && corrects(throttle, record, newest);
    for (uint32_t rest = readings->numbers; rest != 0; rest &= rest - 1) {
        carrier->of[first_field(rest)] = readings->of[first_field(rest)];
    }
    aggregates_count(aggregates_of(throttle, record), throttle->delivery, now_ms);
    aggregates_hold(aggregates_of(throttle, record), readings);
    return THROTTLE_OK;
}
