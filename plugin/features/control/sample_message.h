/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sample_message: a message as commands describe it, and the notes in their answers.
 *
 *     {"topic": "a/b", "payload": "…", "properties": {"name": "value"}, "attributes": {"$qos": 1}}
 *
 * Each part can be missing. "properties" is a list of [name, value] pairs if a name occurs more than once.
 * A binary payload is given as "payloadHex". If the topic has a format, binding adds "decoded" (JSON, as a string) or
 * "undecodable" (the reason), unless the client has given one of them from an earlier answer.
 */
#ifndef PLUGIN_SAMPLE_MESSAGE_H
#define PLUGIN_SAMPLE_MESSAGE_H

#include "filter/base/note.h"
#include "filter/base/text.h"
#include "filter/subfilter.h"

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#define SAMPLE_MESSAGE_KEYS "time topic payload payloadHex decoded undecodable properties attributes"

/* Whether a value is seconds since 1970, before the year 10000. */
static inline bool sample_message_is_time(const json_t *time) {
    return json_is_number(time) && json_number_value(time) >= 0 && json_number_value(time) < 253402300800.0;
}

/* Bind the message that `described` (borrowed) describes. If it has no "payload", `is_whole` gives it an empty one, as
 * a real message has; otherwise the payload is missing. false: *error (a static text) says what is wrong, or stays NULL
 * if memory ran out. `message` NULL: as if memory had run out. */
bool sample_message_bind(struct sf_message *message, json_t *described, bool is_whole, const char **error)
    __attribute__((warn_unused_result));

/* {"match", "result", "reason"}: the result of `filter` for `message`, and why. New; NULL: out of memory. */
json_t *sample_message_judge(const struct sf_filter *filter, struct sf_message *message);

/* Give `answer` this "payload", or "payloadHex" if it is not UTF-8. false: out of memory. */
bool sample_message_set_payload(json_t *answer, struct sf_text payload) __attribute__((warn_unused_result));

/* Add the "payload" that the option get: delivers of the message to `answer`, if the filter has one. `has_events`: the
 * message starts or ends an alarm of `resolve`, and so arrives even without the fields. false: out of memory. */
bool sample_message_add_payload(const struct sf_filter *filter, struct sf_message *message, bool has_events,
                                json_t *answer) __attribute__((warn_unused_result));

/* Copy "decoded" or "undecodable" of a bound message to `answer`, which can be NULL. If memory runs out, it is missing. */
void sample_message_add_decoded(const json_t *described, json_t *answer);

/* The "topic" or "payload" of a described message, which can also be an attribute. Borrowed. NULL: it is missing. */
const json_t *sample_message_text(json_t *described, const char *name);

/* An sf_note_fn that adds a note to the "notes" of a JSON object, at most ten, each once. If memory runs out, it is missing. */
void control_note(void *data, const struct sf_note *note);

/* If a note is about a field that the payload lacks, let "missing" map its sentence to that field. */
void control_note_missing(json_t *data, const struct sf_note *note);

/* The same for each key of `object` that is not one of the words in `known`. */
void control_note_ignored(json_t *data, json_t *object, const char *known);

/* Write the name of each User Property of a command, for struct property_names. */
void sample_message_write_names(const void *command, sf_write_fn *write, void *user);

#endif
