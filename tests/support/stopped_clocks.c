/* SPDX-License-Identifier: BSD-3-Clause */
#define _DEFAULT_SOURCE /* syscall */

#include "tests/support/stopped_clocks.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const struct stopped_clocks *clocks;

__attribute__((constructor)) static void map_clocks(void) {
    int fd = open(STOPPED_CLOCKS_FILE, O_RDONLY | O_CLOEXEC);
    clocks = mmap(NULL, sizeof *clocks, PROT_READ, MAP_SHARED, fd, 0);
    if (clocks == MAP_FAILED) {
        abort();
    }
    close(fd);
}

int clock_gettime(clockid_t id, struct timespec *now) {
    static _Atomic int64_t readings, steps_ns;
    if (clocks == NULL || id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID) {
        return (int)syscall(SYS_clock_gettime, id, now);
    }
    int64_t ns = clocks->monotonic_ms * 1000000;
    if (clocks->step_us != 0) {
        steps_ns += clocks->step_us * 1000;
        ns += steps_ns;
    }
    if (clocks->started_ms != 0) {
        syscall(SYS_clock_gettime, CLOCK_MONOTONIC, now);
        ns += (int64_t)now->tv_sec * 1000000000 + now->tv_nsec - clocks->started_ms * 1000000;
    }
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE) {
        /* Each reading takes a nanosecond: the broker sends no two TICKs at the same time. */
        ns += clocks->wall_ahead_ms * 1000000 + ++readings;
    }
    now->tv_sec = (time_t)(ns / 1000000000);
    now->tv_nsec = (long)(ns % 1000000000);
    return 0;
}

time_t time(time_t *now_out) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (now_out != NULL) {
        *now_out = now.tv_sec;
    }
    return now.tv_sec;
}
