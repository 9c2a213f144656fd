/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Conditions on a field that take a few machine instructions, for both ways to run a program. Each returns bits for
 * its group: SF_DECIDED or 0, or SF_HAS_UNKNOWN. None of them has a branch that depends on the message: see
 * program.h. */
#ifndef SUBFILTER_CONDITION_H
#define SUBFILTER_CONDITION_H

#include "filter/base/value.h"
#include "filter/compile/program.h"

_Static_assert(SF_DECIDED == 1, "sf_bits_of gives this bit");

/* `holds` is 0 or 1. */
static inline unsigned sf_bits_of(unsigned holds, const struct sf_instruction *ip) {
    return holds ^ ip->inverted;
}

/* The value is in one of the `special` states in which it cannot be compared. */
static inline unsigned sf_incomparable(const struct sf_instruction *ip) {
    return (ip->special & SF_VALUE_TEXT) != 0 ? sf_bits_of(0, ip) : (unsigned)SF_HAS_UNKNOWN;
}

static inline unsigned sf_equal(const struct sf_instruction *ip, const struct sf_value *value) {
    return sf_bits_of((value->bytes == ip->bytes) & (value->word == ip->word), ip);
}

/* For EQUAL_LONG: whether the whole text must be compared. */
static inline bool sf_may_be_equal(const struct sf_instruction *ip, const struct sf_value *value) {
    return value->bytes == ip->bytes && value->word == ip->word;
}

/* Whether this condition of an AND makes it false for each value that fails sf_may_be_equal. */
static inline bool sf_needs_equal(const struct sf_instruction *ip) {
    return (ip->opcode == SF_OP_EQUAL || ip->opcode == SF_OP_EQUAL_LONG) && ip->inverted == 1;
}

static inline unsigned sf_compare_number(const struct sf_instruction *ip,
                                         const struct sf_value *value) {
    return sf_bits_of(sf_rank_is_less(value->rank, ip->rank), ip);
}

static inline unsigned sf_equal_number(const struct sf_instruction *ip,
                                       const struct sf_value *value) {
    return sf_bits_of(sf_rank_is_equal(value->rank, ip->rank), ip);
}

static inline unsigned sf_between(const struct sf_instruction *ip, const struct sf_value *value) {
    const struct sf_rank low = {ip->low, SF_RANK_NO_REST};
    const struct sf_rank above = {ip->high, SF_RANK_NO_REST + 1};
    return sf_bits_of((sf_rank_is_less(value->rank, low) ^ 1) & sf_rank_is_less(value->rank, above),
                      ip);
}

/* Texts contain no NUL, so texts with the same word have the same length. */
static inline unsigned sf_in_short(const struct sf_instruction *ip, const struct sf_value *value) {
    const struct sf_set_text *texts = sf_instruction_data(ip);
    uint32_t found = 0; /* 1 + the length of the text with the same word */
    for (uint32_t i = 0; i < ip->n_texts; i++) {
        found |= (0u - (texts[i].word == value->word)) & (texts[i].bytes + 1);
    }
    return sf_bits_of(found == value->bytes + 1, ip);
}

/* A shorter text has a 0 in its word, which the prefix does not have. */
static inline unsigned sf_starts_with_word(const struct sf_instruction *ip,
                                           const struct sf_value *value) {
    return sf_bits_of((value->word & ip->mask) == ip->word, ip);
}

/* Setting this bit in each byte makes ASCII letters lower case. Blanks stay blanks, and no other character becomes a
 * letter. */
static inline unsigned sf_is_true(const struct sf_instruction *ip, const struct sf_value *value) {
    uint64_t word = value->word | UINT64_C(0x2020202020202020);
    unsigned is_true = (value->bytes == 4) & (word == ip->word);
    unsigned is_false = (value->bytes == 5) & (word == ip->word_of_false);
    return (is_true | is_false) != 0 ? sf_bits_of(is_true, ip) : (unsigned)SF_HAS_UNKNOWN;
}

static inline unsigned sf_is_present(const struct sf_instruction *ip,
                                     const struct sf_value *value) {
    return sf_bits_of((value->state & SF_VALUE_ABSENT) == 0, ip);
}

/* ---- groups ---------------------------------------------------------------------------------------------------- */

/* A running program keeps two bits for each open group, those of the innermost group lowest. When the word is full,
 * it is put aside until the next group has ended. */
static inline bool sf_is_word_full(uint32_t depth) {
    return depth % SF_DEPTHS_IN_WORD == SF_DEPTHS_IN_WORD - 1;
}

static inline enum sf_truth sf_truth_at_end(const struct sf_instruction *ip, uint64_t bits) {
    return (enum sf_truth)sf_truth_of_group(ip->truths, bits & 3);
}

#endif
