/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The evidence in a message (filter/host_evidence.h), for `resolve` and `while`. Only for this folder. Read throttle.h
 * first.
 *
 * The evidence is read once, and cached for all subscriptions with the same filter. One part depends on the alarm: an
 * omitted member counts only if the message is the same kind of report as the alarm's message. To test that, a record
 * keeps the top-level names of its deferred message, if the filter needs them.
 */
#ifndef THROTTLE_EVIDENCE_H
#define THROTTLE_EVIDENCE_H

#include "common/throttle/state.h"
#include "filter/host_evidence.h"

/* Valid until the filter reads another message. */
const struct sf_evidence *evidence_of(const struct sf_delivery *delivery,
                                      const struct throttle_message *message);

/* The message's top-level names, valid until the filter reads another message. Only with sf_delivery.may_omit. */
const struct sf_names *evidence_names_of(const struct sf_delivery *delivery,
                                         const struct throttle_message *message);

/* Set the bit of each comparison that may still be true after the message. `alarm` has the names of the alarm's message.
 * With NULL, no omitted member counts. */
void evidence_find_unrefuted(const struct throttle *throttle,
                             const struct throttle_message *message, const struct sf_names *alarm,
                             uint64_t *values_out);

/* Clear the bit of each comparison whose member the message omits, if it has all other names of the alarm's message.
 * Beside new names that is no evidence, but the device may be healthy, and have new firmware. `alarm` may be NULL. */
void evidence_clear_omitted(const struct throttle *throttle, const struct throttle_message *message,
                            const struct sf_names *alarm, uint64_t *values);

/* Whether the message by itself proves that the condition is false. */
bool evidence_refutes(const struct throttle *throttle, const struct throttle_message *message,
                      const struct sf_names *alarm);

/* ---- records ---- */

static inline size_t evidence_record_bytes(const struct sf_delivery *delivery) {
    return delivery->may_omit && timer_ms(delivery) > 0 ? sizeof(struct sf_names) : 0;
}

/* The names of the record's last deferred message. NULL: the filter needs none. */
struct sf_names *evidence_names_in(const struct throttle *throttle, struct record *record);

/* Call this when the message has become the record's deferred one. */
static inline void evidence_keep_names(const struct throttle *throttle, struct record *record,
                                       const struct throttle_message *message) {
    if (throttle->records.names_bytes > 0) {
        *evidence_names_in(throttle, record) = *evidence_names_of(throttle->delivery, message);
    }
}

#endif
