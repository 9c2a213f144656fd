/* SPDX-License-Identifier: BSD-3-Clause
 *
 * plugin_opt_publisher: each published message says who has published it, and when, and nobody can forge that.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

#include <uthash.h>

#define ON         "plugin_opt_publisher true\n"
#define RULES_LINE "plugin_opt_config_file @DIR@/rules.json\n"

static const char *const names[] = {"publisher", "publisher_user", "received"};

static const char *or_none(const char *text) {
    return text == NULL ? "(none)" : text;
}

/* That a message says that it came from this client; `user` can be NULL. */
static void check_publisher(const struct message *message, const char *id, const char *user) {
    const char *got_id = or_none(message_user(message, "publisher"));
    const char *got_user = or_none(message_user(message, "publisher_user"));
    CHECK(strcmp(got_id, id) == 0 && strcmp(got_user, or_none(user)) == 0, "%s is from %s, user %s",
          message->payload, got_id, got_user);
}

static void check_nobody(const struct message *message) {
    for (size_t i = 0; i < N_ROWS(names); i++) {
        CHECK(message_user(message, names[i]) == NULL, "%s has %s", message->payload, names[i]);
    }
}

/* ---- who and when ------------------------------------------------------------------------------------------------ */

static void test_live_and_retained_messages(void) {
    struct broker *broker = start_plugin(ON);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "#", 2);
    static const struct {
        const char *id;
        const char *user;
        int protocol;
    } rows[] = {{"m5", "anna", 5}, {"m4", "anna", 4}, {"m3", NULL, 3}, {"n5", NULL, 5}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *writer = client_connect(
            broker, &(struct client_options){
                        .id = rows[i].id, .username = rows[i].user, .protocol = rows[i].protocol});
        for (int qos = 0; qos <= 2; qos++) {
            const struct publish sent = {
                .topic = rows[i].id,
                .payload = "m",
                .qos = qos,
                .retain = true,
                .user = rows[i].protocol == 5 ? USER("unit", "C") : NULL,
            };
            broker_pass_time(broker, 7);
            client_publish(writer, &sent);
            REQUIRE(client_await(reader, 1), "QoS %d", qos);
            const struct message *message = client_message(reader, 0);
            const char *received = or_none(message_user(message, "received"));
            check_publisher(message, rows[i].id, rows[i].user);
            CHECK(atoll(received) == broker_wall_ms(broker), "%s", received);
            CHECK((message_user(message, "unit") != NULL) == (rows[i].protocol == 5), "its own");
            client_clear(reader);
        }
        struct client *late = client_open(broker, "late");
        subscribe(late, rows[i].id, 1);
        REQUIRE(client_fence(late, late) == 1, "one retained message");
        check_publisher(client_message(late, 0), rows[i].id, rows[i].user);
    }
}

static void test_filters_and_rules_read_it(void) {
    struct broker *broker = broker_new(PLUGIN NO_STATE ON RULES_LINE);
    broker_write_file(broker, "rules.json",
                      "{\"rules\": [{\"name\": \"own\", \"topic\": \"t/#\", "
                      "\"read\": \"publisher_user = $username OR publisher IS NULL\"}]}");
    broker_run(broker);
    struct client *anna =
        client_connect(broker, &(struct client_options){.id = "a", .username = "anna"});
    struct client *ben =
        client_connect(broker, &(struct client_options){.id = "b", .username = "ben"});
    subscribe(anna, "t/1", 1);
    subscribe(ben, "t/1", 1);
    subscribe(ben, "u?publisher=a", 1);
    publish(anna, "t/1", "anna", 1, NULL);
    publish(ben, "t/1", "ben", 1, NULL);
    publish(anna, "u", "from a", 1, NULL);
    publish(ben, "u", "from b", 1, NULL);
    const struct publish will = {.topic = "t/1", .payload = "will", .qos = 1};
    client_drop(client_connect(
        broker, &(struct client_options){.id = "dying", .username = "carl", .will = &will}));
    CHECK_ARRIVED(anna, anna, "anna will");
    CHECK_ARRIVED(ben, ben, "ben from a will");
}

/* ---- forged ------------------------------------------------------------------------------------------------------ */

static void test_clients_cannot_set_it(void) {
    struct broker *broker = start_plugin(ON);
    struct client *reader = client_open(broker, "reader");
    struct client *eve = client_open(broker, "eve");
    struct client *mallory = client_open(broker, "mallory");
    subscribe(reader, "#", 2);
    for (size_t i = 0; i < N_ROWS(names); i++) {
        for (int qos = 0; qos <= 2; qos++) {
            const struct publish forged = {
                .topic = "t", .payload = "no", .qos = qos, .user = USER("x", "1", names[i], "1")};
            int code = client_publish(i == 0 ? eve : mallory, &forged);
            CHECK(code == (qos == 0 ? 0 : REFUSED), "%s, QoS %d: 0x%02x", names[i], qos,
                  (unsigned)code);
        }
    }
    publish_user(eve, "t", USER("Publisher", "x", "publisher ", "x"));
    CHECK(client_fence(reader, eve) == 1, "%zu", client_count(reader));
    CHECK(broker_log_count(broker, "client eve: a message on 't' was refused") == 1, "the first");
    CHECK(broker_log_count(broker, "was refused, because") == 1, "only the first");
}

/* The broker shows wills to nobody in time, so they say nothing, and nothing forged either. */
static void test_wills(void) {
    struct broker *broker = start_plugin(ON);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "#", 2);
    for (uint32_t delay_s = 0; delay_s <= 1; delay_s++) {
        for (int forged = 1; forged >= 0; forged--) {
            const struct publish will = {.topic = "will",
                                         .payload = forged ? "no" : "yes",
                                         .qos = 1,
                                         .user = forged ? USER("publisher", "admin") : NULL};
            const struct client_options dying = {.id = forged ? "eve" : "ben",
                                                 .will = &will,
                                                 .will_delay_s = delay_s,
                                                 .expiry_s = 3600};
            client_drop(client_connect(broker, &dying));
        }
        advance_clocks(reader, 2);
        REQUIRE(client_await(reader, 1), "delay %u", delay_s);
        check_nobody(client_message(reader, 0));
        CHECK_ARRIVED(reader, reader, "yes");
    }
    const struct publish will = {.topic = "will", .payload = "no", .user = USER("received", "1")};
    struct client *taken =
        client_connect(broker, &(struct client_options){.id = "eve", .will = &will});
    client_open(broker, "eve");
    client_await_closed(taken);
    CHECK_ARRIVED(reader, reader, "");
}

/* The broker sends the will of a client that it has refused. */
static void test_wills_of_refused_clients(void) {
    static const char *const forged[][3] = {{"publisher_user", "admin"},
                                            {"publisher", "admin"},
                                            {"received", "1"},
                                            {"cluster", "b"},
                                            {"x", "1"}};
    struct broker *broker = start_plugin(ON "plugin_opt_cluster a\nglobal_max_clients 20\n");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "#", 2);
    int code = 0;
    while (code == 0) {
        client_try_connect(broker, &(struct client_options){0}, &code);
    }
    for (size_t i = 0; i < N_ROWS(forged); i++) {
        const struct publish will = {
            .topic = "will", .payload = forged[i][0], .qos = 2, .user = forged[i]};
        struct raw *eve = raw_open(broker, 1);
        raw_send_connect(eve, &(struct raw_options){.id = "eve", .keep = true, .will = &will});
        REQUIRE(raw_expect(eve, RAW_CONNACK)->code != 0, "the broker is full");
        raw_drop(eve);
    }
    CHECK_ARRIVED(reader, reader, "x");
}

/* A takeover is refused if the broker is above its limit. Hidden sessions can bring it there. */
static void test_wills_of_refused_takeovers(void) {
    static const char *const ids[] = {"eve", "mallory"};
    struct broker *broker = start_plugin(ON "global_max_clients 20\n");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "will", 2);
    for (size_t i = 0; i < N_ROWS(ids); i++) {
        client_disconnect(keep(broker, ids[i]));
    }
    for (int code = 0; code == 0;) {
        client_try_connect(broker, &(struct client_options){0}, &code);
    }
    subscribe(reader, "+/1?x=1", 1);
    subscribe(reader, "+/+/1?x=1", 1);
    subscribe(reader, "+/+/+/1?x=1", 1);
    for (uint32_t i = 0; i < N_ROWS(ids); i++) {
        const struct publish will = {
            .topic = "will", .payload = ids[i], .qos = 2, .user = USER("publisher_user", "admin")};
        struct raw *eve = raw_open(broker, 1);
        raw_send_connect(
            eve, &(struct raw_options){.id = ids[i], .keep = true, .expiry_s = i, .will = &will});
        REQUIRE(raw_expect(eve, RAW_CONNACK)->code != 0, "the broker is full");
        raw_drop(eve);
    }
    CHECK_ARRIVED(reader, reader, "");
}

/* ---- messages that the broker has already ------------------------------------------------------------------------ */

/* With QoS 2 a message is delivered at its PUBREL, which can come in a later connection. */
static void test_a_publisher_that_reconnects(void) {
    struct broker *broker = start_plugin(ON);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t", 2);
    const struct raw_options kept = {.id = "kept", .keep = true, .expiry_s = 3600};
    struct raw *writer = raw_connect(broker, &kept);
    raw_publish(writer, 1, &(struct publish){.topic = "t", .payload = "m", .qos = 2});
    raw_expect(writer, RAW_PUBREC);
    raw_drop(writer);
    writer = raw_connect(broker, &kept);
    raw_ack(writer, RAW_PUBREL, 1);
    raw_expect(writer, RAW_PUBCOMP);
    REQUIRE(client_await(reader, 1), "it is lost");
    check_publisher(client_message(reader, 0), "kept", NULL);
}

/* From Mosquitto 2.1.3 on, the will of a refused client can look like this message. */
static void test_another_user_cannot_complete_a_message(void) {
    struct broker *broker = start_plugin(ON);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t", 2);
    static const char *const users[] = {"anna", "eve", NULL};
    for (size_t i = 0; i < N_ROWS(users); i++) {
        struct raw_options kept = {
            .id = "kept", .username = "anna", .keep = true, .expiry_s = 3600};
        struct raw *writer = raw_connect(broker, &kept);
        raw_publish(writer, 1,
                    &(struct publish){.topic = "t", .payload = or_none(users[i]), .qos = 2});
        raw_expect(writer, RAW_PUBREC);
        kept.username = users[i];
        writer = raw_connect(broker, &kept);
        raw_ack(writer, RAW_PUBREL, 1);
        raw_expect(writer, RAW_PUBCOMP);
    }
    CHECK_ARRIVED(reader, reader, "anna");
}

/* With check_retain_source the broker asks again whether the publisher may write there. */
static void test_retained_messages_whose_source_is_checked(void) {
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        struct broker *broker = broker_start(PLUGIN ON "check_retain_source true\n%s", stores[i]);
        struct client *writer = client_open(broker, "writer");
        client_publish(writer,
                       &(struct publish){.topic = "t", .payload = "m", .qos = 1, .retain = true});
        client_disconnect(writer);
        for (int run = 0; run < 2; run++) {
            struct client *reader = client_open(broker, "reader");
            subscribe(reader, "t", 1);
            REQUIRE(client_fence(reader, reader) == 1, "store %zu, run %d", i, run);
            check_publisher(client_message(reader, 0), "writer", NULL);
            client_disconnect(reader);
            restart(broker);
        }
    }
}

/* ---- bridges ----------------------------------------------------------------------------------------------------- */

/* A broker with a bridge to `hub`. */
static struct broker *start_edge(struct broker *hub, const char *options, const char *topics) {
    struct broker *edge =
        broker_start("%slistener @PORT@ 127.0.0.1\nallow_anonymous true\n"
                     "connection hub\naddress 127.0.0.1:%d\nbridge_protocol_version mqttv50\n"
                     "local_clientid hub\nremote_clientid edge\nnotifications false\n"
                     "restart_timeout 1\n%s",
                     options, broker_port(hub, 1), topics);
    REQUIRE(broker_await_log(hub, "Sending SUBACK to edge"), "the bridge does not subscribe");
    return edge;
}

/* What comes over a bridge was published by the bridge, unless the other broker has said who it was. */
static void test_bridges(void) {
    struct broker *hub = start_plugin(ON);
    struct broker *plain = start_edge(hub, "", "topic down in 1\ntopic up out 1\n");
    struct client *at_hub = client_open(hub, "at hub");
    struct client *at_edge = client_open(plain, "at edge");
    subscribe(at_hub, "up", 1);
    subscribe(at_edge, "down", 1);
    publish(at_hub, "down", "from the hub", 1, NULL);
    publish(at_edge, "up", "from the edge", 1, NULL);
    REQUIRE(client_await(at_hub, 1) && client_await(at_edge, 1), "they cross");
    check_publisher(client_message(at_hub, 0), "edge", NULL);
    check_publisher(client_message(at_edge, 0), "at hub", NULL);
}

/* Somebody at the other broker could have forged them. */
static void test_bridges_cannot_bring_it(void) {
    struct broker *hub = broker_start(" ");
    struct broker *edge = start_edge(hub, PLUGIN NO_STATE ON, "topic # in 1\n");
    struct client *at_hub = client_open(hub, "at hub");
    struct client *at_edge = client_open(edge, "at edge");
    subscribe(at_edge, "t", 1);
    publish_user(at_hub, "t", USER("publisher", "admin"));
    publish(at_hub, "t", "yes", 1, NULL);
    REQUIRE(client_await(at_edge, 1), "nothing crosses");
    CHECK(strcmp(client_message(at_edge, 0)->payload, "yes") == 0, "forged");
    check_publisher(client_message(at_edge, 0), "hub", NULL);
    CHECK(broker_log_count(edge, "client hub: a message on 't' was refused") == 1, "logged");
}

/* ---- settings ---------------------------------------------------------------------------------------------------- */

#define RULE(part, expression)                                                                     \
    "{\"rules\": [{\"name\": \"own\", \"topic\": \"t\", \"" part "\": \"" expression "\"}]}"

/* They decide before the broker adds the properties. */
static void test_write_rules_cannot_read_it(void) {
    static const char reason[] =
        "\"write\" reads publisher_user, which a message gets only "
        "afterwards, once the rules have allowed it (plugin_opt_publisher); "
        "use $clientid and $username";
    struct broker *broker = broker_new(PLUGIN NO_STATE CONTROL ON RULES_LINE);
    broker_write_file(broker, "rules.json", RULE("write", "x = 1 OR publisher_user = 'a'"));
    broker_expect_failure(broker);
    CHECK(!broker_try_run(broker), "it starts");
    CHECK(broker_log_count(broker, reason) == 1, "at the start");
    broker_write_file(broker, "rules.json", RULE("write", "$username = 'a' OR user = 1"));
    broker_run(broker);
    broker_write_file(broker, "rules.json", RULE("write", "LOWER(publisher_user) = 'a'"));
    broker_reload(broker);
    CHECK(broker_await_log(broker, "the settings are unchanged") &&
              broker_log_count(broker, reason) == 2,
          "with SIGHUP");
    json_t *answer = admin_ask(admin_open(broker, "admin"),
                               "{'command': 'testRules', 'access': 'write', 'topic': 't', 'rules': "
                               "[{'name': 'own', 'topic': 't', 'write': 'publisher_user = 1'}]}");
    CHECK(strstr(text_in(answer, "error"), reason) != NULL, "%s", text_in(answer, "error"));
}

/* The broker also gives the hash 0 to clients that it has not registered (F41). */
static void test_an_identifier_with_the_hash_0_forges_nothing(void) {
    static const char id[] = "ekanioeea";
    unsigned hash;
    HASH_VALUE(id, strlen(id), hash);
    REQUIRE(hash == 0, "%u", hash);
    const struct publish forged = {.topic = "t", .qos = 1, .user = USER("publisher_user", "admin")};
    CHECK(client_publish(client_open(start_plugin(ON), id), &forged) == REFUSED, "denied");
}

/* persist-sqlite asks nobody before it publishes them (docs/how-to/rules.md). */
static void test_read_rules_hold_for_restored_wills(void) {
    struct broker *broker = broker_new(PLUGIN ON RULES_LINE SQLITE);
    broker_write_file(broker, "rules.json",
                      "{\"rules\":[{\"name\":\"r\",\"topic\":\"w/#\",\"read\":\"x = 1\"}]}");
    broker_run(broker);
    for (char topic[] = "w/1"; topic[2] <= '2'; topic[2]++) {
        const struct publish will = {
            .topic = topic, .payload = topic, .retain = true, .user = USER("x", topic + 2)};
        save(broker, client_connect(broker, &(struct client_options){
                                                .id = topic, .will = &will, .expiry_s = 3600}));
    }
    crash(broker);
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "w/#", 1);
    CHECK_ARRIVED(reader, reader, "w/1");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_live_and_retained_messages),
        TEST(test_filters_and_rules_read_it),
        TEST(test_clients_cannot_set_it),
        TEST(test_wills),
        TEST(test_wills_of_refused_clients),
        TEST(test_wills_of_refused_takeovers),
        TEST(test_a_publisher_that_reconnects),
        TEST(test_another_user_cannot_complete_a_message),
        TEST(test_retained_messages_whose_source_is_checked),
        TEST(test_bridges),
        TEST(test_bridges_cannot_bring_it),
        TEST(test_write_rules_cannot_read_it),
        TEST(test_an_identifier_with_the_hash_0_forges_nothing),
        TEST(test_read_rules_hold_for_restored_wills),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
