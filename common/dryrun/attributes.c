/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/dryrun/attributes.h"

#include "common/util/parse_number.h"

#include <string.h>

enum { MAX_QOS = 2 };

static void set_qos(struct sf_message *message, uint64_t number) {
    sf_message_set_qos(message, (int)number);
}

static void set_payload(struct sf_message *message, const char *text, size_t bytes) {
    (void)sf_message_set_payload(message, text, bytes);
}

const struct attribute attributes[N_ATTRIBUTES] = {
    [SF_ATTRIBUTE_TOPIC] = {.set_text = sf_message_set_topic},
    [SF_ATTRIBUTE_CONTENT_TYPE] = {.set_text = sf_message_set_content_type},
    [SF_ATTRIBUTE_RESPONSE_TOPIC] = {.set_text = sf_message_set_response_topic},
    [SF_ATTRIBUTE_CORRELATION_DATA] = {.set_text = sf_message_set_correlation_data},
    [SF_ATTRIBUTE_QOS] = {.set_number = set_qos, .max = MAX_QOS},
    [SF_ATTRIBUTE_PAYLOAD_BYTES] = {.set_number = sf_message_set_payload_bytes, .max = INT64_MAX},
    [SF_ATTRIBUTE_RETAIN] = {.set_flag = sf_message_set_retain},
    [ATTRIBUTE_PAYLOAD] = {.set_text = set_payload},
};

const char *attribute_name(const struct attribute *attribute) {
    const ptrdiff_t index = attribute - attributes;
    return index == ATTRIBUTE_PAYLOAD ? "$payload" : sf_attribute_name((enum sf_attribute)index);
}

const struct attribute *attribute_find(const char *name) {
    for (size_t i = 0; i < N_ATTRIBUTES; i++) {
        if (strcmp(attribute_name(&attributes[i]), name) == 0) {
            return &attributes[i];
        }
    }
    return NULL;
}

bool attribute_set(struct sf_message *message, const struct attribute *attribute, const char *text) {
    if (attribute->set_text) {
        attribute->set_text(message, text, strlen(text));
        return true;
    }
    if (attribute->set_flag) {
        bool flag = strcmp(text, "true") == 0;
        attribute->set_flag(message, flag);
        return flag || strcmp(text, "false") == 0;
    }
    uint64_t number;
    if (!parse_number(text, attribute->max, &number)) {
        return false;
    }
    attribute->set_number(message, number);
    return true;
}

bool attribute_set_json(struct sf_message *message, const struct attribute *attribute, const json_t *value) {
    if (attribute->set_text && json_is_string(value)) {
        attribute->set_text(message, json_string_value(value), json_string_length(value));
        return true;
    }
    if (attribute->set_flag && json_is_boolean(value)) {
        attribute->set_flag(message, json_is_true(value));
        return true;
    }
    json_int_t number = json_integer_value(value);
    if (attribute->set_number && json_is_integer(value) && number >= 0 && (uint64_t)number <= attribute->max) {
        attribute->set_number(message, (uint64_t)number);
        return true;
    }
    return false;
}

const char *attribute_values(const struct attribute *attribute) {
    if (attribute->set_text) {
        return "a text";
    }
    if (attribute->set_flag) {
        return "true or false";
    }
    return attribute->max == MAX_QOS ? "0, 1 or 2" : "a number of bytes";
}
