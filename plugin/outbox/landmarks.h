/* SPDX-License-Identifier: BSD-3-Clause
 *
 * landmarks: shows that a message which leaves a client's queue is newer than a pending copy. The queue is in order, so
 * that copy is lost. A landmark is the address of a new message's topic (docs/internals/broker.md, F51), and the message number
 * at that time. A landmark never becomes wrong: if the broker reuses the address, that message is newer still. So any
 * landmark may be overwritten.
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

static inline struct landmark *landmarks_place(struct landmarks *landmarks, const char *topic) {
    return &landmarks->published[(uint64_t)(uintptr_t)topic * UINT64_C(0x9E3779B97F4A7C15) >> (64 - LANDMARK_BITS)];
}

#endif
