/* SPDX-License-Identifier: BSD-3-Clause
 *
 * clock: all times of the plugin come from here, so a test that replaces clock_gettime moves them all.
 */
#ifndef UTIL_CLOCK_H
#define UTIL_CLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/* For intervals: milliseconds since some moment. Never goes back. */
static inline int64_t clock_ms(void) {
    struct timespec now = {0};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* For timestamps: milliseconds since 1970. Goes back when somebody sets the clock. */
static inline int64_t clock_wall_ms(void) {
    struct timespec now = {0};
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static inline time_t clock_wall_s(void) {
    return (time_t)(clock_wall_ms() / 1000);
}

/* Whether an interval of the wall clock is over. It also ends if the clock is set back to before its start. */
static inline bool clock_has_passed(time_t interval_s, time_t since_s, time_t now_s) {
    return now_s - since_s >= interval_s || now_s < since_s;
}

#endif
