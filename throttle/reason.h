/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Says in words why delivery options deliver a message, or do not. It reads the state before and after throttle_take, so
 * deciding costs nothing more. A reason can name values of the throttle's earlier messages. */
#ifndef THROTTLE_REASON_H
#define THROTTLE_REASON_H

#include "throttle/throttle.h"

enum { THROTTLE_REASON_BYTES = 600 };

/* Call this right before throttle_take. The reason holds if that delivers the message. "": no option remembers. */
void throttle_write_reason_to_deliver(const struct throttle *throttle,
                                      struct throttle_message *message,
                                      char reason[THROTTLE_REASON_BYTES]);

/* Call this right after throttle_take has dropped or deferred a message. "": the expression has decided. */
void throttle_write_reason(const struct throttle *throttle, struct throttle_message *message,
                           enum sf_truth truth, enum throttle_answer answer,
                           char reason[THROTTLE_REASON_BYTES]);

/* Why a deferred message is delivered. Returns a static string. */
const char *throttle_reason_to_arrive(const struct throttle *throttle);

/* Why throttle_take frees a deferred message when it gets the message `newer`. Returns a static string. */
const char *throttle_reason_to_replace(const struct throttle *throttle,
                                       struct throttle_message *newer, enum sf_truth truth);

/* Why a deferred message is not delivered when it is due: its ticket has is_repeat. */
#define THROTTLE_REASON_WHEN_DUE                                                                   \
    "at the end of its wait, it did not count as changed from the last message delivered"

#endif
