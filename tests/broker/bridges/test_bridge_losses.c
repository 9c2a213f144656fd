/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What arrives at an edge, and at the hub, after either of them or the line between them was away. Also in the star of
 * docs/how-to/star.md.
 */
#include "tests/broker/harness/edge.h"
#include "tests/broker/harness/relay.h"
#include "tests/support/manual.h"

#include <stdio.h>

/* What is published while the line is down, and the filter afterwards. With MQTT 5 a session is kept only when the
 * bridge says for how long, too. */
static void test_loss_of_the_edge(void) {
    static const struct {
        const char *options;
        bool kept;
    } rows[] = {
        {KEPT, true},
        {"cleansession false\n", false},
        {"cleansession true\n", false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *hub = broker_start(HUB);
        char options[256];
        snprintf(options, sizeof options, MQTT_5 "%stopic sensors/+/temp?region=EU in 1\n",
                 rows[i].options);
        struct broker *edge = edge_new(hub, options);
        edge_run(edge, hub);
        struct client *writer = client_open(hub, "writer");
        struct client *reader = client_connect(
            edge, &(struct client_options){.id = "reader", .protocol = 4, .keep = true});
        subscribe(reader, "#", 2);
        client_disconnect(reader);
        broker_stop(edge);
        publish_region(writer, "sensors/1/temp", "no", 1, "US");
        publish_region(writer, "sensors/1/temp", "a", 1, "EU");
        edge_run(edge, hub);
        client_reconnect(reader);
        publish_region(writer, "sensors/1/temp", "no", 1, "US");
        publish_region(writer, "sensors/1/temp", "b", 1, "EU");
        const char *got = crossed(reader, writer);
        CHECK(strcmp(got, rows[i].kept ? "a b" : "b") == 0, "row %zu: '%s' crossed", i, got);
    }
}

static void test_loss_of_the_hub(void) {
    static const bool crashes[] = {false, true};
    for (size_t i = 0; i < N_ROWS(crashes); i++) {
        struct broker *hub = broker_start(HUB);
        struct broker *edge = edge_new(hub, MQTT_5 KEPT "topic sensors/+/temp?region=EU in 1\n");
        edge_run(edge, hub);
        struct client *reader = collector(edge);
        struct client *writer = client_open(hub, "writer");
        broker_save(hub);
        client_ping(writer);
        client_disconnect(writer);
        if (crashes[i]) {
            broker_kill(hub);
        } else {
            broker_stop(hub);
        }
        broker_run(hub);
        /* Before the bridge is back, perhaps, and after. */
        writer = client_open(hub, "writer");
        publish_region(writer, "sensors/1/temp", "no", 1, "US");
        publish_region(writer, "sensors/1/temp", "a", 1, "EU");
        REQUIRE(broker_await_log(hub, "\tend (QoS 2)"), "the bridge does not come back");
        publish_region(writer, "sensors/1/temp", "no", 1, "US");
        publish_region(writer, "sensors/1/temp", "b", 1, "EU");
        CHECK_CROSSED(reader, writer, "a b");
    }
}

/* Retained messages are sent with each SUBSCRIBE of the bridge, so with each connection: unfiltered unless the hub
 * says otherwise. */
static void test_retained_messages(void) {
    for (int filtered = 0; filtered <= 1; filtered++) {
        struct broker *hub =
            broker_start(PLUGIN "%s" PERSISTENT, filtered ? "plugin_opt_retained filter\n" : "");
        struct client *writer = client_open(hub, "writer");
        client_publish(writer, &(struct publish){.topic = "sensors/1/temp",
                                                 .payload = "a",
                                                 .qos = 1,
                                                 .retain = true,
                                                 .user = USER("region", "EU")});
        client_publish(writer, &(struct publish){.topic = "sensors/2/temp",
                                                 .payload = "b",
                                                 .qos = 1,
                                                 .retain = true,
                                                 .user = USER("region", "US")});
        struct broker *edge = edge_new(hub, MQTT_5 "topic sensors/+/temp?region=EU in 1\n");
        edge_run(edge, hub);
        struct client *reader = collector(edge);
        client_publish(writer, &(struct publish){.topic = "sensors/2/temp",
                                                 .payload = "no",
                                                 .qos = 1,
                                                 .retain = true,
                                                 .user = USER("region", "US")});
        crossed(reader, writer);
        /* At the edge they are retained again. */
        struct client *late = client_open(edge, "late");
        subscribe(late, "sensors/1/temp", 1);
        subscribe(late, "sensors/2/temp", 1);
        CHECK_ARRIVED(late, late, filtered ? "a" : "a b");
    }
}

/* With plugin_opt_bridge_retained once, a bridge that returns to its kept session gets only what is new. With a delivery
 * option, that includes what the hub has not queued. */
static void test_a_bridge_that_returns(void) {
    static const struct {
        const char *filter;
        int qos;
        const char *payloads;
    } rows[] = {{"sql:TRUE", 1, "ab"},
                {"changed&refresh:1s", 0, "ab"},
                {"changed&refresh:1s", 1, "abcdef"}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *hub = broker_start(
            PLUGIN NO_STATE "plugin_opt_bridge_retained once\nmax_queued_messages 3\n");
        struct client *writer = client_open(hub, "writer");
        client_publish(
            writer, &(struct publish){.topic = "r/1", .payload = "old", .qos = 1, .retain = true});
        pid_t line = relay_open(broker_port(hub, 2), broker_port(hub, 1));
        struct broker *edge = broker_start(
            LISTENER("") "connection hub\naddress 127.0.0.1:%d\nremote_clientid "
                         "edge\nrestart_timeout 1\n"
                         "notifications false\n" MQTT_5 KEPT "topic r/%%23?%s in 1\n" END_TOPIC,
            broker_port(hub, 2), rows[i].filter);
        REQUIRE(broker_await_log(hub, "\tend (QoS 2)"), "the edge does not subscribe");
        struct client *reader = collector(edge);
        CHECK_CROSSED(reader, writer, "old");

        relay_cut(line);
        REQUIRE(broker_await_log(hub, "Client edge "), "the hub does not notice the cut");
        char expected[16] = "";
        for (const char *each = rows[i].payloads; *each != '\0'; each++) {
            const char topic[] = {'r', '/', *each, '\0'};
            client_publish(writer, &(struct publish){.topic = topic,
                                                     .payload = topic + 2,
                                                     .qos = rows[i].qos,
                                                     .retain = true});
            strcat(strcat(expected, expected[0] == '\0' ? "" : " "), topic + 2);
        }
        broker_start_clocks(edge);
        broker_start_clocks(hub);
        relay_open(broker_port(hub, 2), broker_port(hub, 1));
        CHECK(client_await(reader, strlen(rows[i].payloads)), "row %zu", i);
        CHECK_CROSSED(reader, writer, expected);
    }
}

/* docs/how-to/sparkplug.md: messages with QoS 0 wait for a bridge, and a death with QoS 1 still follows them. */
static void test_qos_0_waits_for_a_bridge(void) {
    enum { N = 30 }; /* more than max_inflight_messages */
    static const char upgrade[] = "upgrade_outgoing_qos true\n";
    for (int source_connects = 0; source_connects <= 1; source_connects++) {
        struct broker *listening = broker_start("%s", source_connects ? "" : upgrade);
        pid_t line = relay_open(broker_port(listening, 2), broker_port(listening, 1));
        struct broker *connecting =
            broker_start(LISTENER("") "%sconnection other\naddress 127.0.0.1:%d\nremote_clientid "
                                      "other\nrestart_timeout 1\n"
                                      "notifications false\ncleansession false\ntopic t both 1\n",
                         source_connects ? upgrade : "", broker_port(listening, 2));
        REQUIRE(broker_await_log(listening, "Sending SUBACK to other"),
                "the bridge does not subscribe");
        struct client *node = client_open(source_connects ? connecting : listening, "node");
        struct client *host = client_open(source_connects ? listening : connecting, "host");
        subscribe(host, "t", 1);

        relay_cut(line);
        REQUIRE(broker_await_log(listening, "Client other ") &&
                    broker_await_log(connecting, "Client local.other "),
                "the cut");
        for (int i = 0; i < N; i++) {
            publish(node, "t", "data", 0, NULL);
        }
        client_ping(node);
        broker_start_clocks(connecting);
        relay_open(broker_port(listening, 2), broker_port(listening, 1));
        CHECK(client_await(host, N), "the data, case %d", source_connects);
        publish(node, "t", "death", 1, NULL);
        CHECK(client_await(host, N + 1), "the death, case %d", source_connects);
    }
}

/* ---- the star ---------------------------------------------------------------------------------------------------- */

/* An edge with the lines of docs/how-to/star.md, and then `more`. Edge a finds the hub at the hub's second port. */
static struct broker *start_star_edge(struct broker *hub, char name, const char *more) {
    char address[64], id[32], out[32], in[32];
    snprintf(address, sizeof address, "address 127.0.0.1:%d\nrestart_timeout 1\n",
             broker_port(hub, name == 'a' ? 2 : 1));
    snprintf(id, sizeof id, "remote_clientid edge-%c\n", name);
    snprintf(out, sizeof out, "topic edge-%c/# out 1\n", name);
    snprintf(in, sizeof in, "topic edge-%c/# in 1\n", name == 'a' ? 'b' : 'a');
    const char *const lines[] = {"address hub.example.net",
                                 address,
                                 "remote_clientid edge-a",
                                 id,
                                 "topic edge-a/# out 1",
                                 out,
                                 "topic edge-b/# in 1",
                                 in,
                                 NULL};
    struct broker *edge =
        broker_start(PLUGIN PERSISTENT LISTENER("") "%s%s%s", manual_recommended_lines(),
                     adapted_example("star-edge", lines), more);
    broker_start_clocks(edge);
    return edge;
}

static struct client *star_reader(struct broker *broker) {
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?region=EU", 1);
    subscribe(reader, "end", 1);
    return reader;
}

/* Publish 50 messages that the readers want, and 50 others. Returns the payloads of the 50, with blanks between. */
static const char *publish_100(struct client *writer, char name, char text[512]) {
    text[0] = '\0';
    for (int i = 0; i < 50; i++) {
        char payload[8];
        snprintf(payload, sizeof payload, "%c%d", name, i);
        publish_region(writer, "t", payload, 1, "EU");
        publish_region(writer, "t", "no", 1, "US");
        strcat(strcat(text, i == 0 ? "" : " "), payload);
    }
    return text;
}

/* What is published on both sides while the line is cut waits for it. */
static void test_the_line_of_a_star_is_cut(void) {
    struct broker *hub = broker_start(PLUGIN NO_STATE);
    pid_t line = relay_open(broker_port(hub, 2), broker_port(hub, 1));
    struct broker *edge = start_star_edge(hub, 'a', "topic t both 1\ntopic end both 1\n");
    REQUIRE(broker_await_log(hub, "Sending SUBACK to edge-a"), "the edge does not subscribe");
    struct client *at_hub = star_reader(hub), *at_edge = star_reader(edge);
    struct client *hub_writer = client_open(hub, "writer"),
                  *edge_writer = client_open(edge, "writer");

    relay_cut(line);
    char from_hub[512], from_edge[512];
    publish_100(hub_writer, 'h', from_hub);
    publish_100(edge_writer, 'e', from_edge);
    client_ping(at_hub); /* each reader has what was published at its own broker */
    client_ping(at_edge);
    client_clear(at_hub);
    client_clear(at_edge);
    relay_open(broker_port(hub, 2), broker_port(hub, 1));
    REQUIRE(broker_await_log(hub, "Sending SUBACK to edge-a"), "the edge does not come back");

    CHECK_CROSSED(at_edge, hub_writer, from_hub);
    client_ping(at_hub); /* it has the hub's own end, too */
    CHECK_CROSSED(at_hub, edge_writer, from_edge);
}

struct star {
    struct broker *hub, *a, *b;
    pid_t line; /* from a to the hub */
};

static struct star start_star(void) {
    struct star star = {.hub =
                            broker_start(PERSISTENT LISTENER("") "%s", manual_recommended_lines())};
    star.line = relay_open(broker_port(star.hub, 2), broker_port(star.hub, 1));
    star.a = start_star_edge(star.hub, 'a', "");
    REQUIRE(broker_await_log(star.hub, "Sending SUBACK to edge-a"), "a does not subscribe");
    star.b = start_star_edge(star.hub, 'b', "");
    REQUIRE(broker_await_log(star.hub, "Sending SUBACK to edge-b"), "b does not subscribe");
    return star;
}

/* Return when `to` has what the bridge of `from` has sent so far. */
static void await_edge(struct broker *from, const char *topic, struct broker *to) {
    struct client *writer = client_open(from, "end-writer"),
                  *reader = client_open(to, "end-reader");
    subscribe(reader, topic, 1);
    publish(writer, topic, "end", 1, NULL);
    REQUIRE(client_await(reader, 1), "%s does not cross", topic);
    client_disconnect(writer);
    client_disconnect(reader);
}

static void retain_leak(struct client *sensor, const char *payload) {
    client_publish(
        sensor,
        &(struct publish){.topic = "edge-a/leak", .payload = payload, .qos = 1, .retain = true});
}

/* A leak at one edge begins or ends while the other is away with the old value. */
static void test_an_edge_of_a_star_restarts(void) {
    static const struct { const char *old, *new; } rows[] = {{"wet", "dry"}, {"dry", "wet"}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const struct star star = start_star();
        struct client *sensor = client_open(star.a, "sensor");
        retain_leak(sensor, rows[i].old);
        await_edge(star.a, "edge-a/end", star.b);
        broker_stop(star.b);
        retain_leak(sensor, rows[i].new);
        struct client *alarms = client_open(star.a, "alarms");
        subscribe(alarms, "+/leak?becomes&$payload=wet", 1);
        client_ping(alarms);
        client_clear(alarms);

        broker_run(star.b);
        REQUIRE(broker_await_log(star.hub, "Sending SUBACK to edge-b"), "b does not come back");
        await_edge(star.b, "edge-b/end", star.a);
        await_edge(star.a, "edge-a/end", star.b);
        CHECK_ARRIVED(alarms, alarms, "");
        struct broker *const edges[] = {star.a, star.b};
        for (size_t j = 0; j < N_ROWS(edges); j++) {
            struct client *late = client_open(edges[j], "late");
            subscribe(late, "edge-a/leak", 1);
            CHECK_ARRIVED(late, late, rows[i].new);
        }
    }
}

static void test_a_star_keeps_qos_0(void) {
    enum { N = 1100 }; /* more than the default of max_queued_messages */
    const struct star star = start_star();
    struct client *sensor = client_open(star.a, "sensor"), *reader = client_open(star.b, "reader");
    subscribe(reader, "edge-a/t?x=1", 1);
    relay_cut(star.line);
    REQUIRE(broker_await_log(star.a, "Client local.edge-a "), "a does not notice the cut");
    for (int i = 0; i < N; i++) {
        publish(sensor, "edge-a/t", "data", 0, "1");
    }
    client_ping(sensor);
    relay_open(broker_port(star.hub, 2), broker_port(star.hub, 1));
    CHECK(client_await(reader, N), "%zu of %d", client_count(reader), N);
}

/* The host is at edge a, and the node at edge b. */
static void test_sparkplug_crosses_a_star(void) {
    struct broker *hub = broker_start("allow_anonymous true\n" LISTENER(""));
    relay_open(broker_port(hub, 2), broker_port(hub, 1));
    const char *const for_host[] = {"topic spBv1.0/STATE/+ in 1", "topic spBv1.0/STATE/+ out 1\n",
                                    NULL};
    struct broker *a = start_star_edge(hub, 'a', adapted_example("star-sparkplug", for_host));
    struct broker *b = start_star_edge(hub, 'b', manual_example("star-sparkplug"));
    /* A bridge subscribes before it sends. */
    struct client *at_hub = client_open(hub, "reader");
    subscribe(at_hub, "+/up", 1);
    client_publish(
        client_open(a, "up"),
        &(struct publish){.topic = "edge-a/up", .payload = "1", .qos = 1, .retain = true});
    client_publish(
        client_open(b, "up"),
        &(struct publish){.topic = "edge-b/up", .payload = "1", .qos = 1, .retain = true});
    REQUIRE(client_await(at_hub, 2), "the edges do not connect");

    await_edge(a, "spBv1.0/STATE/host", b);
    await_edge(a, "spBv1.0/plant/NCMD/node", b);
    await_edge(b, "spBv1.0/plant/DDATA/node/device", a);
}

static void retain_state(struct client *host, const char *payload) {
    const char *topic = "spBv1.0/STATE/host";
    client_publish(host,
                   &(struct publish){.topic = topic, .payload = payload, .qos = 1, .retain = true});
}

/* The host is at the hub, and goes offline while the node's broker is down. */
static void test_a_sparkplug_host_stays_offline(void) {
    struct broker *hub = broker_start("allow_anonymous true\n" LISTENER(""));
    struct broker *edge = start_star_edge(hub, 'b', manual_example("sparkplug-bridge"));
    REQUIRE(broker_await_log(hub, "Sending SUBACK to edge-b"), "b does not subscribe");
    await_edge(edge, "spBv1.0/plant/NDATA/node", hub);
    struct client *host = client_open(hub, "host");
    retain_state(host, "online");
    await_edge(hub, "spBv1.0/plant/NCMD/node", edge);
    broker_stop(edge);
    retain_state(host, "offline");

    broker_run(edge);
    await_edge(hub, "spBv1.0/plant/DCMD/node/device", edge);
    await_edge(edge, "spBv1.0/plant/DDATA/node/device", hub);
    struct broker *const brokers[] = {hub, edge};
    for (size_t i = 0; i < N_ROWS(brokers); i++) {
        struct client *late = client_open(brokers[i], "late");
        subscribe(late, "spBv1.0/STATE/host", 1);
        CHECK_ARRIVED(late, late, "offline");
    }
}

/* Two edges with the same filter: one goes away for good, and the other one sends many messages at once. */
static void test_a_burst_after_an_edge_has_expired(void) {
    enum { N = 150 };
    struct broker *hub = broker_start(HUB);
    struct broker *edges[2];
    for (int i = 0; i < 2; i++) {
        edges[i] = broker_start("listener @PORT@ 127.0.0.1\nallow_anonymous true\nconnection "
                                "hub\naddress 127.0.0.1:%d\n"
                                "remote_clientid edge%d\nnotifications false\ncleansession false\n"
                                "bridge_session_expiry_interval 1\n" MQTT_5
                                "topic s/# out 1\ntopic s/%%23?region=EU in 1\n",
                                broker_port(hub, 1), i);
        char text[32];
        snprintf(text, sizeof text, "Sending SUBACK to edge%d", i);
        REQUIRE(broker_await_log(hub, text), "the bridge does not subscribe");
    }
    struct client *dashboard = client_open(hub, "dashboard");
    subscribe(dashboard, "alarms?level=3", 1);
    subscribe(dashboard, "+/temp", 1);
    struct client *writer = client_open(edges[1], "writer");
    broker_stop(edges[0]);
    broker_start_clocks(hub);
    REQUIRE(broker_await_log(hub, "Expiring client edge0 due to timeout"), "no expiry");
    for (int i = 0; i < N; i++) {
        client_publish_later(
            writer, &(struct publish){.topic = "s/temp", .qos = 1, .user = USER("region", "EU")});
    }
    REQUIRE(client_flush(writer), "flush");
    CHECK(client_await(dashboard, N), "%zu of %d", client_count(dashboard), N);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_loss_of_the_edge),
        TEST(test_loss_of_the_hub),
        TEST(test_retained_messages),
        TEST(test_a_bridge_that_returns),
        TEST(test_qos_0_waits_for_a_bridge),
        TEST(test_the_line_of_a_star_is_cut),
        TEST(test_an_edge_of_a_star_restarts),
        TEST(test_a_star_keeps_qos_0),
        TEST(test_sparkplug_crosses_a_star),
        TEST(test_a_sparkplug_host_stays_offline),
        TEST(test_a_burst_after_an_edge_has_expired),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
