/* SPDX-License-Identifier: BSD-3-Clause
 *
 * scheduler_read: the work of READ. It gives a message to the throttle of its subscription, and carries out the answer.
 * Read scheduler.h first.
 */
#ifndef PLUGIN_SCHEDULER_READ_H
#define PLUGIN_SCHEDULER_READ_H

#include "plugin/features/options/scheduler/scheduler.h"

/* Decide whether a message goes out now. If it is deferred instead, it is sent later without the caller's help. Call
 * this at READ, also if the filter says no: such a message can end an alarm. `truth` is what the filter says, and
 * `content` has the whole message. `number` is the same for all copies of a message. */
enum passage scheduler_take(struct scheduler *scheduler, struct subscription *subscription, enum sf_truth truth,
                            struct sf_message *content, const struct mosquitto_evt_acl_check *check, uint64_t number,
                            enum origin origin);

/* The fast path of `every` (common/throttle/peers.h): let the message replace the one that is deferred for this
 * subscription. Call this at READ, before the filter runs. It only compares the pointer `subscription`. true: the
 * message is deferred, so deny it. false: nothing has changed; go on with the filter and scheduler_take. */
static inline bool scheduler_replace(struct scheduler *scheduler, const struct subscription *subscription,
                                     uint64_t number) {
    struct deferred_message *deferred = scheduler->live.deferred;
    if (scheduler->live.number != number || deferred == NULL) { /* another delivery has interrupted this one */
        return false;
    }
    void **place = throttle_replace(&scheduler->outboxes.host, &scheduler->message, subscription);
    if (place == NULL) {
        return false;
    }
    deferred_message_unref(*place);
    *place = deferred_message_ref(deferred);
    return true;
}

/* Describe a message for the throttle. The result is valid until the next call, which reuses it if `number` is the
 * same. */
struct throttle_message *feed_describe(const struct feed *feed, const struct subscription *subscription,
                                       struct sf_message *content, const struct mosquitto_evt_acl_check *check,
                                       uint64_t number, enum origin origin);

#endif
