/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/sparkplug_command.h"

#include "common/formats/protobuf.h"

/* What a field contains. */
enum part {
    EXTENSION, /* Sparkplug 3.0 does not define it */
    PARAMETERS,
    PROPERTIES,
    METADATA,
    IS_DEFINITION,
    VALUE, /* harmless: the JSON shows the field, or it is only a timestamp, a type or the like */
    PAYLOAD,
    METRIC,
    TEMPLATE,
    DATASET,
    ROW,
    CELL,
    N_PARTS
};

static const char *const hidden_names[VALUE] = {
    [EXTENSION] = "an extension", [PARAMETERS] = "template parameters",      [PROPERTIES] = "properties",
    [METADATA] = "metadata",      [IS_DEFINITION] = "a template definition",
};

/* The fields of each message, by their numbers. */
/* clang-format off */
static const uint8_t fields[N_PARTS][19] = {
    [PAYLOAD] = {[1] = VALUE, METRIC, VALUE, VALUE, VALUE},
    [METRIC] = {[1] = VALUE, VALUE, VALUE, VALUE, VALUE, VALUE, VALUE,
                [8] = METADATA, PROPERTIES,
                [10] = VALUE, VALUE, VALUE, VALUE, VALUE, VALUE, VALUE,
                [17] = DATASET, TEMPLATE},
    [TEMPLATE] = {[1] = VALUE, METRIC, PARAMETERS, VALUE, IS_DEFINITION},
    [DATASET] = {[1] = VALUE, VALUE, VALUE, ROW},
    [ROW] = {[1] = CELL},
    [CELL] = {[1] = VALUE, VALUE, VALUE, VALUE, VALUE, VALUE},
};
/* clang-format on */

static void check(struct sf_text rest, enum part message, struct fault *fault) {
    for (struct pb_field field; rest.bytes > 0 && !fault->is_set && pb_take_field(&rest, &field);) {
        const enum part part = field.number < sizeof fields[0] ? fields[message][field.number] : EXTENSION;
        const bool says_nothing = field.bits == 0; /* false, or empty: many encoders write all fields */
        if (part > VALUE) {
            check(field.content, part, fault);
        } else if (part == EXTENSION || (part < VALUE && !says_nothing)) {
            fault_set(fault, "the command has %s, which rules cannot see", hidden_names[part]);
        }
    }
}

void sparkplug_refuse_hidden_parts(struct sf_text payload, struct fault *fault) {
    check(payload, PAYLOAD, fault);
}
