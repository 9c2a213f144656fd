/* SPDX-License-Identifier: BSD-3-Clause */
#include "util/hex.h"

#include <stdlib.h>

bool hex_decode(struct sf_text digits, char *out) {
    for (size_t i = 0; i < digits.bytes / 2; i++) {
        const int high = sf_hex_value(digits.data[2 * i]), low = sf_hex_value(digits.data[2 * i + 1]);
        if (high < 0 || low < 0) {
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
