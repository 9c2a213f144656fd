/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Old Sparkplug births are freed when their messages have gone, and not before. */
#include "tests/broker/scenario.h"
#include "tests/support/protobuf_text.h"

#include <stdio.h>
#include <stdlib.h>

#define BIRTH   "spBv1.0/plant/NBIRTH/gw1"
#define DATA    "spBv1.0/plant/NDATA/gw1"
#define NAMES   DATA "?get:.metrics"
#define FIVE    "2{2:1 10:5}"
#define FORMATS "{\"formats\":[{\"topic\":\"spBv1.0/#\",\"format\":\"sparkplug\"}]}"

enum { N_BIRTHS = 10, DATA_EACH = 10, N_DATA = N_BIRTHS * DATA_EACH, WINDOW = 5, KEEPALIVE_S = 60 };

static struct broker *broker;
static struct client *node;
static long one_birth_bytes;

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
}

/* Let many keepalives pass, in which `reader` (or NULL) stays connected. Returns how many births are in memory. */
static long count_births_later(struct raw *reader) {
    for (int i = 0; i < 8; i++) {
        broker_pass_time(broker, 1000L * KEEPALIVE_S);
        client_ping(node);
        client_ping(node);
        if (reader != NULL) {
            (void)raw_ping(reader, NULL, 0);
        }
    }
    client_ping(node);
    struct client *monitor = client_open(broker, "monitor");
    subscribe(monitor, "$SYS/broker/subscription-filter/births/bytes", 0);
    REQUIRE(client_await(monitor, 1), "births/bytes");
    const long bytes = atol(client_message(monitor, 0)->payload);
    client_disconnect(monitor);
    one_birth_bytes = one_birth_bytes == 0 ? bytes : one_birth_bytes;
    REQUIRE(one_birth_bytes > 0, "a birth takes no memory");
    return bytes / one_birth_bytes;
}

static void start(const char *settings) {
    broker = broker_new(PERSISTENT PLUGIN "plugin_opt_config_file @DIR@/config.json\n%s", settings);
    broker_write_file(broker, "config.json", FORMATS);
    broker_write_file(
        broker, "acl",
        "topic readwrite #\ntopic read $SYS/#\nuser guest\ntopic read spBv1.0/+/NCMD/#\n");
    broker_stop_clocks(broker);
    broker_run(broker);
    node = client_open(broker, "node");
    send_birth(0);
    one_birth_bytes = 0;
    (void)count_births_later(NULL);
}

static struct raw *connect_reader(uint16_t keepalive_s) {
    return raw_connect(broker, &(struct raw_options){.id = "reader",
                                                     .keep = true,
                                                     .expiry_s = 86400,
                                                     .receive_maximum = WINDOW,
                                                     .keepalive_s = keepalive_s});
}

static struct raw *new_reader(const char *subscription, uint16_t keepalive_s) {
    struct raw *reader = connect_reader(keepalive_s);
    raw_subscribe_granted(reader, subscription, 1);
    return reader;
}

/* Read and acknowledge these messages of report_under_many_births. */
static void check_names(struct raw *reader, int first, int end) {
    for (int i = first; i < end; i++) {
        char expected[16];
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

#define CHECK_BIRTHS(reader, n)                                                                    \
    do {                                                                                           \
        const long counted = count_births_later(reader);                                           \
        CHECK(counted == (n), "%ld births", counted);                                              \
    } while (0)

static void test_they_go_with_the_session(void) {
    start("");
    raw_disconnect(new_reader(DATA, KEEPALIVE_S));
    report_under_many_births(1);
    CHECK_BIRTHS(NULL, N_BIRTHS);
    client_open(broker, "reader"); /* with Clean Start */
    CHECK_BIRTHS(NULL, 1);
}

static void test_they_go_when_the_queue_was_read(void) {
    start("");
    raw_disconnect(new_reader(NAMES, KEEPALIVE_S));
    report_under_many_births(1);
    CHECK_BIRTHS(NULL, N_BIRTHS);
    struct raw *reader = connect_reader(KEEPALIVE_S);
    check_names(reader, 0, N_DATA);
    CHECK_BIRTHS(reader, 1);
}

static void test_they_go_with_deferred_messages(void) {
    start("");
    struct raw *reader = new_reader(DATA "?silent:1d&per:.metrics.Tool", KEEPALIVE_S);
    for (int i = 0; i < N_BIRTHS; i++) {
        char text[64];
        snprintf(text, sizeof text, "2{1:'Tool' 2:%d 4:3}", i);
        send_message((struct publish){.topic = BIRTH}, text);
        snprintf(text, sizeof text, "2{2:%d 10:%d}", i, i);
        send_message((struct publish){.topic = DATA}, text);
    }
    CHECK_BIRTHS(reader, N_BIRTHS);
    client_open(broker, "reader");
    CHECK_BIRTHS(NULL, 1);
}

/* Nothing waits for these clients, so they must not keep the messages of others in memory. */
static void test_clients_with_qos_0_keep_none(void) {
    start("acl_file @DIR@/acl\n");
    subscribe(client_open(broker, "host"), DATA, 0);
    struct client *guest =
        client_connect(broker, &(struct client_options){.id = "guest", .username = "guest"});
    subscribe(guest, "spBv1.0/+/+/gw1", 0);
    send_message((struct publish){.topic = "spBv1.0/plant/NCMD/gw1"}, FIVE);
    send_message((struct publish){.topic = DATA}, FIVE); /* the ACL hides it from the guest */
    client_unsubscribe(guest, "spBv1.0/+/+/gw1");
    raw_disconnect(new_reader(DATA, KEEPALIVE_S));
    report_under_many_births(1);
    client_open(broker, "reader");
    CHECK_BIRTHS(NULL, 1);
}

static void test_a_client_that_does_not_acknowledge_keeps_its_names(void) {
    static const struct {
        const char *settings;
        int qos;
    } rows[] = {{"", 1}, {"upgrade_outgoing_qos true\n", 0}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        start(rows[i].settings);
        struct raw *reader = new_reader(NAMES, KEEPALIVE_S);
        report_under_many_births(rows[i].qos);
        CHECK_BIRTHS(reader, N_BIRTHS);
        raw_drop(reader);
        check_names(connect_reader(KEEPALIVE_S), 0, N_DATA);
    }
}

/* The last copies have left the broker, but will be sent again. */
static void test_so_does_one_whose_connection_is_dead(void) {
    for (uint16_t keepalive_s = 0; keepalive_s <= KEEPALIVE_S; keepalive_s += KEEPALIVE_S) {
        start("");
        struct raw *reader = new_reader(NAMES, keepalive_s);
        report_under_many_births(1);
        check_names(reader, 0, N_DATA - WINDOW);
        (void)raw_ping(reader, NULL, 0);
        send_birth(0);
        (void)count_births_later(NULL);
        check_names(connect_reader(keepalive_s), N_DATA - WINDOW, N_DATA);
    }
}

static void test_so_does_one_that_is_slow_with_messages_of_the_last_birth(void) {
    start("");
    struct raw *reader = new_reader(NAMES, KEEPALIVE_S);
    send_message((struct publish){.topic = DATA, .qos = 1}, FIVE);
    (void)count_births_later(reader);
    raw_drop(reader);
    check_names(connect_reader(KEEPALIVE_S), 0, 1);
}

static void test_formats_that_come_with_a_reload_keep_names_too(void) {
    start("");
    broker_write_file(broker, "config.json", "{}");
    client_disconnect(node);
    restart(broker);
    node = client_open(broker, "node");
    broker_write_file(broker, "config.json", FORMATS);
    broker_reload(broker);
    raw_disconnect(new_reader(NAMES, KEEPALIVE_S));
    report_under_many_births(1);
    CHECK_BIRTHS(NULL, N_BIRTHS);
    check_names(connect_reader(KEEPALIVE_S), 0, N_DATA);
}

static void test_so_does_one_with_queued_qos_0(void) {
    start("queue_qos0_messages true\n");
    struct raw *reader = new_reader(NAMES, KEEPALIVE_S);
    send_message((struct publish){.topic = DATA}, FIVE);
    check_names(reader, 0, 1);
    raw_disconnect(reader);
    report_under_many_births(0);
    CHECK_BIRTHS(NULL, N_BIRTHS);
    check_names(connect_reader(KEEPALIVE_S), 0, N_DATA);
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
    (void)count_births_later(NULL);
    struct client *late = client_open(broker, "late");
    subscribe(late, "spBv1.0/plant/%2B/gw1?get:.metrics", 1);
    raw_ack(slow, RAW_PUBREL, 1);
    raw_expect(slow, RAW_PUBCOMP);
    CHECK_ARRIVED(late, node, "{\"m0\":5} {\"m0\":5}");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_they_go_with_the_session),
        TEST(test_they_go_when_the_queue_was_read),
        TEST(test_they_go_with_deferred_messages),
        TEST(test_clients_with_qos_0_keep_none),
        TEST(test_a_client_that_does_not_acknowledge_keeps_its_names),
        TEST(test_so_does_one_whose_connection_is_dead),
        TEST(test_so_does_one_that_is_slow_with_messages_of_the_last_birth),
        TEST(test_formats_that_come_with_a_reload_keep_names_too),
        TEST(test_so_does_one_with_queued_qos_0),
        TEST(test_so_do_retained_commands_and_unreleased_messages),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
