/* SPDX-License-Identifier: BSD-3-Clause
 *
 * feed_save: finds the messages of a feed that an orderly stop must write to the state file. feed_restore.h
 * gives them back. Read scheduler.h first.
 */
#ifndef PLUGIN_FEED_SAVE_H
#define PLUGIN_FEED_SAVE_H

#include "plugin/features/options/scheduler/scheduler.h"

/* A message for the state file, because the broker's own persistence would not bring it to the subscriber. */
struct saved_deferral {
    const struct deferred_message *message;
    uint64_t key;
    uint64_t left_ms;
    const struct pending *pending;   /* its copy; NULL: it is one of the next three, or else not due yet */
    const struct sent_alarm *sent;   /* its entry in sent_alarms.h; NULL: none */
    const struct alarm *alarm;       /* the active alarm whose message it is; NULL: none */
    const struct rollback *rollback; /* the rollback whose message it is; NULL: none */
};
typedef void feed_save_fn(void *user, const struct saved_deferral *saved);

/* Call `save` for each such message of a feed: first the alarms of sent_alarms.h, then the pending copies from the
 * oldest on, the messages that are not due yet, and last the active alarms and rollbacks. */
void feed_save(const struct feed *feed, uint64_t now_ms, feed_save_fn *save, void *user);

#endif
