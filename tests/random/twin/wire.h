/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The clients of the twin test: MQTT 5 and 3.1.1 at the level of packets, because the test has to know exactly what the
 * broker knows: which messages were acknowledged, and when nothing more is coming.
 *
 * A client is either awake (it acknowledges at once) or deaf (it reads, but acknowledges nothing before it is woken).
 * What it has received belongs to it once it is acknowledged, or has QoS 0; the broker sends everything else again in
 * the next connection of a kept session, so it is forgotten with the connection.
 *
 * Nothing here ends the case: what goes wrong comes back as one of the negative codes, and the test says in which step.
 */
#ifndef TEST_WIRE_H
#define TEST_WIRE_H

#include "tests/broker/harness/packet.h"

enum {
    WIRE_GARBLED = -3, /* like the negative codes of packet.h: a packet that does not belong here */
    WIRE_TOPIC_BYTES = 48,
};

/* A message as received. Its payload begins with its number. */
struct wire_message {
    unsigned number;
    uint32_t id; /* Subscription Identifier; 0: none */
    uint16_t mid;
    uint8_t qos;
    bool retain;
    bool acknowledged; /* or QoS 0 */
    char topic[WIRE_TOPIC_BYTES];
};

/* The parts of a PUBLISH, borrowed. */
struct wire_content {
    struct rest topic;
    struct rest properties;
    struct rest payload;
};

/* An answer that has come and that nobody has asked for yet. */
struct wire_answer {
    enum raw_type type;
    uint16_t mid;
    int code;
};

enum { WIRE_ANSWERS = 32 };

/* A client; all zero but for fd is one that was never connected. */
struct wire {
    int fd; /* -1: not connected */
    int protocol;
    bool deaf;
    bool session_present; /* as the CONNACK said */
    uint16_t last_mid;
    int disconnect_code; /* of the DISCONNECT that the broker sent; 0: none */
    size_t n_progress;   /* PUBLISH and PUBREL packets read so far */
    struct wire_message *received;
    size_t n_received;
    size_t capacity;
    struct wire_answer answers[WIRE_ANSWERS];
    size_t n_answers;
    struct fields in;
    struct rest unread; /* the end of `in`: a part of a packet */
    struct fields out;  /* what wire_flush sends */

    /* If set, this is called for each message. Topics can have any length then, and are not in `received`. */
    void (*on_message)(struct wire *wire, const struct wire_message *message,
                       const struct wire_content *content);
};

void wire_init(struct wire *wire);
void wire_deinit(struct wire *wire);

/* Open the socket of one that is not connected, and append its CONNECT to what wire_flush sends. */
void wire_open(struct wire *wire, struct broker *broker, const struct mqtt_connect *options);

/* The same, and wait for the CONNACK. Its code, or negative. */
int wire_connect(struct wire *wire, struct broker *broker, const struct mqtt_connect *options);

/* The granted QoS or a reason code; negative as above. */
int wire_subscribe(struct wire *wire, const struct subscribe *subscribe);

/* The reason code (MQTT 3.1.1: 0); negative as above. */
int wire_unsubscribe(struct wire *wire, const char *topic);

/* Append a packet to what wire_flush sends. Returns its packet identifier (0 with QoS 0). */
uint16_t wire_put_publish(struct wire *wire, const struct publish *publish);
uint16_t wire_put_subscribe(struct wire *wire, const struct subscribe *subscribe);
uint16_t wire_put_unsubscribe(struct wire *wire, const char *topic);
void wire_put_ack(struct wire *wire, enum raw_type type, uint16_t mid);
void wire_put_disconnect(struct wire *wire, int reason, const uint32_t *expiry_s);

/* Send what was appended. False: the connection is closed. */
bool wire_flush(struct wire *wire);

/* Wait for an answer of this type with this packet identifier (0 where the type has none). Its reason code; negative
 * as above. */
int wire_await(struct wire *wire, enum raw_type type, uint16_t mid);

/* Return when the broker has nothing more for this client: in a round trip nothing new came, and everything that was
 * acknowledged had been acknowledged before it. 0, or negative as above. */
int wire_settle(struct wire *wire);

/* Acknowledge everything, and go on doing so. */
bool wire_wake(struct wire *wire);

/* DISCONNECT with this reason code (MQTT 3.1.1: without), and return when the broker has closed the connection. */
void wire_disconnect(struct wire *wire, int reason, const uint32_t *expiry_s);

/* Close without DISCONNECT, and return when the broker has closed its side: then a will has been published. */
void wire_drop(struct wire *wire);

/* Wait until the broker closes the connection. 0, or PACKET_STALLED. */
int wire_await_closed(struct wire *wire);

/* The connection is gone, or the broker is: forget it, and what was not acknowledged. */
void wire_lose(struct wire *wire);

#endif
