/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The delivery options `every` and `changed`, with those that refine them. Only for throttle.c. */
#ifndef THROTTLE_PACE_H
#define THROTTLE_PACE_H

#include "common/throttle/state.h"

/* Decide about a message that satisfies the expression. The caller sets sample->key and sample->fields.
 * `is_readable` is false if get: cannot read the payload. */
enum throttle_answer pace_take(struct throttle *throttle, struct throttle_message *message,
                               struct sample *sample, bool is_readable, uint64_t now_ms,
                               struct throttle_ticket *ticket);

/* Take out the oldest message of a record. It counts as delivered, unless `changed` makes it a repeat. */
void *pace_take_due(struct throttle *throttle, struct record *record,
                    struct throttle_ticket *ticket_out, uint64_t now_ms);

/* pace_take_due with mean:, min: or max:. It ends the interval, sends the older
 * messages early, and returns the last that arrives now. Some may stay deferred for another interval (carrier.h). */
void *pace_take_results(struct throttle *throttle, struct record *record, uint64_t now_ms,
                        struct throttle_ticket *ticket);

/* Send the results so far of a timed record, before it is saved. Its carriers stay deferred. */
void pace_send_results(struct throttle *throttle, struct record *record, uint64_t now_ms);

/* With per:, send all deferred messages of the topic with this hash early. */
void pace_release_topic(struct throttle *throttle, uint64_t topic, uint64_t now_ms);

#endif
