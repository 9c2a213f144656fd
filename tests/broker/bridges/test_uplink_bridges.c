/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The uplink of 1.5.0, made of two bridges, keeps working for those who copied it. An edge with logins and an ACL sends
 * filtered messages over TLS to a cloud without the plugin. The edge's clocks are stopped. Also the recipe of
 * docs/how-to/bridges.md that puts a value on a topic of its own.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/relay.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

#define OLD_EXAMPLE "../tests/data/uplink-1.5.0/"
#define LOGINS      "password_file @DIR@/passwords\n"

static struct broker *cloud;
static struct broker *edge;
static pid_t line; /* from the edge to the cloud */
static struct client *device;
static struct client *reader; /* at the cloud */

static void await_count(struct broker *broker, const char *text, size_t n) {
    while (broker_log_count(broker, text) < n) {
        REQUIRE(broker_await_log(broker, text), "%s", text);
    }
}

/* Wait until a client of the edge has acknowledged all messages. Otherwise it gets some again after a reconnect. */
static void await_acknowledged(const char *id) {
    char sent[64], acknowledged[64];
    snprintf(sent, sizeof sent, "Sending PUBLISH to %s", id);
    snprintf(acknowledged, sizeof acknowledged, "Received PUBACK from %s", id);
    do {
        await_count(edge, acknowledged, broker_log_count(edge, sent));
        client_ping(device);
    } while (broker_log_count(edge, acknowledged) < broker_log_count(edge, sent));
}

/* `logins` has lines of name:password. */
static void write_passwords(struct broker *broker, const char *logins) {
    char command[1000];
    broker_write_file(broker, "passwords", logins);
    snprintf(command, sizeof command, "'" TEST_BROKER_BIN "/mosquitto_passwd' -U %s/passwords",
             broker_dir(broker));
    REQUIRE(system(command) == 0, "%s", command);
}

static struct client *log_in(const char *id) {
    return client_connect(edge,
                          &(struct client_options){.id = id, .username = "home", .password = "x"});
}

static void run_edge(void) {
    const size_t n = broker_log_count(edge, "Received SUBACK from local.uplink");
    broker_run(edge);
    await_count(edge, "Received SUBACK from local.uplink", n + 1);
    device = log_in("device");
}

static void pass_seconds(int seconds) {
    broker_pass_time(edge, INT64_C(1000) * seconds);
    client_ping(device);
    client_ping(device);
}

static void open_line(void) {
    line = relay_open(broker_port(cloud, 3), broker_port(cloud, 2));
}

static void cut_line(void) {
    await_acknowledged("local.edge-1");
    relay_cut(line);
    REQUIRE(broker_await_log(edge, "Client local.edge-1 "), "the edge notices nothing");
}

static void mend_line(void) {
    open_line();
    const size_t n = broker_log_count(edge, "Connecting bridge cloud");
    for (int seconds = 0; broker_log_count(edge, "Connecting bridge cloud") == n; seconds++) {
        REQUIRE(seconds < 5, "the edge does not try again");
        pass_seconds(1);
    }
}

static void report(const char *topic, const char *payload, int qos, bool retain) {
    const int code = client_publish(
        device,
        &(struct publish){.topic = topic, .payload = payload, .qos = qos, .retain = retain});
    REQUIRE(code == 0, "0x%02x", (unsigned)code);
}

/* The payloads that reach the cloud before a marker, with blanks between. */
static const char *uploaded(void) {
    static char text[4000], marker[16];
    static unsigned number;
    snprintf(marker, sizeof marker, "end %u", ++number);
    report("home/end", marker, 1, false);
    while (client_count_payload(reader, marker) == 0) {
        REQUIRE(client_await(reader, client_count(reader) + 1), "the uplink has stalled");
    }
    size_t used = 0;
    text[0] = '\0';
    for (size_t i = 0; i < client_count(reader) && used < sizeof text; i++) {
        const struct message *message = client_message(reader, i);
        if (strcmp(message->topic, "home/end") != 0) {
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", used > 0 ? " " : "",
                                     message->payload_bytes > 0 ? message->payload : "deleted");
        }
    }
    client_clear(reader);
    return text;
}

#define CHECK_UPLOADED(payloads)                                                                   \
    do {                                                                                           \
        const char *uploaded_ = uploaded();                                                        \
        CHECK(strcmp(uploaded_, (payloads)) == 0, "'%s' went up", uploaded_);                      \
    } while (0)

static void check_retained(const char *expected) {
    struct client *late = client_open(cloud, "late");
    subscribe(late, "#", 1);
    CHECK_ARRIVED(late, late, expected);
    client_disconnect(late);
}

static void start_cloud(void) {
    cloud = broker_new(LOGINS LISTENER("") "listener @PORT2@ 127.0.0.1\n"
                                           "certfile @DIR@/cert.pem\nkeyfile @DIR@/key.pem\n");
    make_certificate(cloud);
    write_passwords(cloud, "edge-1:cloud-secret\n");
    broker_run(cloud);
    open_line();
    reader = client_open(cloud, "reader");
    subscribe(reader, "#", 1);
}

/* `more` follows the plugin's settings. */
static void start(const char *more) {
    start_cloud();
    char address[64], authority[600];
    snprintf(address, sizeof address, "address 127.0.0.1:%d\n", broker_port(cloud, 3));
    snprintf(authority, sizeof authority, "bridge_cafile %s/cert.pem\n", broker_dir(cloud));
    const char *const lines[] = {"address 127.0.0.1",
                                 "address 127.0.0.1:@PORT@\n",
                                 "address cloud",
                                 address,
                                 "bridge_tls_use_os",
                                 authority,
                                 NULL};
    edge = broker_new("%splugin_opt_config_file @DIR@/uplink.json\n%s" LOGINS
                      "acl_file @DIR@/acl\nlistener @PORT@ 127.0.0.1\n%s",
                      installed_settings(), more, example(OLD_EXAMPLE "uplink.conf", lines));
    const char *const unchanged[] = {NULL};
    broker_write_file(edge, "uplink.json", example(OLD_EXAMPLE "uplink.json", unchanged));
    broker_write_file(edge, "acl",
                      "user uplink\ntopic read home/#\n"
                      "user home\ntopic #\ntopic $CONTROL/subscription-filter/#\n");
    write_passwords(edge, "uplink:local-secret\nhome:x\n");
    run_edge();
    CHECK_UPLOADED("");
}

static void test_measurements_wait_and_events_do_not(void) {
    start("");
    struct client *local = log_in("local");
    subscribe(local, "#", 1);
    report("home/meter", "{\"power\":1}", 0, false);
    report("home/meter", "{\"power\":2}", 1, false);
    report("home/meter", "{\"power\":3}", 0, false);
    report("home/sink", "{\"leak\":true}", 0, false);
    report("home/sink", "{\"leak\":false}", 0, false);
    report("home/button", "{\"action\":1}", 0, false);
    report("home/button", "{\"action\":1}", 0, false);
    report("private", "no", 1, false);
    CHECK_UPLOADED("{\"power\":1} {\"leak\":true} {\"leak\":false} {\"action\":1} {\"action\":1}");
    pass_seconds(61);
    CHECK_UPLOADED("{\"power\":3}");
    const size_t n = count_arrived(local, device);
    CHECK(n == 8 + 2, "a local client gets %zu messages and markers", n);
}

static void test_topics_and_properties_arrive_unchanged(void) {
    start("");
    const int code =
        client_publish(device, &(struct publish){.topic = "$up/home/forged", .qos = 1});
    CHECK(code == REFUSED, "0x%02x", (unsigned)code);
    publish(device, "home/hall/lamp", "on", 1, "1");
    REQUIRE(client_await(reader, 1), "nothing arrives");
    const struct message *message = client_message(reader, 0);
    CHECK(strcmp(message->topic, "home/hall/lamp") == 0 && message_user(message, "x") != NULL, "%s",
          message->topic);
}

static void test_retained_messages(void) {
    start("");
    report("home/meter", "{\"power\":1}", 0, true);
    report("home/meter", "{\"power\":2}", 0, true);
    report("home/old", "{\"power\":3}", 0, true);
    report("home/old", "{\"power\":4}", 0, true);
    report("home/old", "", 0, true);
    report("home/passing", "by", 0, false);
    CHECK_UPLOADED("{\"power\":1} {\"power\":3} deleted by");
    pass_seconds(61);
    CHECK_UPLOADED("{\"power\":2}");
    check_retained("{\"power\":2}");
}

/* More messages of each QoS than the bridge may have in flight. Returns their payloads. */
static const char *report_backlog(void) {
    static char text[1000];
    size_t used = 0;
    for (int i = 0; i < 90; i++) {
        char payload[16];
        snprintf(payload, sizeof payload, "%d", i);
        report("home/counter", payload, i % 3, false);
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%d", i > 0 ? " " : "", i);
    }
    await_acknowledged("uplink");
    return text;
}

static void test_an_outage(void) {
    start("");
    cut_line();
    const char *backlog = report_backlog();
    mend_line();
    CHECK_UPLOADED(backlog);
}

static void test_retained_messages_change_during_an_outage(void) {
    start("");
    report("home/lamp", "on", 0, true);
    report("home/old", "there", 0, true);
    CHECK_UPLOADED("on there");
    cut_line();
    report("home/lamp", "off", 0, true);
    report("home/old", "", 0, true);
    mend_line();
    uploaded();
    uploaded(); /* the retained messages follow the first marker */
    check_retained("off");
}

static void test_a_restart_during_an_outage(void) {
    start("");
    report("home/meter", "{\"power\":1}", 0, false);
    report("home/meter", "{\"power\":2}", 0, false);
    CHECK_UPLOADED("{\"power\":1}");
    cut_line();
    const char *backlog = report_backlog();
    broker_stop(edge);
    open_line();
    run_edge();
    CHECK_UPLOADED(backlog);
    pass_seconds(61);
    CHECK_UPLOADED("{\"power\":2}");
}

static void test_a_crash_during_an_outage(void) {
    start("");
    cut_line();
    const char *backlog = report_backlog();
    save(edge, device);
    broker_kill(edge);
    open_line();
    run_edge();
    CHECK_UPLOADED(backlog);
    report("home/meter", "{\"power\":1}", 0, false);
    report("home/meter", "{\"power\":2}", 0, false);
    CHECK_UPLOADED("{\"power\":1}");
}

static void test_a_crash_before_the_first_save(void) {
    start("");
    broker_kill(edge);
    run_edge();
    report("home/meter", "{\"power\":1}", 0, false);
    report("home/meter", "{\"power\":2}", 0, false);
    CHECK_UPLOADED("{\"power\":1}");
}

/* The console is a client of the control API over WebSockets. */
static void test_the_console_on_the_edge(void) {
    start(CONTROL
          "plugin_opt_control_users home\nlistener @PORT2@ 127.0.0.1\nprotocol websockets\n");
    const struct client_options options = {
        .id = "console", .username = "home", .password = "x", .listener = 2, .websockets = true};
    struct client *console = client_connect(edge, &options);
    subscribe(console, CONTROL_TOPIC "/response", 1);
    char *filters = json_dumps(admin_data(console, "{'command':'listFilters'}"), 0);
    test_defer(free, filters);
    CHECK(strstr(filters, "\"uplink\"") != NULL && strstr(filters, "every:") != NULL, "%s",
          filters);
}

static void test_a_value_on_a_topic_of_its_own(void) {
    const char *const lines[] = {"address 127.0.0.1", "address 127.0.0.1:@PORT@\n", NULL};
    edge =
        broker_new(PLUGIN NO_STATE "plugin_opt_config_file @DIR@/values.json\n" LISTENER("") "%s",
                   adapted_example("value-bridge", lines));
    broker_write_file(edge, "values.json", manual_example("value-filter"));
    broker_run(edge);
    await_count(edge, "Received SUBACK from local.temperature", 1);
    device = client_open(edge, "device");
    reader = client_open(edge, "reader");
    subscribe(reader, "temperature/#", 1);
    report("zigbee2mqtt/door", "{\"contact\":true}", 0, false);
    report("zigbee2mqtt/kitchen", "{\"temperature\":21.5,\"humidity\":50}", 0, true);
    REQUIRE(client_await(reader, 1), "no value arrives");
    CHECK_ARRIVED(reader, device, "21.5");
    subscribe(reader, "temperature/kitchen", 1);
    CHECK_ARRIVED(reader, device, "21.5");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_measurements_wait_and_events_do_not),
        TEST(test_topics_and_properties_arrive_unchanged),
        TEST(test_retained_messages),
        TEST(test_an_outage),
        TEST(test_retained_messages_change_during_an_outage),
        TEST(test_a_restart_during_an_outage),
        TEST(test_a_crash_during_an_outage),
        TEST(test_a_crash_before_the_first_save),
        TEST(test_the_console_on_the_edge),
        TEST(test_a_value_on_a_topic_of_its_own),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
