/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/json/json_numbers.h"

/* Without its exponent. The sign of samples is random, so it causes no branch. NULL: no number is there. */
static inline const char *skip_number(const char *at) {
    const char *digit = at + (*at == '-');
    const char *end = sf_json_skip_digits(at + 1);
    if ((*digit < '1' || *digit > '9') && (*digit != '0' || end > digit + 1)) {
        return NULL;
    }
    if (*end == '.' && sf_is_digit(end[1])) {
        end = sf_json_skip_digits(end + 2);
    }
    return end;
}

struct sf_json_stop sf_json_skip_numbers(const char *bracket, size_t max_depth) {
    struct sf_json_stop stop = {bracket, 0};
    for (;;) {
        const char *at = sf_json_skip_inner_space(stop.at + 1);
        if (*at == '[') {
            if (stop.depth == max_depth || *sf_json_skip_inner_space(at + 1) == ']') {
                return stop;
            }
            stop = (struct sf_json_stop){at, stop.depth + 1};
            continue;
        }
        const char *end = skip_number(at);
        if (end == NULL) {
            return stop;
        }
        if (*end != ',') {
            if (*end != ']') {
                end = *end == 'e' || *end == 'E' ? sf_json_skip_number_slowly(at) : end;
                if (end == NULL) {
                    return stop;
                }
                end = sf_json_skip_inner_space(end);
            }
            for (; *end == ']' && stop.depth > 0; stop.depth--) {
                end = sf_json_skip_inner_space(end + 1);
            }
            if (*end != ',') {
                return (struct sf_json_stop){*end == ']' ? end : NULL, stop.depth};
            }
        }
        stop.at = end;
    }
}
