/* SPDX-License-Identifier: BSD-3-Clause
 *
 * protobuf: reads the wire format of Protocol Buffers, field by field and without copying. */
#ifndef FORMATS_PROTOBUF_H
#define FORMATS_PROTOBUF_H

#include "formats/fault.h"

/* Wire types as bits, because a field may allow several. */
enum pb_wire { PB_VARINT = 1 << 0, PB_FIXED64 = 1 << 1, PB_BYTES = 1 << 2, PB_FIXED32 = 1 << 5 };

/* The wire types of a message's fields, by number. Fields with 0 are skipped. */
struct pb_schema {
    uint8_t wires[20];
};

struct pb_field {
    uint32_t number;
    enum pb_wire wire;
    uint64_t bits;          /* the value, unless it is PB_BYTES */
    struct sf_text content; /* the value as it is encoded, without a length before it */
};

/* Remove the first `bytes`, which `rest` must have, and return them. */
static inline struct sf_text pb_take(struct sf_text *rest, size_t bytes) {
    const struct sf_text taken = {rest->data, bytes};
    rest->data += bytes;
    rest->bytes -= bytes;
    return taken;
}

/* Of at most eight bytes. */
static inline uint64_t pb_little_endian(struct sf_text text) {
    uint64_t bits = 0;
    for (size_t i = text.bytes; i > 0; i--) {
        bits = bits << 8 | (uint8_t)text.data[i - 1];
    }
    return bits;
}

/* false: it is cut off, or has more than 64 bits. */
static inline bool pb_take_varint(struct sf_text *rest, uint64_t *value_out) {
    *value_out = 0;
    for (unsigned shift = 0; shift < 64 && rest->bytes > 0; shift += 7) {
        const uint8_t byte = (uint8_t)*pb_take(rest, 1).data;
        *value_out |= (uint64_t)(byte & 0x7F) << shift;
        if (byte < 0x80) {
            return shift < 63 || byte <= 1;
        }
    }
    return false;
}

/* Take the next field that `schema` knows. false: the message ends, or there is a fault. */
bool pb_next(struct sf_text *message, const struct pb_schema *schema, struct pb_field *field_out, struct fault *fault);

#endif
