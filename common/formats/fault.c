/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/fault.h"

#include <stdarg.h>
#include <stdio.h>

void fault_set(struct fault *fault, const char *format, ...) {
    if (fault->is_set) {
        return;
    }
    fault->is_set = true;
    fault->kind = FAULT_INVALID;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(fault->reason, sizeof fault->reason, format, arguments);
    va_end(arguments);
}

void fault_set_damaged(struct fault *fault, const char *at) {
    fault_set(fault, "the payload is not Sparkplug B at offset %td", at - fault->payload);
}

static void set_kind(struct fault *fault, enum fault_kind kind, const char *reason) {
    if (!fault->is_set) {
        fault_set(fault, "%s", reason);
        fault->kind = kind;
    }
}

void fault_set_too_long(struct fault *fault) {
    set_kind(fault, FAULT_TOO_LONG, sf_too_long_as_json);
}

void fault_set_no_memory(struct fault *fault) {
    set_kind(fault, FAULT_NO_MEMORY, "out of memory");
}
