/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a subscription string, and a message to evaluate its expression against.
 *
 *     sensor/+/temperature?room=a&v>25 NUL room NUL a NUL v NUL 26
 *
 * The string ends at the first NUL; after it come names and values of properties. Those whose name is a system
 * attribute ($topic, $qos, ...) set that as well.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/fuzz/fuzz.h"
#include "tests/support/engine.h"

#define MAX_PROPERTIES 300

struct input {
    const uint8_t *data;
    size_t size;
    struct ref_text subscription;
    struct ref_property properties[MAX_PROPERTIES];
    struct ref_message message;
};

/* Read the text up to the next NUL. *at moves after it. .text is NULL: nothing is left. */
static struct ref_text take(const struct input *input, size_t *at) {
    if (*at > input->size) {
        return (struct ref_text){NULL, 0};
    }
    /* an empty text is not missing, so never NULL */
    const char *start = *at < input->size ? (const char *)input->data + *at : "";
    const char *end = *at < input->size ? memchr(start, '\0', input->size - *at) : NULL;
    size_t bytes = end != NULL ? (size_t)(end - start) : input->size - *at;
    *at += bytes + 1;
    return (struct ref_text){start, bytes};
}

static bool is(struct ref_text text, const char *word) {
    return text.bytes == strlen(word) && memcmp(text.text, word, text.bytes) == 0;
}

static void set_attribute(struct ref_message *message, struct ref_text name,
                          struct ref_text value) {
    struct ref_number number = ref_number_parse(value.text, value.bytes);
    int64_t integer = number.known && number.is_integer && number.integer >= 0 ? number.integer : 0;
    if (is(name, "$topic")) {
        message->topic = value;
    } else if (is(name, "$content_type")) {
        message->content_type = value;
    } else if (is(name, "$response_topic")) {
        message->response_topic = value;
    } else if (is(name, "$correlation_data")) {
        message->correlation_data = value;
    } else if (is(name, "$payload")) {
        message->payload = value;
    } else if (is(name, "$qos")) {
        message->has_qos = true;
        message->qos = (int)(integer % 3);
    } else if (is(name, "$retain")) {
        message->has_retain = true;
        message->retain = is(value, "true");
    } else if (is(name, "$payload_bytes")) {
        message->has_payload_bytes = true;
        message->payload_bytes = (uint64_t)integer;
    }
}

static void read_input(struct input *input) {
    size_t at = 0;
    size_t n = 0;
    input->subscription = take(input, &at);
    input->message = (struct ref_message){.properties = input->properties};
    while (n < MAX_PROPERTIES) {
        struct ref_text name = take(input, &at);
        struct ref_text value = take(input, &at);
        /* a broker only has UTF-8, and the result of LIKE for other texts is not defined */
        if (value.text == NULL || !ref_is_utf8(value.text, value.bytes)) {
            break;
        }
        input->properties[n++] = (struct ref_property){name, value};
        set_attribute(&input->message, name, value);
    }
    input->message.n_properties = n;
}

/* ---- topic filters --------------------------------------------------------------------------- */

static void check_topic(const struct input *input, struct ref_text topic) {
    char *copy = malloc(topic.bytes > 0 ? topic.bytes : 1);
    if (copy == NULL) {
        abort();
    }
    memcpy(copy, topic.text, topic.bytes);
    struct sf_error error;
    size_t bytes = SIZE_MAX;
    enum sf_status status = sf_topic_decode(copy, topic.bytes, &bytes, &error);
    const char *wrong = NULL;
    if (status != SF_OK) {
        wrong = memcmp(copy, topic.text, topic.bytes) != 0
                    ? "a refused topic filter was changed"
                    : engine_check_error(status, &error, topic.bytes);
    } else if (bytes > topic.bytes || bytes == 0 || !ref_is_utf8(copy, bytes)) {
        wrong = "an accepted topic filter is longer, empty or not UTF-8";
    }
    free(copy);
    if (wrong != NULL) {
        fuzz_fault(wrong, input->data, input->size);
    }
}

/* ---- expressions ----------------------------------------------------------------------------- */

static void check_expression(const struct input *input, struct ref_text expression,
                             enum sf_dialect dialect) {
    struct sf_options options[3] = {SF_OPTIONS_INIT, SF_OPTIONS_INIT, SF_OPTIONS_INIT};
    options[1].strict_integers = true;
    options[1].tag_key = "a";
    options[2].dialects = SF_DIALECT_ALL - (unsigned)dialect;
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        struct engine_result result;
        const char *wrong =
            engine_run(&options[i], expression.text, expression.bytes, &input->message, &result);
        if (wrong == NULL && i == 2 && result.status != SF_E_DIALECT &&
            result.status != SF_E_LIMIT) {
            wrong = "a dialect that is off was not refused";
        }
        if (wrong != NULL) {
            fuzz_fault(wrong, input->data, input->size);
        }
    }
}

static void check_notes(const struct input *input, struct ref_text expression) {
    const struct ref_text payload = input->message.payload;
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *filter = NULL;
    char *text = engine_exact_copy(expression.text, expression.bytes);
    if (schema != NULL &&
        sf_compile_delivery(schema, NULL, text, expression.bytes, &filter, NULL) == SF_OK) {
        struct sf_message *message = sf_message_new(schema);
        if (message == NULL || !engine_bind(message, &input->message)) {
            abort();
        }
        const char *wrong =
            fuzz_check_notes(filter, text, expression.bytes, message, payload.text, payload.bytes);
        if (wrong != NULL) {
            fuzz_fault(wrong, input->data, input->size);
        }
        sf_message_free(message);
    }
    free(text);
    sf_filter_unref(filter);
    sf_schema_free(schema);
}

/* ---- the expression in the share name -------------------------------------------------------- */

/* The subscription string with its expression at the end. Free it with free(). */
static char *reorder(const struct input *input, size_t *bytes_out) {
    struct ref_text sent = input->subscription;
    char *text = malloc(sent.bytes > 0 ? sent.bytes : 1);
    if (text == NULL) {
        abort();
    }
    memcpy(text, sent.text, sent.bytes);
    struct sf_error error;
    size_t bytes = SIZE_MAX;
    size_t again = SIZE_MAX;
    enum sf_status status = sf_subscription_reorder(text, sent.bytes, &bytes, &error);
    const char *wrong = NULL;
    if (status != SF_OK) {
        wrong = memcmp(text, sent.text, sent.bytes) != 0
                    ? "a refused subscription string was changed"
                    : engine_check_error(status, &error, sent.bytes);
        bytes = sent.bytes;
    } else if (bytes > sent.bytes) {
        wrong = "a subscription string got longer";
    } else if (sf_subscription_reorder(text, bytes, &again, NULL) != SF_OK || again != bytes) {
        wrong = "a rewritten subscription string was rewritten again";
    }
    if (wrong != NULL) {
        fuzz_fault(wrong, input->data, input->size);
    }
    *bytes_out = bytes;
    return text;
}

/* sf_subscription_read on buffers of the exact size. Its parts and errors must stay inside them. */
static void check_reading(const struct input *input) {
    const struct ref_text sent = input->subscription;
    char *buffer = malloc(sent.bytes + 1);
    if (buffer == NULL) {
        abort();
    }
    struct sf_subscription split;
    struct sf_error error;
    size_t offset = 0;
    const size_t prefix_bytes = sf_subscription_prefix(sent.text, sent.bytes, &offset);
    enum sf_status status = sf_subscription_read(sent.text, sent.bytes, buffer, &split, &error);
    const char *wrong = NULL;
    if (status != SF_OK) {
        wrong = engine_check_error(status, &error, sent.bytes);
    } else if (buffer[split.topic_bytes] != '\0' ||
               buffer[split.expression_offset + split.expression_bytes] != '\0') {
        wrong = "a part of a subscription string has no NUL";
    } else if (prefix_bytes > 0 && split.topic_bytes != sent.bytes - prefix_bytes) {
        wrong = "the topic filter after a prefix is not literal";
    }
    if (wrong != NULL) {
        fuzz_fault(wrong, input->data, input->size);
    }
    free(buffer);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct input input;
    input.data = data;
    input.size = size;
    read_input(&input);
    check_reading(&input);
    size_t bytes = 0;
    char *text = reorder(&input, &bytes);
    struct sf_subscription split;
    sf_subscription_split(text, bytes, &split);
    if (split.topic_bytes > bytes || split.expression_offset > bytes ||
        split.body_offset < split.expression_offset || split.body_offset > bytes ||
        split.expression_offset + split.expression_bytes != bytes ||
        split.share_offset + split.share_bytes > split.topic_bytes) {
        fuzz_fault("a part is outside of the subscription string", data, size);
    }
    check_topic(&input, (struct ref_text){text, split.topic_bytes});
    const struct ref_text expression = {text + split.expression_offset, split.expression_bytes};
    check_expression(&input, expression, split.dialect);
    check_notes(&input, expression);
    free(text);
    return 0;
}
