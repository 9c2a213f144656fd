/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The arithmetic of mean:, min: and max:. Each of their fields has an *aggregate* for each key. A number *holds* until
 * its field has another value, and weighs as much as the time for which it has held.
 *
 * The deferred message stays as it was published, so all subscribers can share it. The aggregates remember where its
 * numbers are. When the interval ends, their results become edits for a copy (rewrite.h).
 *
 * In a set of fields, bit i stands for the field with the slot delivery->starts[SF_LIST_MEAN] + i. */
#ifndef THROTTLE_AGGREGATE_H
#define THROTTLE_AGGREGATE_H

#include "filter/host.h"
#include "throttle/rewrite.h"

_Static_assert(SF_MAX_AGGREGATES <= 32, "a set of fields has 32 bits");

/* A number, and its place in the payload. */
struct reading {
    double number;
    uint32_t at;
    uint8_t bytes; /* a longer text does not count as a number */
    uint8_t decimals;
};

/* What a message says about the fields. Those in none of the sets are missing. */
struct readings {
    uint32_t numbers;
    uint32_t gaps;       /* null, or a word */
    uint32_t unreadable; /* the payload is broken or too long */
    uint32_t decoded;    /* numbers that have no place, because the payload is binary */
    struct reading of[SF_MAX_AGGREGATES]; /* only those of `numbers` are set */
};

struct aggregate {
    struct reading held;
    double result;      /* of the numbers that are counted so far */
    uint64_t weight_ms; /* for how long they have held */
    uint8_t decimals;   /* of the most precise of them */
    bool has_result;
};

/* All of a key. It begins with zeros. */
struct aggregates {
    uint64_t counted_ms; /* up to this time, the numbers that hold are counted */
    uint32_t holding;    /* the fields whose last value was a number */
    uint32_t placed;     /* the fields that are numbers in the newest message */
    uint32_t owed;       /* the fields with a number for which no message has arrived yet */
    struct aggregate of[];
};

/* The size of struct aggregates for these options, in whole words of 64 bits. 0: they have no aggregates. */
size_t aggregates_size(const struct sf_delivery *delivery);

void aggregates_read(const struct sf_delivery *delivery, struct sf_message *message,
                     struct readings *readings_out);

/* Count the numbers that hold, up to `now_ms`. */
void aggregates_count(struct aggregates *aggregates, const struct sf_delivery *delivery,
                      uint64_t now_ms);

/* The numbers of a new message hold from `now_ms` on. Earlier time that is not counted yet never counts. */
void aggregates_hold(struct aggregates *aggregates, const struct readings *readings,
                     bool is_deferred, uint64_t now_ms);

/* End the interval, and write the edits that put its results into the newest message. Returns their number. A result
 * that equals the message's own number needs no edit. If the message has no number in a field, its result is kept for a
 * later message. */
size_t aggregates_close(struct aggregates *aggregates, const struct sf_delivery *delivery,
                        uint64_t now_ms, struct rewrite_edit edits_out[SF_MAX_AGGREGATES]);

#endif
