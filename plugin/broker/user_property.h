/* SPDX-License-Identifier: BSD-3-Clause
 *
 * user_property: User Properties that only this broker gives to messages. The plugin adds them in MESSAGE_IN. Clients that send
 * one themselves are refused in ACL_CHECK(WRITE), and the broker's own bridges in MESSAGE_IN.
 */
#ifndef PLUGIN_USER_PROPERTY_H
#define PLUGIN_USER_PROPERTY_H

#include "filter/subfilter.h"
#include "plugin/broker/broker.h"

#include <stddef.h>

struct user_property {
    const char *name;
    const char *value; /* NULL: the message does not get this one */
};

/* The first User Property of `list` that has one of the names, or NULL. A property that cannot be read for lack of
 * memory counts as a match, so that a forged one never gets through. */
const mosquitto_property *user_property_find(const mosquitto_property *list, const char *const *names, size_t n);

/* Write the name of each User Property of `list`, a mosquitto_property. Without memory, names are left out. */
void user_property_write_names(const void *list, sf_write_fn *write, void *user);

/* For MESSAGE_IN: add `n` User Properties to the message. MOSQ_ERR_SUCCESS, or MOSQ_ERR_NOMEM, which the callback must return:
 * the broker drops the message then. */
int user_property_add(struct mosquitto_evt_message *message, const struct user_property *added, size_t n)
    __attribute__((warn_unused_result));

#endif
