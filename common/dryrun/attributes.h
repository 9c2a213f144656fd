/* SPDX-License-Identifier: BSD-3-Clause
 *
 * attributes: the system attributes of a message ($topic, $qos, …) and its payload, as people write them: on the command line,
 * in JSON lines, and for the control API.
 */
#ifndef DRYRUN_ATTRIBUTES_H
#define DRYRUN_ATTRIBUTES_H

#include "filter/base/attribute.h"
#include "filter/subfilter.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

/* Exactly one setter is not NULL. It also says what kind of value the attribute takes. */
struct attribute {
    void (*set_text)(struct sf_message *message, const char *text, size_t bytes);
    void (*set_number)(struct sf_message *message, uint64_t number);
    void (*set_flag)(struct sf_message *message, bool flag);
    uint64_t max; /* the largest number */
};

/* The index is an enum sf_attribute, or ATTRIBUTE_PAYLOAD. */
enum { ATTRIBUTE_PAYLOAD = SF_N_MESSAGE_ATTRIBUTES, N_ATTRIBUTES };
extern const struct attribute attributes[N_ATTRIBUTES];

/* The name includes the $. */
const char *attribute_name(const struct attribute *attribute);

/* The attribute with this name, which includes the $. NULL: there is none. */
const struct attribute *attribute_find(const char *name);

/* Set an attribute from a text or a JSON value, which the message keeps. false: the attribute does not take this value. */
bool attribute_set(struct sf_message *message, const struct attribute *attribute, const char *text);
bool attribute_set_json(struct sf_message *message, const struct attribute *attribute, const json_t *value);

/* The values that an attribute takes, for error messages. */
const char *attribute_values(const struct attribute *attribute);

#endif
