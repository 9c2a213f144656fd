/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The time in a log. A recorded log has the times of its lines, however fast it is read. In a live pipe, time also
 * passes between lines. A line is live if it has no time stamp, or one of the present.
 */
#ifndef CLI_LOG_CLOCK_H
#define CLI_LOG_CLOCK_H

#include "filter/base/text.h"

/* Begin with zeros. */
struct log_clock {
    bool is_live;     /* the last line */
    uint64_t line_ms; /* its time */
    int64_t read_ms;  /* when it was read: clock_ms */
};

/* A line was read, and line_ms becomes its time. `stamp` has no data if it has none. False: that is not a time. */
bool log_clock_set(struct log_clock *clock, struct sf_text stamp);

uint64_t log_clock_now(const struct log_clock *clock);

#endif
