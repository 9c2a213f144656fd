/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/util/parse_number.h"

bool parse_number(const char *text, uint64_t max, uint64_t *number_out) {
    uint64_t number = 0;
    for (const char *c = text; *c; c++) {
        if (*c < '0' || *c > '9') {
            return false;
        }
        unsigned digit = (unsigned)(*c - '0');
        if (digit > max || number > (max - digit) / 10) {
            return false;
        }
        number = number * 10 + digit;
    }
    *number_out = number;
    return *text != '\0';
}
