/* SPDX-License-Identifier: BSD-3-Clause
 *
 * deferred_message: a copy of a message that waits (scheduler.h), or is on its way to the subscriber (deferred_send.h).
 */
#ifndef PLUGIN_DEFERRED_MESSAGE_H
#define PLUGIN_DEFERRED_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

struct schedule;

struct deferred_message {
    struct deferred_message *prev; /* utlist: in scheduler.sent */
    struct deferred_message *next;
    struct schedule *schedule; /* while it is in that list */
    uint64_t key;              /* throttle_last_key */
    uint64_t number;           /* deferred_send.h */
    void *properties;          /* mosquitto_property */
    uint32_t payload_bytes;
    uint32_t topic_bytes;
    uint8_t qos;
    char text[]; /* the topic and a NUL, then the payload */
};

/* Copy the message of a struct mosquitto_evt_acl_check. NULL: out of memory. */
void *deferred_message_copy(const void *check);

/* Free a deferred message. */
void deferred_message_free(void *deferred);

#endif
