/* SPDX-License-Identifier: BSD-3-Clause
 *
 * proto_varint: finds varints that libraries read differently.
 *
 * If a varint for 32 bits has more than five bytes, protobufjs assumes ten, as in a negative number. With six to nine, it
 * goes on in the middle of the next field, and can find values there that no rule has seen. */
#ifndef FORMATS_PROTO_VARINT_H
#define FORMATS_PROTO_VARINT_H

#include "common/formats/proto_schema.h"
#include "common/formats/protobuf.h"

enum { VARINT_32_BYTES = 5, VARINT_64_BYTES = 10 };

/* Whether the tag or the length before a value has more than five bytes. */
static inline bool proto_is_padded(const char *tag, const char *value) {
    if (__builtin_expect(value - tag <= VARINT_32_BYTES, true)) {
        return false;
    }
    size_t n = 0;
    for (const char *at = tag; at < value && n < VARINT_32_BYTES; at++) {
        n = (uint8_t)*at < 0x80 ? 0 : n + 1;
    }
    return n == VARINT_32_BYTES;
}

static inline bool proto_has_32_bit_varint(enum proto_kind kind) {
    return kind == PROTO_INT32 || kind == PROTO_UINT32 || kind == PROTO_SINT32 || kind == PROTO_ENUM;
}

/* Some libraries read 32 bits of a bool, and others 64. */
static inline bool proto_is_too_wide(const struct proto_field *field, const struct pb_field *sent) {
    const size_t bytes = sent->content.bytes;
    if (sent->wire != PB_VARINT || bytes < VARINT_32_BYTES) {
        return false;
    }
    return field->kind == PROTO_BOOL ||
           (proto_has_32_bit_varint(field->kind) && bytes != VARINT_32_BYTES && bytes != VARINT_64_BYTES);
}

#endif
