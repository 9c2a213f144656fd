/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Decimal arithmetic of the reference. The C library prints the digits of the operands, and reads those of the result. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/support/reference/reference_internal.h"

#define TOO_LONG ((double)NAN)

/* The most places, up to 18, with which the digits of the next power of two are at most 2^52. -1: there are none. */
static int places_of(double real) {
    int exponent = -100;
    int places = -1;
    if (!isfinite(real)) {
        return -1;
    }
    if (fabs(real) > 0) {
        frexp(real, &exponent);
    }
    while (places < 18 && ldexp(pow(10, places + 1), exponent) <= 0x1p52) {
        places++;
    }
    return places;
}

static double from_digits(long long digits, int places) {
    char text[64];
    const int bytes = snprintf(text, sizeof text, "%llde-%d", digits, places);
    return ref_number_parse(text, (size_t)bytes).real;
}

/* Print a number with these places, and drop its sign and point. False: it reads back as another number. */
static bool to_digits(double real, int places, long long *digits_out) {
    char text[64];
    *digits_out = 0;
    if (places < 0 || isnan(real)) {
        return false;
    }
    snprintf(text, sizeof text, "%.*f", places, real);
    for (const char *c = text; *c != '\0'; c++) {
        if (*c >= '0' && *c <= '9') {
            *digits_out = *digits_out * 10 + (*c - '0');
        }
    }
    return !islessgreater(from_digits(*digits_out, places), fabs(real));
}

/* Long division of a * 10^zeros by b. Returns the remainder. */
static long long divide(long long a, int zeros, long long b, unsigned long long *quotient_out) {
    *quotient_out = (unsigned long long)(a / b);
    for (a %= b; zeros > 0; zeros--) {
        *quotient_out = *quotient_out * 10 + (unsigned long long)(a * 10 / b);
        a = a * 10 % b;
    }
    return a;
}

static double sum(double left, double right) {
    const int places = places_of(fmax(fabs(left), fabs(right)));
    long long a, b;
    if (!to_digits(left, places, &a) || !to_digits(right, places, &b)) {
        return TOO_LONG;
    }
    return from_digits((left < 0 ? -a : a) + (right < 0 ? -b : b), places);
}

/* The rest of this file calculates without signs. */

/* Cancel the twos and fives of the surplus places first, so that the product is small. */
static double product(double left, double right) {
    const int places = places_of(left * right);
    long long a, b;
    if (places < 0 || !to_digits(left, places_of(left), &a) ||
        !to_digits(right, places_of(right), &b)) {
        return TOO_LONG;
    }
    for (int i = 0; i < 2 * (places_of(left) + places_of(right) - places); i++) {
        const int prime = i % 2 == 0 ? 2 : 5;
        if (a % prime == 0) {
            a /= prime;
        } else if (b % prime == 0) {
            b /= prime;
        } else {
            return TOO_LONG;
        }
    }
    return from_digits(a * b, places);
}

static double quotient(double left, double right) {
    const int common = places_of(fmax(left, right));
    long long a, b, printed;
    unsigned long long digits;
    if (to_digits(left, common, &a) && to_digits(right, common, &b)) {
        const double rounded = (double)a / (double)b;
        const bool looks_short = to_digits(rounded, places_of(rounded), &printed);
        if (looks_short && divide(a, places_of(rounded), b, &digits) == 0) {
            return rounded;
        }
        if (rounded < 1e-4 || !looks_short) {
            return rounded < 1e-4 ? TOO_LONG : rounded;
        }
        return nextafter(rounded, (long long)digits < printed ? 0 : HUGE_VAL);
    }
    const int places = places_of(left / right);
    if (places < 0 || !to_digits(left, places_of(left), &a) ||
        !to_digits(right, places_of(right), &b) ||
        divide(a, places + places_of(right) - places_of(left), b, &digits) != 0) {
        return TOO_LONG;
    }
    return from_digits((long long)digits, places);
}

static double rest(double left, double right) {
    const int places = places_of(left);
    long long a, b;
    if (left < right) {
        return left;
    }
    if (to_digits(left, places, &a) && to_digits(right, places_of(right), &b)) {
        return from_digits(divide(a, places_of(right) - places, b, &(unsigned long long){0}),
                           places_of(right));
    }
    if (!to_digits(right, places, &b)) {
        return TOO_LONG;
    }
    long long multiple = a / b * b;
    if (from_digits(multiple, places) > left) {
        multiple -= b;
    }
    return left - from_digits(multiple, places);
}

double ref_decimal_calculate(enum ref_op op, double left, double right) {
    const double sign = (left < 0) == (right < 0) ? 1 : -1;
    const bool by_zero = fabs(right) <= 0;
    switch (op) {
    case REF_OP_ADD:
        return sum(left, right);
    case REF_OP_SUBTRACT:
        return sum(left, -right);
    case REF_OP_MULTIPLY:
        return sign * product(fabs(left), fabs(right));
    case REF_OP_DIVIDE:
        return by_zero ? HUGE_VAL : sign * quotient(fabs(left), fabs(right));
    default:
        return by_zero ? HUGE_VAL : copysign(rest(fabs(left), fabs(right)), left);
    }
}
