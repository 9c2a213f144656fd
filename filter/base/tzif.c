/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Each function take_… removes its part from *rest. False: the part is not there, or is out of range. */
#include "filter/base/tzif.h"

enum { HOUR = 3600, DAY = 86400, HEADER_BYTES = 44, FIRST_COUNT = 20, TYPE_BYTES = 6 };

static bool is_offset(int64_t seconds) {
    return seconds > -DAY && seconds < DAY;
}

/* ---- the footer ---- */

static bool take(struct sf_text *rest, char c) {
    if (rest->bytes == 0 || rest->data[0] != c) {
        return false;
    }
    *rest = sf_text_from(*rest, 1);
    return true;
}

static bool take_number(struct sf_text *rest, int32_t least, int32_t most, int32_t *number_out) {
    const size_t n_digits = sf_count_digits(*rest, 0);
    if (n_digits == 0 || n_digits > 3) {
        return false;
    }
    *number_out = 0;
    for (size_t i = 0; i < n_digits; i++) {
        *number_out = 10 * *number_out + (rest->data[i] - '0');
    }
    *rest = sf_text_from(*rest, n_digits);
    return *number_out >= least && *number_out <= most;
}

/* 2, -1 or 3:45:10, of up to a week. */
static bool take_seconds(struct sf_text *rest, int32_t *seconds_out) {
    const int32_t sign = !take(rest, '+') && take(rest, '-') ? -1 : 1;
    int32_t hours, minutes = 0, seconds = 0;
    if (!take_number(rest, 0, 7 * 24 - 1, &hours) ||
        (take(rest, ':') && !take_number(rest, 0, 59, &minutes)) ||
        (take(rest, ':') && !take_number(rest, 0, 59, &seconds))) {
        return false;
    }
    *seconds_out = sign * (hours * HOUR + minutes * 60 + seconds);
    return true;
}

/* The footer counts westwards. */
static bool take_offset(struct sf_text *rest, int32_t *offset_out) {
    int32_t west = 0;
    const bool is_taken = take_seconds(rest, &west);
    *offset_out = -west;
    return is_taken;
}

/* CEST or <+03>. */
static bool take_abbreviation(struct sf_text *rest) {
    const bool has_brackets = take(rest, '<');
    const size_t bytes =
        has_brackets ? sf_text_before(*rest, '>').bytes : sf_text_skip(*rest, 0, sf_is_letter);
    *rest = sf_text_from(*rest, bytes);
    return bytes > 0 && (!has_brackets || take(rest, '>'));
}

/* M3.5.0, J60 or 59. */
static bool take_day(struct sf_text *rest, struct sf_zone_change *change) {
    if (take(rest, 'M')) {
        change->kind = SF_CHANGE_WEEKDAY;
        return take_number(rest, 1, 12, &change->month) && take(rest, '.') &&
               take_number(rest, 1, 5, &change->week) && take(rest, '.') &&
               take_number(rest, 0, 6, &change->day);
    }
    change->kind = take(rest, 'J') ? SF_CHANGE_COMMON_DAY : SF_CHANGE_DAY;
    return take_number(rest, change->kind == SF_CHANGE_DAY ? 0 : 1, 365, &change->day);
}

static bool take_change(struct sf_text *rest, struct sf_zone_change *change) {
    change->seconds = 2 * HOUR;
    return take(rest, ',') && take_day(rest, change) &&
           (!take(rest, '/') || take_seconds(rest, &change->seconds));
}

static bool take_summer(struct sf_text *rest, struct sf_zone *zone) {
    zone->summer_offset = zone->standard_offset + HOUR;
    return take_abbreviation(rest) &&
           (sf_text_starts_with(*rest, ",") || take_offset(rest, &zone->summer_offset)) &&
           take_change(rest, &zone->to_summer) && take_change(rest, &zone->to_standard);
}

/* An empty footer changes nothing. */
static bool take_footer(struct sf_text *rest, struct sf_zone *zone) {
    if (!take(rest, '\n')) {
        return false;
    }
    if (take(rest, '\n')) {
        return true;
    }
    return take_abbreviation(rest) && take_offset(rest, &zone->standard_offset) &&
           (sf_text_starts_with(*rest, "\n") || take_summer(rest, zone)) && take(rest, '\n');
}

/* ---- the transitions ---- */

/* The arrays of one list. A transition has a time and the index of a type, which begins with the offset. */
struct block {
    size_t n_transitions, n_types;
    const char *times, *indexes, *types;
};

static uint64_t big_endian(const char *at, size_t bytes) {
    uint64_t number = 0;
    for (size_t i = 0; i < bytes; i++) {
        number = number << 8 | (unsigned char)at[i];
    }
    return number;
}

static bool take_block(struct sf_text *rest, size_t time_bytes, struct block *block) {
    enum { UT_FLAGS, STANDARD_FLAGS, LEAP_SECONDS, TRANSITIONS, TYPES, CHARACTERS, N_COUNTS };
    if (rest->bytes < HEADER_BYTES || !sf_text_starts_with(*rest, "TZif")) {
        return false;
    }
    uint64_t n[N_COUNTS];
    for (size_t i = 0; i < N_COUNTS; i++) {
        n[i] = big_endian(rest->data + FIRST_COUNT + 4 * i, 4);
    }
    const uint64_t bytes = HEADER_BYTES + n[TRANSITIONS] * (time_bytes + 1) +
                           n[TYPES] * TYPE_BYTES + n[CHARACTERS] + n[STANDARD_FLAGS] + n[UT_FLAGS];
    if (bytes > rest->bytes || n[TRANSITIONS] > SF_TZIF_MAX_TRANSITIONS || n[LEAP_SECONDS] > 0) {
        return false;
    }
    block->n_transitions = (size_t)n[TRANSITIONS];
    block->n_types = (size_t)n[TYPES];
    block->times = rest->data + HEADER_BYTES;
    block->indexes = block->times + block->n_transitions * time_bytes;
    block->types = block->indexes + block->n_transitions;
    *rest = sf_text_from(*rest, (size_t)bytes);
    return true;
}

static bool read_offset(const struct block *block, size_t type, int32_t *offset_out) {
    if (type >= block->n_types) {
        return false;
    }
    *offset_out = (int32_t)big_endian(block->types + type * TYPE_BYTES, 4);
    return is_offset(*offset_out);
}

/* The first type holds before all transitions. *offset is that of the last one. */
static bool read_transitions(const struct block *block, struct sf_zone_transition *transitions,
                             int32_t *offset) {
    bool is_valid = read_offset(block, 0, offset);
    for (size_t i = 0; i < block->n_transitions && is_valid; i++) {
        const int64_t time = (int64_t)big_endian(block->times + 8 * i, 8);
        transitions[i] = (struct sf_zone_transition){time, *offset};
        is_valid = (i == 0 || time > transitions[i - 1].time) &&
                   read_offset(block, (unsigned char)block->indexes[i], offset);
    }
    return is_valid;
}

bool sf_tzif_read(struct sf_text file, struct sf_zone *zone_out,
                  struct sf_zone_transition transitions[SF_TZIF_MAX_TRANSITIONS]) {
    struct block short_times, block;
    if (!take_block(&file, 4, &short_times) || !take_block(&file, 8, &block)) {
        return false;
    }
    *zone_out = (struct sf_zone){.n_transitions = (uint32_t)block.n_transitions,
                                 .transitions = transitions};
    return read_transitions(&block, transitions, &zone_out->standard_offset) &&
           take_footer(&file, zone_out) && is_offset(zone_out->standard_offset) &&
           is_offset(zone_out->summer_offset);
}
