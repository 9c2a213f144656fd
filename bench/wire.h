/* SPDX-License-Identifier: BSD-3-Clause
 *
 * wire: just enough MQTT 5 for the benchmark: a broker process with its CPU clock, and connections that subscribe,
 * publish and throw away what they receive. Everything that goes wrong ends the program.
 */
#ifndef BENCH_WIRE_H
#define BENCH_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

struct bench_broker {
    const char *path;
    pid_t pid;
    int port;
    int port_lock;
    char folder[64];
    char config[96]; /* its configuration, in the folder */
    clockid_t cpu;   /* of the whole process */
    int *connections;
    size_t n_connections;
};

/* Start `path` with a configuration that loads `plugin` (NULL: none), and wait until it accepts connections. After the
 * path of the plugin there may be more lines of mosquitto.conf. */
void broker_start(struct bench_broker *broker, const char *path, const char *plugin);

/* Stop it and start it again; the sessions of its clients go on, without their connections. */
void broker_restart(struct bench_broker *broker);

/* Send it SIGHUP, and wait until it has read its configuration again: `client` gets answers then. */
void broker_reload(struct bench_broker *broker, size_t client);

/* Stop it, close its connections, remove its folder. */
void broker_stop(struct bench_broker *broker);

/* CPU time, user and system, that the broker has used, in nanoseconds. */
uint64_t broker_cpu_ns(const struct bench_broker *broker);

/* Resident memory of the broker in bytes. */
uint64_t broker_resident_bytes(const struct bench_broker *broker);

/* Connect one more client (MQTT 5) as the user room0, which has a session of its own that outlives the connection. Returns its number. */
size_t broker_connect(struct bench_broker *broker);

/* Send one SUBSCRIBE (or UNSUBSCRIBE) with `n` topic filters at QoS 0 and wait for its acknowledgement; a refusal ends
 * the program. */
void broker_subscribe(struct bench_broker *broker, size_t client, const char *const *filters,
                      size_t n);
void broker_unsubscribe(struct bench_broker *broker, size_t client, const char *const *filters,
                        size_t n);

/* Subscribe to one topic filter. false: the broker refuses it. */
bool broker_try_subscribe(struct bench_broker *broker, size_t client, const char *filter);

/* Packets that clients send at the same time. Empty when zeroed. */
struct bench_packets {
    struct bench_packet {
        size_t client;
        uint8_t *bytes;
        size_t n;
    } * list;
    size_t n;
};

/* Add a SUBSCRIBE (or UNSUBSCRIBE) with `n` topic filters. */
void packets_add_request(struct bench_packets *packets, size_t client, const char *const *filters,
                         size_t n, bool subscribe);

/* Add a DISCONNECT that ends the session. */
void packets_add_end(struct bench_packets *packets, size_t client);

/* Send the packets, which are freed, so that the broker finds all of them in one turn of its loop. Returns the longest that
 * `bystander` can have to wait then, in nanoseconds of CPU time: it sends one PINGREQ after another for a while, and one that
 * comes when a turn has just begun waits for two answers. */
uint64_t broker_send_together(struct bench_broker *broker, struct bench_packets *packets,
                              size_t bystander);

/* A PUBLISH at QoS 0 with User Properties, NULL-terminated pairs; returns its length. */
size_t wire_publish(uint8_t *out, size_t capacity, const char *topic, const char *const *properties,
                    const char *payload);

/* Send `n` messages, of which packets[i] has lengths[i] bytes, in turn, from `client`, and wait until the broker has
 * dealt with all of them (PINGREQ), while every other connection reads away what arrives. Returns the bytes that the
 * other connections have received. */
uint64_t broker_publish(struct bench_broker *broker, size_t client, const uint8_t *const *packets,
                        const size_t *lengths, size_t n_packets, size_t n);

/* Only the PINGREQ of broker_publish. */
uint64_t broker_ping(const struct bench_broker *broker, size_t client);

/* Wait until `client` has received `bytes` more, and send nothing. */
void broker_await(const struct bench_broker *broker, size_t client, uint64_t bytes);

#endif
