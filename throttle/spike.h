/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The option spike:, which runs before the expression and all other options. It has its own table of records, because
 * the other options remove theirs whenever they have nothing to remember. */
#ifndef THROTTLE_SPIKE_H
#define THROTTLE_SPIKE_H

#include "throttle/state.h"

/* Call this once throttle->records is set up. */
void spike_init(struct throttle *throttle);

/* Learn from a message. True: drop it, as if it had never been published. */
SF_MUST_CHECK bool spike_take(struct throttle *throttle, struct throttle_message *message);

void spike_forget_topic(struct throttle *throttle, struct throttle_message *message);
void spike_forget_all(struct throttle *throttle);

#endif
