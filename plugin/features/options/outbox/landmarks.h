/* SPDX-License-Identifier: BSD-3-Clause
 *
 * landmarks: remembers when recent messages were published, to notice that a handed copy (outbox.h) was dropped.
 *
 * A client's queue is in order. If a message leaves it that was published after we handed a copy over, and the copy has
 * not left, the copy is lost. But MESSAGE_OUT does not say when its message was published. So at MESSAGE_IN we note a
 * *landmark*: the address of the message's topic, which stays the same (docs/internals/broker.md, F51), and the highest
 * message number so far.
 *
 * A landmark never becomes wrong: if the broker reuses the address, that message is newer still. A missing one only
 * delays the news of a loss, so any landmark may be overwritten.
 */
#ifndef PLUGIN_LANDMARKS_H
#define PLUGIN_LANDMARKS_H

#include <stdint.h>

enum { LANDMARK_BITS = 12 };

struct landmark {
    const char *topic; /* only compared */
    uint64_t order;    /* copies up to this handover.order were handed over before the message */
};

/* The messages that clients have published lately. */
struct landmarks {
    struct landmark published[1 << LANDMARK_BITS];
};

/* The place for this address. It may hold the landmark of another one, so compare `topic`. */
static inline struct landmark *landmarks_place(struct landmarks *landmarks, const char *topic) {
    return &landmarks->published[(uint64_t)(uintptr_t)topic * UINT64_C(0x9E3779B97F4A7C15) >> (64 - LANDMARK_BITS)];
}

#endif
