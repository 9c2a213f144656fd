/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Calculates with decimal numbers as on paper.
 *
 * A double that was read from a decimal of up to 15 digits and 18 places still tells which decimal that was. These
 * functions recover the digits, calculate in integers, and return the double that the exact result would be read as.
 * So 0.1 + 0.2 gives the same double as "0.3". They return NAN if an operand is NAN, or if an operand or the result has
 * too many digits. */
#ifndef SUBFILTER_EXACT_H
#define SUBFILTER_EXACT_H

double sf_exact_add(double left, double right);
double sf_exact_multiply(double left, double right);

/* A quotient with too many digits, such as 1 / 3, may also be rounded. It is then still in the right order with all
 * short decimals, equal ratios are equal, and further calculations with it give NAN. `right` must not be 0. */
double sf_exact_divide(double left, double right);

/* With the sign of `left`. If only `left` has too many digits, the result is as precise as `left` is. NAN also if
 * `right` is 0. */
double sf_exact_remainder(double left, double right);

#endif
