/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Tells from the bytes of a payload, without parsing it, what kind of data it may be. */
#ifndef SUBFILTER_PAYLOAD_SHAPE_H
#define SUBFILTER_PAYLOAD_SHAPE_H

#include "filter/base/text.h"
#include "filter/host.h"

/* The fields that a payload may have if it cannot be read (enum sf_part): an object has no elements, an array no names,
 * a text neither. */
uint8_t sf_payload_parts(struct sf_text payload);

/* Whether these first bytes of a payload rule out an object, an array, a string, a word such as true, and a number. */
bool sf_payload_begins_unlike_json(struct sf_text head);

/* Whether a payload is long, and certainly not JSON. Paths then need no copy of it. */
static inline bool sf_payload_is_opaque(struct sf_text payload) {
    enum { CHEAP_BYTES = 4096 }; /* copying this many costs less than a test for each field */
    return payload.bytes > CHEAP_BYTES &&
           sf_payload_begins_unlike_json((struct sf_text){payload.data, SF_OPAQUE_HEAD_BYTES});
}

bool sf_payload_looks_like_utf16(struct sf_text payload);

/* For a payload that begins with a bracket, but is not JSON: whether it is malformed JSON, and not a log line or binary
 * data. */
bool sf_payload_is_meant_as_json(struct sf_text payload);

enum { SF_PHRASE_BYTES = 32 };

/* For a payload of at most SF_PHRASE_BYTES, after sf_json_strip: whether it is empty or one line of words, such as a
 * will, a time or a reading with its unit. It is not if it has binary data, or names as in JSON, XML or name=value. */
bool sf_payload_is_phrase(struct sf_text text);

#endif
