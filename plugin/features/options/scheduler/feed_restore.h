/* SPDX-License-Identifier: BSD-3-Clause
 *
 * feed_restore: at a start, gives subscriptions back their deferred messages and alarms. Read outbox.h first.
 *
 * The broker saves only its own queues. Without this, a restart would lose each message that `every` has deferred, and
 * the watchdog of a sensor that has just died. plugin/features/options/outbox_state/ reads the state file, and calls
 * these functions.
 */
#ifndef PLUGIN_FEED_RESTORE_H
#define PLUGIN_FEED_RESTORE_H

#include "plugin/features/options/alarms/edits.h"
#include "plugin/features/options/scheduler/scheduler.h"

#include <stdbool.h>
#include <stdint.h>

/* How far a saved message had come before the restart. SAVED_MAY_BE_QUEUED: it is an alarm that the broker's saved
 * queue may have too. SAVED_SENT: it is one of sent_alarms.h. The last two: it belongs to an active alarm or a rollback. */
struct saved_progress {
    enum { SAVED_NOT_DUE, SAVED_DUE, SAVED_MAY_BE_QUEUED, SAVED_SENT, SAVED_ACTIVE, SAVED_ROLLBACK } stage;
    enum alarm_label label;
    struct saved_alarm alarm;       /* with a label, only its id counts. is_edited counts for any line */
    bool is_never_handed;           /* it is an alarm that the broker has never had */
    bool is_event;                  /* a newer message must not replace it */
    bool has_ended;                 /* it is an alarm that was marked as ended (ended.h) */
    bool is_inherited;              /* as in struct throttle_ticket */
    bool is_detached;               /* as in struct throttle_ticket */
    uint32_t inherited_silent_s;    /* as in struct throttle_ticket */
    bool was_joined;                /* scheduler_joins_by_rights held when it was saved */
    struct throttle_saved deferral; /* if it is not due */
};

/* Whether only `resolve` or `while` can have written the line. It counts under any filter: a crash can come before the
 * state file has the lines of an edit, and the client still needs its ends then. */
static inline bool saved_progress_is_resolving(const struct saved_progress *progress) {
    return progress->label != LABEL_NONE || progress->stage == SAVED_ACTIVE || progress->stage == SAVED_ROLLBACK;
}

enum restore_outcome {
    RESTORE_OK,
    RESTORE_BEYOND_LIMIT,
    RESTORE_UNREADABLE,
    RESTORE_DAMAGED,
    RESTORE_INVALID_FILTER,
    RESTORE_NO_MEMORY,
    RESTORE_OUTCOMES
};

/* Give a saved message back to its subscription. For a share group, `subscription` is any member. `content`, `check`
 * and `number` are as for scheduler_take. Watchdogs and alarms may exceed the max_waiting_bytes of all clients. */
enum restore_outcome scheduler_restore(struct scheduler *scheduler, struct subscription *subscription,
                                       struct sf_message *content, const struct mosquitto_evt_acl_check *check,
                                       uint64_t number, struct saved_progress progress)
    __attribute__((warn_unused_result));

/* Hash keys with the seed from before the restart, so that saved keys are valid again. Call this before anything is
 * restored. false: it is too late, because a feed has been made. */
bool scheduler_set_seed(struct scheduler *scheduler, const uint64_t seed[2]) __attribute__((warn_unused_result));

/* Give a subscription back what `partial` or `skip:first` knew of a key without a deferred message. */
enum restore_outcome scheduler_restore_memory(struct scheduler *scheduler, struct subscription *subscription,
                                              const struct alarm_memory *memory) __attribute__((warn_unused_result));

#endif
