/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Messages keep the names of their Sparkplug birth while they wait, and old births stay within their limit. */
#include "tests/broker/harness/scenario.h"
#include "tests/support/protobuf_text.h"

#include <stdio.h>
#include <stdlib.h>

#define BIRTH   "spBv1.0/plant/NBIRTH/gw1"
#define DATA    "spBv1.0/plant/NDATA/gw1"
#define NAMES   DATA "?get:.metrics"
#define FIVE    "2{2:1 10:5}"
#define FORMATS "{\"formats\":[{\"topic\":\"spBv1.0/#\",\"format\":\"sparkplug\"}]}"

enum { N_BIRTHS = 10, DATA_EACH = 10, N_DATA = N_BIRTHS * DATA_EACH, WINDOW = 5 };

static struct broker *broker;
static struct client *node;

static void send_message(struct publish message, const char *payload) {
    const struct sf_text bytes = protobuf(payload);
    message.payload = bytes.data;
    message.payload_bytes = bytes.bytes;
    client_publish(node, &message);
}

static void send_birth(int number) {
    char birth[64];
    snprintf(birth, sizeof birth, "2{1:'m%d' 2:1 4:3 10:0}", number);
    send_message((struct publish){.topic = BIRTH}, birth);
}

static void report_under_many_births(int qos) {
    for (int i = 0; i < N_DATA; i++) {
        if (i % DATA_EACH == 0) {
            send_birth(i / DATA_EACH);
        }
        send_message((struct publish){.topic = DATA, .qos = qos}, FIVE);
    }
    client_ping(node);
}

static long birth_bytes(void) {
    client_ping(node);
    broker_pass_time(broker, 60000);
    client_ping(node);
    client_ping(node);
    struct client *monitor = client_open(broker, "monitor");
    subscribe(monitor, "$SYS/broker/subscription-filter/births/bytes", 0);
    REQUIRE(client_await(monitor, 1), "births/bytes");
    const long bytes = atol(client_message(monitor, 0)->payload);
    client_disconnect(monitor);
    return bytes;
}

static void start(const char *settings) {
    broker = broker_new(PERSISTENT PLUGIN "plugin_opt_config_file @DIR@/config.json\n%s", settings);
    broker_write_file(broker, "config.json", FORMATS);
    broker_run(broker);
    node = client_open(broker, "node");
    send_birth(0);
}

static struct raw *connect_reader(void) {
    return raw_connect(
        broker, &(struct raw_options){
                    .id = "reader", .keep = true, .expiry_s = 86400, .receive_maximum = WINDOW});
}

static struct raw *new_reader(void) {
    struct raw *reader = connect_reader();
    raw_subscribe_granted(reader, NAMES, 1);
    return reader;
}

/* Read and acknowledge these messages of report_under_many_births. */
static void check_names(struct raw *reader, int first, int end) {
    for (int i = first; i < end; i++) {
        char expected[32];
        snprintf(expected, sizeof expected, "{\"m%d\":5}", i / DATA_EACH);
        const struct raw_packet *packet = raw_expect(reader, RAW_PUBLISH);
        REQUIRE(
            sf_text_equal((struct sf_text){(const char *)packet->payload, packet->payload_bytes},
                          (struct sf_text){expected, strlen(expected)}),
            "message %d is %.*s", i, (int)packet->payload_bytes, packet->payload);
        if (packet->qos > 0) {
            raw_ack(reader, RAW_PUBACK, packet->mid);
        }
    }
}

static void test_queued_messages_keep_their_names(void) {
    static const struct {
        const char *settings;
        int qos;
    } rows[] = {{"", 1}, {"upgrade_outgoing_qos true\n", 0}, {"queue_qos0_messages true\n", 0}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        start(rows[i].settings);
        raw_disconnect(new_reader());
        report_under_many_births(rows[i].qos);
        check_names(connect_reader(), 0, N_DATA);
    }
}

/* The last copies have left the broker, but will be sent again. */
static void test_so_do_unacknowledged_messages(void) {
    start("");
    struct raw *reader = new_reader();
    report_under_many_births(1);
    check_names(reader, 0, N_DATA - WINDOW);
    (void)raw_ping(reader, NULL, 0);
    send_birth(0);
    client_ping(node);
    check_names(connect_reader(), N_DATA - WINDOW, N_DATA);
}

/* A forgotten session holds the first messages, so their births fill the limit. */
static void test_a_node_that_keeps_changing_its_aliases_stays_within_the_limit(void) {
    start("plugin_opt_max_birth_bytes 20000\n");
    struct raw *absent =
        raw_connect(broker, &(struct raw_options){.id = "absent", .keep = true, .expiry_s = 86400});
    raw_subscribe_granted(absent, "spBv1.0/#", 1);
    raw_disconnect(absent);
    send_message((struct publish){.topic = "spBv1.0/plant/NBIRTH/quiet"},
                 "2{1:'Temp' 2:1 4:3 10:0}");
    for (int i = 0; i < 20; i++) {
        report_under_many_births(1);
    }
    const long bytes = birth_bytes();
    CHECK(bytes > 19000 && bytes <= 20000, "births have %ld bytes", bytes);

    raw_disconnect(new_reader());
    report_under_many_births(1);
    check_names(connect_reader(), 0, N_DATA);
    struct client *dashboard = client_open(broker, "dashboard");
    subscribe(dashboard, "spBv1.0/plant/NDATA/quiet?get:.metrics", 0);
    send_message((struct publish){.topic = "spBv1.0/plant/NDATA/quiet"}, FIVE);
    CHECK_ARRIVED(dashboard, node, "{\"Temp\":5}");
}

static void test_so_do_retained_commands_and_unreleased_messages(void) {
    start("");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "spBv1.0/plant/+/gw1", 0);
    send_message((struct publish){.topic = DATA}, FIVE);
    send_message((struct publish){.topic = "spBv1.0/plant/NCMD/gw1", .retain = true}, FIVE);
    struct raw *slow = raw_connect(broker, &(struct raw_options){.id = "slow"});
    const struct sf_text five = protobuf(FIVE);
    raw_publish(slow, 1, &(struct publish){DATA, five.data, five.bytes, .qos = 2});
    raw_expect(slow, RAW_PUBREC);
    send_birth(1);
    client_ping(node);
    struct client *late = client_open(broker, "late");
    subscribe(late, "spBv1.0/plant/%2B/gw1?get:.metrics", 1);
    raw_ack(slow, RAW_PUBREL, 1);
    raw_expect(slow, RAW_PUBCOMP);
    CHECK_ARRIVED(late, node, "{\"m0\":5} {\"m0\":5}");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_queued_messages_keep_their_names),
        TEST(test_so_do_unacknowledged_messages),
        TEST(test_a_node_that_keeps_changing_its_aliases_stays_within_the_limit),
        TEST(test_so_do_retained_commands_and_unreleased_messages),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
