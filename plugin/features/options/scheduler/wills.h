/* SPDX-License-Identifier: BSD-3-Clause
 *
 * wills: tells at READ whether a message is a will that this broker sends. Read scheduler.h first.
 *
 * A will was written before its device died, so it is not a recovery or a sign of life. No event names it. But any
 * other message with a WRITE has a MESSAGE_IN before its first READ (docs/internals/broker.md, F80). So a message is a
 * will if it equals that of the last WRITE, and no event has come since. The broker copies the will in between, so we
 * compare a hash.
 */
#ifndef PLUGIN_WILLS_H
#define PLUGIN_WILLS_H

#include "plugin/core/broker/broker.h"
#include "plugin/features/rules/content.h"

struct wills {
    bool are_watched; /* some filter has had `resolve` or `silent`. No other broker pays for the hash */
    uint64_t written; /* the hash of the last WRITE; 0: an event has come since */
};

static inline uint64_t wills_hash(const struct mosquitto_evt_acl_check *check) {
    enum { HASHED_BYTES = 64 };
    static const uint64_t key[2] = {0, 0}; /* whoever may write the topic can fake its reports anyway */
    const struct sf_text payload = {check->payload, check->payloadlen};
    return content_hash_ends(key, check->qos, check->topic, payload, HASHED_BYTES) | 1;
}

/* Call this at the WRITE of each message. */
static inline void wills_written(struct wills *wills, const struct mosquitto_evt_acl_check *check) {
    if (wills->are_watched) {
        wills->written = wills_hash(check);
    }
}

/* Call this at each event that cannot come during a delivery. */
static inline void wills_event(struct wills *wills) {
    wills->written = 0;
}

static inline bool wills_recognize(const struct wills *wills, const struct mosquitto_evt_acl_check *check) {
    return wills->written != 0 && wills->written == wills_hash(check);
}

#endif
