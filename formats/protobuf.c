/* SPDX-License-Identifier: BSD-3-Clause */
#include "formats/protobuf.h"

static inline bool take_fixed(struct sf_text *rest, size_t bytes, struct pb_field *field) {
    if (rest->bytes < bytes) {
        return false;
    }
    field->content = pb_take(rest, bytes);
    field->bits = pb_little_endian(field->content);
    return true;
}

static inline bool take_value(struct sf_text *rest, struct pb_field *field) {
    const char *start = rest->data;
    uint64_t varint;
    if ((field->wire & (PB_VARINT | PB_BYTES)) == 0) {
        return (field->wire == PB_FIXED32 && take_fixed(rest, 4, field)) ||
               (field->wire == PB_FIXED64 && take_fixed(rest, 8, field));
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

static inline bool take_field(struct sf_text *rest, struct pb_field *field) {
    uint64_t tag;
    if (!pb_take_varint(rest, &tag) || tag < 8 || tag > UINT32_MAX) {
        return false;
    }
    field->number = (uint32_t)(tag >> 3);
    field->wire = (enum pb_wire)(1 << (tag & 7));
    return take_value(rest, field);
}

bool pb_next(struct sf_text *message, const struct pb_schema *schema, struct pb_field *field_out, struct fault *fault) {
    struct sf_text rest = *message;
    while (rest.bytes > 0 && !fault->is_set) {
        const char *start = rest.data;
        const bool is_whole = take_field(&rest, field_out);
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
