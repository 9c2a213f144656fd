/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Access control with filters: dynamic security, acl_file and passwords see the topic filter without the expression, and
 * what they deny stays denied.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

static struct broker *start_dynsec(const char *acls) {
    struct broker *broker = broker_new(PLUGIN NO_STATE DYNSEC);
    write_dynsec(broker, acls);
    broker_run(broker);
    return broker;
}

static void test_dynamic_security_sees_the_base_topic(void) {
    struct broker *broker = start_dynsec(
        ",{\"acltype\":\"subscribeLiteral\",\"topic\":\"secret\",\"allow\":false}"
        ",{\"acltype\":\"subscribeLiteral\",\"topic\":\"secret/#\",\"allow\":false}"
        ",{\"acltype\":\"subscribePattern\",\"topic\":\"own/%c/#\",\"allow\":true,\"priority\":5}"
        ",{\"acltype\":\"subscribePattern\",\"topic\":\"own/#\",\"allow\":false,\"priority\":4}"
        ",{\"acltype\":\"subscribeLiteral\",\"topic\":\"a?room=a\",\"allow\":false}"
        ",{\"acltype\":\"unsubscribeLiteral\",\"topic\":\"stay\",\"allow\":false}");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    static const struct {
        const char *subscription;
        int code;
    } rows[] = {
        {"secret", REFUSED},
        {"secret?room=a", REFUSED},
        {"secret?sql:room = 'a'", REFUSED},
        {"secret?tag:*", REFUSED},
        {"secret/%23?room=a", REFUSED},
        {"secret/x?room=a", 1},
        {"own/reader/x?room=a", 1},
        {"own/reader/%23?room=a", 1},
        {"own/writer/x?room=a", REFUSED},
        {"own/%2B/x?room=a", REFUSED},
        {"open?room=a", 1},
        {"a?room=a", 1}, /* a rule for the text with its expression means nothing */
        {"stay?room=a", 1},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        int code = client_subscribe(reader, rows[i].subscription, 1);
        CHECK(code == rows[i].code, "%s: 0x%02x", rows[i].subscription, (unsigned)code);
    }
    publish_room(writer, "secret", "a");
    size_t n = count_arrived(reader, writer);
    CHECK(n == 0, "secret: %zu", n);
    static const char *const topics[] = {"secret/x", "own/reader/y", "open", "a", "stay"};
    for (size_t i = 0; i < N_ROWS(topics); i++) {
        check_filtered(reader, writer, topics[i], "granted");
    }
    CHECK(broker_log_count(broker, "subscription-filter: client reader: subscription") == 0,
          "the refusals are not ours");

    static const char *const removals[] = {"stay", "stay?room=a", "stay?x"};
    for (size_t i = 0; i < N_ROWS(removals); i++) {
        int code = client_unsubscribe(reader, removals[i]);
        CHECK(code == REFUSED, "unsubscribe %s: 0x%02x", removals[i], (unsigned)code);
        check_filtered(reader, writer, "stay", removals[i]);
    }
}

/* A filter that another plugin denies leaves what was there, and no trace for the next entry. */
static void test_a_denied_filter_leaves_nothing_behind(void) {
    struct broker *broker =
        start_dynsec(",{\"acltype\":\"subscribeLiteral\",\"topic\":\"secret\",\"allow\":false}");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    static const char *const entries[] = {"open?room=a", "secret?room=b", "plain", "secret?room=b"};
    int codes[4];
    REQUIRE(client_subscribe_many(reader, entries, 4, 1, codes), "closed");
    CHECK(codes[0] == 1 && codes[1] == REFUSED && codes[2] == 1 && codes[3] == REFUSED,
          "%02x %02x %02x %02x", (unsigned)codes[0], (unsigned)codes[1], (unsigned)codes[2],
          (unsigned)codes[3]);
    CHECK(client_subscribe(reader, "also", 1) == 1, "plain after a denied filter");
    publish_room(writer, "plain", "c");
    publish_room(writer, "also", "c");
    CHECK(count_arrived(reader, writer) == 2, "plain ones get everything");
    check_filtered(reader, writer, "open", "as before");
    CHECK(client_unsubscribe(reader, "secret?room=b") == 0x11, "it was never there");
}

/* The same where the topic was allowed before: the old filter stays. */
static void test_a_denied_replacement_leaves_the_old_filter(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?room=a", 1);
    command(writer, "deny t");
    static const char *const again[] = {"t?room=b", "t", "t?sql:TRUE"};
    for (size_t i = 0; i < N_ROWS(again); i++) {
        CHECK(client_subscribe(reader, again[i], 1) == REFUSED, "%s", again[i]);
        check_filtered(reader, writer, "t", again[i]);
    }
    command(writer, "deny nothing");
    CHECK(client_subscribe(reader, "t", 1) == 1, "allowed again");
    publish_room(writer, "t", "b");
    CHECK(count_arrived(reader, writer) == 1, "plain");
}

static void check_acl_file(const char *config) {
    struct broker *broker = broker_new("%s", config);
    broker_write_file(broker, "acl",
                      "topic readwrite open/#\ntopic readwrite fence/#\ntopic write shut/#\n"
                      "pattern readwrite own/%c/#\npattern write own/#\n"
                      "topic deny open/secret\n");
    broker_run(broker);
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    static const char *const filters[] = {
        "shut/a?room=a",       "open/a?room=a",      "open/secret?room=a",
        "own/reader/x?room=a", "own/other/x?room=a", "open/b/%23?sql:room = 'a'",
    };
    for (size_t i = 0; i < N_ROWS(filters); i++) {
        CHECK(client_subscribe(reader, filters[i], 1) == 1, "%s", filters[i]);
    }
    publish_room(writer, "shut/a", "a");
    publish_room(writer, "own/other/x", "a");
    client_publish(writer, &(struct publish){.topic = "open/secret", .user = USER("room", "a")});
    CHECK(count_arrived(reader, writer) == 0, "denied");
    check_filtered(reader, writer, "open/a", "allowed");
    check_filtered(reader, writer, "own/reader/x", "allowed by a pattern");
    check_filtered(reader, writer, "open/b/c", "allowed");

    /* acl_file registers again on SIGHUP: it still comes after us. */
    broker_write_file(broker, "acl",
                      "topic readwrite shut/#\ntopic readwrite fence/#\n"
                      "topic write open/#\n");
    broker_reload(broker);
    check_filtered(reader, writer, "shut/a", "allowed now");
    publish_room(writer, "open/a", "a");
    CHECK(count_arrived(reader, writer) == 0, "denied now");
    CHECK(client_subscribe(reader, "shut/b?room=a", 1) == 1, "subscribe after SIGHUP");
    check_filtered(reader, writer, "shut/b", "subscribed after SIGHUP");
}

static void test_acl_file_decides_at_delivery(void) {
    check_acl_file(PLUGIN NO_STATE "acl_file @DIR@/acl\n");
    check_acl_file("acl_file @DIR@/acl\n" PLUGIN NO_STATE);
    check_acl_file(PLUGIN NO_STATE
                   "plugin @PLUGINS@/mosquitto_acl_file.so\nplugin_opt_acl_file @DIR@/acl\n");
}

/* Others say "not mine" for what they have no rule for, and the last word counts: ours must not become it. */
static void test_a_denial_by_default_stays_one(void) {
    static const char *const configs[] = {
        PLUGIN NO_STATE DYNSEC,
        "per_listener_settings true\n" PLUGIN NO_STATE LISTENER("1") DYNSEC,
    };
    for (size_t i = 0; i < N_ROWS(configs); i++) {
        struct broker *broker = broker_new("%s", configs[i]);
        broker_write_file(
            broker, "dynsec.json",
            "{\"defaultACLAccess\":{\"publishClientSend\":true,\"publishClientReceive\":false,"
            "\"subscribe\":false,\"unsubscribe\":false},\"clients\":[],"
            "\"groups\":[{\"groupname\":\"all\",\"roles\":[{\"rolename\":\"r\"}]}],"
            "\"anonymousGroup\":\"all\",\"roles\":[{\"rolename\":\"r\",\"acls\":["
            "{\"acltype\":\"subscribePattern\",\"topic\":\"fence/#\",\"allow\":true},"
            "{\"acltype\":\"publishClientReceive\",\"topic\":\"fence/#\",\"allow\":true},"
            "{\"acltype\":\"subscribePattern\",\"topic\":\"open/#\",\"allow\":true},"
            "{\"acltype\":\"subscribePattern\",\"topic\":\"blind/#\",\"allow\":true},"
            "{\"acltype\":\"publishClientReceive\",\"topic\":\"open/#\",\"allow\":true}]}]}");
        broker_run(broker);
        struct client *writer = client_open(broker, "writer");
        struct client *reader = client_open(broker, "reader");
        CHECK(client_subscribe(reader, "other?room=a", 1) == REFUSED, "row %zu: subscribe", i);
        CHECK(client_subscribe(reader, "blind/t?room=a", 1) == 1, "row %zu", i);
        CHECK(client_subscribe(reader, "open/t?room=a", 1) == 1, "row %zu", i);
        publish_room(writer, "blind/t", "a");
        CHECK(count_arrived(reader, writer) == 0, "row %zu: receive", i);
        check_filtered(reader, writer, "open/t", configs[i]);
        CHECK(client_unsubscribe(reader, "open/t?room=a") == REFUSED, "row %zu: unsubscribe", i);
        check_filtered(reader, writer, "open/t", configs[i]);
    }
}

/* On SIGHUP the broker asks again who may log in, and ends the sessions of those who may not. */
static void test_sighup_with_a_password_file(void) {
    static const char user[] =
        "user:$7$101$59uF9g+AOaWJdg1xvRw3Xi2355pdImuYicWnzm9Wc/bbpdRBQzKBmC6R2shVHHm96vWF7ytMatuPkY"
        "UxENqudg==$ExPJpo6Eu0txGfDgpmNWmBeCZQv7ogg7fglwpW1FSHufnu3CPqGyvMxzicNuLTlKoVtLSefv7LhUw3Q"
        "KlgDCPg==\n";
    struct broker *broker = broker_new(PLUGIN NO_STATE "listener @PORT@ 127.0.0.1\n"
                                                       "password_file @DIR@/passwords\n");
    broker_write_file(broker, "passwords", user);
    broker_run(broker);
    const struct client_options options = {.username = "user", .password = "secret"};
    struct client *writer = client_connect(broker, &options);
    struct client *reader = client_connect(broker, &options);
    subscribe(reader, "a?x=1", 1);
    subscribe(reader, "b", 1);
    broker_reload(broker);
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(reader, writer, "a1 b1 b2");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_dynamic_security_sees_the_base_topic),
        TEST(test_a_denied_filter_leaves_nothing_behind),
        TEST(test_a_denied_replacement_leaves_the_old_filter),
        TEST(test_acl_file_decides_at_delivery),
        TEST(test_a_denial_by_default_stays_one),
        TEST(test_sighup_with_a_password_file),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
