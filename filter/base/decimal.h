/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Converts a decimal number of up to 19 digits to a double, several times faster than strtod. */
#ifndef SUBFILTER_DECIMAL_H
#define SUBFILTER_DECIMAL_H

#include <stdbool.h>
#include <stdint.h>

enum { SF_DECIMAL_DIGITS = 19 }; /* this many always fit into 64 bits */

/* 1e0 to 1e18. They are exact. */
extern const double sf_powers_of_ten[SF_DECIMAL_DIGITS];

/* The double nearest to digits * 10^exponent. False: ask strtod. That happens for about one number in 400, which is too
 * close to the middle between two doubles, and for 0 and numbers outside the range of normal doubles. On processors
 * with 32 bits, it always does. */
bool sf_decimal_to_double(uint64_t digits, int64_t exponent, double *real_out);

#endif
