/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/attribute.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *name;
    enum sf_attribute_type type;
} attributes[SF_N_ATTRIBUTES] = {
    [SF_ATTRIBUTE_TOPIC] = {"$topic", SF_TYPE_TEXT},
    [SF_ATTRIBUTE_CONTENT_TYPE] = {"$content_type", SF_TYPE_TEXT},
    [SF_ATTRIBUTE_RESPONSE_TOPIC] = {"$response_topic", SF_TYPE_TEXT},
    [SF_ATTRIBUTE_CORRELATION_DATA] = {"$correlation_data", SF_TYPE_TEXT},
    [SF_ATTRIBUTE_QOS] = {"$qos", SF_TYPE_NUMBER},
    [SF_ATTRIBUTE_PAYLOAD_BYTES] = {"$payload_bytes", SF_TYPE_NUMBER},
    [SF_ATTRIBUTE_RETAIN] = {"$retain", SF_TYPE_FLAG},
    [SF_ATTRIBUTE_USERNAME] = {"$username", SF_TYPE_TEXT},
    [SF_ATTRIBUTE_CLIENTID] = {"$clientid", SF_TYPE_TEXT},
};

const char *sf_attribute_name(enum sf_attribute attribute) {
    return attributes[attribute].name;
}

enum sf_attribute_type sf_attribute_type(enum sf_attribute attribute) {
    return attributes[attribute].type;
}

struct sf_attribute_list sf_attribute_list(enum sf_attribute_type types, const char *prefix) {
    struct sf_attribute_list list = {""};
    for (unsigned i = 0; i < SF_N_MESSAGE_ATTRIBUTES; i++) {
        if ((attributes[i].type & types) != 0) {
            size_t used = strlen(list.text);
            (void)snprintf(list.text + used, sizeof list.text - used, "%s%s%s",
                           used == 0 ? "" : ", ", prefix, attributes[i].name + 1);
        }
    }
    return list;
}
