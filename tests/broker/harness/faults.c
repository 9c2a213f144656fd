/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/broker/harness/faults.h"

#include <stdio.h>

struct broker *broker;
struct client *writer;

void begin(const char *configuration) {
    broker = broker_new(PLUGIN "%s", configuration);
    broker_write_file(broker, "acl",
                      "topic write #\ntopic read open/#\ntopic read fill/#\ntopic read fence/#\n");
    broker_write_file(broker, "config.json", "{}");
    broker_run(broker);
    writer = client_open(broker, "writer");
}

void begin_as_recommended(const char *more) {
    char configuration[1000];
    snprintf(configuration, sizeof configuration, "%spersistence_location @DIR@/\n%s",
             manual_recommended_lines(), more);
    begin(configuration);
}

void stop_and_start(void) {
    client_disconnect(writer);
    restart(broker);
    writer = client_open(broker, "writer");
}

void kill_and_start(void) {
    crash(broker);
    writer = client_open(broker, "writer");
}

void turns(void) {
    advance_clocks(writer, 0);
}

void pass(int seconds) {
    advance_clocks(writer, seconds);
}

void reload(const char *file, const char *text) {
    broker_write_file(broker, file, text);
    broker_reload(broker);
}

void report(const char *topic, const char *payload) {
    publish(writer, topic, payload, 1, NULL);
}

void retain(const char *topic, const char *payload) {
    client_publish(writer,
                   &(struct publish){.topic = topic, .payload = payload, .qos = 1, .retain = true});
}

void report_many(const char *prefix, int n, const char *payload, bool is_retained) {
    for (int i = 0; i < n; i++) {
        char topic[32];
        snprintf(topic, sizeof topic, "%s/%d", prefix, i);
        client_publish(
            writer,
            &(struct publish){.topic = topic, .payload = payload, .qos = 1, .retain = is_retained});
    }
}

void play(const char *topic, const char *payloads, int qos) {
    char word[128];
    for (int n; sscanf(payloads, "%127s%n", word, &n) == 1; payloads += n) {
        char *flag = strstr(word, "(r)");
        if (flag != NULL) {
            *flag = '\0';
        }
        if (strcmp(word, ".") == 0) {
            pass(2);
        } else {
            client_publish(
                writer, &(struct publish){
                            .topic = topic, .payload = word, .qos = qos, .retain = flag != NULL});
        }
    }
    turns();
}

struct client *reader_of(const char *id, const char *subscription, int qos) {
    struct client *reader = keep(broker, id);
    subscribe(reader, subscription, qos);
    return reader;
}

void check_count(struct client *reader, size_t n) {
    REQUIRE(client_await(reader, n), "%zu messages", n);
    pass(3);
    size_t got = count_arrived(reader, writer);
    CHECK(got == n, "%zu messages instead of %zu", got, n);
}

/* ---- a client that acknowledges only when told ---- */

struct raw *slow_connect(void) {
    return raw_connect(
        broker,
        &(struct raw_options){.id = "slow", .keep = true, .expiry_s = 99999, .receive_maximum = 1});
}

struct raw *slow_reader_of(const char *subscription, unsigned options) {
    struct raw *raw = slow_connect();
    raw_subscribe_granted(raw, subscription, options);
    raw_subscribe_granted(raw, "fill/#", 1);
    return raw;
}

struct raw *stalled(const char *subscription, unsigned options, int n_queued) {
    struct raw *raw = slow_reader_of(subscription, options);
    report_many("fill", 1 + n_queued, "x", false);
    return raw;
}

static void note(struct drained *drained, const struct raw_packet *packet) {
    size_t used = strlen(drained->payloads);
    snprintf(drained->payloads + used, sizeof drained->payloads - used, "%s%.*s%s",
             used > 0 ? " " : "", (int)packet->payload_bytes, (const char *)packet->payload,
             packet->retain ? "(r)" : "");
    drained->n++;
    drained->n_retained += packet->retain;
}

static void answer(struct raw *raw, const struct raw_packet *packet) {
    if (packet->type == RAW_PUBREL) {
        raw_ack(raw, RAW_PUBCOMP, packet->mid);
    } else if (packet->qos > 0) {
        raw_ack(raw, packet->qos == 1 ? RAW_PUBACK : RAW_PUBREC, packet->mid);
    }
}

/* Answer all that the broker has written so far. Returns whether there was anything. */
static bool read_written(struct raw *raw, struct drained *drained) {
    bool has_read = false;
    raw_send_packet(raw, RAW_PINGREQ, "", 0);
    for (struct raw_packet packet; raw_read(raw, &packet) != RAW_PINGRESP; has_read = true) {
        REQUIRE(packet.type == RAW_PUBLISH || packet.type == RAW_PUBREL, "packet %#x", packet.type);
        if (packet.type == RAW_PUBLISH && strncmp(packet.topic, "fill/", 5) != 0) {
            note(drained, &packet);
        }
        answer(raw, &packet);
    }
    return has_read;
}

struct drained drain_for(struct raw *raw, int seconds) {
    struct drained drained = {0};
    for (int quiet_s = 0; quiet_s <= seconds;) {
        turns();
        if (read_written(raw, &drained)) {
            quiet_s = 0;
        } else if (quiet_s++ < seconds) {
            broker_pass_time(broker, 1020);
        }
    }
    return drained;
}

struct drained drain(struct raw *raw) {
    return drain_for(raw, 5);
}

void check_row(struct raw *raw, const char *expected, size_t row) {
    const struct drained got = drain(raw);
    CHECK(strcmp(got.payloads, expected) == 0, "row %zu: '%s' arrived, not '%s'", row, got.payloads,
          expected);
}
