/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Follows docs/how-to/sparkplug.md. Its commands and settings are taken from the page. */
#include "tests/broker/harness/program.h"
#include "tests/broker/harness/scenario.h"
#include "tests/support/protobuf_text.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define WITH_FILE PLUGIN "plugin_opt_config_file @DIR@/config.json\n"
#define NBIRTH    "spBv1.0/plant/NBIRTH/gw1"
#define NDATA     "spBv1.0/plant/NDATA/gw1"
#define NDEATH    "spBv1.0/plant/NDEATH/gw1"
#define NCMD      "spBv1.0/plant/NCMD/gw1"
#define DCMD      "spBv1.0/plant/DCMD/gw1/pump"
#define REBIRTH   "2{1:'Node Control/Rebirth' 4:11 14:1}"

enum { MAX_EXAMPLES = 8, LINE_BYTES = 512 };

static struct broker *with_formats(struct broker *broker) {
    broker_write_file(broker, "config.json", manual_example("sparkplug-formats"));
    return broker;
}

static struct broker *with_rules(struct broker *broker) {
    broker_write_file(broker, "config.json", manual_example("sparkplug-rules"));
    return broker;
}

/* Start the command in the first line of `text` for a broker. */
static struct program *start_command(const char *text, struct broker *broker, const char *more) {
    char shell[] = "sh", option[] = "-c", command[LINE_BYTES];
    snprintf(command, sizeof command, "%s%.*s -h 127.0.0.1 -p %d %s",
             more[0] == '\0' ? "" : "exec ", (int)strcspn(text, "\n"), text, broker_port(broker, 1),
             more);
    return program_start((char *[]){shell, option, command, NULL});
}

static int send_with(struct client *client, const char *topic, const char *payload, int qos) {
    const struct sf_text bytes = protobuf(payload);
    return client_publish(client, &(struct publish){topic, bytes.data, bytes.bytes, qos});
}

static void report(struct client *node, const char *topic, const char *payload) {
    send_with(node, topic, payload, 0);
}

static struct client *connect_node(struct broker *broker, const char *death) {
    const struct sf_text bytes = protobuf(death);
    const struct publish will = {NDEATH, bytes.bytes == 0 ? NULL : bytes.data, bytes.bytes,
                                 .qos = 1};
    return client_connect(broker,
                          &(struct client_options){.id = "gw1", .protocol = 4, .will = &will});
}

/* ---- subscriptions ---- */

/* The aliases change with the restart. */
static void restart_a_node(struct broker *broker) {
    struct client *node = connect_node(broker, "2{1:'bdSeq' 4:4 11:0}");
    report(node, NBIRTH,
           "1:1800000000000 3:0 2{1:'bdSeq' 4:4 11:0} 2{1:'Oil Temp' 2:1 4:9 12:f20} 2{1:'Speed' "
           "2:2 4:3 10:50}");
    report(node, NDATA, "1:1800000001000 3:1 2{2:1 12:f91}");
    client_drop(node);
    node = connect_node(broker, "2{1:'bdSeq' 4:4 11:1}");
    report(node, NBIRTH,
           "1:1800000003000 3:0 2{1:'bdSeq' 4:4 11:1} 2{1:'Oil Temp' 2:2 4:9 12:f20} 2{1:'Speed' "
           "2:1 4:3 10:50}");
    report(node, NDATA, "1:1800000004000 3:1 2{2:2 12:f92}");
}

static void check_output(struct program *subscriber, const char *command) {
    for (const char *line = strchr(command, '\n') + 1; *line != '\0';
         line = strchr(line, '\n') + 1) {
        const char *printed = program_read_line(subscriber);
        CHECK(strlen(printed) == strcspn(line, "\n") &&
                  strncmp(printed, line, strlen(printed)) == 0,
              "%.100s prints %s", command, printed);
    }
}

static void test_each_subscription_prints_what_the_page_shows(void) {
    struct broker *broker = with_formats(broker_new(WITH_FILE NO_STATE));
    broker_run(broker);
    const char *commands[MAX_EXAMPLES];
    struct program *subscribers[MAX_EXAMPLES];
    size_t n = 0;
    for (struct manual_block *block = manual_examples("sparkplug-subscriptions"); block != NULL;
         block = block->next, n++) {
        REQUIRE(n < MAX_EXAMPLES, "too many examples");
        commands[n] = block->text + strlen("$ ");
        subscribers[n] = start_command(commands[n], broker, "-k 3600 -t end");
        REQUIRE(broker_await_log(broker, "Sending SUBACK to "), "%.100s", commands[n]);
    }
    CHECK(n >= 4, "%zu examples", n);
    restart_a_node(broker);
    for (int i = 0; i < 2;
         i++) { /* the interval of every: begins when a birth's value has been sent */
        REQUIRE(broker_await_log(broker, NBIRTH "', ... (2 bytes)"), "birth %d", i);
    }
    broker_pass_time(broker, 301000);
    for (size_t i = 0; i < n; i++) {
        check_output(subscribers[i], commands[i]);
    }
    publish(client_open(broker, "last"), "end", "now", 0, NULL);
    for (size_t i = 0; i < n; i++) {
        const char *printed = program_read_line(subscribers[i]);
        CHECK(strcmp(printed, "end now") == 0, "%.100s also prints %s", commands[i], printed);
        program_end(subscribers[i], SIGKILL);
    }
}

/* ---- deaths ---- */

static void check_in_tool(const char *death, const char *expected) {
    char shell[] = "sh", option[] = "-c", command[2 * LINE_BYTES], hex[LINE_BYTES] = "";
    const struct sf_text bytes = protobuf(death);
    for (size_t i = 0; i < bytes.bytes; i++) {
        snprintf(hex + 2 * i, sizeof hex - 2 * i, "%02x", (uint8_t)bytes.data[i]);
    }
    snprintf(command, sizeof command,
             "printf '{\"topic\":\"%%s\",\"payloadHex\":\"%%s\"}\\n' " NBIRTH
             " 12070a015810012004 " NDEATH " '%s' | '" TEST_CLI "' grep --format sparkplug '" NDEATH
             "?get:.' 2>/dev/null | sed 's/.*\"payload\":\"\\(.*\\)\"}/\\1/; s/\\\\//g'",
             hex);
    struct program *tool = program_start((char *[]){shell, option, command, NULL});
    const char *printed = program_read_line(tool);
    CHECK(strcmp(printed, expected) == 0, "%s gives %s in the tool", death, printed);
    program_end(tool, 0);
}

static void test_a_death_always_arrives(void) {
    static const char bdseq[] = "{\"metrics\":{\"bdSeq\":3},\"count\":1}";
    static const char *const rows[][2] = {
        {"2{1:'bdSeq' 11:3}", bdseq},
        {"2{2:1 11:3}", bdseq},
        {"", "{\"metrics\":{},\"count\":0}"},
        {"2{2:1 11:3} 2{2:2 14:0}", "{}"},
        {"4:'SPBV1.0_COMPRESSED' 5:x789c", "{}"},
        {"!6f66666c696e65" /* offline */, "{}"},
    };
    struct broker *broker = with_formats(broker_new(WITH_FILE NO_STATE));
    broker_run(broker);
    struct client *readers[] = {client_open(broker, "all"), client_open(broker, "throttled"),
                                client_open(broker, "value")};
    subscribe(readers[0], NDEATH "?get:.", 1);
    subscribe(readers[1], NDEATH "?every:1m&partial&get:.", 1);
    subscribe(readers[2], NDEATH "?get:.metrics.X", 1);
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *node = connect_node(broker, rows[i][0]);
        report(node, NBIRTH, "2{1:'X' 2:1 4:4}");
        client_drop(node);
        for (size_t k = 0; k < N_ROWS(readers); k++) {
            CHECK_ARRIVED(readers[k], readers[k], k < 2 ? rows[i][1] : "");
        }
        check_in_tool(rows[i][0], rows[i][1]);
    }
}

static void test_a_rule_still_denies_a_death_that_it_cannot_read(void) {
    struct broker *broker = broker_new(WITH_FILE NO_STATE);
    broker_write_file(broker, "config.json",
                      "{\"formats\":[{\"topic\":\"spBv1.0/"
                      "#\",\"format\":\"sparkplug\"}],\"rules\":[{\"name\":\"r\","
                      "\"topic\":\"spBv1.0/#\",\"read\":\".metrics.Recipe IS NULL\"}]}");
    broker_run(broker);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, NDEATH, 1);
    client_drop(connect_node(broker, "2{2:1 15:'secret'}"));
    CHECK_ARRIVED(reader, reader, "");
}

static void test_deleting_a_retained_death_is_no_death(void) {
    struct broker *broker = with_formats(broker_new(WITH_FILE NO_STATE));
    broker_run(broker);
    struct client *mirror = client_open(broker, "mirror");
    client_subscribe_with(mirror,
                          &(struct subscribe){NDEATH "?get:.", 1, .retain_as_published = true});
    client_publish(client_open(broker, "operator"),
                   &(struct publish){NDEATH, .qos = 1, .retain = true});
    REQUIRE(client_await(mirror, 1), "the deletion");
    CHECK(client_message(mirror, 0)->payload_bytes == 0, "%s", client_message(mirror, 0)->payload);
}

/* ---- rules ---- */

static void test_the_rules_guard_nodes_and_devices(void) {
    static const struct {
        const char *topic, *payload;
        bool is_allowed;
    } rows[] = {
        {NCMD, "1:5 " REBIRTH, true},
        {NCMD, "2{1:'Node Control/Reboot' 4:11 14:1}", false},
        {NCMD, REBIRTH "2{1:'Node Control/Reboot' 4:11 14:1}", false},
        {DCMD, "1:5 2{2:1 10:50}", true},
        {DCMD, "2{1:'Speed' 4:3 10:50}", true},
        {DCMD, "2{2:1 10:5000}", false},
        {DCMD, "2{2:1 10:50} 2{2:1 10:50}", false},
        {DCMD, "2{2:1 10:50} 5:'body'", false},
        {DCMD, "2{2:1 10:50 9{1:'engHigh' 2{1:3 3:9999}}}", false},
        {DCMD, "2{2:1 10:50 8{5:'file'}}", false},
    };
    struct broker *broker = with_rules(broker_new(WITH_FILE NO_STATE));
    broker_run(broker);
    struct client *host = client_open(broker, "host");
    report(client_open(broker, "gw1"), "spBv1.0/plant/DBIRTH/gw1/pump",
           "2{1:'Speed' 2:1 4:3 10:0}");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        CHECK((send_with(host, rows[i].topic, rows[i].payload, 1) != REFUSED) == rows[i].is_allowed,
              "%s", rows[i].payload);
    }
    CHECK(broker_log_count(broker, "without a format") == 0, "the rules have their format");

    char file[LINE_BYTES];
    const char *other = manual_example("sparkplug-bdseq");
    snprintf(file, sizeof file,
             "{\"formats\":[{\"topic\":\"#\",\"format\":\"sparkplug\"}],\"rules\":[{\"name\":\"r\","
             "\"topic\":\"" NCMD
             "\",\"write\":\"%.*s AND .metrics.\\\"Node Control/Rebirth\\\"\"}]}",
             (int)strcspn(other, "\n"), other);
    broker_write_file(broker, "config.json", file);
    broker_reload(broker);
    CHECK(send_with(host, NCMD, REBIRTH "2{1:'bdSeq' 4:4 11:3}", 1) != REFUSED, "with bdSeq");
    CHECK(send_with(host, NCMD, rows[2].payload, 1) == REFUSED, "with another metric");
}

static void test_a_rule_without_its_format_is_named(void) {
    struct broker *broker = broker_new(WITH_FILE NO_STATE);
    broker_write_file(broker, "config.json",
                      "{\"rules\":[{\"name\":\"recipes\",\"topic\":\"spBv1.0/"
                      "#\",\"read\":\".metrics.Recipe IS NULL\"}]}");
    broker_run(broker);
    CHECK(broker_await_line(broker, "without a format", "\"recipes\""), "in the log");
    char shell[] = "sh", option[] = "-c", command[LINE_BYTES];
    snprintf(command, sizeof command,
             "'" TEST_CLI "' rules %s/config.json 2>&1 | grep -c 'recipes.*without a format'",
             broker_dir(broker));
    struct program *tool = program_start((char *[]){shell, option, command, NULL});
    CHECK(strcmp(program_read_line(tool), "1") == 0, "by the tool");
}

/* ---- getting the names back ---- */

#define BIRTH_OF(name) "2{1:'" name "' 2:1 4:3 10:0}"

/* The node stays at `edge` while `hub` starts. In a cluster, commands come over a bridge of the edge. */
static void check_rebirth(struct broker *edge, struct broker *hub, bool is_cluster) {
    struct client *node = client_open(edge, "gw1");
    subscribe(node, NCMD, 0);
    report(node, NBIRTH, BIRTH_OF("Temp"));
    broker_run(hub);
    REQUIRE(broker_await_log(edge, "Sending SUBACK to node.hub"), "the hub's bridge");
    struct client *reader = client_open(hub, "reader");
    struct client *host = client_open(hub, "host");
    subscribe(reader, NDATA "?get:.metrics", 1);
    subscribe(host, NDATA, 1);
    report(node, NDATA, "2{2:1 10:5}");
    REQUIRE(client_await(host, 1), "the host misses nothing");
    CHECK_ARRIVED(reader, host, "");

    REQUIRE(!is_cluster || broker_await_log(hub, "Sending SUBACK to node.edge"),
            "the edge's bridge");
    const char *command = manual_example("sparkplug-rebirth");
    CHECK(program_end(start_command(command, hub, ""), 0) == 0, "%s", command);
    REQUIRE(client_await(node, 1), "the request");
    const struct message *request = client_message(node, 0);
    CHECK(sf_text_equal((struct sf_text){request->payload, request->payload_bytes},
                        protobuf("1:0 " REBIRTH)),
          "its payload");
    report(node, NBIRTH, BIRTH_OF("Temp"));
    report(node, NDATA, "2{2:1 10:6}");
    CHECK(client_await(reader, 1), "the value");
    CHECK_ARRIVED(reader, host, "{\"Temp\":6}");
}

static void test_a_rebirth_brings_names_back_behind_a_bridge(void) {
    struct broker *edge = broker_start("upgrade_outgoing_qos true\n");
    struct broker *hub = with_rules(broker_new(
        WITH_FILE PERSISTENT "connection edge\naddress 127.0.0.1:%d\nremote_clientid node.hub\n"
                             "cleansession false\ntopic spBv1.0/# both 1\n",
        broker_port(edge, 1)));
    check_rebirth(edge, hub, false);

    /* A birth that comes while the hub is down waits for it. */
    subscribe(keep(hub, "away"), NDATA "?get:.metrics", 1);
    broker_stop(hub);
    REQUIRE(broker_await_log(edge, "Client node.hub"), "the bridge has gone");
    struct client *node = client_open(edge, "gw1-again");
    report(node, NBIRTH, BIRTH_OF("Pressure"));
    broker_run(hub);
    REQUIRE(broker_await_log(edge, "Sending SUBACK to node.hub"), "the bridge is back");
    struct client *reader = keep(hub, "away");
    report(node, NDATA, "2{2:1 10:7}");
    CHECK(client_await(reader, 1), "the value");
    CHECK_ARRIVED(reader, reader, "{\"Pressure\":7}");
}

static void join_cluster(struct broker *broker, const char *name, struct broker *other,
                         const char *other_name) {
    broker_configure(with_rules(broker),
                     WITH_FILE NO_STATE
                     "plugin_opt_cluster %s\nconnection other\naddress 127.0.0.1:%d\n"
                     "bridge_protocol_version mqttv50\nlocal_clientid cluster.%s\n"
                     "remote_clientid node.%s\nremote_username node.%s\nnotifications false\n"
                     "restart_timeout 1\ntopic \"%%23?sql:cluster IS NULL\" in 2\n",
                     name, broker_port(other, 1), other_name, name, name);
    broker_start_clocks(broker);
}

static void test_a_rebirth_brings_names_back_in_a_cluster(void) {
    struct broker *edge = broker_new("%s", ""), *hub = broker_new("%s", "");
    join_cluster(edge, "edge", hub, "hub");
    join_cluster(hub, "hub", edge, "edge");
    broker_run(edge);
    check_rebirth(edge, hub, true);
    subscribe(client_open(edge, "careless"), "spBv1.0/%23?.count>0", 0);
    CHECK(broker_await_line(edge, "never filter a Sparkplug host", "careless"),
          "only clients are warned");
    CHECK(broker_log_count(edge, "never filter a Sparkplug host") == 1, "not the other node");
}

static void test_the_log_warns_of_what_does_not_go_with_sparkplug(void) {
    struct broker *broker = with_formats(
        broker_new(WITH_FILE NO_STATE "plugin_opt_per_topic true\n"
                                      "plugin @PLUGINS@/mosquitto_sparkplug_aware.so\n"));
    broker_run(broker);
    CHECK(broker_await_line(broker, "mosquitto_sparkplug_aware.so is loaded", "crashes the broker"),
          "the plugin");
    subscribe(client_open(broker, "data"), "spBv1.0/%2B/NDATA/%23?silent:1m&get:.", 0);
    subscribe(client_open(broker, "watch"), "spBv1.0/%23?silent:1m&get:.", 0);
    CHECK(broker_await_line(broker, "plugin_opt_per_topic device joins", "watch"), "the setting");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_each_subscription_prints_what_the_page_shows),
        TEST(test_a_death_always_arrives),
        TEST(test_a_rule_still_denies_a_death_that_it_cannot_read),
        TEST(test_deleting_a_retained_death_is_no_death),
        TEST(test_the_rules_guard_nodes_and_devices),
        TEST(test_a_rule_without_its_format_is_named),
        TEST(test_a_rebirth_brings_names_back_behind_a_bridge),
        TEST(test_a_rebirth_brings_names_back_in_a_cluster),
        TEST(test_the_log_warns_of_what_does_not_go_with_sparkplug),
    };
    char path[4096];
    snprintf(path, sizeof path, "%s:%s", TEST_BROKER_BIN, getenv("PATH"));
    setenv("PATH", path, 1);
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
