/* SPDX-License-Identifier: BSD-3-Clause
 *
 * deferred_message: a copy of a message that may have to be sent later. It never changes, and all subscribers share it.
 */
#ifndef PLUGIN_DEFERRED_MESSAGE_H
#define PLUGIN_DEFERRED_MESSAGE_H

#include "filter/base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mosquitto_evt_acl_check;
struct throttle_budget;

struct deferred_message {
    size_t n_references;
    size_t bytes;                   /* the memory that it takes … */
    struct throttle_budget *budget; /* … of that of all clients */
    void *properties;               /* mosquitto_property */
    uint64_t number;                /* of the original */
    uint32_t payload_bytes;
    uint32_t topic_bytes;
    uint8_t qos;
    bool retain;
    char text[]; /* the topic and a NUL, then the payload */
};

static inline struct sf_text deferred_message_payload(const struct deferred_message *message) {
    return (struct sf_text){message->text + message->topic_bytes + 1, message->payload_bytes};
}

/* The message that the broker is delivering. It is copied for the first subscriber that needs it. */
struct original {
    const struct mosquitto_evt_acl_check *check;
    uint64_t number; /* the same for all its subscribers, and higher for later messages */
    size_t bytes;    /* of a copy */
    struct throttle_budget *budget;
    struct deferred_message *copy; /* a reference; NULL: none yet */
};

/* Go on to another message, or to none. */
void original_set(struct original *original, const struct mosquitto_evt_acl_check *check, uint64_t number);
void original_clear(struct original *original);

/* A reference to the copy. NULL: out of memory, or beyond the budget. */
struct deferred_message *original_copy(struct original *original) __attribute__((warn_unused_result));

/* Take and give up a reference. The types are those that throttle/ calls. Giving up NULL is allowed. */
void *deferred_message_ref(void *deferred);
void deferred_message_unref(void *deferred);

#endif
