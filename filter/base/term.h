/* SPDX-License-Identifier: BSD-3-Clause
 *
 * An operand or result of arithmetic (LANGUAGE, arithmetic).
 *
 * On paper, 193.14 * 9 is 1738.26. A publisher that calculates in doubles sends 1738.2599999999998. A filter must
 * accept both totals, so a term is calculated in both ways. Two terms are equal if either way gives equal values.
 * Otherwise the values on paper decide. If one of those has too many digits, only the doubles count: a mixture of both
 * ways would add rounding errors that neither has. */
#ifndef SUBFILTER_TERM_H
#define SUBFILTER_TERM_H

#include "filter/base/number.h"

struct sf_term {
    struct sf_number number; /* as a program calculates it, in integers and doubles */
    double on_paper;         /* only for SF_NUMBER_REAL: see exact.h. NAN: it has too many digits */
};

static inline struct sf_term sf_term_of(struct sf_number number) {
    return (struct sf_term){number, number.kind == SF_NUMBER_REAL ? number.real : 0};
}

/* The better of its values. */
static inline struct sf_number sf_term_value(const struct sf_term *term) {
    struct sf_number number = term->number;
    if (number.kind == SF_NUMBER_REAL && !isnan(term->on_paper)) {
        number.real = term->on_paper;
    }
    return number;
}

/* Whether the two ways give different values. */
static inline bool sf_term_has_two_values(const struct sf_term *term) {
    return term->number.kind == SF_NUMBER_REAL && islessgreater(term->on_paper, term->number.real);
}

/* False: it is not a number, or a double might not hold it exactly. */
static inline bool sf_term_to_doubles(const struct sf_term *term, double *real_out,
                                      double *on_paper_out) {
    if (term->number.kind == SF_NUMBER_REAL) {
        *real_out = term->number.real;
        *on_paper_out = term->on_paper;
        return true;
    }
    if (term->number.kind != SF_NUMBER_INTEGER) {
        return false;
    }
    *real_out = *on_paper_out = (double)term->number.integer;
    return fabs(*real_out) < 0x1p53;
}

/* Compare the usual terms. False: compare their `number`s, of which one is too large for its digits to matter on paper,
 * or is SF_NUMBER_NONE. */
static inline bool sf_term_compare_small(const struct sf_term *left, const struct sf_term *right,
                                         enum sf_relation *relation_out) {
    double a, b, a_on_paper, b_on_paper;
    if (left->number.kind == SF_NUMBER_INTEGER && right->number.kind == SF_NUMBER_INTEGER) {
        const int64_t x = left->number.integer;
        const int64_t y = right->number.integer;
        *relation_out = x < y ? SF_LESS : x > y ? SF_GREATER : SF_EQUAL;
        return true;
    }
    if (!sf_term_to_doubles(left, &a, &a_on_paper) || !sf_term_to_doubles(right, &b, &b_on_paper)) {
        return false;
    }
    if (islessgreater(a, b) && !isunordered(a_on_paper, b_on_paper)) {
        a = a_on_paper;
        b = b_on_paper;
    }
    *relation_out = a < b ? SF_LESS : a > b ? SF_GREATER : SF_EQUAL;
    return true;
}

/* Both must be numbers. */
static inline enum sf_relation sf_term_compare(const struct sf_term *left,
                                               const struct sf_term *right) {
    enum sf_relation relation;
    return sf_term_compare_small(left, right, &relation)
               ? relation
               : sf_number_compare(left->number, right->number);
}

/* The operators. The result replaces `left`. It has the kind SF_NUMBER_NONE if an operand is not a number, or if there
 * is no result. Only the last two take operands of the kind SF_NUMBER_DIGITS: round them for the others. */
void sf_term_add(struct sf_term *left, const struct sf_term *right);
void sf_term_subtract(struct sf_term *left, const struct sf_term *right);
void sf_term_multiply(struct sf_term *left, const struct sf_term *right);
void sf_term_divide(struct sf_term *left, const struct sf_term *right);
void sf_term_remainder(struct sf_term *left, const struct sf_term *right);
void sf_term_bit(struct sf_term *left, const struct sf_term *right);

void sf_term_negate(struct sf_term *term);

/* Apply a function such as ABS or FLOOR. An integer result has one value: FLOOR(1.15 * 100) is not also 114. */
void sf_term_apply(struct sf_term *term, struct sf_number (*function)(struct sf_number));

#endif
