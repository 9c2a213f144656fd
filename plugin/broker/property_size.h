/* SPDX-License-Identifier: BSD-3-Clause
 *
 * property_size: how large the properties of a message are, in every build of the broker (docs/internals/broker.md, F23).
 */
#ifndef PLUGIN_PROPERTY_SIZE_H
#define PLUGIN_PROPERTY_SIZE_H

#include "plugin/broker/broker.h"

#include <stddef.h>

struct property_size {
    size_t n;
    size_t bytes; /* of their names and values, approximately */
};

struct property_size property_size(const mosquitto_property *list);

#endif
