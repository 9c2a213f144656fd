/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sparkplug_value: the value of a metric as JSON: scalars, arrays, bytes and datasets. */
#ifndef FORMATS_SPARKPLUG_VALUE_H
#define FORMATS_SPARKPLUG_VALUE_H

#include "common/formats/json_writer.h"
#include "common/formats/sparkplug.h"

/* Write any value but a template. In a command it must be in the field and range of its type: otherwise the device may
 * read another value than a rule did. */
void sparkplug_write_value(struct json_writer *out, const struct pb_field *value, enum sparkplug_type type,
                           bool is_command);

/* The most that sparkplug_write_value adds outside a command. 0: the value must be written, to measure or check it. */
uint64_t sparkplug_most_value_bytes(const struct pb_field *value, enum sparkplug_type type);

#endif
