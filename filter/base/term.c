/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/term.h"

#include "filter/base/exact.h"

static inline bool are_integers(const struct sf_term *left, const struct sf_term *right) {
    return left->number.kind == SF_NUMBER_INTEGER && right->number.kind == SF_NUMBER_INTEGER;
}

/* A term as two doubles. Both are NAN if it is not a number. */
struct doubles {
    double real;
    double on_paper;
};

static inline struct doubles doubles_of(const struct sf_term *term) {
    if (term->number.kind == SF_NUMBER_REAL) {
        return (struct doubles){term->number.real, term->on_paper};
    }
    const double real =
        term->number.kind == SF_NUMBER_INTEGER ? (double)term->number.integer : (double)NAN;
    return (struct doubles){real, real};
}

void sf_term_add(struct sf_term *left, const struct sf_term *right) {
    int64_t sum;
    if (are_integers(left, right) &&
        !__builtin_add_overflow(left->number.integer, right->number.integer, &sum)) {
        left->number.integer = sum;
        return;
    }
    const struct doubles a = doubles_of(left), b = doubles_of(right);
    left->number = sf_number_real(a.real + b.real);
    left->on_paper = sf_exact_add(a.on_paper, b.on_paper);
}

void sf_term_subtract(struct sf_term *left, const struct sf_term *right) {
    int64_t difference;
    if (are_integers(left, right) &&
        !__builtin_sub_overflow(left->number.integer, right->number.integer, &difference)) {
        left->number.integer = difference;
        return;
    }
    const struct doubles a = doubles_of(left), b = doubles_of(right);
    left->number = sf_number_real(a.real - b.real);
    left->on_paper = sf_exact_add(a.on_paper, -b.on_paper);
}

void sf_term_multiply(struct sf_term *left, const struct sf_term *right) {
    int64_t product;
    if (are_integers(left, right) &&
        !__builtin_mul_overflow(left->number.integer, right->number.integer, &product)) {
        left->number.integer = product;
        return;
    }
    const struct doubles a = doubles_of(left), b = doubles_of(right);
    left->number = sf_number_real(a.real * b.real);
    left->on_paper = sf_exact_multiply(a.on_paper, b.on_paper);
}

void sf_term_divide(struct sf_term *left, const struct sf_term *right) {
    const struct doubles a = doubles_of(left), b = doubles_of(right);
    if (b.real == 0 || b.on_paper == 0) {
        left->number = sf_number_none();
        return;
    }
    left->number = sf_number_real(a.real / b.real);
    left->on_paper = sf_exact_divide(a.on_paper, b.on_paper);
}

void sf_term_remainder(struct sf_term *left, const struct sf_term *right) {
    if (are_integers(left, right) && right->number.integer > 0) {
        left->number.integer %= right->number.integer; /* the usual case, without a call */
        return;
    }
    *left = sf_term_of(sf_number_remainder(sf_term_value(left), sf_term_value(right)));
}

void sf_term_bit(struct sf_term *left, const struct sf_term *right) {
    left->number = sf_number_bit(sf_term_value(left), sf_term_value(right));
}

void sf_term_negate(struct sf_term *term) {
    term->on_paper = -doubles_of(term).on_paper;
    term->number = sf_number_negate(term->number);
}

void sf_term_apply(struct sf_term *term, struct sf_number (*function)(struct sf_number)) {
    const struct sf_number value = function(sf_term_value(term));
    if (value.kind == SF_NUMBER_REAL && term->number.kind == SF_NUMBER_REAL) {
        term->number = function(term->number);
        term->on_paper = isnan(term->on_paper) ? term->on_paper : value.real;
    } else {
        *term = sf_term_of(value);
    }
}
