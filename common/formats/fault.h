/* SPDX-License-Identifier: BSD-3-Clause
 *
 * fault: why a payload cannot be decoded. The first fault is kept and stops every reader and writer that shares it, so
 * only the outermost function has to check for one. */
#ifndef FORMATS_FAULT_H
#define FORMATS_FAULT_H

#include "filter/host.h"

enum fault_kind {
    FAULT_INVALID,  /* the input is wrong, or beyond another limit */
    FAULT_TOO_LONG, /* its JSON does not fit */
    FAULT_NO_MEMORY,
};

struct fault {
    const char *payload; /* offsets count from here */
    bool is_set;
    enum fault_kind kind;
    char reason[SF_REASON_BYTES]; /* for people */
};

static inline void fault_init(struct fault *fault, struct sf_text payload) {
    fault->payload = payload.data;
    fault->is_set = false;
}

/* Set a fault of the kind FAULT_INVALID. */
__attribute__((cold, format(printf, 2, 3))) void fault_set(struct fault *fault, const char *format, ...);

/* The payload is damaged at the byte `at`. */
__attribute__((cold)) void fault_set_damaged(struct fault *fault, const char *at);

__attribute__((cold)) void fault_set_too_long(struct fault *fault);
__attribute__((cold)) void fault_set_no_memory(struct fault *fault);

#endif
