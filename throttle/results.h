/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Joins the arithmetic of mean:, min: and max: (aggregate.h) to records and the host: reads messages, makes the copy
 * with the results, and tells the host whenever results are missing. Only for this folder. */
#ifndef THROTTLE_RESULTS_H
#define THROTTLE_RESULTS_H

#include "throttle/state.h"

/* What a message says about the fields. The answer is in its cache, or else in `uncached`. A replay says nothing: it is
 * old, and can come any number of times. */
const struct readings *results_read(struct throttle *throttle, struct throttle_message *message,
                                    struct readings *uncached);

/* A message is delivered without being read. Tell the host if it may have numbers. The options need no aggregates. */
void results_report_unread(struct throttle *throttle, struct throttle_message *message);

/* End the interval of a record that has one deferred message. Returns a new copy of that with the results, which the
 * caller frees. NULL: they are the message's own numbers, or no copy could be made. */
SF_MUST_CHECK void *results_take(struct throttle *throttle, struct record *record, uint64_t now_ms);

/* Forget the numbers of a record, because its subscribers may not read the messages that they came from. */
void results_forget(const struct throttle *throttle, struct record *record);

/* Count a message that a limit has kept from being remembered. The options need no aggregates. */
void results_count_beyond_limit(struct throttle *throttle);

#endif
