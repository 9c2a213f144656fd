/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Knows what the manual says, and nothing of how the plugin works.
 */
#include "tests/random/extremes/extremes.h"

#include <stdlib.h>
#include <string.h>

enum verdict { MUST_NOT_ARRIVE, MAY_ARRIVE, MUST_ARRIVE };

/* ---- collecting ---- */

/* The first property is the User Property n. */
static unsigned read_number(struct rest properties) {
    size_t bytes = 0;
    char digits[8] = "";
    while (properties.left > 0 && take_byte(&properties) != PROP_USER) {
        take_text(&properties, &bytes); /* Content Type or Response Topic */
    }
    take_text(&properties, &bytes);
    const char *value = take_text(&properties, &bytes);
    REQUIRE(!properties.bad && bytes < sizeof digits, "step %u: a message without its number",
            run.step);
    memcpy(digits, value, bytes);
    return (unsigned)strtoul(digits, NULL, 10);
}

void collect(struct wire *wire, const struct wire_message *message,
             const struct wire_content *content) {
    struct connection *connection = (struct connection *)wire;
    const unsigned number = read_number(content->properties);
    if (number == 0) {
        return; /* the fence of a bridge */
    }
    REQUIRE(connection->n_copies < MAX_COPIES && number <= run.n_messages && message->id > 0 &&
                message->id <= run.n_subscriptions,
            "step %u: message %u for subscription %u", run.step, number, message->id);
    struct received_copy *copy = &connection->copies[connection->n_copies++];
    *copy = (struct received_copy){number, message->id, message->qos, message->retain};
    put(&copy->topic, content->topic.at, content->topic.left);
    put(&copy->properties, content->properties.at, content->properties.left);
    put(&copy->payload, content->payload.at, content->payload.left);
}

static void remove_copy(struct connection *connection, struct received_copy *copy) {
    fields_free(&copy->topic);
    fields_free(&copy->properties);
    fields_free(&copy->payload);
    *copy = connection->copies[--connection->n_copies];
}

void forget_copies(struct connection *connection) {
    while (connection->n_copies > 0) {
        remove_copy(connection, connection->copies);
    }
}

/* ---- what must arrive ---- */

static bool has_becomes(const struct filter *filter) {
    return filter != NULL && filter->is_alarm && !filter->is_watchdog;
}

static bool rules_allow(const struct twin_client *client, const struct sent_message *message) {
    const bool is_for_user =
        client->username != NULL && strcmp(client->username, message->for_user) == 0;
    return !run.configuration.has_rules ||
           (!message->is_denied && (message->is_match || is_for_user));
}

static enum verdict verdict_on(const struct twin_client *client, const struct received_copy *copy) {
    const struct sent_message *message = &run.messages[copy->message];
    const struct filter *filter = run.subscriptions[copy->subscription].filter;
    const size_t topic_bytes = strlen(run.subscriptions[copy->subscription].prefix) + copy->topic.n;
    if (!rules_allow(client, message) || topic_bytes > LONGEST) {
        return MUST_NOT_ARRIVE;
    }
    const bool is_unfiltered_replay =
        copy->retain && !run.configuration.filters_retained && !client->gets_value;
    if (filter == NULL || (is_unfiltered_replay && !filter->has_options)) {
        return MUST_ARRIVE;
    }
    const bool has_no_field = message->payload == TOO_LONG || message->payload == WITHOUT_FIELDS;
    if (!message->is_match || message->n_properties > MAX_PROPERTIES ||
        (filter->reads_payload && has_no_field)) {
        return MUST_NOT_ARRIVE;
    }
    const bool is_deletion = message->publish.retain && message->publish.payload_bytes == 0;
    const bool is_open =
        (is_deletion && filter->has_options) ||
        ((filter->reads_payload || client->gets_value) && message->payload == MAYBE_READABLE) ||
        (client->gets_value && message->payload == WITHOUT_FIELDS && !has_becomes(filter)) ||
        /* A watchdog adds a User Property, which can exceed the limit. */
        (filter->is_watchdog && message->n_properties == MAX_PROPERTIES);
    return is_open ? MAY_ARRIVE : MUST_ARRIVE;
}

/* The clients are offline during a restart (docs/reference/guarantees.md). */
static bool may_come_twice(const struct received_copy *copy) {
    const struct filter *filter = run.subscriptions[copy->subscription].filter;
    return filter != NULL && filter->is_alarm && run.restart_step == run.step;
}

/* ---- comparing ---- */

static bool is_equal(const struct fields *a, const struct fields *b) {
    return a->n == b->n && (a->n == 0 || memcmp(a->bytes, b->bytes, a->n) == 0);
}

static bool has_right_topic(const struct received_copy *plain, const struct received_copy *copy) {
    const char *prefix = run.subscriptions[copy->subscription].prefix;
    struct fields expected = {0};
    put(&expected, prefix, strlen(prefix));
    put(&expected, plain->topic.bytes, plain->topic.n);
    const bool is_right = is_equal(&expected, &copy->topic);
    fields_free(&expected);
    return is_right;
}

static bool has_right_payload(const struct twin_client *client, const struct received_copy *plain,
                              const struct received_copy *copy) {
    const bool is_whole = is_equal(&plain->payload, &copy->payload);
    const bool is_value = copy->payload.n == 1 && copy->payload.bytes[0] == '1';
    const struct sent_message *message = &run.messages[copy->message];
    const struct filter *filter = run.subscriptions[copy->subscription].filter;
    /* A watchdog adds a User Property. */
    const bool is_beyond_limit =
        filter != NULL && filter->is_watchdog && message->n_properties == MAX_PROPERTIES;
    const bool is_null = has_becomes(filter) && copy->payload.n == strlen("null") &&
                         memcmp(copy->payload.bytes, "null", copy->payload.n) == 0;
    if (client->gets_value && (message->payload == MAYBE_READABLE || is_beyond_limit)) {
        return is_value || is_whole || is_null;
    }
    if (client->gets_value && has_becomes(filter) && plain->payload.n > 0 &&
        message->payload != READABLE) {
        /* Only Sparkplug has no fields if it is too long. JSON is then unreadable. */
        return is_null || (message->payload == TOO_LONG && is_whole);
    }
    return client->gets_value && message->payload == READABLE ? is_value : is_whole;
}

/* NULL: none. */
static const char *find_difference(const struct twin_client *client,
                                   const struct received_copy *plain,
                                   const struct received_copy *copy) {
    const struct filter *filter = run.subscriptions[copy->subscription].filter;
    const bool adds_properties =
        run.configuration.names_publisher || (filter != NULL && filter->is_watchdog);
    if (!has_right_topic(plain, copy)) {
        return "has another topic";
    }
    if (!adds_properties && !is_equal(&plain->properties, &copy->properties)) {
        return "has other properties";
    }
    /* A deferred alarm has the subscription's QoS. Any alarm may have to wait for its client. */
    const bool fits_deferred = filter != NULL && filter->is_alarm &&
                               copy->qos == run.subscriptions[copy->subscription].qos;
    const bool fits_live =
        (filter == NULL || !filter->is_deferred_alarm) && copy->qos == plain->qos;
    if (!fits_deferred && !fits_live) {
        return "has another QoS";
    }
    return has_right_payload(client, plain, copy) ? NULL : "has another payload";
}

static struct received_copy *find_copy(struct connection *connection,
                                       const struct received_copy *like) {
    for (size_t i = 0; i < connection->n_copies; i++) {
        struct received_copy *copy = &connection->copies[i];
        if (copy->message == like->message && copy->subscription == like->subscription) {
            return copy;
        }
    }
    return NULL;
}

static void fail(const struct twin_client *client, const struct received_copy *copy,
                 const char *what) {
    if (test_has_failed()) {
        return;
    }
    const struct publish *message = &run.messages[copy->message].publish;
    const struct subscription *subscription = &run.subscriptions[copy->subscription];
    test_note("message %u: topic %.20s (%zu bytes), payload of %zu bytes, QoS %d, retain %d",
              copy->message, message->topic, strlen(message->topic), message->payload_bytes,
              message->qos, message->retain);
    test_note("subscription %u: %.20s (%zu bytes), prefix of %zu bytes, filter %.70s",
              copy->subscription, subscription->plain, strlen(subscription->plain),
              strlen(subscription->prefix),
              subscription->filter == NULL ? "none" : subscription->filter->text);
    CHECK(false, "step %u (%s): the copy for client %s %s", run.step, run.step_name,
          text_of("%.1s (%zu bytes)", client->id, strlen(client->id)), what);
}

static size_t judge_client(struct twin_client *client) {
    struct connection *filtering = &client->on[FILTERING];
    size_t n_needed = 0;
    for (size_t i = 0; i < client->on[PLAIN].n_copies; i++) {
        const struct received_copy *plain = &client->on[PLAIN].copies[i];
        const enum verdict verdict = verdict_on(client, plain);
        struct received_copy *copy =
            verdict == MUST_NOT_ARRIVE ? NULL : find_copy(filtering, plain);
        const char *difference = copy == NULL ? NULL : find_difference(client, plain, copy);
        if (difference != NULL || (copy == NULL && verdict == MUST_ARRIVE)) {
            fail(client, plain, copy == NULL ? "is lost" : difference);
        }
        if (copy != NULL) {
            remove_copy(filtering, copy);
        }
        if (copy != NULL && may_come_twice(plain) && (copy = find_copy(filtering, plain)) != NULL) {
            remove_copy(filtering, copy);
        }
        n_needed += verdict == MUST_ARRIVE;
        run.n_prefixed +=
            verdict == MUST_ARRIVE && run.subscriptions[plain->subscription].prefix[0] != '\0';
    }
    if (filtering->n_copies > 0) {
        fail(client, filtering->copies, "must not arrive");
    }
    forget_copies(&client->on[PLAIN]);
    forget_copies(filtering);
    return n_needed;
}

size_t judge(void) {
    size_t n_needed = 0;
    for (int i = 0; i < CLIENTS; i++) {
        n_needed += judge_client(&run.clients[i]);
    }
    return n_needed;
}
