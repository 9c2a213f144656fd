/* SPDX-License-Identifier: BSD-3-Clause
 *
 * edge: a broker whose bridge subscribes at a hub with filters, and what crosses it.
 *
 * "end" is a topic without a filter that every edge takes with QoS 2, after all others: what was published at the
 * hub before it has crossed when it has.
 */
#ifndef TEST_EDGE_H
#define TEST_EDGE_H

#include "tests/broker/harness/scenario.h"

#define HUB       PLUGIN PERSISTENT
#define MQTT_5    "bridge_protocol_version mqttv50\n"
#define KEPT      "cleansession false\nbridge_session_expiry_interval 3600\n"
#define END_TOPIC "topic end in 2\n"

/* An edge that is not started yet: its bridge to `hub` has these options and topic lines. */
struct broker *edge_new(struct broker *hub, const char *options);

/* Start it, and wait until the hub has got the last SUBSCRIBE of its bridge. */
void edge_run(struct broker *edge, struct broker *hub);

/* A client of the edge that collects everything. */
struct client *collector(struct broker *edge);

/* Publish with the User Property region (NULL: without). */
void publish_region(struct client *writer, const char *topic, const char *payload, int qos,
                    const char *region);

/* The payloads that have crossed, in order, with blanks between. */
const char *crossed(struct client *reader, struct client *writer);

#define CHECK_CROSSED(reader, writer, payloads)                                                    \
    do {                                                                                           \
        const char *crossed_ = crossed((reader), (writer));                                        \
        CHECK(strcmp(crossed_, (payloads)) == 0, "'%s' crossed", crossed_);                        \
    } while (0)

#endif
