/* SPDX-License-Identifier: BSD-3-Clause
 *
 * match --jsonl: reads one JSON object per line, and writes one word per line.
 *
 *     {"expr": "location=roomA", "props": [["location", "roomA"]], "payload": "21", "attrs": {"$qos": 1}, …}
 *
 * "expr" can also be a whole subscription. Other members are ignored, with a note. Memory does not grow with the input:
 * filters are cached in a table of fixed size.
 */
#include "cli/cli.h"
#include "cli/log/log_record.h"
#include "common/dryrun/simulator.h"
#include "common/util/text_hash.h"
#include "filter/base/error.h"

#include <jansson.h>

#include <stdlib.h>
#include <string.h>

enum { N_SLOTS = 256, MAX_NOTES = 100 };

struct slot {
    char *text; /* NULL: the slot is free */
    struct subject subject;
    enum sf_status status;
};

struct matcher {
    const struct cli *cli;
    struct sf_schema *schema;
    struct sf_message *message;
    struct slot slots[N_SLOTS];
    struct log_record record; /* the line, for its payload */
    const struct line *line;
    uint64_t notes[MAX_NOTES]; /* hashes of those that were printed */
    size_t n_notes;
};

/* ---- filters ---- */

static void empty_slot(struct slot *slot) {
    free(slot->text);
    subject_free(&slot->subject);
    *slot = (struct slot){0};
}

/* Find or compile an expression or a subscription. NULL: it is invalid. The slot keeps the subject. */
static enum cli_exit find_subject(struct matcher *matcher, const char *text, size_t bytes,
                                  const struct subject **subject_out) {
    /* FNV-1a is good enough: a collision only means that an expression is compiled again. */
    struct slot *slot = &matcher->slots[text_hash_64(TEXT_HASH_64_START, text, bytes) % N_SLOTS];
    *subject_out = NULL;
    if (strlen(text) < bytes) {
        return CLI_OK; /* it has a NUL */
    }
    if (!slot->text || strcmp(slot->text, text) != 0) {
        struct sf_error error;
        empty_slot(slot);
        slot->text = strdup(text);
        slot->subject.schema = matcher->schema;
        slot->status = slot->text ? subject_read(&slot->subject, slot->text, matcher->cli, &error)
                                  : SF_E_NOMEM;
        slot->subject.schema = NULL; /* the matcher owns it */
    }
    if (slot->status == SF_OK) {
        *subject_out = &slot->subject;
    }
    return slot->status == SF_E_NOMEM ? out_of_memory() : CLI_OK;
}

/* ---- notes ---- */

/* Print a note with the number of the line, unless an earlier line has had it. */
static void print_once(void *user, const struct sf_note *note) {
    struct matcher *matcher = user;
    const struct sf_sentence sentence = sf_note_sentence(note);
    const uint64_t hash = text_hash_64(TEXT_HASH_64_START, sentence.text, strlen(sentence.text));
    for (size_t i = 0; i < matcher->n_notes; i++) {
        if (matcher->notes[i] == hash) {
            return;
        }
    }
    if (matcher->n_notes < MAX_NOTES) {
        matcher->notes[matcher->n_notes++] = hash;
        complain("note: line %zu: %s", matcher->line->number, sentence.text);
    }
}

static void note_members(struct matcher *matcher, json_t *object) {
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value) {
        if (strcmp(name, "expr") != 0 && strcmp(name, "props") != 0 &&
            strcmp(name, "payload") != 0 && strcmp(name, "attrs") != 0) {
            const struct sf_sentence note =
                sf_sentence("\"%s\" is ignored; the members are expr, props, payload and attrs",
                            sf_show(sf_text_of(name)).text);
            print_once(matcher, &(struct sf_note){note.text});
        }
    }
}

/* ---- one line ---- */

static enum cli_exit bind_properties(struct matcher *matcher, const json_t *list) {
    size_t i;
    json_t *pair;
    json_array_foreach(list, i, pair) {
        const json_t *name = json_array_get(pair, 0);
        const json_t *value = json_array_get(pair, 1);
        if (json_array_size(pair) != 2 || !json_is_string(name) || !json_is_string(value)) {
            return bad_line(matcher->line, "props[%zu] is not a pair of strings", i);
        }
        sf_message_add(matcher->message, json_string_value(name), json_string_length(name),
                       json_string_value(value), json_string_length(value));
    }
    return CLI_OK;
}

static enum cli_exit bind_attributes(struct matcher *matcher, json_t *object) {
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value) {
        const struct attribute *attribute = attribute_find(name);
        if (!attribute) {
            return bad_line(matcher->line, "attrs: there is no attribute '%s'", name);
        }
        if (!attribute_set_json(matcher->message, attribute, value)) {
            return bad_line(matcher->line, "attrs: %s must be %s", name,
                            attribute_values(attribute));
        }
    }
    return CLI_OK;
}

/* The payload is a text, or JSON as it is sent. */
static enum cli_exit bind_payload(struct matcher *matcher, const json_t *object) {
    const struct log_record_value *payload = &matcher->record.values[LOG_PAYLOAD];
    if (!payload->json.data && json_object_get(object, "payload")) {
        return bad_line(matcher->line, "the payload is nested too deeply");
    }
    if (payload->json.data) {
        sf_message_set_payload_bytes(matcher->message, payload->text.bytes);
        (void)sf_message_set_payload(matcher->message, payload->text.data, payload->text.bytes);
    }
    return CLI_OK;
}

/* The answer for the message that is bound. */
static const char *judge(struct matcher *matcher, const struct subject *subject,
                         const json_t *attrs) {
    struct sf_filter *filter = subject->filter;
    if (subject_may_be_subscription(subject)) {
        print_once(matcher, &(struct sf_note){READ_AS_EXPRESSION});
    }
    subject_note_topic(subject, json_string_value(json_object_get(attrs, "$topic")), print_once,
                       matcher);
    const bool arrives =
        !filter || (sf_eval(filter, matcher->message) == SF_TRUE &&
                    simulator_try_first(filter, matcher->message) != THROTTLE_DROP);
    return arrives ? "match" : "nomatch";
}

static enum cli_exit answer_object(struct matcher *matcher, json_t *object) {
    const json_t *expression = json_object_get(object, "expr");
    const json_t *properties = json_object_get(object, "props");
    json_t *attrs = json_object_get(object, "attrs");
    if (!json_is_object(object)) {
        return bad_line(matcher->line, "not an object");
    }
    note_members(matcher, object);
    if (!json_is_string(expression)) {
        return bad_line(matcher->line, "expr must be a string");
    }
    if (properties && !json_is_array(properties)) {
        return bad_line(matcher->line, "props must be a list of pairs");
    }
    if (attrs && !json_is_object(attrs)) {
        return bad_line(matcher->line, "attrs must be an object");
    }
    /* compile before binding: a message only keeps properties that filters read */
    const struct subject *subject = NULL;
    enum cli_exit result = find_subject(matcher, json_string_value(expression),
                                        json_string_length(expression), &subject);
    if (result == CLI_OK && sf_message_reset(matcher->message) != SF_OK) {
        result = out_of_memory();
    }
    if (result == CLI_OK) {
        result = bind_properties(matcher, properties);
    }
    if (result == CLI_OK) {
        result = bind_payload(matcher, object);
    }
    if (result == CLI_OK && attrs) {
        result = bind_attributes(matcher, attrs);
    }
    if (result == CLI_OK) {
        puts(subject ? judge(matcher, subject, attrs) : "invalid");
    }
    return result;
}

/* Read the payload, and put a 0 in its place: jansson cannot read all that can be sent. */
static enum cli_exit take_payload(struct log_record *record, const struct line *line) {
    enum cli_exit result = log_record_read(record, line);
    const struct sf_text payload = record->values[LOG_PAYLOAD].json;
    if (payload.data) {
        size_t offset = (size_t)(payload.data - line->text);
        memset(line->text + offset, ' ', payload.bytes);
        line->text[offset] = '0';
    }
    return result == CLI_DATA ? CLI_OK : result; /* jansson says what is wrong */
}

static enum cli_exit answer_line(void *user, const struct line *line) {
    struct matcher *matcher = user;
    enum cli_exit result = take_payload(&matcher->record, line);
    if (result != CLI_OK) {
        return result;
    }
    json_error_t error;
    json_t *value = json_loadb(line->text, line->bytes,
                               JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_ANY, &error);
    if (!value) {
        return json_error_code(&error) == json_error_out_of_memory
                   ? out_of_memory()
                   : bad_line(line, "column %d: not JSON: %s", error.column, error.text);
    }
    matcher->line = line;
    result = answer_object(matcher, value);
    json_decref(value);
    return result;
}

enum cli_exit match_lines(const struct cli *cli, FILE *in) {
    struct matcher matcher = {.cli = cli, .schema = sf_schema_new()};
    if (matcher.schema) {
        sf_schema_set_max_payload_bytes(matcher.schema, cli->max_payload_bytes);
    }
    matcher.message = matcher.schema ? sf_message_new(matcher.schema) : NULL;
    enum cli_exit result = matcher.message ? log_record_init(&matcher.record) : out_of_memory();
    if (result == CLI_OK) {
        result = read_rows(in, NULL, answer_line, &matcher);
    }
    log_record_deinit(&matcher.record);
    sf_message_free(matcher.message);
    for (size_t i = 0; i < N_SLOTS; i++) {
        empty_slot(&matcher.slots[i]);
    }
    sf_schema_free(matcher.schema);
    return result;
}
