/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Numbers (LANGUAGE, numbers): exact 64-bit integers and finite IEEE doubles, compared by their mathematical value, and
 * larger integers, which are compared digit by digit and otherwise are doubles. The locale makes no difference. */
#ifndef SUBFILTER_NUMBER_H
#define SUBFILTER_NUMBER_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

#include "filter/base/text.h"

enum sf_number_kind {
    SF_NUMBER_NONE, /* not a number, or arithmetic without a result */
    SF_NUMBER_REAL, /* finite */
    SF_NUMBER_INTEGER,
    SF_NUMBER_DIGITS, /* an integer beyond 64 bits, such as an identifier of 20 digits */
};

struct sf_number {
    enum sf_number_kind kind;
    int32_t n_digits; /* SF_NUMBER_DIGITS: at most 309; negative if the number is */
    union {
        int64_t integer;
        double real;
        const char *digits; /* in the text that was converted, after the sign and leading zeros */
    };
};

/* The result of a comparison. Each result is a bit, so operators are sets of them: <= is SF_LESS | SF_EQUAL. */
enum sf_relation {
    SF_LESS = 1,
    SF_EQUAL = 2,
    SF_GREATER = 4,
    SF_ANY_RELATION = 7,
};

/* Whether it is = or <>. */
static inline bool sf_relation_is_equality(enum sf_relation relation) {
    return relation == SF_EQUAL || relation == (SF_LESS | SF_GREATER);
}

/* The same comparison with its sides swapped. */
static inline enum sf_relation sf_relation_mirrored(enum sf_relation relation) {
    return (relation & SF_EQUAL) | (relation & SF_LESS ? SF_GREATER : 0) |
           (relation & SF_GREATER ? SF_LESS : 0);
}

/* A number in the form in which it is compared: the part before the point, and the rest. The rest is a double as an
 * integer in the same order. Both parts are exact; ranks are ordered by `whole`, then by `rest`. If a double is
 * beyond the integers, `whole` is the nearest integer and `rest` the double itself. */
struct sf_rank {
    int64_t whole;
    uint64_t rest;
};

#define SF_RANK_NO_REST (UINT64_C(1) << 63) /* `rest` of an integer */

static inline struct sf_number sf_number_none(void) {
    return (struct sf_number){.kind = SF_NUMBER_NONE};
}

static inline struct sf_number sf_number_integer(int64_t integer) {
    return (struct sf_number){.kind = SF_NUMBER_INTEGER, .integer = integer};
}

/* SF_NUMBER_NONE if `real` is not finite. */
static inline struct sf_number sf_number_real(double real) {
    return (struct sf_number){.kind = isfinite(real) ? SF_NUMBER_REAL : SF_NUMBER_NONE,
                              .real = real};
}

static inline struct sf_number sf_number_digits(struct sf_text digits, bool is_negative) {
    const int32_t n = (int32_t)digits.bytes;
    return (struct sf_number){
        .kind = SF_NUMBER_DIGITS, .n_digits = is_negative ? -n : n, .digits = digits.data};
}

/* Convert a text, with or without white space around it. SF_NUMBER_NONE: it is not a number. SF_NUMBER_DIGITS refers to
 * `text`. */
struct sf_number sf_number_parse(struct sf_text text);

static inline bool sf_text_is_number(struct sf_text text) {
    return sf_number_parse(text).kind != SF_NUMBER_NONE;
}

/* The length of the longest unsigned number at the start of `text`; 0: there is none. */
size_t sf_number_scan(struct sf_text text, bool *is_integer_out);

struct sf_rank sf_number_rank(struct sf_number number);

/* Convert a rank back to a number of the kind that it was made from. */
struct sf_number sf_number_of_rank(enum sf_number_kind kind, struct sf_rank rank);

/* 0 or 1, without a branch: message values are unpredictable. */
static inline unsigned sf_rank_is_less(struct sf_rank left, struct sf_rank right) {
    unsigned less = left.whole < right.whole;
    unsigned same = left.whole == right.whole;
    return less | (same & (left.rest < right.rest));
}

static inline unsigned sf_rank_is_equal(struct sf_rank left, struct sf_rank right) {
    return (left.whole == right.whole) & (left.rest == right.rest);
}

/* The smallest larger rank. So x <= y is the same as x < the next rank of y. */
static inline struct sf_rank sf_rank_next(struct sf_rank rank) {
    return (struct sf_rank){rank.whole, rank.rest + 1};
}

static inline enum sf_relation sf_rank_compare(struct sf_rank left, struct sf_rank right) {
    return sf_rank_is_less(left, right)    ? SF_LESS
           : sf_rank_is_equal(left, right) ? SF_EQUAL
                                           : SF_GREATER;
}

/* Those of SF_NUMBER_DIGITS, without the sign and the zeros at the start. */
struct sf_text sf_digits_of(struct sf_number number);

/* Both must be SF_NUMBER_DIGITS. */
enum sf_relation sf_digits_compare(struct sf_number left, struct sf_number right);

/* Both must be numbers. */
static inline enum sf_relation sf_number_compare(struct sf_number left, struct sf_number right) {
    if (left.kind == SF_NUMBER_DIGITS && right.kind == SF_NUMBER_DIGITS) {
        return sf_digits_compare(left, right);
    }
    return sf_rank_compare(sf_number_rank(left), sf_number_rank(right));
}

/* A number, which is not SF_NUMBER_NONE, as a double. */
double sf_number_to_real(struct sf_number number);

/* The same as an integer that sorts like the double. A larger number never has a smaller order. */
uint64_t sf_number_order(struct sf_number number);

/* The operators that never round; term.h has the others. SF_NUMBER_NONE if an operand is not a number, or if there is
 * no result. A remainder of the kind SF_NUMBER_DIGITS is `left`. */
struct sf_number sf_number_remainder(struct sf_number left, struct sf_number right);
struct sf_number sf_number_bit(struct sf_number number, struct sf_number place);
struct sf_number sf_number_negate(struct sf_number number);

/* Write a number for people, so that reading it gives the same number. `out` needs SF_NUMBER_TEXT_BYTES. Returns the
 * length, without the NUL. */
enum { SF_NUMBER_TEXT_BYTES = 32 };
size_t sf_number_write(struct sf_number number, char *out);

#endif
