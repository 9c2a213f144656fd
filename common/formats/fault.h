/* SPDX-License-Identifier: BSD-3-Clause
 *
 * fault: why a payload cannot be decoded. The first fault is kept and stops every reader and writer that shares it, so
 * only the outermost function has to check for one. */
#ifndef FORMATS_FAULT_H
#define FORMATS_FAULT_H

#include "filter/host.h"

struct fault {
    const char *payload; /* offsets count from here */
    bool is_set;
    char reason[SF_REASON_BYTES];
};

static inline void fault_init(struct fault *fault, struct sf_text payload) {
    fault->payload = payload.data;
    fault->is_set = false;
}

__attribute__((cold, format(printf, 2, 3))) void fault_set(struct fault *fault, const char *format, ...);

/* The payload is damaged at the byte `at`. */
__attribute__((cold)) void fault_set_damaged(struct fault *fault, const char *at);

#endif
