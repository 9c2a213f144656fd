/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A deferral is one subscription's hold on a deferred message, with the time at which it is due.
 * A record has a list of them. With `partial` there is one for each shape (set of field names), and mirrored messages
 * have their own. So do the messages that carry results (carrier.h). The whole list is due at the time of its first
 * deferral. */
#ifndef THROTTLE_DEFERRAL_H
#define THROTTLE_DEFERRAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct deferral {
    struct deferral *newer;
    uint64_t due_ms;
    uint64_t fields; /* for throttle_ticket.fields, when the message is due */
    void *message;   /* the host's deferred message */
    size_t bytes;    /* as charged to the budgets */
    uint64_t order;  /* of those that are due at the same time, the smallest comes first */
    bool is_losable, is_retained, is_mirrored, is_replay; /* as in struct throttle_message */
    bool was_restored;                                    /* its time began before a restart */
    /* The message's values (struct sample), and with aggregates a struct carrier. Or a struct peer. */
    uint64_t words[];
};

#endif
