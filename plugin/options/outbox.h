/* SPDX-License-Identifier: BSD-3-Clause
 *
 * outbox: which pending copy (pending.h) goes to the broker next, and for which client. Clients take turns. Late copies
 * flow while they leave at once. Only a *window* of them may stay in the client's queue, so a burst cannot overflow it.
 */
#ifndef PLUGIN_OUTBOX_H
#define PLUGIN_OUTBOX_H

#include "plugin/options/pending.h"

/* The outbox of a session. A missing one is added. NULL: out of memory. */
struct outbox *outbox_get(struct outboxes *outboxes, struct session *session) __attribute__((warn_unused_result));

/* Free an outbox without handed copies. */
void outbox_free(struct outbox *outbox);

/* The outbox may have something to send now. */
void outbox_wake(struct outbox *outbox);

/* Let a schedule wait for its turn, if it has unsent copies and somebody to send them to. */
void outbox_enlist(struct schedule *schedule);
void outbox_delist(struct schedule *schedule);

/* The next copy to publish: an unsent one, or a handed one to probe. NULL: there is none. */
struct pending *outbox_next(struct outboxes *outboxes);

/* Who can get the first unsent copy of a schedule now. Members of a share group take turns. NULL: nobody. */
struct subscription *outbox_receiver(struct schedule *schedule);

/* Whether the client of a schedule is online, or any member of its group. */
bool outbox_is_anybody_online(const struct schedule *schedule);

/* The QoS with which a message leaves for a subscription. */
uint8_t outbox_qos(const struct outboxes *outboxes, uint8_t qos, uint8_t max_qos);

#endif
