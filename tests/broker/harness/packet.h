/* SPDX-License-Identifier: BSD-3-Clause
 *
 * MQTT packets and their sockets, for the clients that do without libmosquitto: raw.h, which does nothing by itself, and
 * tests/random/twin/wire.h, which acknowledges and collects.
 */
#ifndef TEST_PACKET_H
#define TEST_PACKET_H

#include "tests/broker/harness/raw.h"
#include "tests/support/mqtt_fields.h"

struct mqtt_connect {
    const char *id;
    const char *username; /* sent without a password; NULL: none */
    int protocol;         /* 5, or 4 for MQTT 3.1.1 */
    bool clean;
    uint32_t expiry_s;        /* MQTT 5 */
    uint16_t receive_maximum; /* MQTT 5; 0: none is sent */
    const struct publish *will;
    uint32_t will_delay_s; /* MQTT 5 */
    unsigned listener;     /* for wire_connect: number of the port, from 1 (also 0) */
    uint16_t keepalive_s;
};

/* Append a CONNECT. */
void put_connect(struct fields *out, const struct mqtt_connect *options);

/* Append a PUBLISH with this packet identifier (not sent with QoS 0). */
void put_publish(struct fields *out, int protocol, uint16_t mid, const struct publish *publish);

/* Append a PUBACK, PUBREC, PUBREL or PUBCOMP with reason code 0. */
void put_ack(struct fields *out, enum raw_type type, uint16_t mid);

/* The one entry of a SUBSCRIBE or UNSUBSCRIBE. Its topic filter can be any bytes. */
struct mqtt_entry {
    const void *filter;
    size_t bytes;
    unsigned options; /* SUBSCRIBE */
    uint32_t id;      /* SUBSCRIBE with MQTT 5: the Subscription Identifier; 0: none */
};

/* Append a packet of the type RAW_SUBSCRIBE or RAW_UNSUBSCRIBE. */
void put_request(struct fields *out, int protocol, enum raw_type type, uint16_t mid,
                 const struct mqtt_entry *entry);

/* Take the next packet from what has been received. False: not all of it is there. in->bad: it is not well-formed. */
bool take_packet(struct rest *in, int protocol, struct raw_packet *packet_out);

/* A new socket that is connected to this listener (from 1) and sends small packets at once; -1: errno says why. */
int packet_socket(struct broker *broker, unsigned listener);

/* Send all. False: the connection is closed. */
bool packet_send(int fd, const void *bytes, size_t n);

/* In place of a reason code, which is 0 to 255. */
enum {
    PACKET_CLOSED = -1,  /* the connection has ended */
    PACKET_STALLED = -2, /* nothing has come before the deadline */
};

/* Wait for more bytes. `unread` is the end of `in`: they are appended to both, and what was read before is dropped. 0, or
 * negative as above. */
int packet_receive(int fd, struct fields *in, struct rest *unread, int64_t deadline_ms);

/* Close with a TCP reset, so that the broker's next write fails. */
void packet_reset(int fd);

#endif
