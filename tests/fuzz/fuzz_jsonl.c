/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: JSON Lines as `mosquitto_filter match --jsonl` reads them. The command's own code runs; what it
 * answers to each line is compared with the reference. (Its puts comes here: --wrap, see meson.build.)
 */
#define _GNU_SOURCE /* memmem */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "filter/parse/options.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/engine.h"

#define MAX_PROPERTIES 400
#define MAX_LINES      100

enum answer { ANSWER_NO_MATCH, ANSWER_MATCH, ANSWER_INVALID, ANSWER_ANY };

static const char *const words[] = {"nomatch", "match", "invalid"};

static struct {
    const uint8_t *data;
    size_t size;
    enum answer answers[MAX_LINES]; /* that are expected */
    size_t n_answers;
    size_t n_given;
    bool is_open; /* what is right is not known here */
} run;

int __wrap_puts(const char *text);

int __wrap_puts(const char *text) {
    if (run.n_given >= run.n_answers) {
        fuzz_fault("an answer to a bad line", run.data, run.size);
    }
    if (run.answers[run.n_given] != ANSWER_ANY &&
        strcmp(text, words[run.answers[run.n_given]]) != 0) {
        char what[128];
        snprintf(what, sizeof what, "line %zu: %.20s, the reference says %s", run.n_given + 1, text,
                 words[run.answers[run.n_given]]);
        fuzz_fault(what, run.data, run.size);
    }
    run.n_given++;
    return 0;
}

/* ---- what must be answered ------------------------------------------------------------------- */

static struct ref_text text_from(const json_t *json) {
    return (struct ref_text){json_string_value(json), json_string_length(json)};
}

static bool read_property(const json_t *pair, struct ref_property *property_out) {
    const json_t *name = json_array_get(pair, 0);
    const json_t *value = json_array_get(pair, 1);
    *property_out = (struct ref_property){text_from(name), text_from(value)};
    return json_array_size(pair) == 2 && json_is_string(name) && json_is_string(value);
}

static bool read_attribute(struct ref_message *message, const char *name, const json_t *value) {
    struct {
        const char *name;
        struct ref_text *text;
    } texts[] = {{"$topic", &message->topic},
                 {"$content_type", &message->content_type},
                 {"$response_topic", &message->response_topic},
                 {"$correlation_data", &message->correlation_data},
                 {"$payload", &message->payload}};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (strcmp(name, texts[i].name) == 0) {
            *texts[i].text = text_from(value);
            return json_is_string(value);
        }
    }
    json_int_t number = json_integer_value(value);
    if (strcmp(name, "$qos") == 0) {
        message->has_qos = true;
        message->qos = number >= 0 && number <= 2 ? (int)number : 0;
        return json_is_integer(value) && number >= 0 && number <= 2;
    }
    if (strcmp(name, "$payload_bytes") == 0) {
        message->has_payload_bytes = true;
        message->payload_bytes = (uint64_t)number;
        return json_is_integer(value) && number >= 0;
    }
    message->has_retain = true;
    message->retain = json_is_true(value);
    return strcmp(name, "$retain") == 0 && json_is_boolean(value);
}

static void read_payload(const json_t *line, struct ref_message *message) {
    const json_t *payload = json_object_get(line, "payload");
    if (payload != NULL) {
        run.is_open = run.is_open || !json_is_string(payload);
        message->payload = text_from(payload);
        message->has_payload_bytes = true;
        message->payload_bytes = message->payload.bytes;
    }
}

static bool read_message(const json_t *line, struct ref_property *properties,
                         struct ref_message *message_out) {
    const json_t *list = json_object_get(line, "props");
    json_t *attrs = json_object_get(line, "attrs");
    *message_out =
        (struct ref_message){.properties = properties, .n_properties = json_array_size(list)};
    bool fine = (list == NULL || json_is_array(list)) && (attrs == NULL || json_is_object(attrs));
    for (size_t i = 0; i < message_out->n_properties; i++) {
        /* properties beyond the limit are only checked: the message matches nothing anyway */
        fine = read_property(json_array_get(list, i),
                             &properties[i < MAX_PROPERTIES ? i : MAX_PROPERTIES - 1]) &&
               fine;
    }
    read_payload(line, message_out);
    const char *name;
    json_t *value;
    json_object_foreach(attrs, name, value) {
        fine = read_attribute(message_out, name, value) && fine;
    }
    return fine;
}

/* The command takes payloads that jansson does not read, or not with the same characters. */
static bool may_have_payload(const char *text, size_t bytes) {
    return memmem(text, bytes, "payload", strlen("payload")) != NULL ||
           memmem(text, bytes, "\\u", strlen("\\u")) != NULL;
}

/* The reference does not know options. */
static bool has_options(struct ref_text expr) {
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *filter = NULL;
    bool has_options =
        sf_compile_delivery(schema, NULL, expr.text, expr.bytes, &filter, NULL) == SF_OK &&
        sf_filter_delivery(filter) != NULL;
    sf_filter_unref(filter);
    sf_schema_free(schema);
    return has_options;
}

/* Nor does it know whole subscriptions. No topic is taken from a text that begins like a path, or with kv:. */
static bool may_be_subscription(struct ref_text expr) {
    return expr.text[strcspn(expr.text, "?=<>'\"")] == '?' && strchr(".[", expr.text[0]) == NULL &&
           strncmp(expr.text, "kv:", 3) != 0;
}

/* Returns whether the line gets an answer, and which. */
static bool expect(const char *text, size_t bytes, enum answer *answer_out) {
    static struct ref_property properties[MAX_PROPERTIES];
    struct ref_message message;
    json_t *line =
        json_loadb(text, bytes, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_ANY, NULL);
    run.is_open = run.is_open || (line == NULL && may_have_payload(text, bytes));
    const json_t *expression = json_object_get(line, "expr");
    bool fine = json_is_object(line) && json_is_string(expression) &&
                read_message(line, properties, &message);
    if (fine) {
        struct ref_text expr = text_from(expression);
        struct ref_filter *filter = NULL;
        run.is_open = run.is_open || has_options(expr);
        bool refused = ref_parse(NULL, expr.text, expr.bytes, &filter) != 0;
        *answer_out = may_be_subscription(expr)               ? ANSWER_ANY
                      : refused                               ? ANSWER_INVALID
                      : ref_eval(filter, &message) == SF_TRUE ? ANSWER_MATCH
                                                              : ANSWER_NO_MATCH;
        ref_free(filter);
    }
    json_decref(line);
    return fine;
}

static bool is_blank(const char *text, size_t bytes) {
    while (bytes > 0 && text[bytes - 1] != '\0' && strchr(" \t\r\n", text[bytes - 1]) != NULL) {
        bytes--;
    }
    return bytes == 0;
}

/* The line that begins at `start`, without a byte order mark: joined files have one in the middle. */
static struct ref_text line_at(const char *start, const char *end) {
    static const char mark[] = "\xEF\xBB\xBF";
    const char *feed = memchr(start, '\n', (size_t)(end - start));
    end = feed != NULL ? feed + 1 : end;
    start += end - start >= 3 && memcmp(start, mark, 3) == 0 ? 3 : 0;
    return (struct ref_text){start, (size_t)(end - start)};
}

/* Returns whether all lines are answered, but for blank ones. */
static bool expect_lines(const char *text, size_t bytes) {
    const char *end = text + bytes;
    while (text < end) {
        struct ref_text line = line_at(text, end);
        if (!is_blank(line.text, line.bytes)) {
            if (run.n_answers == MAX_LINES ||
                !expect(line.text, line.bytes, &run.answers[run.n_answers])) {
                return false;
            }
            run.n_answers++;
        }
        text = line.text + line.bytes;
    }
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    run.data = data;
    run.size = size;
    run.n_answers = 0;
    run.n_given = 0;
    run.is_open = false;
    bool all = expect_lines((const char *)data, size);
    if (size == 0 || run.n_answers == MAX_LINES || run.is_open) {
        return 0;
    }
    char *copy = malloc(size); /* fmemopen wants to be able to write */
    FILE *in = copy != NULL ? fmemopen(copy, size, "r") : NULL;
    if (in == NULL) {
        abort();
    }
    memcpy(copy, data, size);
    struct cli cli = {
        .options = SF_OPTIONS_INIT, .jsonl = true, .max_payload_bytes = SF_MAX_PAYLOAD_BYTES};
    enum cli_exit result = match_lines(&cli, in);
    fclose(in);
    free(copy);
    if (run.n_given != run.n_answers || result != (all ? CLI_OK : CLI_DATA)) {
        fuzz_fault("not all good lines are answered, or another exit code", data, size);
    }
    return 0;
}
