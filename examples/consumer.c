/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A consumer that subscribes with a filter, and uses the library to check each message that arrives with the same
 * filter.
 *
 * Why filter twice? The broker's filter saves bandwidth, but some messages arrive that do not match: retained messages
 * on subscribe, messages that were queued before the filter was changed, and everything from a broker without the
 * plugin (use --plain for such a broker).
 *
 * After scripts/setup, compile and run it in the project's folder. If subfilter and Mosquitto are installed, leave out
 * the first two lines.
 *
 *     export PKG_CONFIG_PATH=build/meson-uninstalled:.deps/mosquitto/lib/pkgconfig
 *     export LD_LIBRARY_PATH=build/filter:.deps/mosquitto/lib
 *     pkg-config --cflags --libs subfilter libmosquitto | xargs cc examples/consumer.c -o consumer
 *     ./consumer localhost 1883 'sensor/+/temperature?location=roomA&value>25'
 *
 * Prints "subscribed", then for each message "match" or "nomatch", its topic and its payload.
 */
#include <mosquitto.h>
#include <subfilter.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_TEXTS = SF_MAX_PROPERTIES + 1 };

struct consumer {
    const char *subscription; /* as sent to the broker */
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message; /* each received message in turn */
    bool failed;
};

static volatile sig_atomic_t stopped;

static void on_signal(int signal_number) {
    (void)signal_number;
    stopped = 1;
}

/* ---- the filter ---- */

/* Compile the expression of the subscription string `sent`. `topic` needs as many bytes as that. It gets the topic
 * filter, for a broker without the plugin. */
static bool compile(struct consumer *consumer, const char *sent, char *topic) {
    struct sf_subscription split;
    struct sf_error error;
    enum sf_status status = sf_subscription_read(sent, strlen(sent), topic, &split, &error);
    if (status == SF_OK && !split.has_expression) {
        fputs("consumer: the subscription has no expression\n", stderr);
        return false;
    }
    if (status == SF_OK) {
        status = sf_compile(consumer->schema, NULL, topic + split.expression_offset,
                            split.expression_bytes, &consumer->filter, &error);
    }
    if (status != SF_OK) {
        fprintf(stderr, "consumer: %s: %s\n", sf_status_name(status), error.text);
        return false;
    }
    return true;
}

/* Messages for ?<expression>/<topic filter> arrive with that prefix. Filters read the topic without it. */
static const char *published_topic(const struct consumer *consumer, const char *received) {
    const char *sent = consumer->subscription;
    size_t offset = 0;
    size_t bytes = sf_subscription_prefix(sent, strlen(sent), &offset);
    return strncmp(received, sent + offset, bytes) == 0 ? received + bytes : received;
}

/* ---- binding a message ---- */

/* The texts of the present message. libmosquitto returns copies, and the engine keeps pointers to some of them. */
struct texts {
    char *texts[MAX_TEXTS + 3]; /* values of User Properties, and three other properties */
    size_t n;
};

static void free_texts(struct texts *texts) {
    for (size_t i = 0; i < texts->n; i++) {
        free(texts->texts[i]);
    }
    texts->n = 0;
}

/* Bind all User Properties in their order. After one more than the limit of the engine, the message matches no filter
 * anyway. */
static bool bind_user_properties(struct sf_message *message, const mosquitto_property *properties,
                                 struct texts *texts) {
    const mosquitto_property *property = properties;
    for (; property && texts->n < MAX_TEXTS; property = mosquitto_property_next(property)) {
        if (mosquitto_property_identifier(property) != MQTT_PROP_USER_PROPERTY) {
            continue;
        }
        char *name = NULL;
        char *value = NULL;
        if (!mosquitto_property_read_string_pair(property, MQTT_PROP_USER_PROPERTY, &name, &value,
                                                 false)) {
            return false; /* out of memory */
        }
        /* An empty text is NULL. */
        sf_message_add(message, name ? name : "", name ? strlen(name) : 0, value ? value : "",
                       value ? strlen(value) : 0);
        free(name);
        texts->texts[texts->n++] = value;
    }
    return true;
}

static void bind_text(struct sf_message *message, const mosquitto_property *properties,
                      int identifier, void (*set)(struct sf_message *, const char *, size_t),
                      struct texts *texts) {
    char *text = NULL;
    if (mosquitto_property_read_string(properties, identifier, &text, false)) {
        set(message, text ? text : "", text ? strlen(text) : 0);
        texts->texts[texts->n++] = text;
    }
}

static void bind_correlation_data(struct sf_message *message, const mosquitto_property *properties,
                                  struct texts *texts) {
    void *data = NULL;
    uint16_t bytes = 0;
    if (mosquitto_property_read_binary(properties, MQTT_PROP_CORRELATION_DATA, &data, &bytes,
                                       false)) {
        sf_message_set_correlation_data(message, data ? data : "", bytes);
        texts->texts[texts->n++] = data;
    }
}

/* QoS and the retain flag are those of the delivery. A client does not know how the message was published. */
static bool bind(struct sf_message *message, const char *topic,
                 const struct mosquitto_message *received, const mosquitto_property *properties,
                 struct texts *texts) {
    if (sf_message_reset(message) != SF_OK || !bind_user_properties(message, properties, texts)) {
        return false;
    }
    sf_message_set_topic(message, topic, strlen(topic));
    sf_message_set_qos(message, received->qos);
    sf_message_set_retain(message, received->retain);
    sf_message_set_payload_bytes(message, (uint64_t)received->payloadlen);
    sf_message_set_payload(message, received->payload, (size_t)received->payloadlen);
    bind_text(message, properties, MQTT_PROP_CONTENT_TYPE, sf_message_set_content_type, texts);
    bind_text(message, properties, MQTT_PROP_RESPONSE_TOPIC, sf_message_set_response_topic, texts);
    bind_correlation_data(message, properties, texts);
    return true;
}

/* ---- what the broker says ---- */

static void fail(struct consumer *consumer, const char *what, const char *why) {
    fprintf(stderr, "consumer: %s: %s\n", what, why);
    consumer->failed = true;
}

static void on_connect(struct mosquitto *client, void *user, int reason, int flags,
                       const mosquitto_property *properties) {
    struct consumer *consumer = user;
    (void)flags;
    (void)properties;
    if (reason != 0) {
        fail(consumer, "connect", mosquitto_reason_string(reason));
        return;
    }
    int result = mosquitto_subscribe_v5(client, NULL, consumer->subscription, 1, 0, NULL);
    if (result != MOSQ_ERR_SUCCESS) {
        fail(consumer, consumer->subscription, mosquitto_strerror(result));
    }
}

static void on_subscribe(struct mosquitto *client, void *user, int id, int n_granted,
                         const int *granted, const mosquitto_property *properties) {
    (void)client;
    (void)id;
    (void)properties;
    if (n_granted != 1 || granted[0] >= 0x80) {
        fail(user, "subscribe", n_granted == 1 ? mosquitto_reason_string(granted[0]) : "no answer");
        return;
    }
    puts("subscribed");
    fflush(stdout);
}

static void on_message(struct mosquitto *client, void *user,
                       const struct mosquitto_message *received,
                       const mosquitto_property *properties) {
    struct consumer *consumer = user;
    struct texts texts = {.n = 0};
    (void)client;
    const char *topic = published_topic(consumer, received->topic);
    if (bind(consumer->message, topic, received, properties, &texts)) {
        bool match = sf_eval(consumer->filter, consumer->message) == SF_TRUE;
        printf("%s %s %.*s\n", match ? "match" : "nomatch", topic, received->payloadlen,
               received->payloadlen > 0 ? (const char *)received->payload : "");
        fflush(stdout);
    } else {
        fail(consumer, topic, "out of memory");
    }
    free_texts(&texts);
}

/* ---- running ---- */

static bool run(struct consumer *consumer, const char *host, int port) {
    struct mosquitto *client = mosquitto_new(NULL, true, consumer);
    if (!client) {
        fail(consumer, "connect", "out of memory");
        return false;
    }
    mosquitto_int_option(client, MOSQ_OPT_PROTOCOL_VERSION, MQTT_PROTOCOL_V5);
    mosquitto_connect_v5_callback_set(client, on_connect);
    mosquitto_subscribe_v5_callback_set(client, on_subscribe);
    mosquitto_message_v5_callback_set(client, on_message);

    int result = mosquitto_connect(client, host, port, 60);
    while (result == MOSQ_ERR_SUCCESS && !stopped && !consumer->failed) {
        result = mosquitto_loop(client, 1000, 1);
    }
    if (result != MOSQ_ERR_SUCCESS && !stopped) {
        fail(consumer, "connection", mosquitto_strerror(result));
    }
    mosquitto_disconnect(client);
    mosquitto_destroy(client);
    return !consumer->failed;
}

/* 0 when `text` is not the number of a port. */
static int parse_port(const char *text) {
    char *end;
    long port = strtol(text, &end, 10);
    return *text != '\0' && *end == '\0' && port > 0 && port <= UINT16_MAX ? (int)port : 0;
}

int main(int argc, char **argv) {
    bool plain = argc == 5 && strcmp(argv[1], "--plain") == 0;
    char **arguments = argv + argc - 3; /* host, port, subscription */
    int port = argc == 4 || plain ? parse_port(arguments[1]) : 0;
    if (port == 0) {
        fputs("usage: consumer [--plain] HOST PORT TOPIC?EXPRESSION\n", stderr);
        return EXIT_FAILURE;
    }
    const struct sigaction action = {.sa_handler = on_signal};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);

    struct consumer consumer = {.schema = sf_schema_new()};
    char *topic = malloc(strlen(arguments[2]) + 1);
    bool ok = consumer.schema && topic && compile(&consumer, arguments[2], topic);
    consumer.message = ok ? sf_message_new(consumer.schema) : NULL;
    if (consumer.message) {
        consumer.subscription = plain ? topic : arguments[2];
        mosquitto_lib_init();
        ok = run(&consumer, arguments[0], port);
        mosquitto_lib_cleanup();
    } else {
        ok = false;
    }
    sf_message_free(consumer.message);
    sf_filter_unref(consumer.filter);
    sf_schema_free(consumer.schema);
    free(topic);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
