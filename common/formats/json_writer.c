/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/json_writer.h"

#include "filter/base/utf8.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { NUMBER_BYTES = 40 };

/* ---- strings ---- */

/* Whether it is ASCII and needs no escape. Bytes outside ASCII have a negative code. */
static bool is_verbatim(char c) {
    const signed char code = (signed char)c;
    return (code > '"' && code != '\\') || code == ' ' || code == '!';
}

/* Tests eight bytes at once. If one is not verbatim, it or one of the differences has its highest bit set. */
bool writer_is_verbatim(struct sf_text text) {
    const uint64_t ones = UINT64_MAX / 255;
    const uint64_t filler = ones * 'a' ^ sf_text_word("aaaaaaaa", text.bytes); /* after a short text */
    uint64_t signs = 0;
    for (size_t at = text.bytes; at > 0;) {
        at = at > sizeof ones ? at - sizeof ones : 0;
        const uint64_t word = sf_text_word(text.data + at, text.bytes) | filler;
        signs |= word | (word - ones * ' ') | ((word ^ ones * '"') - ones) | ((word ^ ones * '\\') - ones);
    }
    return (signs & ones * 0x80) == 0;
}

static void add_escape(struct json_writer *out, char c) {
    static const char digits[] = "0123456789abcdef";
    if (c >= ' ') {
        writer_add_bytes(out, (const char[]){'\\', c}, 2);
    } else {
        writer_add_bytes(out, (const char[]){'\\', 'u', '0', '0', digits[c >> 4], digits[c & 15]}, 6);
    }
}

/* Add a character that is not verbatim. Returns its length. */
static size_t add_special(struct json_writer *out, const char *text, size_t left, bool is_name) {
    uint32_t code;
    const size_t bytes = sf_utf8_next(text, left, &code);
    if (sf_is_ascii(*text)) {
        add_escape(out, *text);
    } else if (code <= SF_UTF8_LAST) {
        writer_add_bytes(out, text, bytes);
    } else if (is_name) {
        fault_set(&out->fault, "the name of a metric or column is not UTF-8");
    } else {
        writer_add(out, "\xEF\xBF\xBD");
    }
    return bytes;
}

__attribute__((always_inline)) static inline void add_quoted(struct json_writer *out, struct sf_text text,
                                                             bool is_name) {
    writer_add(out, "\"");
    for (size_t at = 0; at < text.bytes && !out->fault.is_set;) {
        const size_t start = at;
        while (at < text.bytes && is_verbatim(text.data[at])) {
            at++;
        }
        writer_add_bytes(out, text.data + start, at - start);
        if (at < text.bytes) {
            at += add_special(out, text.data + at, text.bytes - at, is_name);
        }
    }
    writer_add(out, "\"");
}

void writer_add_string(struct json_writer *out, struct sf_text text) {
    add_quoted(out, text, false);
}

void writer_add_name(struct json_writer *out, struct sf_text name) {
    add_quoted(out, name, true);
}

void writer_add_key(struct json_writer *out, struct sf_text name) {
    writer_next(out, "");
    add_quoted(out, name, true);
    writer_add(out, ":");
}

void writer_add_base64(struct json_writer *out, struct sf_text bytes) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    writer_add(out, "\"");
    for (size_t at = 0; at < bytes.bytes && !out->fault.is_set; at += 3) {
        const size_t n = bytes.bytes - at < 3 ? bytes.bytes - at : 3;
        uint32_t bits = 0;
        char group[] = "====";
        for (size_t i = 0; i < n; i++) {
            bits |= (uint32_t)(uint8_t)bytes.data[at + i] << (16 - 8 * i);
        }
        for (size_t i = 0; i <= n; i++) {
            group[i] = digits[bits >> (18 - 6 * i) & 63];
        }
        writer_add_bytes(out, group, 4);
    }
    writer_add(out, "\"");
}

/* ---- numbers ---- */

/* Add `digits`, with a point before the last `decimals` of them. */
static inline void add_decimal(struct json_writer *out, uint64_t digits, int decimals) {
    char text[NUMBER_BYTES];
    size_t start = sizeof text;
    for (int i = 0; i < decimals; i++, digits /= 10) {
        text[--start] = (char)('0' + digits % 10);
    }
    if (decimals > 0) {
        text[--start] = '.';
    }
    do {
        text[--start] = (char)('0' + digits % 10);
        digits /= 10;
    } while (digits > 0);
    writer_add_bytes(out, text + start, sizeof text - start);
}

void writer_add_unsigned(struct json_writer *out, uint64_t number) {
    add_decimal(out, number, 0);
}

void writer_add_signed(struct json_writer *out, int64_t number) {
    if (number < 0) {
        writer_add(out, "-");
    }
    writer_add_unsigned(out, number < 0 ? 0 - (uint64_t)number : (uint64_t)number);
}

static bool is_same_real(double a, double b, bool is_float) {
    return is_float ? (float)a == (float)b : a == b;
}

/* Add a number with few digits, as sensors usually send, without snprintf. `digits` and `scale` are exact as doubles,
 * so their quotient is what a reader of the text would get. false: nothing was added. */
static bool add_short_real(struct json_writer *out, double number, bool is_float) {
    if (is_float && number > (1 << FLT_MANT_DIG)) {
        return false; /* 1e11 would be 99999997952 */
    }
    double scale = 1;
    for (int decimals = 0; decimals <= DBL_DIG && number * scale < 1e15; decimals++) {
        const int64_t digits = ((int64_t)(2 * number * scale) + 1) >> 1; /* rounded */
        if (is_same_real((double)digits / scale, number, is_float)) {
            add_decimal(out, (uint64_t)digits, decimals);
            return true;
        }
        scale *= 10;
    }
    return false;
}

/* Add the same text as add_long_real, several times faster, for a double that needs no exponent. Both neighbours of the
 * double must be equally far away. That holds except for powers of two, which add_short_real takes.
 * false: nothing was added. */
static bool add_plain_double(struct json_writer *out, double number) {
#ifdef __SIZEOF_INT128__
    enum { FRACTION_BITS = DBL_MANT_DIG - 1, EXPONENT_BIAS = DBL_MAX_EXP - 1 };
    if (number < 1e-4 || number >= 1e15) {
        return false;
    }
    uint64_t bits;
    memcpy(&bits, &number, sizeof bits);
    const uint64_t leading_bit = UINT64_C(1) << FRACTION_BITS;
    const unsigned shift = EXPONENT_BIAS + FRACTION_BITS - (unsigned)(bits >> FRACTION_BITS);
    /* Fixed point: scaled / one is exactly number * 10^decimals, and the neighbours are at scaled ± gap. 17 digits
     * always suffice, so there are at most 20 decimals, and `scaled` stays below 2^120. */
    const __uint128_t one = (__uint128_t)1 << shift;
    const __uint128_t least_with_15_digits = one * UINT64_C(100000000000000);
    __uint128_t scaled = leading_bit + bits % leading_bit;
    __uint128_t gap = 1;
    for (int decimals = 0;; decimals++, scaled *= 10, gap *= 10) {
        if (scaled < least_with_15_digits) {
            continue;
        }
        uint64_t digits = (uint64_t)(scaled >> shift);
        const __uint128_t rest = scaled & (one - 1);
        const bool rounds_up = 2 * rest + digits % 2 > one; /* a tie goes to the even digit */
        const __uint128_t error = rounds_up ? one - rest : rest;
        if (2 * error < gap) {
            for (digits += rounds_up; decimals > 0 && digits % 10 == 0; decimals--) {
                digits /= 10;
            }
            add_decimal(out, digits, decimals);
            return true;
        }
    }
#else
    (void)out, (void)number;
    return false;
#endif
}

static void add_long_real(struct json_writer *out, double number, bool is_float) {
    char text[NUMBER_BYTES];
    int digits = is_float ? FLT_DIG : DBL_DIG;
    do {
        snprintf(text, sizeof text, "%.*g", digits, number);
    } while (digits++ < DBL_DECIMAL_DIG && !is_same_real(strtod(text, NULL), number, is_float));
    const size_t point = strspn(text, "0123456789e+-");
    writer_add_bytes(out, text, point);
    if (text[point] != '\0') { /* replace the locale's decimal point with "." */
        writer_add(out, ".");
        writer_add(out, text + point + strcspn(text + point, "0123456789"));
    }
}

void writer_add_real(struct json_writer *out, double number, bool is_float) {
    if (isnan(number)) {
        writer_add(out, "\"NaN\"");
        return;
    }
    if (isinf(number)) {
        writer_add(out, number > 0 ? "\"Infinity\"" : "\"-Infinity\"");
        return;
    }
    if (number < 0) {
        writer_add(out, "-");
        number = -number;
    }
    if (add_short_real(out, number, is_float)) {
        return;
    }
    if (is_float || !add_plain_double(out, number)) {
        add_long_real(out, number, is_float);
    }
}
