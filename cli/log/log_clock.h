/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The time in a log. A recorded log has the times of its lines, however fast it is read. In a live pipe, time also
 * passes between lines. A line is live if it has no time stamp, or one of the present.
 */
#ifndef CLI_LOG_CLOCK_H
#define CLI_LOG_CLOCK_H

#include "cli/log/base/log_time.h"

/* Begin with zeros. */
struct log_clock {
    bool is_live;          /* the last line was live */
    uint64_t line_ms;      /* the time of the last line, since the first line */
    int64_t read_ms;       /* when it was read: clock_ms */
    struct log_time stamp; /* the last time stamp that was read */
    int64_t stamp_ms;      /* the time of that stamp, since the first line */
    int64_t latest_ms;     /* the largest stamp_ms so far */
};

/* A line was read, and line_ms becomes its time. `stamp` is TIME_NONE if it has none. */
void log_clock_set(struct log_clock *clock, const struct log_time *stamp);

/* Whether the last stamp is more than a minute older than one before it. */
bool log_clock_has_stepped_back(const struct log_clock *clock);

uint64_t log_clock_now(const struct log_clock *clock);

#endif
