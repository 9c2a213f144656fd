/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/random/extremes/extremes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ONE_OF(array) ((array)[below(N_ROWS(array))])

unsigned below(size_t n) {
    return (unsigned)(test_random(&run.random) % n);
}

bool often(unsigned percent) {
    return below(100) < percent;
}

/* ---- texts ---- */

void *keep_block(void *block) {
    REQUIRE(block != NULL, "out of memory");
    put(&run.blocks, &block, sizeof block);
    return block;
}

const char *text_of(const char *format, ...) {
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    REQUIRE(out != NULL, "out of memory");
    va_list arguments;
    va_start(arguments, format);
    vfprintf(out, format, arguments);
    va_end(arguments);
    fclose(out);
    return keep_block(text);
}

static size_t draw_length(size_t most) {
    /* Those of MQTT and the manual, and the usual sizes of arrays. */
    static const size_t limits[] = {0, 1, 64, 128, 256, 512, 768, 1000, 1024, 4096, 32768, LONGEST};
    if (often(25)) {
        return most < 20 ? most : below(20);
    }
    size_t limit = often(35) ? most : ONE_OF(limits);
    size_t mount_bytes = strlen(run.configuration.mount);
    if (often(25) && limit > mount_bytes) {
        limit -= mount_bytes;
    }
    size_t length = limit == 0 ? below(2) : limit - 1 + below(3);
    return length < most ? length : most;
}

/* `head`, and then `unit` until it has `bytes`. */
static const char *fill(const char *head, const char *unit, size_t bytes) {
    size_t used = strlen(head), unit_bytes = strlen(unit);
    bytes = bytes < used ? used : bytes;
    char *text = keep_block(calloc(bytes + 1, 1));
    memset(text, 'a', bytes);
    memcpy(text, head, used);
    for (size_t i = 0; i < (bytes - used) / unit_bytes * unit_bytes; i++) {
        text[used + i] = unit[i % unit_bytes];
    }
    return text;
}

const char *draw_text(const char *head, size_t most) {
    static const char *const units[] = {"a",  "é", "\"", "\\", "'", "%",
                                        "%s", "/", "+#", "?",  " ", "😀"};
    return fill(head, ONE_OF(units), draw_length(most));
}

/* It means the same in a topic filter with and without an expression. */
static const char *draw_level(const char *head, size_t most) {
    static const char *const units[] = {"a", "é", "\"", "\\", "B"};
    return fill(head, ONE_OF(units), often(20) ? most : draw_length(most));
}

/* ---- the run ---- */

static void draw_configuration(struct configuration *c) {
    static const struct filter default_filters[] = {
        {"x=1"},
        {".timestamp=1", .reads_payload = true},
        {"every:5s&x=1", .has_options = true},
    };
    static const size_t payload_limits[] = {65536, 65536, 128, 4096};
    c->mount = "";
    c->store = often(40) ? NO_STORE : often(65) ? SQLITE_STORE : DATABASE;
    /* Even a few runs have some without a mount point, for $share. Prefixes need that too. */
    if (!run.has_prefixes && run.seed % 4 != 1 && often(90)) {
        c->mount =
            text_of("%s/", draw_level("m", c->store == DATABASE || often(75) ? 4096 : LONGEST - 1));
    }
    if (often(35) && strlen(c->mount) < 40000) {
        c->prefix = text_of("%s/", draw_level("b", 4096));
    }
    c->has_rules = often(50);
    c->has_format = often(40);
    c->filters_retained = often(50);
    c->names_publisher = often(25);
    c->max_expression_bytes = often(50) ? 4096 : LONGEST;
    c->max_payload_bytes = ONE_OF(payload_limits);
    c->default_filter = often(50) ? &ONE_OF(default_filters) : NULL;
}

/* Bridges, wills and mosquitto.db take no topic that is longer than MQTT allows, with its mount point (F70). */
static size_t longest_topic(bool is_bridged) {
    return is_bridged || run.configuration.store == DATABASE
               ? LONGEST - strlen(run.configuration.mount)
               : LONGEST;
}

static void draw_topics(void) {
    const char *prefix = run.configuration.prefix;
    const size_t most = longest_topic(false);
    run.topics[0] = prefix == NULL ? draw_level("t", most)
                                   : draw_level(text_of("%st", prefix), longest_topic(true));
    run.topics[1] = draw_level("u/", most);
    run.topics[2] = draw_level(often(50) ? "spBv1.0/g/NDATA/n" : "spBv1.0/g/NBIRTH/n", most);
    run.topics[3] = draw_level(fill("v/", "/", often(50) ? 2 : MAX_SLASHES + below(2)), most);
}

void draw_run(void) {
    draw_configuration(&run.configuration);
    draw_topics();
    for (int i = 0; i < CLIENTS; i++) {
        struct twin_client *client = &run.clients[i];
        client->id = i == 0 && often(20) ? "" : draw_text(text_of("%d", i), LONGEST);
        const size_t room = CONNECT_BYTES - strlen(client->id);
        client->username = often(20) ? NULL
                                     : draw_text(often(10) ? "" : text_of("%d", i),
                                                 room < LONGEST ? room : LONGEST);
        client->gets_value = often(25);
    }
}

/* ---- messages ---- */

static void draw_json(struct sent_message *message) {
    const size_t limit = run.configuration.max_payload_bytes;
    const size_t bytes = draw_length(often(50) ? limit + 1 : LONGEST);
    const char *head = text_of("{\"timestamp\":%d,\"text\":\"", message->is_match ? 1 : 2);
    const char *json =
        bytes < 2 ? fill("", "7", bytes) : text_of("%s\"}", fill(head, "é", bytes - 2));
    message->publish.payload = json;
    message->publish.payload_bytes = strlen(json);
    message->payload = bytes < 2 ? WITHOUT_FIELDS : strlen(json) > limit ? TOO_LONG : READABLE;
}

/* A timestamp, and one metric with a name, the type Int32 and a value. */
static void draw_sparkplug(struct sent_message *message) {
    const char *name = fill("m", "a", draw_length(LONGEST - 20));
    struct fields metric = {0}, payload = {0};
    put_byte(&metric, 0x0A);
    put_varint(&metric, strlen(name));
    put(&metric, name, strlen(name));
    put(&metric, "\x20\x03\x50\x05", 4);
    put(&payload, message->is_match ? "\x08\x01\x12" : "\x08\x02\x12", 3);
    put_properties(&payload, &metric);
    message->publish.payload = keep_block(payload.bytes);
    message->publish.payload_bytes = payload.n;
    message->payload =
        payload.n + 100 < run.configuration.max_payload_bytes ? READABLE : MAYBE_READABLE;
}

static void draw_properties(struct sent_message *message) {
    /* persist-sqlite loses all properties of a message if one is empty. */
    const char *least = run.configuration.store == SQLITE_STORE ? "e" : "";
    const char *other_user = run.clients[below(CLIENTS)].username;
    message->for_user = other_user == NULL || other_user[0] == '\0' ? "nobody" : other_user;
    const char *first[] = {
        "n",
        text_of("%u", run.n_messages),
        "x",
        message->is_match ? "1" : "2",
        "r",
        often(50) ? message->for_user : (message->for_user = "nobody"),
        "y",
        draw_text(least, LONGEST),
        message->is_denied ? "w" : draw_text("z", LONGEST),
        least,
    };
    size_t n = N_ROWS(first) / 2;
    if (often(15) && !run.configuration.names_publisher) {
        n = MAX_PROPERTIES - 1 + below(3);
    }
    const char **user = keep_block(calloc(2 * n + 1, sizeof *user));
    for (size_t i = 0; i < 2 * n; i++) {
        user[i] = i < N_ROWS(first) ? first[i] : least;
    }
    message->n_properties = n;
    message->is_denied |= n > MAX_PROPERTIES && run.configuration.has_rules;
    message->publish.user = user;
    message->publish.content_type = often(20) ? draw_text(least, LONGEST) : NULL;
    message->publish.response_topic = often(20) ? draw_level("r", LONGEST) : NULL;
}

struct sent_message *draw_message(const char *topic, int least_qos) {
    REQUIRE(++run.n_messages < MAX_SENT, "too many messages");
    struct sent_message *message = &run.messages[run.n_messages];
    message->is_match = often(70);
    message->is_denied = run.configuration.has_rules && often(10);
    if (run.configuration.has_format && topic == run.topics[2]) {
        draw_sparkplug(message);
    } else {
        draw_json(message);
    }
    draw_properties(message);
    message->publish.topic = topic;
    message->publish.qos = least_qos + (int)below((size_t)(3 - least_qos));
    /* Both brokers must retain the same messages. */
    message->publish.retain = !message->is_denied && often(40);
    return message;
}

/* ---- subscriptions ---- */

const char *draw_topic_filter(void) {
    const char *topic = run.topics[below(TOPICS)];
    const char *first = strchr(topic, '/'), *last = strrchr(topic, '/');
    switch (below(5)) {
    case 0:
        return "#";
    case 1:
        return first == NULL ? "+" : text_of("+%s", first);
    case 2:
        return last == NULL ? "+/#" : text_of("%.*s/+", (int)(last - topic), topic);
    default:
        return topic;
    }
}

const struct filter *draw_filter(bool gets_value, size_t room) {
    static const char *const options[] = {
        "every:5s&",      "every:5s&partial&",   "every:5s&per:$topic,y&", "changed:n,y&",
        "becomes&per:n&", "becomes:5s&per:n,y&", "silent:5s&per:n&",
    };
    static const struct {
        const char *head, *unit, *tail;
    } expressions[] = {
        {"=1&n!=s", "é", ""},          {"=1&n!=s", "%25", ""},
        {"=1 AND n <> 's", "\"", "'"}, {"=1 AND n IS NOT NULL AND NOT n LIKE 's", "a", "'"},
        {"=1 AND s", "a", " IS NULL"},
    };
    struct filter *filter = keep_block(calloc(1, sizeof *filter));
    const char *option = often(50) ? ONE_OF(options) : "";
    const size_t kind = below(N_ROWS(expressions));
    const char *tail = expressions[kind].tail;
    filter->has_options = option[0] != '\0';
    filter->is_watchdog = strstr(option, "silent") != NULL;
    filter->is_deferred_alarm = filter->is_watchdog || strstr(option, "becomes:") != NULL;
    filter->is_alarm = filter->is_watchdog || strstr(option, "becomes") != NULL;
    filter->reads_payload = often(30);
    const char *head =
        text_of("%s%s%s%s%s%u", option, gets_value ? "get:.timestamp&" : "",
                tail[0] == '\0' ? "" : "sql:", filter->reads_payload ? ".timestamp" : "x",
                expressions[kind].head, run.n_subscriptions);
    const size_t beyond_limit = run.configuration.max_expression_bytes + 1;
    const size_t bytes = draw_length(room < beyond_limit ? room : beyond_limit);
    filter->text = text_of(
        "%s%s", fill(head, expressions[kind].unit, bytes < 10 ? 0 : bytes - strlen(tail)), tail);
    return filter;
}
