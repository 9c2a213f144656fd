/* SPDX-License-Identifier: BSD-3-Clause
 *
 * fault: why a payload cannot be decoded, or a Protobuf schema cannot be read.
 *
 * Any byte of a payload can be wrong, so a check after each read and write would bury the decoders. Instead they share
 * one struct fault. Only the first fault is kept, because later ones are its consequences. Once it is set, pb_next and
 * descriptor_next return no more fields, so loops over them end, and only the outermost function has to check. Any
 * other loop must test is_set itself. After a fault, the JSON is useless.
 */
#ifndef FORMATS_FAULT_H
#define FORMATS_FAULT_H

#include "filter/host.h"

enum fault_kind {
    FAULT_INVALID,  /* the input is wrong, or beyond another limit */
    FAULT_TOO_LONG, /* its JSON does not fit */
    FAULT_NO_MEMORY,
};

struct fault {
    const char *payload; /* the offset in fault_set_damaged counts from here */
    bool is_set;
    enum fault_kind kind;         /* this and `reason` are valid only if is_set */
    char reason[SF_REASON_BYTES]; /* for people */
};

/* Clear the fault, before decoding `payload`. */
static inline void fault_init(struct fault *fault, struct sf_text payload) {
    fault->payload = payload.data;
    fault->is_set = false;
}

/* Set a fault of the kind FAULT_INVALID. Like the setters below, it does nothing if one is set already. */
__attribute__((cold, format(printf, 2, 3))) void fault_set(struct fault *fault, const char *format, ...);

/* The byte `at`, which must be in the payload, is not valid Sparkplug B. The reason names that format and the
 * offset. */
__attribute__((cold)) void fault_set_damaged(struct fault *fault, const char *at);

__attribute__((cold)) void fault_set_too_long(struct fault *fault);
__attribute__((cold)) void fault_set_no_memory(struct fault *fault);

#endif
