/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a rule, two clients and a message. What remains of the rule for a client gives the same answer as the rule, and
 * clients with the same rest get the same answers.
 *
 * The input is texts with a NUL between them: the rule; the user name and client identifier of each client, "-" for no user
 * name; then names and values of the message: $payload, $topic, or a User Property. */
#include <stdlib.h>
#include <string.h>

#include "filter/subfilter.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/reference/reference.h"

enum { MAX_TEXTS = 64, N_CLIENTS = 2, FIRST_VALUE = 1 + 2 * N_CLIENTS };

struct input {
    const uint8_t *data;
    size_t size;
    char *copy;
    const char *texts[MAX_TEXTS];
    size_t n;
};

static void fail_unless(bool holds, const char *what, const struct input *input) {
    if (!holds) {
        fuzz_fault(what, input->data, input->size);
    }
}

static struct input split(const uint8_t *data, size_t size) {
    struct input input = {.data = data, .size = size, .copy = calloc(1, size + 1)};
    fail_unless(input.copy != NULL, "out of memory", &input);
    if (size > 0) {
        memcpy(input.copy, data, size);
    }
    for (size_t at = 0; at <= size && input.n < MAX_TEXTS; at += strlen(input.copy + at) + 1) {
        input.texts[input.n++] = input.copy + at;
    }
    return input;
}

/* The broker refuses names that are not UTF-8. The payload may have any bytes. */
static bool is_possible(const struct input *input) {
    for (size_t i = 1; i < input->n; i++) {
        bool is_payload = i > FIRST_VALUE && strcmp(input->texts[i - 1], "$payload") == 0;
        if (!is_payload && !ref_is_utf8(input->texts[i], strlen(input->texts[i]))) {
            return false;
        }
    }
    return input->n >= FIRST_VALUE;
}

/* ---- clients --------------------------------------------------------------------------------- */

struct client {
    const char *username;
    const char *clientid;
    char *rest; /* of the rule */
    enum sf_truth truth;
};

static void keep_text(void *user, const char *text, size_t bytes) {
    char **out = user;
    *out = calloc(1, bytes + 1);
    if (*out != NULL) {
        memcpy(*out, text, bytes);
    }
}

static void set_client(struct sf_message *message, const struct client *client) {
    sf_message_set_username(message, client->username,
                            client->username == NULL ? 0 : strlen(client->username));
    sf_message_set_clientid(message, client->clientid, strlen(client->clientid));
}

/* Returns the payload. */
static const char *set_message(struct sf_message *message, const struct input *input) {
    const char *payload = "";
    for (size_t i = FIRST_VALUE; i + 1 < input->n; i += 2) {
        const char *name = input->texts[i];
        const char *value = input->texts[i + 1];
        if (strcmp(name, "$payload") == 0) {
            payload = value;
            (void)sf_message_set_payload(message, value, strlen(value));
        } else if (strcmp(name, "$topic") == 0) {
            sf_message_set_topic(message, value, strlen(value));
        } else {
            (void)sf_message_add(message, name, strlen(name), value, strlen(value));
        }
    }
    return payload;
}

/* ---- the rule -------------------------------------------------------------------------------- */

static struct sf_filter *compile(struct sf_schema *schema, const char *text) {
    struct sf_filter *rule = NULL;
    const struct sf_options options = {.is_rule = true, .max_expression_bytes = UINT16_MAX};
    return sf_compile(schema, &options, text, strlen(text), &rule, NULL) == SF_OK ? rule : NULL;
}

/* The rest is for comparing: some of it, such as 'a' IS NULL, cannot be compiled. */
static void check_client(const struct input *input, const struct sf_filter *rule,
                         const struct sf_filter *rest, struct client *client,
                         struct sf_message *message) {
    set_client(message, client);
    client->truth = sf_eval(rule, message);
    bool is_allowed = client->truth == SF_TRUE;
    fail_unless(strcmp(client->rest, "sql:TRUE") != 0 || is_allowed, "TRUE is denied", input);
    fail_unless(strcmp(client->rest, "sql:FALSE") != 0 || !is_allowed, "FALSE is allowed", input);
    fail_unless(rest == NULL || (sf_eval(rest, message) == SF_TRUE) == is_allowed,
                "what remains gives another answer", input);
}

/* Whether a rest has a LOWER or UPPER that converts only A to Z, beside a string. No filter can express that. */
static bool has_ascii_function(const char *rest) {
    return strstr(rest, "lower(") != NULL || strstr(rest, "upper(") != NULL;
}

static void check_rule(const struct input *input, struct sf_schema *schema,
                       const struct sf_filter *rule) {
    struct client clients[N_CLIENTS];
    struct sf_filter *rests[N_CLIENTS];
    for (size_t i = 0; i < N_CLIENTS; i++) {
        const char *username = input->texts[1 + 2 * i];
        bool has_clientid = false;
        clients[i] = (struct client){.username = strcmp(username, "-") == 0 ? NULL : username,
                                     .clientid = input->texts[2 + 2 * i]};
        enum sf_status status = sf_rule_write_for(rule, clients[i].username, clients[i].clientid,
                                                  keep_text, &clients[i].rest, &has_clientid);
        fail_unless(status == SF_OK && clients[i].rest != NULL &&
                        strncmp(clients[i].rest, "sql:", 4) == 0,
                    "nothing remains", input);
        rests[i] =
            has_ascii_function(clients[i].rest) ? NULL : compile(schema, clients[i].rest + 4);
    }
    struct sf_message *message = sf_message_new(schema);
    fail_unless(message != NULL, "out of memory", input);
    const char *payload = set_message(message, input);
    for (size_t i = 0; i < N_CLIENTS; i++) {
        check_client(input, rule, rests[i], &clients[i], message);
    }
    fail_unless(strcmp(clients[0].rest, clients[1].rest) != 0 ||
                    (clients[0].truth == SF_TRUE) == (clients[1].truth == SF_TRUE),
                "the same rest, but other answers", input);
    const char *wrong = fuzz_check_notes(rule, input->texts[0], strlen(input->texts[0]), message,
                                         payload, strlen(payload));
    fail_unless(wrong == NULL, wrong, input);
    sf_message_free(message);
    for (size_t i = 0; i < N_CLIENTS; i++) {
        sf_filter_unref(rests[i]);
        free(clients[i].rest);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct input input = split(data, size);
    struct sf_schema *schema = sf_schema_new();
    fail_unless(schema != NULL, "out of memory", &input);
    struct sf_filter *rule = is_possible(&input) ? compile(schema, input.texts[0]) : NULL;
    if (rule != NULL) {
        check_rule(&input, schema, rule);
    }
    sf_filter_unref(rule);
    sf_schema_free(schema);
    free(input.copy);
    return 0;
}
