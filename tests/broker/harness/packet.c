/* SPDX-License-Identifier: BSD-3-Clause
 *
 * See packet.h.
 */
#include "tests/broker/harness/packet.h"
#include "tests/broker/harness/harness_internal.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- writing ---- */

static void put_message_properties(struct fields *properties, const struct publish *publish) {
    if (publish->expiry_s > 0) {
        put_byte(properties, PROP_MESSAGE_EXPIRY);
        put_u32(properties, publish->expiry_s);
    }
    if (publish->content_type != NULL) {
        put_byte(properties, PROP_CONTENT_TYPE);
        put_string(properties, publish->content_type);
    }
    if (publish->response_topic != NULL) {
        put_byte(properties, PROP_RESPONSE_TOPIC);
        put_string(properties, publish->response_topic);
    }
    REQUIRE(publish->correlation_data == NULL, "a raw client sends no Correlation Data");
    for (const char *const *at = publish->user; at != NULL && *at != NULL; at += 2) {
        put_user_property(properties, at[0], at[1]);
    }
}

static void put_will(struct fields *body, const struct mqtt_connect *options) {
    if (options->protocol == 5) {
        struct fields properties = {.n = 0};
        if (options->will_delay_s > 0) {
            put_byte(&properties, PROP_WILL_DELAY);
            put_u32(&properties, options->will_delay_s);
        }
        put_message_properties(&properties, options->will);
        put_properties(body, &properties);
    }
    put_string(body, options->will->topic);
    put_text(body, options->will->payload, message_payload_bytes(options->will));
}

static unsigned connect_flags(const struct mqtt_connect *options) {
    const struct publish *will = options->will;
    unsigned flags = (options->clean ? 0x02 : 0) | (options->username != NULL ? 0x80 : 0);
    if (will != NULL) {
        flags |= 0x04 | (unsigned)will->qos << 3 | (will->retain ? 0x20 : 0);
    }
    return flags;
}

void put_connect(struct fields *out, const struct mqtt_connect *options) {
    struct fields body = {.n = 0};
    put_string(&body, "MQTT");
    put_byte(&body, (unsigned)options->protocol);
    put_byte(&body, connect_flags(options));
    put_u16(&body, options->keepalive_s);
    if (options->protocol == 5) {
        struct fields properties = {.n = 0};
        if (options->expiry_s > 0) {
            put_byte(&properties, PROP_SESSION_EXPIRY);
            put_u32(&properties, options->expiry_s);
        }
        if (options->receive_maximum > 0) {
            put_byte(&properties, PROP_RECEIVE_MAXIMUM);
            put_u16(&properties, options->receive_maximum);
        }
        put_properties(&body, &properties);
    }
    put_string(&body, options->id);
    if (options->will != NULL) {
        put_will(&body, options);
    }
    if (options->username != NULL) {
        put_string(&body, options->username);
    }
    put_packet(out, RAW_CONNECT, &body);
}

void put_publish(struct fields *out, int protocol, uint16_t mid, const struct publish *publish) {
    struct fields body = {.n = 0};
    put_string(&body, publish->topic);
    if (publish->qos > 0) {
        put_u16(&body, mid);
    }
    if (protocol == 5) {
        struct fields properties = {.n = 0};
        put_message_properties(&properties, publish);
        put_properties(&body, &properties);
    }
    put(&body, publish->payload, message_payload_bytes(publish));
    put_packet(out, RAW_PUBLISH | (unsigned)publish->qos << 1 | (publish->retain ? 1 : 0), &body);
}

void put_ack(struct fields *out, enum raw_type type, uint16_t mid) {
    struct fields body = {.n = 0};
    put_u16(&body, mid);
    put_packet(out, type | (type == RAW_PUBREL ? 2 : 0), &body);
}

void put_request(struct fields *out, int protocol, enum raw_type type, uint16_t mid,
                 const struct mqtt_entry *entry) {
    struct fields body = {.n = 0};
    put_u16(&body, mid);
    if (protocol == 5) {
        struct fields properties = {.n = 0};
        if (entry->id > 0) {
            put_byte(&properties, PROP_SUBSCRIPTION_ID);
            put_varint(&properties, entry->id);
        }
        put_properties(&body, &properties);
    }
    put_text(&body, entry->filter, entry->bytes);
    if (type == RAW_SUBSCRIBE) {
        put_byte(&body, entry->options);
    }
    put_packet(out, type | 2, &body);
}

/* ---- reading ---- */

static void parse_publish(struct raw_packet *packet, int protocol, struct rest *rest) {
    packet->qos = (int)(packet->flags >> 1 & 3);
    packet->retain = (packet->flags & 1) != 0;
    packet->dup = (packet->flags & 8) != 0;
    const char *topic = take_text(rest, &packet->topic_bytes);
    snprintf(packet->topic, sizeof packet->topic, "%.*s", (int)packet->topic_bytes, topic);
    if (packet->qos > 0) {
        packet->mid = take_u16(rest);
    }
    if (protocol == 5) {
        struct rest properties = take_properties(rest);
        packet->properties = properties.at;
        packet->properties_bytes = properties.left;
        packet->n_ids = take_subscription_ids(&properties, &packet->id);
        rest->bad |= properties.bad;
    }
    packet->payload = rest->at;
    packet->payload_bytes = rest->left;
}

/* False: the body is not well-formed. */
static bool parse(struct raw_packet *packet, int protocol) {
    struct rest rest = {.at = packet->body, .left = packet->bytes};
    switch (packet->type) {
    case RAW_PUBLISH:
        parse_publish(packet, protocol, &rest);
        break;
    case RAW_CONNACK:
        packet->session_present = take_byte(&rest) != 0;
        packet->code = (int)take_byte(&rest);
        break;
    case RAW_SUBACK:
    case RAW_UNSUBACK:
        packet->mid = take_u16(&rest);
        if (protocol == 5) {
            take_properties(&rest);
        }
        if (protocol == 5 || packet->type == RAW_SUBACK) {
            packet->code = (int)take_byte(&rest);
        }
        break;
    case RAW_PUBACK:
    case RAW_PUBREC:
    case RAW_PUBREL:
    case RAW_PUBCOMP:
        packet->mid = take_u16(&rest);
        packet->code = take_reason(&rest);
        break;
    case RAW_DISCONNECT:
        packet->code = take_reason(&rest);
        break;
    default:
        break;
    }
    return !rest.bad;
}

bool take_packet(struct rest *in, int protocol, struct raw_packet *packet_out) {
    struct rest rest = *in;
    unsigned first_byte = take_byte(&rest);
    size_t bytes = take_varint(&rest);
    if (rest.bad || rest.left < bytes) {
        return false;
    }
    *packet_out = (struct raw_packet){
        .type = (enum raw_type)(first_byte & 0xF0),
        .flags = first_byte & 0x0F,
        .body = rest.at,
        .bytes = bytes,
    };
    *in = (struct rest){rest.at + bytes, rest.left - bytes, !parse(packet_out, protocol)};
    return true;
}

/* ---- sockets ---- */

int packet_socket(struct broker *broker, unsigned listener) {
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)broker_port(broker, listener))};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int one = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (connect(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
                    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) != 0)) {
        int failure = errno;
        close(fd);
        errno = failure;
        fd = -1;
    }
    return fd;
}

bool packet_send(int fd, const void *bytes, size_t n) {
    const char *at = bytes;
    while (n > 0) {
        ssize_t sent = send(fd, at, n, MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) {
            continue;
        }
        if (sent <= 0) {
            return false;
        }
        at += sent;
        n -= (size_t)sent;
    }
    return true;
}

int packet_receive(int fd, struct fields *in, struct rest *unread, int64_t deadline_ms) {
    for (;;) {
        static unsigned char part[1 << 16];
        ssize_t got = recv(fd, part, sizeof part, MSG_DONTWAIT);
        if (got > 0) {
            if (unread->left > 0) {
                memmove(in->bytes, unread->at, unread->left);
            }
            in->n = unread->left;
            put(in, part, (size_t)got);
            *unread = (struct rest){.at = in->bytes, .left = in->n};
            return 0;
        }
        if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
            return PACKET_CLOSED;
        }
        if (!harness_wait(&fd, 1, deadline_ms)) {
            return PACKET_STALLED;
        }
    }
}

void packet_reset(int fd) {
    const struct linger at_once = {.l_onoff = 1};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    close(fd);
}
