/* SPDX-License-Identifier: BSD-3-Clause
 *
 * packed_properties: the properties of a message in the plugin's own memory. The broker's property lists count against
 * memory_limit, and would leave less room for other clients' messages.
 */
#ifndef PLUGIN_PACKED_PROPERTIES_H
#define PLUGIN_PACKED_PROPERTIES_H

#include "plugin/broker/broker.h"

#include <stdbool.h>

struct packed_property;

/* Copy the properties that the broker passes on to subscribers. false: out of memory. */
bool packed_properties_new(const mosquitto_property *list, struct packed_property **packed_out)
    __attribute__((warn_unused_result));

/* Make a new list of them. false: out of memory; the list is NULL. */
bool packed_properties_unpack(const struct packed_property *packed, mosquitto_property **list_out)
    __attribute__((warn_unused_result));

/* NULL is allowed. */
void packed_properties_free(struct packed_property *packed);

#endif
