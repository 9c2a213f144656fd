/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A deferral is one subscription's hold on a deferred message, with the time at which it is due.
 * A record has one for each shape (`partial`), mirrored or not. All are due with the first. */
#ifndef THROTTLE_DEFERRAL_H
#define THROTTLE_DEFERRAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct deferral {
    struct deferral *newer;
    uint64_t due_ms;
    uint64_t fields; /* for its ticket */
    void *message;   /* the host's deferred message */
    size_t bytes;    /* as charged to the budgets */
    uint64_t order;  /* of those that are due at the same time, the smallest comes first */
    bool is_losable, is_retained, is_mirrored, is_replay; /* as in struct throttle_message */
    bool was_restored;                                    /* its time began before a restart */
    uint64_t words[]; /* of the message, as in struct record; or a struct peer */
};

#endif
