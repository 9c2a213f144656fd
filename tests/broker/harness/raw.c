/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The raw client (see raw.h).
 */
#include "tests/broker/harness/raw.h"
#include "tests/broker/harness/harness_internal.h"
#include "tests/broker/harness/packet.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct raw {
    int fd;
    struct fields in;   /* what has been received */
    struct rest unread; /* the end of `in` */
    struct raw_packet packet;
};

/* ---- writing --------------------------------------------------------------------------------------------------- */

bool raw_send(struct raw *raw, const void *bytes, size_t n) {
    return packet_send(raw->fd, bytes, n);
}

/* Send the packets and free them. */
static bool send_fields(struct raw *raw, struct fields *packets) {
    bool sent = raw_send(raw, packets->bytes, packets->n);
    fields_free(packets);
    return sent;
}

bool raw_send_packet(struct raw *raw, unsigned first_byte, const void *body, size_t bytes) {
    struct fields fields = {.n = 0};
    struct fields packet = {.n = 0};
    put(&fields, body, bytes);
    put_packet(&packet, first_byte, &fields);
    return send_fields(raw, &packet);
}

bool raw_publish(struct raw *raw, uint16_t mid, const struct publish *publish) {
    struct fields packet = {.n = 0};
    put_publish(&packet, 5, mid, publish);
    return send_fields(raw, &packet);
}

bool raw_ack(struct raw *raw, enum raw_type type, uint16_t mid) {
    struct fields packet = {.n = 0};
    put_ack(&packet, type, mid);
    return send_fields(raw, &packet);
}

bool raw_subscribe(struct raw *raw, uint16_t mid, const void *filter, size_t bytes,
                   unsigned options) {
    struct fields packet = {.n = 0};
    put_request(&packet, 5, RAW_SUBSCRIBE, mid, &(struct mqtt_entry){filter, bytes, options, 0});
    return send_fields(raw, &packet);
}

bool raw_unsubscribe(struct raw *raw, uint16_t mid, const void *filter, size_t bytes) {
    struct fields packet = {.n = 0};
    put_request(&packet, 5, RAW_UNSUBSCRIBE, mid, &(struct mqtt_entry){filter, bytes, 0, 0});
    return send_fields(raw, &packet);
}

/* ---- reading ---------------------------------------------------------------------------------------------------- */

/* Read into raw->packet. */
static void read_next(struct raw *raw) {
    while (!take_packet(&raw->unread, 5, &raw->packet)) {
        int failure = packet_receive(raw->fd, &raw->in, &raw->unread, harness_deadline());
        REQUIRE(failure != PACKET_STALLED, "nothing comes on the raw connection");
        if (failure == PACKET_CLOSED) {
            raw->packet = (struct raw_packet){.type = RAW_CLOSED};
            return;
        }
    }
    REQUIRE(!raw->unread.bad, "a packet 0x%02x of the broker is not well-formed",
            (unsigned)raw->packet.type);
}

enum raw_type raw_read(struct raw *raw, struct raw_packet *packet_out) {
    read_next(raw);
    *packet_out = raw->packet;
    return raw->packet.type;
}

const struct raw_packet *raw_expect(struct raw *raw, enum raw_type type) {
    read_next(raw);
    REQUIRE(raw->packet.type == type, "packet 0x%02x came instead of 0x%02x (code 0x%02x)",
            raw->packet.type, type, (unsigned)raw->packet.code);
    return &raw->packet;
}

size_t raw_ping(struct raw *raw, struct raw_packet *published_out, size_t max) {
    size_t n = 0;
    bool sent = raw_send_packet(raw, RAW_PINGREQ, NULL, 0);
    REQUIRE(sent, "the connection is closed");
    for (;;) {
        read_next(raw);
        REQUIRE(raw->packet.type != RAW_CLOSED, "the connection was closed");
        if (raw->packet.type == RAW_PINGRESP) {
            return n;
        }
        if (raw->packet.type == RAW_PUBLISH) {
            if (n < max) {
                published_out[n] = raw->packet;
                published_out[n].body = NULL;
                published_out[n].properties = NULL;
                published_out[n].payload = NULL;
            }
            n++;
        }
    }
}

/* ---- opening and closing --------------------------------------------------------------------------------------- */

static void raw_free(void *user) {
    struct raw *raw = user;
    if (raw->fd >= 0) {
        close(raw->fd);
    }
    fields_free(&raw->in);
    free(raw);
}

struct raw *raw_open(struct broker *broker, unsigned listener) {
    struct raw *raw = calloc(1, sizeof *raw);
    REQUIRE(raw != NULL, "out of memory");
    raw->fd = -1;
    test_defer(raw_free, raw);
    raw->fd = packet_socket(broker, listener == 0 ? 1 : listener);
    REQUIRE(raw->fd >= 0, "connect: %s", strerror(errno));
    return raw;
}

bool raw_send_connect(struct raw *raw, const struct raw_options *options) {
    struct fields packet = {.n = 0};
    put_connect(&packet, &(struct mqtt_connect){.id = options->id == NULL ? "" : options->id,
                                                .username = options->username,
                                                .protocol = 5,
                                                .clean = !options->keep,
                                                .expiry_s = options->expiry_s,
                                                .receive_maximum = options->receive_maximum,
                                                .will = options->will,
                                                .keepalive_s = options->keepalive_s});
    return send_fields(raw, &packet);
}

struct raw *raw_connect(struct broker *broker, const struct raw_options *options) {
    struct raw *raw = raw_open(broker, options->listener);
    bool sent = raw_send_connect(raw, options);
    REQUIRE(sent, "the connection is closed");
    const struct raw_packet *connack = raw_expect(raw, RAW_CONNACK);
    REQUIRE(connack->code == 0, "connection refused with 0x%02x", (unsigned)connack->code);
    return raw;
}

static void await_closed(struct raw *raw) {
    int fd = raw->fd;
    raw->fd = -1;
    harness_drain(fd);
}

void raw_disconnect(struct raw *raw) {
    raw_send_packet(raw, RAW_DISCONNECT, NULL, 0);
    await_closed(raw);
}

void raw_reset(struct raw *raw) {
    packet_reset(raw->fd);
    raw->fd = -1;
}

void raw_drop(struct raw *raw) {
    shutdown(raw->fd, SHUT_WR);
    await_closed(raw);
}
