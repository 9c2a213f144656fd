/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A deferred message. A record has one for each shape (`partial`), mirrored or not. All are due with the first. */
#ifndef THROTTLE_DEFERRED_H
#define THROTTLE_DEFERRED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct deferred {
    struct deferred *newer;
    uint64_t due_ms;
    uint64_t fields; /* for its ticket */
    void *copy;
    size_t bytes;   /* as charged to the budgets */
    uint64_t order; /* of those that are due at the same time, the smallest comes first */
    bool is_losable, is_retained, is_mirrored, is_replay; /* as in struct throttle_message */
    bool was_restored;                                    /* its time began before a restart */
    uint64_t words[]; /* of the message, as in struct record; or a struct peer */
};

#endif
