/* SPDX-License-Identifier: BSD-3-Clause
 *
 * other_formats: signs that a payload has its fields in a format that filters do not read, such as CBOR. */
#ifndef PLUGIN_OTHER_FORMATS_H
#define PLUGIN_OTHER_FORMATS_H

#include "filter/base/text.h"
#include "filter/subfilter.h"

struct mosquitto_evt_acl_check;

#define OTHER_FORMATS_PROPOSAL                                                                                         \
    "The payload is not a JSON object or list. If it is a single value, compare $payload. Otherwise set the "          \
    "publisher to JSON, or add Sparkplug and Protobuf topics to \"formats\" in the config_file"

/* Whether the filter's condition reads a path, but the payload is not JSON with fields, and its topic has no format. */
bool other_formats_hide_fields(const struct sf_filter *filter, struct sf_message *message,
                               const struct mosquitto_evt_acl_check *check);

/* Whether a payload begins like a text, or like a camera's image: JPEG, PNG or WebP. Both are usual beside JSON. */
bool other_formats_is_text_or_image(struct sf_text payload);

/* Whether a payload names the first path of the condition, as Influx line protocol names .temp in `air temp=26.5`. */
bool other_formats_name_field(const struct sf_filter *filter, struct sf_text payload);

#endif
