/* SPDX-License-Identifier: BSD-3-Clause
 *
 * retry: sends a copy again if we cannot tell whether it is queued or lost (confirm.h). Read outbox.h first.
 *
 * If the client's queue may have been full, and now nothing leaves it, no event will ever settle the copy. So after a
 * while (flow.h) we treat it as lost. The client may then get it twice. With QoS 1 or 2 we send only the newest such
 * copy again: when that leaves the queue, it shows which of the earlier ones were dropped.
 */
#ifndef PLUGIN_RETRY_H
#define PLUGIN_RETRY_H

#include "plugin/features/options/scheduler/scheduler.h"

enum { RETRY_REVIEW_MS = 100 };

/* Retry the copies that are overdue, and the denied alarms that are due. Call this at each TICK; it acts once in
 * RETRY_REVIEW_MS. */
void retry_review(struct scheduler *scheduler, uint64_t now_ms);

#endif
