/* SPDX-License-Identifier: BSD-3-Clause
 *
 * protobuf: reads the wire format of Protocol Buffers, field by field and without copying.
 *
 * Libraries hide which fields were sent twice, which rules must know. So both Sparkplug and the operator's own types
 * are read with these functions.
 *
 * A message is a row of fields, in any order. Each begins with a *tag*: its number, and a *wire type* that says only
 * how long its value is. A *varint* is a number with seven bits in each byte. A text, a nested message and a packed
 * list are all PB_BYTES; only a schema tells them apart. Protobuf's obsolete groups are not read, and count as damage.
 *
 * `rest` is the unread part of a payload. The pb_take functions advance it, and their results point into the payload.
 * false means that the bytes are cut off or invalid; `rest` may then have moved.
 */
#ifndef FORMATS_PROTOBUF_H
#define FORMATS_PROTOBUF_H

#include "common/formats/fault.h"

/* Inlining keeps the read position and the current field in registers. */
#define PB_INLINE static inline __attribute__((always_inline))

/* Wire types as bits, because a field may allow several. */
enum pb_wire { PB_VARINT = 1 << 0, PB_FIXED64 = 1 << 1, PB_BYTES = 1 << 2, PB_FIXED32 = 1 << 5 };

/* For pb_next: the allowed wire types of a message's fields, by number. A field is skipped if its element is 0, or
 * if its number is beyond the array. */
struct pb_schema {
    uint8_t wires[20];
};

struct pb_field {
    uint32_t number;
    enum pb_wire wire;
    uint64_t bits;          /* the value; for PB_BYTES, its length */
    struct sf_text content; /* the value as it is encoded, without a length before it */
};

/* Remove the first `bytes`, which `rest` must have, and return them. */
static inline struct sf_text pb_take(struct sf_text *rest, size_t bytes) {
    const struct sf_text taken = {rest->data, bytes};
    rest->data += bytes;
    rest->bytes -= bytes;
    return taken;
}

/* Read a little-endian number of at most eight bytes. */
static inline uint64_t pb_little_endian(struct sf_text text) {
    uint64_t bits = 0;
#pragma GCC unroll 8
    for (size_t i = text.bytes; i > 0; i--) {
        bits = bits << 8 | (uint8_t)text.data[i - 1];
    }
    return bits;
}

static inline double pb_as_double(uint64_t bits) {
    double number;
    memcpy(&number, &bits, sizeof number);
    return number;
}

static inline double pb_as_float(uint32_t bits) {
    float number;
    memcpy(&number, &bits, sizeof number);
    return (double)number;
}

/* false: it is cut off, or has more than 64 bits. */
PB_INLINE bool pb_take_varint(struct sf_text *rest, uint64_t *value_out) {
    *value_out = 0;
#pragma GCC unroll 10
    for (size_t i = 0; i < 10; i++) {
        if (i == rest->bytes) {
            return false;
        }
        const uint8_t byte = (uint8_t)rest->data[i];
        *value_out |= (uint64_t)(byte & 0x7F) << 7 * i;
        if (byte < 0x80) {
            pb_take(rest, i + 1);
            return i < 9 || byte <= 1;
        }
    }
    return false;
}

PB_INLINE bool pb_take_fixed(struct sf_text *rest, size_t bytes, struct pb_field *field) {
    if (rest->bytes < bytes) {
        return false;
    }
    field->content = pb_take(rest, bytes);
    field->bits = pb_little_endian(field->content);
    return true;
}

/* Take a value without a tag, as in a packed list. Set field->wire first. */
PB_INLINE bool pb_take_value(struct sf_text *rest, struct pb_field *field) {
    const char *start = rest->data;
    uint64_t varint;
    if ((field->wire & (PB_VARINT | PB_BYTES)) == 0) {
        return (field->wire == PB_FIXED32 && pb_take_fixed(rest, 4, field)) ||
               (field->wire == PB_FIXED64 && pb_take_fixed(rest, 8, field));
    }
    if (!pb_take_varint(rest, &varint) || (field->wire == PB_BYTES && varint > rest->bytes)) {
        return false;
    }
    field->bits = varint;
    if (field->wire == PB_BYTES) {
        field->content = pb_take(rest, (size_t)varint);
    } else {
        field->content = (struct sf_text){start, (size_t)(rest->data - start)};
    }
    return true;
}

PB_INLINE bool pb_take_field(struct sf_text *rest, struct pb_field *field) {
    uint64_t tag;
    if (!pb_take_varint(rest, &tag) || tag < 8 || tag > UINT32_MAX) {
        return false;
    }
    field->number = (uint32_t)(tag >> 3);
    field->wire = (enum pb_wire)(1 << (tag & 7));
    return pb_take_value(rest, field);
}

/* Take the next field of a Sparkplug message that `schema` knows. A damaged field sets the fault, and so does a known
 * one with another wire type. false: the message ends, or there is a fault. */
PB_INLINE bool pb_next(struct sf_text *message, const struct pb_schema *schema, struct pb_field *field_out,
                       struct fault *fault) {
    struct sf_text rest = *message;
    while (rest.bytes > 0 && !fault->is_set) {
        const char *start = rest.data;
        const bool is_whole = pb_take_field(&rest, field_out);
        if (is_whole && (field_out->number >= sizeof schema->wires || schema->wires[field_out->number] == 0)) {
            continue;
        }
        if (!is_whole || (schema->wires[field_out->number] & field_out->wire) == 0) {
            fault_set_damaged(fault, start);
            return false;
        }
        *message = rest;
        return true;
    }
    message->bytes = 0;
    return false;
}

#endif
