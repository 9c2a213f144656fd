/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/log/log_clock.h"

#include "common/util/clock.h"

enum { PRESENT_MS = 60000 }; /* mosquitto_sub may run on another machine */

uint64_t log_clock_now(const struct log_clock *clock) {
    return clock->line_ms + (clock->is_live ? (uint64_t)(clock_ms() - clock->read_ms) : 0);
}

void log_clock_set(struct log_clock *clock, const struct log_time *stamp) {
    clock->line_ms = log_clock_now(clock);
    clock->read_ms = clock_ms();
    clock->is_live = stamp->kind == TIME_NONE || log_time_is_now(stamp, PRESENT_MS);
    if (stamp->kind == TIME_NONE) {
        return;
    }
    clock->stamp_ms = clock->stamp.kind == TIME_NONE
                          ? (int64_t)clock->line_ms
                          : clock->stamp_ms + log_time_between(&clock->stamp, stamp);
    clock->stamp = *stamp;
    if (clock->stamp_ms > clock->latest_ms) {
        clock->latest_ms = clock->stamp_ms;
    }
    bool was_set_back = clock->is_live && clock->stamp_ms + PRESENT_MS < (int64_t)clock->line_ms;
    if (!was_set_back && clock->stamp_ms >= 0) {
        clock->line_ms = (uint64_t)clock->stamp_ms;
    }
}

bool log_clock_has_stepped_back(const struct log_clock *clock) {
    return clock->latest_ms - clock->stamp_ms > PRESENT_MS;
}
