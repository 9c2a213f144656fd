/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Joins the arithmetic of mean:, min: and max: (aggregate.h) to records and the host: reads messages, makes the copy
 * with the results, and tells the host whenever results are missing. Only for this folder. */
#ifndef THROTTLE_RESULTS_H
#define THROTTLE_RESULTS_H

#include "common/throttle/state.h"

/* Read the fields of mean:, min: and max:. The answer is in the filter's cache. A replay has no readings, because it is
 * old, and can come any number of times. */
const struct readings *results_read(struct throttle *throttle, struct throttle_message *message);

/* A message is delivered without being read. Tell the host if it may have numbers. Any throttle may call this, even one
 * without aggregates. */
void results_report_unread(struct throttle *throttle, struct throttle_message *message);

/* A retained message is replayed. Its numbers hold for those fields of mean: that have never had one. min: and max:
 * ignore them, because they may be very old, and the subscriber gets them anyway. */
void results_take_replay(struct throttle *throttle, struct record *record,
                         struct throttle_message *message);

/* A message is held back because the expression is unknown, or get: finds no value. If a gap in a field is the cause,
 * the field's number stops holding. Any throttle may call this. */
void results_take_gaps(struct throttle *throttle, struct throttle_message *message,
                       uint64_t now_ms);

/* A new copy of a deferred message with the results so far, which the caller frees. *edited_out gets the fields in which
 * it differs. NULL: the message is not a carrier, the results are its own numbers, or no copy could be made. */
SF_MUST_CHECK void *results_copy(struct throttle *throttle, struct record *record,
                                 struct deferral *deferral, uint32_t *edited_out);

/* A new copy of a deferred message with this payload, which the caller frees. NULL: a limit is reached. */
SF_MUST_CHECK void *results_copy_as(struct throttle *throttle, const struct deferral *deferral,
                                    struct sf_text payload);

/* Forget the numbers of a record, because its subscribers may not read the messages that they came from. */
void results_forget(const struct throttle *throttle, struct record *record);

/* Count a message that a limit has kept from being remembered. Any throttle may call this. */
void results_count_beyond_limit(struct throttle *throttle);

#endif
