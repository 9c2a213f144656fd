/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Linked into a copy of the tool: one allocation fails, after $TEST_ALLOCATIONS that succeed. */
#include "tests/support/failing_memory.h"

#include <stdio.h>
#include <stdlib.h>

__attribute__((constructor)) static void arm(void) {
    const char *n = getenv("TEST_ALLOCATIONS");
    if (n != NULL) {
        memory_arm_one(strtoul(n, NULL, 10));
    }
}

__attribute__((destructor)) static void report(void) {
    if (!memory_disarm()) {
        fputs("no allocation has failed\n", stderr);
    }
}
