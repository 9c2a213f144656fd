/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/value.h"

/* How many digits the integer with this rank has at least. It has at most four more. */
static size_t least_digits(struct sf_rank rank) {
    int n_bits;
    (void)frexp(sf_number_of_rank(SF_NUMBER_REAL, rank).real, &n_bits);
    return (size_t)(n_bits - 1) * 3 / 10; /* 2^10 > 10^3 */
}

struct sf_number sf_value_digits(struct sf_value *value, const char *text) {
    size_t start = value->digits_from - 1u;
    while (!sf_is_digit(text[start]) || text[start] == '0') {
        start++;
    }
    value->digits_from = start < UINT16_MAX ? (uint16_t)(start + 1) : UINT16_MAX;
    size_t end = start + least_digits(value->rank);
    while (end < value->bytes && sf_is_digit(text[end])) {
        end++;
    }
    return sf_number_digits((struct sf_text){text + start, end - start}, value->rank.whole < 0);
}
