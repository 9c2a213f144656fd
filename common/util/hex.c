/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/util/hex.h"

#include <stdlib.h>
#include <string.h>

/* The value of each digit plus 1, so 0 means no digit. A table is several times faster than comparing ranges. */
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

/* clang-format off */
#define ROW(x) x "0" x "1" x "2" x "3" x "4" x "5" x "6" x "7" x "8" x "9" x "a" x "b" x "c" x "d" x "e" x "f"
static const char pairs[] = ROW("0") ROW("1") ROW("2") ROW("3") ROW("4") ROW("5") ROW("6") ROW("7")
                            ROW("8") ROW("9") ROW("a") ROW("b") ROW("c") ROW("d") ROW("e") ROW("f");
/* clang-format on */

void hex_write(const void *data, size_t n, char *out) {
    const unsigned char *bytes = data;
    for (size_t i = 0; i < n; i++) {
        memcpy(out + 2 * i, pairs + 2 * bytes[i], 2);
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
