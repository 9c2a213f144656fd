/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Where a '?' begins a filter and where it is a character like any other: option mqtt3 for clients of MQTT 3.1 and 3.1.1,
 * option enabled for all.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

enum { MQTT_3_REFUSED = 0x80 };

static struct client *open_old(struct broker *broker, int protocol, const char *id) {
    return client_connect(broker,
                          &(struct client_options){.id = id, .protocol = protocol, .keep = true});
}

static void test_it_is_literal(void) {
    static const struct {
        const char *options;
        int protocol;
    } rows[] = {{"", 3},
                {"", 4},
                {"plugin_opt_mqtt3 literal\n", 4},
                {"plugin_opt_enabled false\n", 5},
                {"plugin_opt_enabled false\nplugin_opt_mqtt3 filter\n", 4}};
    static const char *const topics[] = {"t?x=1", "t?", "t?sql:(", "$share/g/t?x"};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = start_plugin(rows[i].options);
        struct client *writer = client_open(broker, "writer");
        struct client *reader = open_old(broker, rows[i].protocol, "reader");
        subscribe(reader, "t", 1);
        CHECK(client_unsubscribe(reader, "t?x=1") <= 0x11, "row %zu: another topic", i);
        for (size_t k = 0; k < N_ROWS(topics); k++) {
            subscribe(reader, topics[k], 1);
        }
        publish(writer, "t?x=1", "a", 1, "2");
        publish(writer, "t?", "b", 1, "2");
        publish(writer, "t", "c", 1, "2");
        publish(writer, "t?x", "d", 1, "2");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, "a b c d") == 0, "row %zu: '%s' arrived", i, got);
        for (size_t k = 0; k < N_ROWS(topics); k++) {
            CHECK(client_unsubscribe(reader, topics[k]) == 0, "row %zu: %s", i, topics[k]);
        }
        publish(writer, "t?x=1", "no", 1, "1");
        CHECK_ARRIVED(reader, writer, "");
    }
}

static void test_mqtt_3_clients_can_have_filters(void) {
    for (int protocol = 3; protocol <= 4; protocol++) {
        struct broker *broker = start_plugin("plugin_opt_mqtt3 filter\n");
        struct client *writer = client_open(broker, "writer");
        struct client *reader = open_old(broker, protocol, "reader");
        subscribe(reader, "a?x=1", 1);
        subscribe(reader, "b/%23?sql:x > 1", 1);
        subscribe(reader, "$share/g/c?x=1", 1);
        subscribe(reader, "d", 1);
        publish_pairs(writer, "a b/1 c d");
        CHECK_ARRIVED(reader, writer, "a1 b/12 c1 d1 d2");
        client_disconnect(reader);
        publish_pairs(writer, "a");
        client_reconnect(reader);
        CHECK_ARRIVED(reader, writer, "a1");
        CHECK(client_unsubscribe(reader, "a?x=1") == 0, "unsubscribe");
        publish_pairs(writer, "a b/1");
        CHECK_ARRIVED(reader, writer, "b/12");
    }
}

/* Their messages have no User Properties, but a payload. */
static void test_messages_of_mqtt_3_clients(void) {
    struct broker *broker = start_plugin("");
    struct client *writer = open_old(broker, 4, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?x=1", 1);
    subscribe(reader, "u?sql:x IS NULL", 1);
    subscribe(reader, "v?.x>1", 1);
    publish(writer, "t", "no", 1, NULL);
    publish(writer, "u", "yes", 1, NULL);
    publish(writer, "v", "{\"x\":1}", 1, NULL);
    publish(writer, "v", "{\"x\":2}", 1, NULL);
    CHECK_ARRIVED(reader, client_open(broker, "admin"), "yes {\"x\":2}");
}

static void test_a_bad_filter_of_an_mqtt_3_client(void) {
    struct broker *broker = start_plugin("plugin_opt_mqtt3 filter\n");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = open_old(broker, 4, "reader");
    static const char *const entries[] = {"a?x=1", "b?x", "c"};
    int codes[N_ROWS(entries)];
    client_subscribe_many(reader, entries, N_ROWS(entries), 1, codes);
    CHECK(codes[0] == 1 && codes[1] == MQTT_3_REFUSED && codes[2] == 1, "%02x %02x %02x",
          (unsigned)codes[0], (unsigned)codes[1], (unsigned)codes[2]);
    publish_pairs(writer, "a b c");
    CHECK_ARRIVED(reader, writer, "a1 c1 c2");
    CHECK(broker_log_count(broker, "client reader: subscription 'b?x' refused (operator,") == 1,
          "log");
}

/* A session can hold both: what an MQTT 3 connection subscribed to is literal, also after the client comes back with MQTT 5. */
static void test_a_session_changes_its_protocol(void) {
    struct broker *broker = start_plugin(OTHER("command"));
    struct client *writer = client_open(broker, "writer");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "a?x=1", 1);
    client_disconnect(reader);
    struct client *old = open_old(broker, 4, "reader");
    REQUIRE(client_session_present(old), "the session is gone");
    subscribe(old, "b?x=1", 1);
    publish_pairs(writer, "a b b?x=1");
    CHECK_ARRIVED(old, writer, "a1 b?x=11 b?x=12");
    client_disconnect(old);

    client_reconnect(reader);
    subscribe(reader, "b?x=1", 1); /* a filter now, beside the literal one */
    publish_pairs(writer, "a b b?x=1");
    CHECK_ARRIVED(reader, writer, "a1 b1 b?x=11 b?x=12");
    command(writer, "kick reader 0");
    client_reconnect(reader);
    publish_pairs(writer, "a b b?x=1");
    CHECK_ARRIVED(reader, writer, "a1 b1 b?x=11 b?x=12");

    CHECK(client_unsubscribe(reader, "b?x=1") == 0, "the filter goes first");
    publish_pairs(writer, "b b?x=1");
    CHECK_ARRIVED(reader, writer, "b?x=11 b?x=12");
    CHECK(client_unsubscribe(reader, "b?x=1") == 0, "then the literal one");
    publish_pairs(writer, "a b b?x=1");
    CHECK_ARRIVED(reader, writer, "a1");
}

/* Both options can be changed while the broker runs. What is there stays as it was. */
static void test_changes_are_for_new_subscriptions(void) {
    static const struct {
        const char *literal, *filter;
        int protocol;
    } rows[] = {{"{\"enabled\":false}", "{\"enabled\":true}", 5},
                {"{\"mqtt3\":\"literal\"}", "{\"mqtt3\":\"filter\"}", 4}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker =
            broker_new(PLUGIN NO_STATE "plugin_opt_config_file @DIR@/settings.json\n");
        broker_write_file(broker, "settings.json", rows[i].literal);
        broker_run(broker);
        struct client *writer = client_open(broker, "writer");
        struct client *reader = open_old(broker, rows[i].protocol, "reader");
        subscribe(reader, "t?x=1", 1);
        broker_write_file(broker, "settings.json", rows[i].filter);
        broker_reload(broker);
        subscribe(reader, "u?x=1", 1);
        broker_write_file(broker, "settings.json", rows[i].literal);
        broker_reload(broker);
        subscribe(reader, "v?x=1", 1);
        publish_pairs(writer, "t u v t?x=1 u?x=1 v?x=1");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, "u1 t?x=11 t?x=12 v?x=11 v?x=12") == 0, "row %zu: '%s' arrived", i, got);
        CHECK(client_unsubscribe(reader, "u?x=1") == 0, "row %zu", i);
        publish_pairs(writer, "u");
        CHECK_ARRIVED(reader, writer, "");
    }
}

/* The note on $retain=false advises this. */
static void test_a_share_name_skips_only_stored_messages(void) {
    struct broker *broker = start_plugin("plugin_opt_mqtt3 filter\n");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = open_old(broker, 4, "reader");
    client_publish(writer, &(struct publish){.topic = "t/1", .payload = "stored", .retain = true});
    subscribe(reader, "$share/name/t/#", 1);
    client_publish(writer, &(struct publish){.topic = "t/1", .payload = "live", .retain = true});
    CHECK_ARRIVED(reader, writer, "live");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_it_is_literal),
        TEST(test_mqtt_3_clients_can_have_filters),
        TEST(test_messages_of_mqtt_3_clients),
        TEST(test_a_bad_filter_of_an_mqtt_3_client),
        TEST(test_a_session_changes_its_protocol),
        TEST(test_changes_are_for_new_subscriptions),
        TEST(test_a_share_name_skips_only_stored_messages),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
