/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The longest topics that a client can send, on a listener with a mount point. In the broker they are longer than MQTT
 * allows (docs/internals/broker.md, F70). */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"
#include "tests/support/protobuf_text.h"

#include <stdio.h>
#include <stdlib.h>

#define TEN   "building-7"
#define FIFTY TEN TEN TEN TEN TEN
#define MOUNT "tenants/" FIFTY FIFTY FIFTY FIFTY "/"

enum { LONGEST = 65535 };

static struct broker *broker;
static struct client *reader, *writer;

static struct client *mounted(const char *id) {
    return client_connect(broker, &(struct client_options){.id = id, .listener = 2});
}

static void start_with(const char *store, const char *config_file) {
    broker = broker_new(LISTENER("1") LISTENER("2") "mount_point " MOUNT "\n" PLUGIN CONTROL
                                                    "plugin_opt_config_file @DIR@/config.json\n%s",
                        store);
    broker_write_file(broker, "config.json", config_file);
    broker_run(broker);
    reader = mounted("reader");
    writer = mounted("writer");
}

static void start(const char *config_file) {
    start_with(NO_STATE, config_file);
}

/* `head`, as many letters as fit, and `tail`. */
static const char *longest(const char *head, const char *tail) {
    char *text = malloc(LONGEST + 1);
    REQUIRE(text != NULL, "out of memory");
    test_defer(free, text);
    memset(text, 'a', LONGEST);
    memcpy(text, head, strlen(head));
    memcpy(text + LONGEST - strlen(tail), tail, strlen(tail) + 1);
    return text;
}

static void check_one_arrived(const char *topic, const char *payload) {
    REQUIRE(client_fence(reader, writer) == 1, "%zu messages", client_count(reader));
    const struct message *message = client_message(reader, 0);
    CHECK(strcmp(message->topic, topic) == 0, "another topic, of %zu bytes",
          strlen(message->topic));
    CHECK(strcmp(message->payload, payload) == 0, "%s arrived", message->payload);
    client_clear(reader);
}

static void test_retained_and_live_messages(void) {
    start("{}");
    const char *topic = longest("", "");
    client_publish(
        writer, &(struct publish){topic, "old", .qos = 1, .retain = true, .user = USER("x", "1")});
    subscribe(reader, "%23?x=1", 1);
    check_one_arrived(topic, "old");
    publish(writer, topic, "no", 1, "2");
    publish(writer, topic, "yes", 1, "1");
    check_one_arrived(topic, "yes");
}

static void test_the_longest_subscription_string(void) {
    start("{}");
    const char *entry = longest("", "/%2B?x=1"), *topic = longest("", "/1234567");
    subscribe(reader, entry, 1);
    publish(writer, topic, "no", 1, "2");
    publish(writer, topic, "yes", 1, "1");
    check_one_arrived(topic, "yes");
}

static void test_a_deferred_message(void) {
    start("{}");
    const char *topic = longest("t/", "");
    subscribe(reader, "t/%23?every:10s", 1);
    publish(writer, topic, "first", 1, NULL);
    publish(writer, topic, "second", 1, NULL);
    check_one_arrived(topic, "first");
    broker_pass_time(broker, 11000);
    CHECK(client_await(reader, 1), "the deferred message");
    check_one_arrived(topic, "second");
}

/* mosquitto.db would cut the topic of a queued message. */
static void test_a_deferred_message_over_a_restart(void) {
    start_with(SQLITE, "{}");
    const char *topic = longest("t/", "");
    reader = client_connect(
        broker, &(struct client_options){"kept", .keep = true, .expiry_s = 3600, .listener = 2});
    subscribe(reader, "t/%23?every:10s", 1);
    publish(writer, topic, "first", 1, NULL);
    publish(writer, topic, "second", 1, NULL);
    check_one_arrived(topic, "first");
    client_disconnect(reader);
    REQUIRE(broker_stop(broker) == 0, "an orderly stop");
    broker_run(broker);
    writer = mounted("writer");
    client_reconnect(reader);
    broker_pass_time(broker, 11000);
    CHECK(client_await(reader, 1), "the deferred message");
    check_one_arrived(topic, "second");
}

static void test_topic_filters_that_differ_only_at_the_end(void) {
    start("{\"subscriptions\": [{\"name\": \"fences\", \"topic\": \"" MOUNT "fence/+\"},"
          "{\"name\": \"all\", \"topic\": \"#\", \"filter\": \"x=1\"}]}");
    const char *topics[] = {longest("", "1"), longest("", "2")};
    subscribe(reader, topics[0], 1);
    subscribe(reader, topics[1], 1);
    for (size_t i = 0; i < N_ROWS(topics); i++) {
        publish(writer, topics[i], "no", 1, "2");
        publish(writer, topics[i], "yes", 1, "1");
        check_one_arrived(topics[i], "yes");
    }
    json_t *data =
        admin_data(admin_open(broker, "admin"), "{'command':'listFilters','sort':'topic'}");
    for (size_t i = 0; i < N_ROWS(topics); i++) {
        const char *listed = text_in(json_array_get(json_object_get(data, "filters"), i), "topic");
        REQUIRE(strlen(listed) == strlen(MOUNT) + LONGEST, "listed with %zu bytes", strlen(listed));
        CHECK(strcmp(listed + strlen(MOUNT), topics[i]) == 0, "filter %zu has another topic", i);
    }
}

static void test_rules(void) {
    start("{\"rules\": [{\"name\": \"r\", \"topic\": \"" MOUNT
          "+/secret\", \"read\": \"x = 1\"}]}");
    const char *secret = longest("", "/secret"), *public = longest("", "/public");
    subscribe(reader, "#", 1);
    publish(writer, public, "public", 1, "2");
    publish(writer, secret, "denied", 1, "2");
    check_one_arrived(public, "public");
    publish(writer, secret, "allowed", 1, "1");
    check_one_arrived(secret, "allowed");
}

static void test_sparkplug(void) {
    start("{\"formats\": [{\"topic\": \"#\", \"format\": \"sparkplug\"}]}");
    const char *topic = longest("spBv1.0/plant/NDATA/", "");
    const struct sf_text payload = protobuf("1:7");
    subscribe(reader, "spBv1.0/%23?get:.timestamp", 1);
    client_publish(writer, &(struct publish){topic, payload.data, payload.bytes, .qos = 1});
    check_one_arrived(topic, "7");
    long n_decoded = admin_stat(admin_open(broker, "admin"), "decoded");
    CHECK(n_decoded == 1, "decoded %ld times", n_decoded);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_retained_and_live_messages),
        TEST(test_the_longest_subscription_string),
        TEST(test_a_deferred_message),
        TEST(test_a_deferred_message_over_a_restart),
        TEST(test_topic_filters_that_differ_only_at_the_end),
        TEST(test_rules),
        TEST(test_sparkplug),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
