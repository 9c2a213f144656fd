/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Where rules end, as SECURITY.md and docs/how-to/rules.md describe it: bridges, other plugins, messages from before a reload,
 * and the log. test_rules.c has the ordinary ways of a message.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/edge.h"

#include <stdio.h>

#define WITH_RULES PLUGIN "plugin_opt_config_file @DIR@/rules.json\n"
#define NAMELESS   "reads $username, but the bridge"

/* One rule on t/#. `part` is "read" or "write". */
static void write_rule(struct broker *broker, const char *part, const char *expression) {
    char text[512];
    snprintf(text, sizeof text, "{\"rules\":[{\"name\":\"r\",\"topic\":\"t/#\",\"%s\":\"%s\"}]}",
             part, expression);
    broker_write_file(broker, "rules.json", text);
}

static struct broker *start(const char *options, const char *part, const char *expression) {
    struct broker *broker = broker_new(WITH_RULES "%s", options);
    write_rule(broker, part, expression);
    broker_run(broker);
    return broker;
}

static void reload(struct broker *broker, const char *part, const char *expression) {
    write_rule(broker, part, expression);
    broker_reload(broker);
}

/* ---- bridges ---- */

static struct broker *start_edge(struct broker *hub, const char *options, const char *part,
                                 const char *expression) {
    char text[1024];
    snprintf(text, sizeof text, MQTT_5 "remote_username cloud\n" WITH_RULES "%s", options);
    struct broker *edge = edge_new(hub, text);
    write_rule(edge, part, expression);
    edge_run(edge, hub);
    return edge;
}

static void test_a_bridge_writes_with_its_local_names(void) {
    static const struct {
        const char *options, *write, *crosses;
        size_t n_warnings;
    } rows[] = {
        {"", "$username IS NULL OR $username <> 'cloud'", "m m", 1},
        {"", "$username = 'cloud'", "", 1},
        {"local_username far\n", "$username = 'far'", "m m", 0},
        {"local_username far\n", "$username IS NULL OR $username <> 'far'", "", 0},
        {"local_clientid near\n", "$clientid = 'near'", "m m", 0},
        {"local_clientid near\n", "$clientid = 'edge'", "", 0},
    };
    struct broker *hub = broker_start(" ");
    struct client *writer = client_open(hub, "writer");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char options[200];
        snprintf(options, sizeof options, "%stopic t/# in 2\nlog_dest topic\n", rows[i].options);
        struct broker *edge = start_edge(hub, options, "write", rows[i].write);
        struct client *reader = collector(edge);
        publish(writer, "t/1", "m", 1, NULL);
        publish(writer, "t/2", "m", 1, NULL);
        CHECK_CROSSED(reader, writer, rows[i].crosses);
        publish(reader, "u", "an anonymous client is no bridge", 1, NULL);
        CHECK(broker_log_count(edge, NAMELESS) == rows[i].n_warnings, "row %zu", i);
        client_clear(reader);
        broker_reload(edge);
        publish(writer, "t/1", "m", 1, NULL);
        publish(writer, "t/2", "m", 1, NULL);
        CHECK_CROSSED(reader, writer, rows[i].crosses);
        CHECK(broker_log_count(edge, NAMELESS) == 2 * rows[i].n_warnings, "SIGHUP, row %zu", i);
        broker_stop(edge);
    }
}

static void test_control_users_go_by_the_local_name_of_a_bridge(void) {
    static const char *const users[] = {"cloud", "far"};
    struct broker *hub = broker_start(" ");
    struct client *writer = client_open(hub, "writer");
    for (size_t i = 0; i < N_ROWS(users); i++) {
        char options[300];
        snprintf(options, sizeof options,
                 CONTROL "plugin_opt_control_users %s\nlocal_username far\n"
                         "topic v1 in 2 $CONTROL/subscription-filter/ commands/\n",
                 users[i]);
        struct broker *edge = start_edge(hub, options, "read", "TRUE");
        struct client *reader = collector(edge);
        publish(writer, "commands/v1", "{\"commands\":[{\"command\":\"resetStats\"}]}", 2, NULL);
        CHECK_CROSSED(reader, writer, "");
        client_ping(reader);
        CHECK(broker_log_count(edge, "{\"command\":\"resetStats\"}") == i, "%s", users[i]);
        broker_stop(edge);
    }
}

static void test_own_bridges_send_what_nobody_may_read(void) {
    struct broker *hub = broker_start(" ");
    struct broker *edge =
        start_edge(hub, CONTROL "topic t/# out 1\ntopic response out 1 " CONTROL_TOPIC "/ t/\n",
                   "read", "FALSE");
    struct client *at_hub = client_open(hub, "at hub");
    struct client *at_edge = client_open(edge, "at edge");
    subscribe(at_hub, "t/#", 1);
    subscribe(at_edge, "t/#", 1);
    publish(at_edge, "t/1", "m", 1, NULL);
    CHECK(client_await(at_hub, 1), "the message crosses");
    CHECK_ARRIVED(at_edge, at_edge, "");
    publish(at_edge, CONTROL_TOPIC, "{\"private\":true,\"commands\":[]}", 1, NULL);
    CHECK(client_await(at_hub, 2), "so does a private answer");
}

static void test_a_broker_that_connects_is_an_ordinary_client(void) {
    struct broker *hub = start(NO_STATE, "read", "region = $username");
    struct broker *edge = edge_new(hub, MQTT_5 "remote_username cloud\ntopic t/# in 2\n");
    edge_run(edge, hub);
    struct client *writer = client_open(hub, "writer");
    struct client *reader = collector(edge);
    publish_region(writer, "t/1", "its", 1, "cloud");
    publish_region(writer, "t/1", "other", 1, "plant");
    CHECK_CROSSED(reader, writer, "its");
}

/* ---- other plugins ---- */

static void test_messages_of_plugins(void) {
    struct broker *broker =
        start(NO_STATE "plugin_opt_publisher true\n" OTHER("command"), "read", "FALSE");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t/1", 1);
    command(reader, "publish * 1 0 t/1 all");
    command(reader, "publish reader 1 0 t/1 one");
    REQUIRE(client_await(reader, 1), "for one client");
    CHECK_ARRIVED(reader, reader, "one");
    reload(broker, "write", "FALSE");
    command(reader, "publish * 1 0 t/1 all");
    REQUIRE(client_await(reader, 1), "write does not apply");
    CHECK(message_user(client_message(reader, 0), "publisher") == NULL, "it has no publisher");
}

/* If this fails, Mosquitto has been mended, and the manual can drop its warnings. */
static void test_wills_that_persist_sqlite_restores_are_not_checked(void) {
    struct broker *broker =
        broker_new(WITH_RULES "plugin_opt_publisher true\n" SQLITE "acl_file @DIR@/acl\n");
    write_rule(broker, "write", "FALSE");
    broker_write_file(broker, "acl", "topic read t/#\ntopic fence/#\n");
    broker_run(broker);
    const struct publish will = {
        .topic = "t/1", .payload = "will", .retain = true, .user = USER("publisher", "admin")};
    save(broker, client_connect(broker, &(struct client_options){
                                            .id = "eve", .will = &will, .expiry_s = 3600}));
    crash(broker);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t/#", 1);
    REQUIRE(client_fence(reader, reader) == 1, "the will");
    const char *publisher = message_user(client_message(reader, 0), "publisher");
    CHECK(publisher != NULL && strcmp(publisher, "admin") == 0, "%s", publisher);
}

/* ---- messages from before a reload ---- */

static void test_new_rules_hold_for_deferred_messages_and_absent_clients(void) {
    struct broker *broker = start(NO_STATE, "read", "TRUE");
    struct client *writer = client_open(broker, "writer");
    struct client *watcher = client_open(broker, "watcher");
    struct client *away = keep(broker, "away");
    subscribe(watcher, "t/%2B?silent:1m&get:.v", 1);
    subscribe(away, "t/+", 1);
    client_disconnect(away);
    publish(writer, "t/1", "{\"v\":1,\"secret\":1}", 1, NULL);
    publish(writer, "t/2", "{\"v\":2}", 1, NULL);
    reload(broker, "read", ".secret IS NULL");
    broker_pass_time(broker, 61000);
    REQUIRE(client_ping(writer) && client_await(watcher, 1), "an alarm");
    CHECK_ARRIVED(watcher, writer, "2");

    struct raw *raw = raw_connect(broker, &(struct raw_options){.id = "away", .keep = true});
    CHECK(strcmp(raw_expect(raw, RAW_PUBLISH)->topic, "t/2") == 0, "the queue");
}

static void test_new_rules_leave_the_queue_of_a_connected_client(void) {
    struct broker *broker = start(NO_STATE, "read", "TRUE");
    struct client *writer = client_open(broker, "writer");
    struct raw *raw =
        raw_connect(broker, &(struct raw_options){.id = "slow", .receive_maximum = 1});
    raw_subscribe_granted(raw, "t/+", 1);
    publish(writer, "t/1", "sent", 1, NULL);
    publish(writer, "t/2", "queued", 1, NULL);
    reload(broker, "read", "FALSE");
    raw_ack(raw, RAW_PUBACK, raw_expect(raw, RAW_PUBLISH)->mid);
    CHECK(strcmp(raw_expect(raw, RAW_PUBLISH)->topic, "t/2") == 0, "it was allowed when it came");
}

static int retain_as(struct broker *broker, const char *user, const char *payload) {
    struct client *client =
        client_connect(broker, &(struct client_options){.id = user, .username = user});
    return client_publish(
        client, &(struct publish){.topic = "t/1", .payload = payload, .qos = 1, .retain = true});
}

static const char *retained(struct broker *broker) {
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t/1", 1);
    return arrived(reader, reader);
}

static void test_who_replaces_and_deletes_retained_messages(void) {
    static const char of_eve[] = "{\"tenant\":\"eve\"}";
    struct broker *broker = start(NO_STATE, "write", ".tenant = $username");
    retain_as(broker, "acme", "{\"tenant\":\"acme\"}");
    retain_as(broker, "eve", of_eve);
    CHECK(retain_as(broker, "eve", NULL) == REFUSED, "an empty payload names no tenant");
    CHECK(strcmp(retained(broker), of_eve) == 0, "replaced: %s", arrived_last());
    reload(broker, "read", "FALSE");
    CHECK(strcmp(retained(broker), "") == 0, "hidden: %s", arrived_last());
    reload(broker, "write", ".tenant = $username OR $payload_bytes = 0");
    CHECK(strcmp(retained(broker), of_eve) == 0, "still there: %s", arrived_last());
    retain_as(broker, "acme", NULL);
    CHECK(strcmp(retained(broker), "") == 0, "deleted: %s", arrived_last());
}

/* ---- what cannot be read ---- */

static void test_too_much_to_read_is_denied(void) {
    static const char *const parts[] = {"read", "write"};
    for (size_t i = 0; i < N_ROWS(parts); i++) {
        struct broker *broker =
            start(NO_STATE "plugin_opt_max_payload_bytes 8\n", parts[i], ".secret IS NULL");
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, "#", 1);
        const char *user[2 * 257 + 1] = {0};
        for (size_t k = 0; k < 2 * 257; k++) {
            user[k] = "x";
        }
        const struct publish messages[] = {
            {.topic = "t/1", .payload = "{\"a\":12}"},
            {.topic = "t/1", .payload = "just text"}, /* as long as the next */
            {.topic = "t/1", .payload = "{\"a\":123}"},
            {.topic = "t/1", .payload = "{\"a\":"},
            {.topic = "t/1", .payload = "256", .user = user + 2},
            {.topic = "t/1", .payload = "257", .user = user},
            {.topic = "u", .payload = "free", .user = user},
        };
        for (size_t k = 0; k < N_ROWS(messages); k++) {
            client_publish(reader, &messages[k]);
        }
        CHECK_ARRIVED(reader, reader, "{\"a\":12} just text 256 free");
    }
}

/* Such members take turns and miss messages, but get none of the other. */
static void test_share_groups_know_1000_bytes_of_a_name(void) {
    struct broker *broker = start(NO_STATE, "read", "x = $username");
    struct client *writer = client_open(broker, "writer");
    for (int bytes = 1000; bytes <= 1001; bytes++) {
        char names[2][1002];
        struct client *members[2];
        for (int i = 0; i < 2; i++) {
            snprintf(names[i], sizeof names[i], "%0*d", bytes, i);
            members[i] = client_connect(
                broker, &(struct client_options){.id = i == 0 ? "a" : "b", .username = names[i]});
            subscribe(members[i], "$share/g/t/1", 1);
        }
        publish(writer, "t/1", "m", 1, names[0]);
        publish(writer, "t/1", "m", 1, names[0]);
        CHECK_ARRIVED(members[0], writer, bytes == 1000 ? "m m" : "m");
        CHECK_ARRIVED(members[1], writer, "");
    }
}

/* ---- the log ---- */

static void test_denials_are_logged_every_ten_seconds(void) {
    struct broker *broker = start(NO_STATE, "write", "FALSE");
    struct client *writer = client_open(broker, "writer");
    for (int second = 0; second < 10; second++) {
        client_publish(writer, &(struct publish){.topic = "t/1", .qos = 1});
        REQUIRE(client_ping(writer) && client_ping(writer), "the broker has had a turn");
        CHECK(broker_log_count(broker, "rule \"r\" denied") == 1, "second %d", second);
        broker_pass_time(broker, 1000);
    }
    client_ping(writer);
    CHECK(broker_await_log(broker, "denied 9 messages, the first from client writer"), "the rest");
}

/* U+202E shows the rest of a line from right to left. MQTT allows it. */
static void test_text_from_clients_is_escaped_and_cut(void) {
    static char text[3000] = "t/\xE2\x80\xAE", entry[sizeof text + 100];
    memset(text + strlen(text), 'x', sizeof text - 10);
    struct broker *broker = start(NO_STATE CONTROL, "write", "FALSE");
    struct client *client =
        client_connect(broker, &(struct client_options){.id = text, .username = text});
    static const char *const filters[] = {"?v=>5", "?room='a'", "?a=1", "?a=2"};
    for (size_t i = 0; i < N_ROWS(filters); i++) {
        snprintf(entry, sizeof entry, "%s%s", text, filters[i]);
        client_subscribe(client, entry, 1);
    }
    client_publish(client, &(struct publish){.topic = text, .qos = 1});
    snprintf(entry, sizeof entry, "{\"commands\":[{\"command\":\"%s\"}]}", text);
    publish(client, CONTROL_TOPIC, entry, 1, NULL);
    static const char *const kinds[] = {"' refused (", "note on subscription",
                                        "\" denied 1 message", ": Unknown command"};
    REQUIRE(client_ping(client) && client_ping(client), "the broker has had a turn");
    for (size_t i = 0; i < N_ROWS(kinds); i++) {
        CHECK(broker_log_count(broker, kinds[i]) > 0, "%s", kinds[i]);
    }
    for (const char *line = broker_log(broker);
         (line = strstr(line, "subscription-filter: ")) != NULL;) {
        size_t bytes = strcspn(line, "\n");
        CHECK(bytes < 800 && memchr(line, '\xAE', bytes) == NULL, "%.*s", (int)bytes, line);
        line += bytes;
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_bridge_writes_with_its_local_names),
        TEST(test_control_users_go_by_the_local_name_of_a_bridge),
        TEST(test_own_bridges_send_what_nobody_may_read),
        TEST(test_a_broker_that_connects_is_an_ordinary_client),
        TEST(test_messages_of_plugins),
        TEST(test_wills_that_persist_sqlite_restores_are_not_checked),
        TEST(test_new_rules_hold_for_deferred_messages_and_absent_clients),
        TEST(test_new_rules_leave_the_queue_of_a_connected_client),
        TEST(test_who_replaces_and_deletes_retained_messages),
        TEST(test_too_much_to_read_is_denied),
        TEST(test_share_groups_know_1000_bytes_of_a_name),
        TEST(test_denials_are_logged_every_ten_seconds),
        TEST(test_text_from_clients_is_escaped_and_cut),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
