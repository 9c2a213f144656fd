/* SPDX-License-Identifier: BSD-3-Clause
 *
 * See wire.h.
 */
#include "tests/random/twin/wire.h"
#include "tests/broker/harness/harness_internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

void wire_init(struct wire *wire) {
    *wire = (struct wire){.fd = -1};
}

void wire_deinit(struct wire *wire) {
    if (wire->fd >= 0) {
        close(wire->fd);
    }
    fields_free(&wire->in);
    fields_free(&wire->out);
    free(wire->received);
    *wire = (struct wire){.fd = -1};
}

/* ---- writing --------------------------------------------------------------------------------------------------- */

bool wire_flush(struct wire *wire) {
    bool sent = packet_send(wire->fd, wire->out.bytes, wire->out.n);
    wire->out.n = 0;
    return sent;
}

static uint16_t next_mid(struct wire *wire) {
    wire->last_mid = wire->last_mid == UINT16_MAX ? 1 : (uint16_t)(wire->last_mid + 1);
    return wire->last_mid;
}

uint16_t wire_put_publish(struct wire *wire, const struct publish *publish) {
    uint16_t mid = publish->qos > 0 ? next_mid(wire) : 0;
    put_publish(&wire->out, wire->protocol, mid, publish);
    return mid;
}

void wire_put_ack(struct wire *wire, enum raw_type type, uint16_t mid) {
    put_ack(&wire->out, type, mid);
}

uint16_t wire_put_subscribe(struct wire *wire, const struct subscribe *subscribe) {
    struct mqtt_entry entry = {subscribe->topic, strlen(subscribe->topic), (unsigned)subscribe->qos,
                               subscribe->id};
    if (wire->protocol == 5) {
        entry.options |= (subscribe->no_local ? 0x04 : 0) |
                         (subscribe->retain_as_published ? 0x08 : 0) |
                         (unsigned)subscribe->retain_handling << 4;
    }
    put_request(&wire->out, wire->protocol, RAW_SUBSCRIBE, next_mid(wire), &entry);
    return wire->last_mid;
}

uint16_t wire_put_unsubscribe(struct wire *wire, const char *topic) {
    const struct mqtt_entry entry = {.filter = topic, .bytes = strlen(topic)};
    put_request(&wire->out, wire->protocol, RAW_UNSUBSCRIBE, next_mid(wire), &entry);
    return wire->last_mid;
}

void wire_put_disconnect(struct wire *wire, int reason, const uint32_t *expiry_s) {
    struct fields body = {.n = 0};
    if (wire->protocol == 5) {
        struct fields properties = {.n = 0};
        if (expiry_s != NULL) {
            put_byte(&properties, PROP_SESSION_EXPIRY);
            put_u32(&properties, *expiry_s);
        }
        put_byte(&body, (unsigned)reason);
        put_properties(&body, &properties);
    }
    put_packet(&wire->out, RAW_DISCONNECT, &body);
}

/* ---- reading --------------------------------------------------------------------------------------------------- */

static struct wire_message *new_message(struct wire *wire) {
    if (wire->n_received == wire->capacity) {
        size_t capacity = wire->capacity == 0 ? 64 : wire->capacity * 2;
        struct wire_message *grown = realloc(wire->received, capacity * sizeof *grown);
        REQUIRE(grown != NULL, "out of memory");
        wire->received = grown;
        wire->capacity = capacity;
    }
    return &wire->received[wire->n_received++];
}

/* Acknowledge a message that was received. */
static void acknowledge(struct wire *wire, struct wire_message *message) {
    if (message->qos > 0) {
        wire_put_ack(wire, message->qos == 1 ? RAW_PUBACK : RAW_PUBREC, message->mid);
    }
    message->acknowledged = true;
}

static bool read_publish(struct wire *wire, const struct raw_packet *packet) {
    if (packet->n_ids > 1) {
        return false; /* this broker sends each copy apart */
    }
    struct wire_message *message = new_message(wire);
    *message = (struct wire_message){.id = packet->id,
                                     .mid = packet->mid,
                                     .qos = (uint8_t)packet->qos,
                                     .retain = packet->retain};
    if (wire->on_message != NULL) {
        const struct wire_content content = {
            .topic = {packet->body + 2, packet->topic_bytes},
            .properties = {packet->properties, packet->properties_bytes},
            .payload = {packet->payload, packet->payload_bytes},
        };
        wire->on_message(wire, message, &content);
    } else if (packet->topic_bytes < WIRE_TOPIC_BYTES) {
        memcpy(message->topic, packet->topic, packet->topic_bytes);
    } else {
        return false;
    }
    char payload[16] = "";
    memcpy(payload, packet->payload,
           packet->payload_bytes < sizeof payload - 1 ? packet->payload_bytes : sizeof payload - 1);
    message->number = (unsigned)strtoul(payload, NULL, 10);
    if (!wire->deaf || message->qos == 0) {
        acknowledge(wire, message);
    }
    return true;
}

/* Deal with one packet. False: it does not belong here. */
static bool read_packet(struct wire *wire, const struct raw_packet *packet) {
    switch (packet->type) {
    case RAW_PUBLISH:
        wire->n_progress++;
        return read_publish(wire, packet);
    case RAW_PUBREL:
        wire->n_progress++;
        wire_put_ack(wire, RAW_PUBCOMP, packet->mid);
        return true;
    case RAW_DISCONNECT:
        wire->disconnect_code = packet->code;
        return true;
    case RAW_CONNACK:
    case RAW_SUBACK:
    case RAW_UNSUBACK:
    case RAW_PUBACK:
    case RAW_PUBREC:
    case RAW_PUBCOMP:
    case RAW_PINGRESP:
        wire->session_present |= packet->session_present;
        if (wire->n_answers < WIRE_ANSWERS) {
            wire->answers[wire->n_answers++] =
                (struct wire_answer){packet->type, packet->mid, packet->code};
        }
        return true;
    default:
        return false;
    }
}

/* Receive something, and deal with all whole packets. 0, or negative. */
static int receive(struct wire *wire, int64_t deadline_ms) {
    int failure = packet_receive(wire->fd, &wire->in, &wire->unread, deadline_ms);
    struct raw_packet packet;
    while (failure == 0 && take_packet(&wire->unread, wire->protocol, &packet)) {
        if (wire->unread.bad || !read_packet(wire, &packet)) {
            failure = WIRE_GARBLED;
        }
    }
    if (wire->out.n > 0) {
        (void)wire_flush(wire); /* a connection that is closed shows when it is read */
    }
    return failure;
}

/* Whether the answer is there; it is taken out. */
static bool take_answer(struct wire *wire, enum raw_type type, uint16_t mid, int *code_out) {
    for (size_t i = 0; i < wire->n_answers; i++) {
        if (wire->answers[i].type == type && wire->answers[i].mid == mid) {
            *code_out = wire->answers[i].code;
            wire->n_answers--;
            memmove(wire->answers + i, wire->answers + i + 1,
                    (wire->n_answers - i) * sizeof *wire->answers);
            return true;
        }
    }
    return false;
}

int wire_await(struct wire *wire, enum raw_type type, uint16_t mid) {
    int64_t deadline_ms = harness_deadline();
    int code = 0;
    while (code == 0 && !take_answer(wire, type, mid, &code)) {
        code = receive(wire, deadline_ms);
    }
    return code;
}

int wire_settle(struct wire *wire) {
    size_t before;
    do {
        struct fields empty = {.n = 0};
        before = wire->n_progress;
        put_packet(&wire->out, RAW_PINGREQ, &empty);
        if (!wire_flush(wire)) {
            return PACKET_CLOSED;
        }
        int failed = wire_await(wire, RAW_PINGRESP, 0);
        if (failed != 0) {
            return failed;
        }
    } while (wire->n_progress != before && !wire->deaf);
    return 0;
}

bool wire_wake(struct wire *wire) {
    wire->deaf = false;
    for (size_t i = 0; i < wire->n_received; i++) {
        if (!wire->received[i].acknowledged) {
            acknowledge(wire, &wire->received[i]);
        }
    }
    return wire_flush(wire);
}

/* ---- requests -------------------------------------------------------------------------------------------------- */

void wire_open(struct wire *wire, struct broker *broker, const struct mqtt_connect *options) {
    wire->protocol = options->protocol;
    wire->disconnect_code = 0;
    wire->session_present = false;
    wire->n_answers = 0;
    wire->unread = (struct rest){.left = 0};
    wire->out.n = 0;
    wire->fd = packet_socket(broker, options->listener == 0 ? 1 : options->listener);
    put_connect(&wire->out, options);
}

/* Send what was appended, and wait for its answer. */
static int ask(struct wire *wire, enum raw_type answer, uint16_t mid) {
    return wire_flush(wire) ? wire_await(wire, answer, mid) : PACKET_CLOSED;
}

int wire_connect(struct wire *wire, struct broker *broker, const struct mqtt_connect *options) {
    wire_open(wire, broker, options);
    return ask(wire, RAW_CONNACK, 0);
}

int wire_subscribe(struct wire *wire, const struct subscribe *subscribe) {
    return ask(wire, RAW_SUBACK, wire_put_subscribe(wire, subscribe));
}

int wire_unsubscribe(struct wire *wire, const char *topic) {
    return ask(wire, RAW_UNSUBACK, wire_put_unsubscribe(wire, topic));
}

/* ---- the end of a connection ----------------------------------------------------------------------------------- */

void wire_lose(struct wire *wire) {
    if (wire->fd >= 0) {
        close(wire->fd);
    }
    wire->fd = -1;
    wire->deaf = false;
    size_t kept = 0;
    for (size_t i = 0; i < wire->n_received; i++) {
        if (wire->received[i].acknowledged) {
            wire->received[kept++] = wire->received[i];
        }
    }
    wire->n_received = kept;
}

int wire_await_closed(struct wire *wire) {
    int64_t deadline_ms = harness_deadline();
    int failed;
    size_t kept = wire->n_received;
    wire->deaf = true; /* the connection is lost: what comes now has not been received */
    do {
        failed = receive(wire, deadline_ms);
    } while (failed == 0);
    wire->n_received = kept;
    wire_lose(wire);
    return failed == PACKET_STALLED ? failed : 0;
}

void wire_disconnect(struct wire *wire, int reason, const uint32_t *expiry_s) {
    wire_put_disconnect(wire, reason, expiry_s);
    wire_flush(wire);
    wire_await_closed(wire);
}

void wire_drop(struct wire *wire) {
    shutdown(wire->fd, SHUT_WR);
    wire_await_closed(wire);
}
