/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/support/protobuf_text.h"

#include <stdlib.h>

enum { VARINT = 0, FIXED64 = 1, BYTES = 2, FIXED32 = 5, ROOM_FOR_LENGTH = 10 };

static char *put_varint(char *out, uint64_t number) {
    for (; number > 0x7F; number >>= 7) {
        *out++ = (char)(number | 0x80);
    }
    *out++ = (char)number;
    return out;
}

static char *put_real(char *out, uint64_t tag, char **text) {
    const bool is_float = **text == 'f';
    const union {
        double number;
        uint64_t bits;
    } wide = {strtod(*text + 1, text)};
    const union {
        float number;
        uint32_t bits;
    } narrow = {(float)wide.number};
    out = put_varint(out, tag | (is_float ? FIXED32 : FIXED64));
    for (int shift = 0; shift < (is_float ? 32 : 64); shift += 8) {
        *out++ = (char)((is_float ? narrow.bits : wide.bits) >> shift);
    }
    return out;
}

static char *put_fields(char *out, char **text);

static char *put_content(char *out, char **text) {
    const char kind = *(*text)++;
    if (kind == '{') {
        return put_fields(out, text);
    }
    if (kind == '\'') {
        for (char c; (c = *(*text)++) != '\'';) {
            *out++ = c;
        }
        return out;
    }
    for (; sf_hex_value(**text) >= 0; *text += 2) {
        *out++ = (char)(16 * sf_hex_value((*text)[0]) + sf_hex_value((*text)[1]));
    }
    return out;
}

static char *put_field(char *out, char **text) {
    const uint64_t tag = strtoull(*text, text, 10) << 3;
    *text += **text == ':';
    if (**text == 'f' || **text == 'd') {
        return put_real(out, tag, text);
    }
    if (**text == '-' || sf_is_digit(**text)) {
        return put_varint(put_varint(out, tag | VARINT), strtoull(*text, text, 10));
    }
    char *content = out + ROOM_FOR_LENGTH;
    const size_t bytes = (size_t)(put_content(content, text) - content);
    out = put_varint(put_varint(out, tag | BYTES), bytes);
    memmove(out, content, bytes);
    return out + bytes;
}

/* Up to a closing brace, or the end. */
static char *put_fields(char *out, char **text) {
    while (**text != '}' && **text != '\0') {
        if (**text == ' ') {
            ++*text;
        } else {
            out = **text == '!' ? put_content(out, text) : put_field(out, text);
        }
    }
    *text += **text == '}';
    return out;
}

struct sf_text protobuf(const char *text) {
    static char *bytes;
    free(bytes);
    bytes = malloc(ROOM_FOR_LENGTH * (strlen(text) + 1));
    if (bytes == NULL) {
        abort();
    }
    char *rest = (char *)(uintptr_t)text; /* for strtod, which does not write */
    return (struct sf_text){bytes, (size_t)(put_fields(bytes, &rest) - bytes)};
}
