/* SPDX-License-Identifier: BSD-3-Clause
 *
 * UTF-8, by the table of well-formed sequences in RFC 3629. */
#include "filter/base/utf8.h"

#include <stdbool.h>

#define NOT_A_CODE UINT32_MAX

/* The length of a sequence with this first byte; 0: no sequence begins with it. */
static size_t expected_length(unsigned char first) {
    if (first < 0x80) {
        return 1;
    }
    if (first < 0xC2 || first > 0xF4) {
        return 0;
    }
    return first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
}

/* The second byte rules out overlong forms, surrogates, and code points that are too large. */
static bool is_second_allowed(unsigned char first, unsigned char second) {
    switch (first) {
    case 0xE0:
        return second >= 0xA0;
    case 0xED:
        return second <= 0x9F;
    case 0xF0:
        return second >= 0x90;
    case 0xF4:
        return second <= 0x8F;
    default:
        return true;
    }
}

size_t sf_utf8_next(const char *text, size_t bytes, uint32_t *code_out) {
    const unsigned char *at = (const unsigned char *)text;
    size_t length = expected_length(at[0]);
    bool valid = length > 0 && length <= bytes && (length == 1 || is_second_allowed(at[0], at[1]));
    uint32_t code = length <= 1 ? at[0] : at[0] & (0x7Fu >> length);
    for (size_t i = 1; valid && i < length; i++) {
        valid = (at[i] & 0xC0) == 0x80;
        code = code << 6 | (at[i] & 0x3Fu);
    }
    if (code_out != NULL) {
        *code_out = valid ? code : NOT_A_CODE;
    }
    return valid ? length : 1;
}

size_t sf_utf8_previous(const char *text, size_t bytes) {
    size_t length = 1;
    while (length < 4 && length < bytes && ((unsigned char)text[bytes - length] & 0xC0) == 0x80) {
        length++;
    }
    return sf_utf8_next(text + bytes - length, length, NULL) == length ? length : 1;
}

size_t sf_utf8_write(uint32_t code, char *out) {
    if (code < 0x80) {
        out[0] = (char)code;
        return 1;
    }
    size_t length = code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    for (size_t i = length - 1; i > 0; i--) {
        out[i] = (char)(0x80 | (code & 0x3F));
        code >>= 6;
    }
    out[0] = (char)(0xF0u << (4 - length) | code);
    return length;
}

/* Whether `n_words` times eight bytes are ASCII without a NUL. */
static inline bool are_ascii(const char *text, size_t n_words) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t bits = 0;
    for (size_t i = 0; i < n_words; i++) {
        uint64_t word;
        memcpy(&word, text + i * sizeof word, sizeof word);
        bits |= word | (word - ones);
    }
    return (bits & (ones << 7)) == 0;
}

size_t sf_utf8_valid_bytes(const char *text, size_t bytes) {
    size_t at = 0;
    while (bytes - at >= 32 && are_ascii(text + at, 4)) { /* most text is ASCII to its end */
        at += 32;
    }
    while (at < bytes) {
        if (bytes - at >= 8 && are_ascii(text + at, 1)) {
            at += 8;
            continue;
        }
        if ((signed char)text[at] > 0) { /* most text is ASCII */
            at++;
            continue;
        }
        uint32_t code = 0;
        size_t length = sf_utf8_next(text + at, bytes - at, &code);
        if (code == 0 || code == NOT_A_CODE) {
            break;
        }
        at += length;
    }
    return at;
}

bool sf_utf8_looks_binary(struct sf_text text) {
    enum { EXAMINED_BYTES = 64 };
    for (size_t at = 0; at + 1 < text.bytes && at < EXAMINED_BYTES;) {
        uint32_t code;
        at += sf_utf8_next(text.data + at, text.bytes - at, &code);
        if (code > SF_UTF8_LAST || (code < ' ' && !sf_is_space((char)code))) {
            return true;
        }
    }
    return false;
}

size_t sf_utf8_count(struct sf_text text) {
    size_t n = 0;
    for (size_t at = 0; at < text.bytes; n++) {
        at += sf_is_ascii(text.data[at]) ? 1 : sf_utf8_next(text.data + at, text.bytes - at, NULL);
    }
    return n;
}

bool sf_utf8_is_valid(struct sf_text text) {
    size_t at = 0;
    while (at < text.bytes) {
        size_t valid = sf_utf8_valid_bytes(text.data + at, text.bytes - at);
        at += valid;
        if (at < text.bytes && text.data[at++] != '\0') {
            return false;
        }
    }
    return true;
}

size_t sf_utf8_fault_bytes(const char *text, size_t bytes) {
    size_t expected = expected_length((unsigned char)text[0]);
    size_t n = 1;
    while (n < expected && n < bytes && ((unsigned char)text[n] & 0xC0) == 0x80) {
        n++;
    }
    return n;
}
