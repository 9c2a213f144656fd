/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Clocks that only a test moves. A broker that has the library TEST_STOPPED_CLOCKS preloaded reads the time from a file in its
 * working directory, which the test maps too. So an hour passes at once, and a busy machine changes no result. (libfaketime
 * cannot step the wall clock apart from a faked monotonic one.)
 */
#ifndef TEST_STOPPED_CLOCKS_H
#define TEST_STOPPED_CLOCKS_H

#include <stdint.h>

#define STOPPED_CLOCKS_FILE "clocks"

struct stopped_clocks {
    _Atomic int64_t monotonic_ms;
    _Atomic int64_t wall_ahead_ms; /* of the monotonic clock */
    _Atomic int64_t
        started_ms; /* the real monotonic time since which both run by themselves; 0: stopped */
    _Atomic int64_t step_us; /* each reading adds this to both, until the process ends */
};

#endif
