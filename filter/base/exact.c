/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/exact.h"

#include <math.h>
#include <string.h>

#include "filter/base/decimal.h"

enum { MAX_PLACES = SF_DECIMAL_DIGITS - 1 };

/* ---- digits ---------------------------------------------------------------------------------------------------- */

static inline uint64_t bits_of(double real) {
    uint64_t bits;
    memcpy(&bits, &real, sizeof bits);
    return bits;
}

static inline int biased_exponent(double real) {
    return (int)(bits_of(real) << 1 >> 53);
}

/* How far the point can move to the right while numbers with this exponent stay below 2^52. Up to there, neighbouring
 * decimals are at least two doubles apart. Negative: the numbers are too large already, or NAN. */
static inline int places_for_exponent(int exponent) {
    const int spare_bits = 1022 + 52 - exponent;
    const int places = spare_bits * 1233 >> 12; /* log10(2) * 2^12; gcc and clang keep the sign */
    return places < MAX_PLACES ? places : MAX_PLACES;
}

static inline int places_for(double real) {
    return places_for_exponent(biased_exponent(real));
}

static inline int places_for_both(double left, double right) {
    const int a = biased_exponent(left);
    const int b = biased_exponent(right);
    return places_for_exponent(a > b ? a : b);
}

static inline double from_digits(int64_t digits, int places) {
    return (double)digits / sf_powers_of_ten[places];
}

/* The digits of the nearest decimal with these places. False: `real` is not that decimal. */
static inline bool to_digits(double real, int places, int64_t *digits_out) {
    if (places < 0) {
        return false;
    }
    *digits_out = (int64_t)(real * sf_powers_of_ten[places] + copysign(0.5, real));
    const double back = from_digits(*digits_out, places);
    return back == real;
}

static inline int64_t power_of_ten(int exponent) {
    return (int64_t)sf_powers_of_ten[exponent];
}

/* a * b - c * d, for products that are so close that their lowest 64 bits tell the difference. */
static inline int64_t difference_of_products(int64_t a, int64_t b, int64_t c, int64_t d) {
    return (int64_t)((uint64_t)a * (uint64_t)b - (uint64_t)c * (uint64_t)d);
}

/* a * b / divisor, as the digits of a decimal with these places. `rough` is that decimal as the processor calculates
 * it, which is off by at most a few units of the last digit. */
static inline double correct(double rough, int places, int64_t a, int64_t b, int64_t divisor) {
    const int64_t near = (int64_t)(rough * sf_powers_of_ten[places]);
    const int64_t error = difference_of_products(a, b, near, divisor);
    return error % divisor == 0 ? from_digits(near + error / divisor, places) : (double)NAN;
}

/* ---- operators ------------------------------------------------------------------------------------------------- */

double sf_exact_add(double left, double right) {
    const int places = places_for_both(left, right);
    int64_t a, b;
    if (!to_digits(left, places, &a) || !to_digits(right, places, &b)) {
        return (double)NAN;
    }
    return from_digits(a + b, places);
}

double sf_exact_multiply(double left, double right) {
    const int left_places = places_for(left);
    const int right_places = places_for(right);
    const int places = places_for(left * right);
    int64_t a, b;
    if (places < 0 || !to_digits(left, left_places, &a) || !to_digits(right, right_places, &b)) {
        return (double)NAN;
    }
    return correct(left * right, places, a, b, power_of_ten(left_places + right_places - places));
}

/* For operands that are too long together, as in 1.23456789012345 / 1000. */
static double divide_unlike(double left, double right) {
    const int left_places = places_for(left);
    const int right_places = places_for(right);
    const int places = places_for(left / right);
    int64_t a, b;
    if (places < 0 || !to_digits(left, left_places, &a) || !to_digits(right, right_places, &b)) {
        return (double)NAN;
    }
    return correct(left / right, places, a, power_of_ten(places + right_places - left_places), b);
}

double sf_exact_divide(double left, double right) {
    const int common_places = places_for_both(left, right);
    int64_t a, b, digits;
    if (!to_digits(left, common_places, &a) || !to_digits(right, common_places, &b)) {
        return divide_unlike(left, right);
    }
    double quotient = (double)a / (double)b;
    const int places = places_for(quotient);
    const bool looks_short = to_digits(quotient, places, &digits);
    const int64_t error =
        looks_short ? difference_of_products(a, power_of_ten(places), digits, b) : 0;
    if (looks_short && error == 0) {
        return quotient;
    }
    if (fabs(quotient) < 1e-4) {
        return (double)NAN; /* it could pass for a decimal with 15 digits and more than 18 places */
    }
    /* A rounded quotient must not pass for a short decimal, so take the next double on the side of the exact one. */
    if (looks_short) {
        const uint64_t bits =
            (error < 0) == (a < 0) ? bits_of(quotient) + 1 : bits_of(quotient) - 1;
        memcpy(&quotient, &bits, sizeof quotient);
    }
    return quotient;
}

/* For a dividend with too many digits, of which `near` are the nearest with these places. */
static double remainder_of_long(double dividend, int places, int64_t near, double divisor) {
    int64_t b;
    if (!to_digits(divisor, places, &b)) {
        return (double)NAN;
    }
    const int64_t below = from_digits(near, places) > dividend ? near - 1 : near;
    return dividend - from_digits(below - below % b, places);
}

/* For a dividend that is not less than the divisor, which is above 0. */
static double remainder_of_positive(double dividend, double divisor) {
    const int places = places_for(dividend);
    const int divisor_places = places_for(divisor);
    int64_t a, b;
    if (places < 0 || !to_digits(divisor, divisor_places, &b)) {
        return (double)NAN;
    }
    if (!to_digits(dividend, places, &a)) {
        return remainder_of_long(dividend, places, a, divisor);
    }
    int64_t rest = a % b;
    for (int i = places; i < divisor_places; i++) {
        rest = rest * 10 % b; /* long division */
    }
    return from_digits(rest, divisor_places);
}

double sf_exact_remainder(double left, double right) {
    if (right == 0) {
        return (double)NAN;
    }
    return fabs(left) < fabs(right)
               ? left
               : copysign(remainder_of_positive(fabs(left), fabs(right)), left);
}
