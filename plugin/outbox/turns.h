/* SPDX-License-Identifier: BSD-3-Clause
 *
 * turns: which pending copy (pending.h) goes to the broker next, and for which client. Clients take turns, and so do
 * their subscriptions. Deferred messages flow while they leave at once. Only a *window* of them may stay in the
 * client's queue, so a burst cannot overflow it.
 */
#ifndef PLUGIN_TURNS_H
#define PLUGIN_TURNS_H

#include "plugin/outbox/pending.h"

/* Call this when the copies of a schedule or its receivers have changed. The schedule waits for its turn if it has
 * unsent copies and somebody to send them to. */
void turns_enlist(struct schedule *schedule);

/* The next copy to publish: an unsent one, or a handed one to probe. NULL: there is none. */
struct pending *turns_next(struct outboxes *outboxes);

/* The subscription that can get the first unsent copy of a schedule now. Members of a share group take turns. NULL:
 * there is none. */
struct subscription *turns_receiver(struct schedule *schedule);

/* Whether the client of a schedule is online, or any member of its group. */
bool turns_is_anybody_online(const struct schedule *schedule);

#endif
