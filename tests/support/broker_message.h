/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Messages as the broker hands them to plugins, and its functions that read their properties. Each part of a message is in
 * memory of its own, which is really freed: the next message may be at the same addresses, and AddressSanitizer sees who
 * still reads the old one.
 *
 * With MESSAGE_COPIES defined the functions are missing that give out a property's own text, as in some builds of the
 * broker: it has to be copied. */
#ifndef TESTS_SUPPORT_BROKER_MESSAGE_H
#define TESTS_SUPPORT_BROKER_MESSAGE_H

#include <mosquitto.h>
#include <mosquitto/broker.h>
#include <mosquitto/broker_plugin.h>
#include <mosquitto/libcommon_memory.h>
#include <mosquitto/libcommon_properties.h>
#include <mosquitto/mqtt_protocol.h>

/* A new message with 8 bytes of payload. `pairs` are name, value, name, value …, up to NULL: User Properties, and
 * "$content_type", "$response_topic", "$correlation_data", "$format" (Payload Format Indicator, a digit) and
 * "$expiry", whose value cannot be read. What else a message has is for the caller to set. */
struct mosquitto_evt_acl_check message_new(const char *topic, const char *const *pairs);

/* Free it; `message` itself is as before, with addresses that nobody may read. */
void message_free(const struct mosquitto_evt_acl_check *message);

/* Where texts are copied: how many copies may still be made; negative: any number. */
extern int message_copies_left;

/* Blocks from the broker's allocator (mosquitto_malloc …) that are not freed. */
extern long broker_blocks;

#endif
