/* SPDX-License-Identifier: BSD-3-Clause */
#include "util/hex.h"

#include <stdlib.h>

/* The value of each digit, plus 1. Comparing ranges takes several times as long. */
static const unsigned char values[256] = {
    ['0'] = 1,  ['1'] = 2,  ['2'] = 3,  ['3'] = 4,  ['4'] = 5,  ['5'] = 6,  ['6'] = 7,  ['7'] = 8,
    ['8'] = 9,  ['9'] = 10, ['a'] = 11, ['b'] = 12, ['c'] = 13, ['d'] = 14, ['e'] = 15, ['f'] = 16,
    ['A'] = 11, ['B'] = 12, ['C'] = 13, ['D'] = 14, ['E'] = 15, ['F'] = 16,
};

bool hex_decode(struct sf_text digits, char *out) {
    const unsigned char *at = (const unsigned char *)digits.data;
    for (size_t i = 0; i < digits.bytes / 2; i++) {
        const int high = values[at[2 * i]] - 1, low = values[at[2 * i + 1]] - 1;
        if ((high | low) < 0) {
            return false;
        }
        out[i] = (char)(high << 4 | low);
    }
    return digits.bytes % 2 == 0;
}

void hex_write(const void *data, size_t n, char *out) {
    static const char digits[] = "0123456789abcdef";
    const unsigned char *bytes = data;
    for (size_t i = 0; i < n; i++) {
        out[2 * i] = digits[bytes[i] >> 4];
        out[2 * i + 1] = digits[bytes[i] & 15];
    }
}

json_t *hex_encode(const void *data, size_t n) {
    char *text = malloc(2 * n + 1);
    if (text == NULL) {
        return NULL;
    }
    hex_write(data, n, text);
    json_t *value = json_stringn_nocheck(text, 2 * n);
    free(text);
    return value;
}
