/* SPDX-License-Identifier: BSD-3-Clause
 *
 * scheduler_timers: the work of TICK. It fetches the throttles' deferred messages when they are due, and turns them into
 * pending copies. Read scheduler.h first.
 */
#ifndef PLUGIN_SCHEDULER_TIMERS_H
#define PLUGIN_SCHEDULER_TIMERS_H

#include "plugin/features/options/scheduler/scheduler.h"

/* Do the regular work: find the feeds that are due, retry copies, and log warnings. Call this at TICK. Returns
 * whether there may be something to send. */
bool scheduler_tick(struct scheduler *scheduler);

/* Turn deferred messages that are due into unsent copies. One call handles a few thousand at most, so that the broker
 * does not stall. Returns whether there were any. */
bool scheduler_collect(struct scheduler *scheduler, uint64_t now_ms);

/* Like scheduler_collect, for a few hundred messages of one feed, without waiting for TICK. */
void feed_collect_due(struct feed *feed, uint64_t now_ms);

/* In how many milliseconds the next TICK is needed: 100 at most. -1: nothing waits for a timer. */
int scheduler_next_ms(const struct scheduler *scheduler);

#endif
