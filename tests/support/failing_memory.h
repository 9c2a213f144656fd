/* SPDX-License-Identifier: BSD-3-Clause
 *
 * An allocator that can fail on purpose. In executables that depend on failing_memory_dep, the linker sends calls of
 * malloc, calloc, realloc, free, strdup, strndup, realpath, getline and getdelim to this file. That includes calls in static
 * libraries, but not those inside shared libraries. */
#ifndef TESTS_SUPPORT_FAILING_MEMORY_H
#define TESTS_SUPPORT_FAILING_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

extern struct memory {
    bool armed;
    bool only_one;          /* all later ones succeed */
    size_t n_until_failure; /* while armed */
    size_t n_calls;         /* while armed, with those that failed */
    bool has_failed;
    bool has_room;       /* a large block was freed, and none allocated since */
    long n_living;       /* blocks */
    size_t bytes_wanted; /* by all calls so far, also those whose memory was given back */
} memory;

/* From now on the first n allocations succeed and all others fail, except where a large block was freed before. */
void memory_arm(size_t n);

/* From now on one allocation fails, after n that succeed. */
void memory_arm_one(size_t n);

/* Let all allocations succeed again. Returns whether one has failed. */
bool memory_disarm(void);

/* For libraries that accept an allocator. It can fail like the others. */
void *memory_malloc(size_t size);
void memory_free(void *block);

#endif
