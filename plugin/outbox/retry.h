/* SPDX-License-Identifier: BSD-3-Clause
 *
 * retry: sends a copy again if its fate stays in doubt (confirm.h): the client's queue may have been full, and now
 * stands still. When the new copy leaves the queue, that shows which of the earlier ones were dropped.
 */
#ifndef PLUGIN_RETRY_H
#define PLUGIN_RETRY_H

#include "plugin/outbox/outbox.h"

enum { RETRY_REVIEW_MS = 100 };

/* TICK: look at denied alarms, and at the outboxes whose copies did not leave at once, every RETRY_REVIEW_MS. */
void retry_review(struct outboxes *outboxes, uint64_t now_ms);

#endif
