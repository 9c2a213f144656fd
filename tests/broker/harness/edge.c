/* SPDX-License-Identifier: BSD-3-Clause
 *
 * edge: see the header.
 */
#include "tests/broker/harness/edge.h"

#include <stdio.h>

struct broker *edge_new(struct broker *hub, const char *options) {
    struct broker *edge =
        broker_new("listener @PORT@ 127.0.0.1\nallow_anonymous true\npersistence "
                   "true\npersistence_location @DIR@/\n"
                   "connection hub\naddress 127.0.0.1:%d\nremote_clientid edge\nrestart_timeout "
                   "1\nnotifications false\n%s" END_TOPIC,
                   broker_port(hub, 1), options);
    broker_start_clocks(edge);
    return edge;
}

void edge_run(struct broker *edge, struct broker *hub) {
    broker_run(edge);
    bool subscribed =
        broker_await_log(hub, "\tend (QoS 2)") && broker_await_log(hub, "Sending SUBACK to edge");
    REQUIRE(subscribed, "the bridge does not subscribe");
}

struct client *collector(struct broker *edge) {
    struct client *reader = client_open(edge, "collector");
    subscribe(reader, "#", 2);
    return reader;
}

void publish_region(struct client *writer, const char *topic, const char *payload, int qos,
                    const char *region) {
    int code = client_publish(
        writer,
        &(struct publish){.topic = topic,
                          .payload = payload,
                          .qos = qos,
                          .user = region == NULL ? NULL : USER("region", region, "level", "3")});
    REQUIRE(code == 0 || code == 0x10, "0x%02x", (unsigned)code);
}

const char *crossed(struct client *reader, struct client *writer) {
    static char text[1024];
    size_t seen = client_count_payload(reader, "end");
    publish_region(writer, "end", "end", 2, NULL);
    size_t n = client_count(reader);
    while (client_count_payload(reader, "end") == seen) {
        n = client_count(reader) + 1;
        REQUIRE(client_await(reader, n), "nothing crosses any more");
    }
    text[0] = '\0';
    for (size_t i = 0; i < client_count(reader); i++) {
        const char *payload = client_message(reader, i)->payload;
        if (strcmp(payload, "end") != 0) {
            snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s",
                     text[0] == '\0' ? "" : " ", payload);
        }
    }
    client_clear(reader);
    return text;
}
