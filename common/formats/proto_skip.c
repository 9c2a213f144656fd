/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/proto_skip.h"

#include "common/formats/json_writer.h"
#include "common/formats/proto_varint.h"

enum {
    SEEN_BITS = 512,    /* in a wider message, two fields can look like one that is sent twice */
    LONGEST_BYTES = 40, /* of a time or a number, as JSON */
};

/* ---- types ---- */

/* The most JSON of a value and its comma, apart from what skip_value counts for its content. */
static uint64_t extra_bytes(const struct proto_field *field) {
    if (field->kind == PROTO_FLOAT || field->kind == PROTO_DOUBLE) {
        return REAL_EXTRA_BYTES;
    }
    if (field->kind == PROTO_ENUM) {
        return INTEGER_EXTRA_BYTES + field->type->most_bytes;
    }
    return INTEGER_EXTRA_BYTES; /* also enough for false, [], and the quotes and padding of base64 */
}

static void prepare_field(const struct proto_type *type, struct proto_field *field) {
    const size_t slot = field->oneof == 0 ? (size_t)(field - type->fields) : type->n_fields + field->oneof - 1;
    const uint64_t member_bytes = field->key.bytes + extra_bytes(field);
    field->name_hash = sf_choice_hash(field->name);
    field->seen_bit = slot % SEEN_BITS;
    if (field->is_repeated) {
        field->unsent_bytes = member_bytes;
        field->value_bytes = extra_bytes(field);
    } else if (field->absence == ABSENT_DECLARED) {
        field->unsent_bytes = member_bytes + LONGEST_BYTES + writer_most_string_bytes(field->unsent.content);
    } else if (field->absence == ABSENT_MISSING && type->shape != SHAPE_MAP_ENTRY) {
        field->value_bytes = member_bytes;
    } else {
        field->unsent_bytes = member_bytes;
        /* An unsent message in a map is written as an empty one, which can lack a required field. */
        field->must_be_sent = field->absence == ABSENT_FAULT || field->kind == PROTO_MESSAGE;
    }
}

void proto_skip_prepare(struct proto_type *type) {
    const bool is_time = type->shape == SHAPE_TIMESTAMP || type->shape == SHAPE_DURATION;
    type->most_bytes = is_time ? LONGEST_BYTES : strlen("null");
    for (struct proto_field *field = type->fields; field < type->fields + type->n_fields; field++) {
        prepare_field(type, field);
        type->most_bytes += field->unsent_bytes;
        type->n_must_be_sent += field->must_be_sent;
    }
}

/* ---- values ---- */

static bool skip_message(struct proto_skip *skip, const struct proto_type *type, struct sf_text content);

static bool skip_numbers(struct proto_skip *skip, const struct proto_field *field, struct sf_text rest) {
    if (field->wire != PB_VARINT) {
        const size_t width = field->wire == PB_FIXED32 ? 4 : 8;
        skip->bytes += rest.bytes / width * field->value_bytes;
        return rest.bytes % width == 0;
    }
    struct pb_field element = {.wire = PB_VARINT};
    while (rest.bytes > 0) {
        if (!pb_take_value(&rest, &element) || proto_is_too_wide(field, &element)) {
            return false;
        }
        skip->bytes += field->value_bytes;
    }
    return true;
}

PB_INLINE bool skip_value(struct proto_skip *skip, const struct proto_field *field, struct sf_text content) {
    skip->bytes += field->value_bytes;
    if (field->kind == PROTO_MESSAGE) {
        return skip_message(skip, field->type, content);
    }
    if (field->kind == PROTO_STRING) {
        skip->bytes += writer_most_string_bytes(content);
        return true;
    }
    skip->bytes += 2 * (uint64_t)content.bytes;
    return !field->is_repeated || field->kind == PROTO_BYTES || skip_numbers(skip, field, content);
}

/* Whether a record has the type of its field. Unless that is a list, the record must also be its first. */
PB_INLINE bool is_usual(const struct proto_field *field, const struct pb_field *sent, uint64_t *seen) {
    if (proto_is_too_wide(field, sent)) {
        return false;
    }
    if (field->is_repeated) {
        return sent->wire == field->wire || sent->wire == PB_BYTES;
    }
    const uint64_t bit = UINT64_C(1) << field->seen_bit % 64;
    const bool is_first = (seen[field->seen_bit / 64] & bit) == 0;
    seen[field->seen_bit / 64] |= bit;
    return is_first && sent->wire == field->wire;
}

static bool skip_fields(struct proto_skip *skip, const struct proto_type *type, struct sf_text rest) {
    uint64_t seen[SEEN_BITS / 64] = {0};
    uint32_t n_lacking = type->n_must_be_sent;
    while (rest.bytes > 0) {
        const char *tag = rest.data;
        struct pb_field sent;
        if (!pb_take_field(&rest, &sent) || proto_is_padded(tag, sent.content.data)) {
            return false;
        }
        const struct proto_field *field = proto_find(type, sent.number);
        if (field == NULL) {
            continue;
        }
        if (!is_usual(field, &sent, seen) || !skip_value(skip, field, sent.content)) {
            return false;
        }
        n_lacking -= field->must_be_sent;
    }
    return n_lacking == 0;
}

static bool skip_message(struct proto_skip *skip, const struct proto_type *type, struct sf_text content) {
    const size_t n_slots = type->n_fields + type->n_oneofs;
    if (skip->levels_left == 0 || n_slots > skip->visits_left) {
        return false;
    }
    skip->bytes += type->most_bytes;
    skip->visits_left -= n_slots;
    skip->levels_left--;
    const bool is_valid = skip_fields(skip, type, content);
    skip->levels_left++;
    return is_valid;
}

bool proto_skip_value(struct proto_skip *skip, const struct proto_field *field, struct sf_text content) {
    return skip_value(skip, field, content);
}
