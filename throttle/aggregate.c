/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/aggregate.h"

size_t aggregates_size(const struct sf_delivery *delivery) {
    const size_t n = sf_delivery_n_aggregates(delivery);
    const size_t bytes = sizeof(struct aggregates) + n * sizeof(struct aggregate);
    return n == 0 ? 0 : (bytes + sizeof(uint64_t) - 1) / sizeof(uint64_t) * sizeof(uint64_t);
}

/* The index of the first field in a set, which is not empty. */
static unsigned first_of(uint32_t fields) {
    return (unsigned)__builtin_ctz(fields);
}

/* ---- reading ----------------------------------------------------------------------------------------------------- */

static void read_field(struct sf_message *message, uint32_t slot, size_t index,
                       struct readings *readings) {
    const uint32_t field = UINT32_C(1) << index;
    struct sf_text text;
    struct sf_place place;
    const enum sf_content content = sf_read_place(message, slot, &text, &place);
    if (content == SF_CONTENT_MISSING || content == SF_CONTENT_UNREADABLE) {
        readings->unreadable |= content == SF_CONTENT_UNREADABLE ? field : 0;
        return;
    }
    const bool is_short = text.bytes <= UINT8_MAX && place.bytes <= UINT8_MAX;
    const struct sf_number number = is_short ? sf_number_parse(text) : sf_number_none();
    if (number.kind == SF_NUMBER_NONE) {
        readings->gaps |= field;
    } else if (place.bytes == 0) {
        readings->decoded |= field;
    } else {
        readings->numbers |= field;
        readings->of[index] = (struct reading){
            .number = sf_number_to_real(number),
            .at = place.at,
            .bytes = (uint8_t)place.bytes,
            .decimals = number.kind == SF_NUMBER_REAL ? rewrite_count_decimals(text) : 0,
        };
    }
}

void aggregates_read(const struct sf_delivery *delivery, struct sf_message *message,
                     struct readings *readings_out) {
    const uint32_t *slots = delivery->slots + delivery->starts[SF_LIST_MEAN];
    const size_t n = sf_delivery_n_aggregates(delivery);
    readings_out->numbers = readings_out->gaps = 0;
    readings_out->unreadable = readings_out->decoded = 0;
    for (size_t i = 0; i < n; i++) {
        read_field(message, slots[i], i, readings_out);
    }
}

/* ---- counting ---------------------------------------------------------------------------------------------------- */

/* The mean after the number has held for another `ms`. It moves towards the number, so the mean of equal numbers is
 * exact, and no sum can overflow. The difference of two doubles can, but that of their halves cannot. */
static double mean_after(const struct aggregate *aggregate, uint64_t ms) {
    if (aggregate->weight_ms == 0) {
        return aggregate->held.number;
    }
    const double share = (double)(int64_t)ms / (double)(int64_t)(aggregate->weight_ms + ms);
    const double half_step = (aggregate->held.number / 2 - aggregate->result / 2) * share;
    return aggregate->result + half_step + half_step;
}

void aggregates_count(struct aggregates *aggregates, const struct sf_delivery *delivery,
                      uint64_t now_ms) {
    const uint64_t ms = now_ms > aggregates->counted_ms ? now_ms - aggregates->counted_ms : 0;
    for (uint32_t rest = aggregates->holding; rest != 0; rest &= rest - 1) {
        struct aggregate *aggregate = &aggregates->of[first_of(rest)];
        const size_t at = delivery->starts[SF_LIST_MEAN] + first_of(rest);
        const double number = aggregate->held.number;
        if (at < delivery->starts[SF_LIST_MIN]) {
            aggregate->result = mean_after(aggregate, ms);
            aggregate->weight_ms += ms;
        } else if (!aggregate->has_result ||
                   (at < delivery->starts[SF_LIST_MAX] ? number < aggregate->result
                                                       : number > aggregate->result)) {
            aggregate->result = number;
        }
        aggregate->has_result = true;
        if (aggregate->held.decimals > aggregate->decimals) {
            aggregate->decimals = aggregate->held.decimals;
        }
    }
    aggregates->counted_ms += ms;
}

void aggregates_hold(struct aggregates *aggregates, const struct readings *readings,
                     bool is_deferred, uint64_t now_ms) {
    for (uint32_t rest = readings->numbers; rest != 0; rest &= rest - 1) {
        aggregates->of[first_of(rest)].held = readings->of[first_of(rest)];
    }
    aggregates->holding = (aggregates->holding & ~readings->gaps) | readings->numbers;
    aggregates->placed = readings->numbers;
    aggregates->owed |= is_deferred ? readings->numbers : 0;
    aggregates->counted_ms = now_ms;
}

/* ---- results ----------------------------------------------------------------------------------------------------- */

/* False: the result is the number that the message has. */
static bool write_result(const struct aggregate *aggregate, struct rewrite_edit *edit_out) {
    const struct reading *held = &aggregate->held;
    if (aggregate->result == held->number) {
        return false;
    }
    edit_out->at = held->at;
    edit_out->bytes = held->bytes;
    return rewrite_set_number(edit_out, aggregate->result, aggregate->decimals,
                              held->decimals > 0) != held->number;
}

size_t aggregates_close(struct aggregates *aggregates, const struct sf_delivery *delivery,
                        uint64_t now_ms, struct rewrite_edit edits_out[SF_MAX_AGGREGATES]) {
    size_t n_edits = 0;
    aggregates_count(aggregates, delivery, now_ms);
    aggregates->owed &= ~aggregates->placed;
    for (size_t i = 0; i < sf_delivery_n_aggregates(delivery); i++) {
        struct aggregate *aggregate = &aggregates->of[i];
        if ((aggregates->placed >> i & 1) != 0 && write_result(aggregate, &edits_out[n_edits])) {
            n_edits++;
        }
        if ((aggregates->owed >> i & 1) == 0) {
            *aggregate = (struct aggregate){.held = aggregate->held};
        }
    }
    return n_edits;
}
