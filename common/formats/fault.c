/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/fault.h"

#include <stdarg.h>
#include <stdio.h>

void fault_set(struct fault *fault, const char *format, ...) {
    if (fault->is_set) {
        return;
    }
    fault->is_set = true;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(fault->reason, sizeof fault->reason, format, arguments);
    va_end(arguments);
}

void fault_set_damaged(struct fault *fault, const char *at) {
    fault_set(fault, "the payload is not Sparkplug B at offset %td", at - fault->payload);
}
