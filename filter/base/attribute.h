/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The system attributes, such as $topic. Parsers, help texts and error texts all get their names from here. */
#ifndef SUBFILTER_ATTRIBUTE_H
#define SUBFILTER_ATTRIBUTE_H

#include <stdbool.h>

enum sf_attribute {
    SF_ATTRIBUTE_TOPIC,
    SF_ATTRIBUTE_CONTENT_TYPE,
    SF_ATTRIBUTE_RESPONSE_TOPIC,
    SF_ATTRIBUTE_CORRELATION_DATA,
    SF_ATTRIBUTE_QOS,
    SF_ATTRIBUTE_PAYLOAD_BYTES,
    SF_ATTRIBUTE_RETAIN,
    /* of the client that reads or writes the message: for rules only */
    SF_ATTRIBUTE_USERNAME,
    SF_ATTRIBUTE_CLIENTID,
    SF_N_ATTRIBUTES,
};

enum { SF_N_MESSAGE_ATTRIBUTES = SF_ATTRIBUTE_USERNAME };

static inline bool sf_attribute_is_of_client(enum sf_attribute attribute) {
    return attribute >= SF_ATTRIBUTE_USERNAME;
}

/* The type of an attribute's value, as a bit. */
enum sf_attribute_type {
    SF_TYPE_TEXT = 1,
    SF_TYPE_NUMBER = 2,
    SF_TYPE_FLAG = 4,
    SF_TYPE_ANY = SF_TYPE_TEXT | SF_TYPE_NUMBER | SF_TYPE_FLAG,
};

/* The name includes the $. */
const char *sf_attribute_name(enum sf_attribute attribute);

enum sf_attribute_type sf_attribute_type(enum sf_attribute attribute);

struct sf_attribute_list {
    char text[128];
};

/* The names of a message's attributes of these types, with commas between them. Each has `prefix` in place of its $. */
struct sf_attribute_list sf_attribute_list(enum sf_attribute_type types, const char *prefix);

#endif
