/* SPDX-License-Identifier: BSD-3-Clause
 *
 * landmarks: tells that a message which leaves the broker is newer than a pending copy, without following it through the
 * queue. A landmark is the address of a new message's topic (docs/broker.md, F51), and the time when it was seen. It
 * never becomes wrong: if the broker reuses the address, that message is newer still. So any landmark may be overwritten.
 *
 * Times are those of pending.order.
 */
#ifndef PLUGIN_LANDMARKS_H
#define PLUGIN_LANDMARKS_H

#include <stdint.h>

enum { LANDMARK_BITS = 12 };

struct landmark {
    const char *topic; /* only compared */
    uint64_t order;
};

struct landmarks {
    struct landmark published[1 << LANDMARK_BITS];
    /* The last copy without a filter: $SYS and plugins publish without MESSAGE_IN. There is only one, because it can be an
     * old retained message. */
    struct landmark last_read;
};

static inline struct landmark *landmarks_place(struct landmarks *landmarks, const char *topic) {
    return &landmarks->published[(uint64_t)(uintptr_t)topic * UINT64_C(0x9E3779B97F4A7C15) >> (64 - LANDMARK_BITS)];
}

/* Copies up to this order were handed to the broker before the message with this topic. 0: none are known to be. */
static inline uint64_t landmarks_find(struct landmarks *landmarks, const char *topic) {
    const struct landmark *published = landmarks_place(landmarks, topic);
    if (landmarks->last_read.topic == topic) {
        return landmarks->last_read.order;
    }
    return published->topic == topic ? published->order : 0;
}

#endif
