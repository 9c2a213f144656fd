/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Another plugin disconnects a client, as dynamic security does when a role changes, and takes subscriptions away from its
 * session. One with a filter stays or goes as it would without the filter.
 */
#include "tests/broker/harness/scenario.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- dynamic security -------------------------------------------------------------------------------------------- */

static struct broker *start_dynsec(const char *config, const char *acls) {
    struct broker *broker = broker_new(PLUGIN "%s" DYNSEC, config);
    write_dynsec(broker, acls);
    broker_run(broker);
    return broker;
}

static void test_a_role_that_denies_a_topic(void) {
    struct broker *broker = start_dynsec(NO_STATE, "");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "a?x=1", 1);
    subscribe(reader, "b?x=1", 1);
    subscribe(reader, "c", 1);
    add_rule(broker, "subscribeLiteral", "b", false);
    CHECK(client_await_closed(reader) == 0x98, "kicked");
    struct client *writer = client_open(broker, "writer");
    publish_pairs(writer, "a b c"); /* while it is offline */
    client_reconnect(reader);
    publish_pairs(writer, "a b c");
    CHECK_ARRIVED(reader, writer, "a1 c1 c2 a1 c1 c2");
    CHECK(client_subscribe(reader, "b?x=1", 1) == REFUSED, "it is denied now");

    remove_rule(broker, "subscribeLiteral", "b");
    client_reconnect(reader);
    writer = client_open(broker, "writer");
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(reader, writer, "a1"); /* it does not come back by itself */
    subscribe(reader, "b?x=2", 1);
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(reader, writer, "a1 b2");
}

/* Roles name a share group as the client writes it. In the broker a group with a filter has another name. */
static void test_a_role_that_denies_a_share_group(void) {
    struct broker *broker = start_dynsec(NO_STATE, "");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "$share/workers/a?x=1", 1);
    subscribe(reader, "$share/loggers/a?x=2", 1);
    subscribe(reader, "$share/workers/b?x=1", 1);
    add_rule(broker, "subscribeLiteral", "$share/workers/a", false);
    client_reconnect(reader);
    struct client *writer = client_open(broker, "writer");
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(reader, writer, "a2 b1");
    CHECK(client_unsubscribe(reader, "$share/workers/a") == 0x11, "it is not there");
}

static void test_a_role_that_allows_only_one_share_group(void) {
    static const char *const allowed[] = {"$share/workers/orders", "$share/workers/#",
                                          "$share/+/orders"};
    for (size_t i = 0; i < N_ROWS(allowed); i++) {
        char acls[512];
        snprintf(
            acls, sizeof acls,
            ",{\"acltype\":\"subscribePattern\",\"topic\":\"%s\",\"allow\":true,\"priority\":2}"
            ",{\"acltype\":\"subscribePattern\",\"topic\":\"$share/#\",\"allow\":false}",
            allowed[i]);
        struct broker *broker = start_dynsec(NO_STATE, acls);
        struct client *reader = keep(broker, "reader");
        subscribe(reader, "$share/workers/orders?x=1", 1);
        CHECK(client_subscribe(reader, "$share/loggers/bills?x=1", 1) == REFUSED, "%s", allowed[i]);
        for (int kick = 1; kick <= 2; kick++) {
            add_rule(broker, "subscribeLiteral", kick == 1 ? "something" : "else", true);
            client_reconnect(reader);
            struct client *writer = client_open(broker, "writer");
            publish_pairs(writer, "orders");
            const char *got = arrived(reader, writer);
            CHECK(strcmp(got, "orders1") == 0, "%s, kick %d: '%s' arrived", allowed[i], kick, got);
        }
        CHECK(client_unsubscribe(reader, "$share/workers/orders") == 0, "%s", allowed[i]);
        CHECK(client_unsubscribe(reader, "$share/workers/orders") == 0x11, "%s", allowed[i]);
    }
}

static void test_what_was_revoked_stays_so_after_a_stop_at_once(void) {
    struct broker *broker = start_dynsec(PERSISTENT, "");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "a?x=1", 1);
    subscribe(reader, "b?x=1", 1);
    add_rule(broker, "subscribeLiteral", "a", false);
    kill((pid_t)broker_pid(broker), SIGTERM);
    restart(broker);
    struct client *writer = client_open(broker, "writer");
    publish_pairs(writer, "a b");
    client_reconnect(reader);
    CHECK_ARRIVED(reader, writer, "b1");
}

/* ---- any plugin -------------------------------------------------------------------------------------------------- */

/* Plugins may kick clients that are offline; the broker has no event for that. */
static void test_one_of_several_subscriptions_goes(void) {
    for (int offline = 0; offline <= 1; offline++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
        struct client *writer = client_open(broker, "writer");
        struct client *reader = keep(broker, "reader");
        subscribe(reader, "t/%23?x=1", 1);
        subscribe(reader, "t/a?x=2", 1);
        subscribe(reader, "t/b", 1);
        if (offline) {
            client_disconnect(reader);
        }
        command(writer, "kick reader 0 t/a");
        if (!offline) {
            client_await_closed(reader);
        }
        publish_pairs(writer, "t/a t/b");
        client_reconnect(reader);
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, "t/a1 t/b1 t/b1 t/b2") == 0, "offline %d: '%s' arrived", offline, got);
        subscribe(reader, "t/a?x=2", 1);
        publish_pairs(writer, "t/a");
        CHECK_ARRIVED(reader, writer, "t/a1 t/a2");
    }
}

/* persist-sqlite does not notice when a kick removes a subscription, so those without a filter come back as well. */
static void test_a_share_group_that_was_revoked_while_the_client_was_offline(void) {
    static const char *const expected[] = {"", "t1 u1 u2"};
    for (size_t i = 0; i < N_ROWS(stores); i++) {
        struct broker *broker = broker_start(PLUGIN OTHER("command") "%s", stores[i]);
        struct client *writer = client_open(broker, "writer");
        struct client *reader = keep(broker, "reader");
        subscribe(reader, "$share/g/t?x=1", 1);
        subscribe(reader, "$share/g/u", 1);
        client_disconnect(reader);
        command(writer, "kick reader 0 $share/g/t");
        command(writer, "kick reader 0 $share/g/u");
        publish_pairs(writer, "t u");
        restart(broker);
        writer = client_open(broker, "writer");
        publish_pairs(writer, "t u");
        client_reconnect(reader);
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, expected[i]) == 0, "store %zu: '%s' arrived", i, got);
    }
}

static void test_a_kick_in_the_middle_of_a_subscribe(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    struct client *victim = keep(broker, "victim");
    subscribe(victim, "a?x=1", 1);
    command(writer, "kick-at-subscribe victim");
    subscribe(reader, "t?x=1", 1);
    client_reconnect(victim);
    publish_pairs(writer, "a t");
    CHECK_ARRIVED(reader, writer, "t1");
    CHECK_ARRIVED(victim, writer, "a1");

    /* The client itself: the broker adds the subscription, and the session is kept. */
    command(writer, "kick-at-subscribe victim");
    CHECK(client_subscribe(victim, "b?x=1", 1) == CLIENT_CLOSED, "kicked");
    publish_pairs(writer, "a b");
    client_reconnect(victim);
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(victim, writer, "a1 b1 a1 b1");
}

/* The writer stands in the middle of the subscribers, and its own copy is when the victim is kicked. */
static void test_a_kick_in_the_middle_of_a_delivery(void) {
    static const char *const ids[] = {"first", "second", "third", "fourth"};
    for (size_t victim = 0; victim < N_ROWS(ids); victim++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
        struct client *writer = client_open(broker, "writer");
        struct client *readers[N_ROWS(ids)];
        for (size_t i = 0; i < N_ROWS(ids); i++) {
            readers[i] = keep(broker, ids[i]);
            subscribe(readers[i], "t?x=1", 2);
            subscribe(readers[i], "%23?x=2", 2);
            if (i == 1) {
                subscribe(writer, "t", 1);
            }
        }
        char text[64];
        snprintf(text, sizeof text, "kick-at 1 %s 0", ids[victim]);
        command(writer, text);
        publish(writer, "t", "a", 2, "1");
        client_await_closed(readers[victim]);
        publish(writer, "t", "b", 2, "2");
        client_reconnect(readers[victim]);
        publish(writer, "t", "c", 2, "1");
        for (size_t i = 0; i < N_ROWS(ids); i++) {
            const char *got = arrived(readers[i], writer);
            CHECK(strcmp(got, "a b c") == 0, "victim %s: %s got '%s'", ids[victim], ids[i], got);
        }
    }
}

/* The victim's will is delivered in the middle of the other message, to the same subscribers. */
static void test_a_will_in_the_middle_of_a_delivery(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?x=1", 1);
    subscribe(writer, "t", 1);
    subscribe(reader, "%2B?x=2", 1);
    const struct publish will = {.topic = "t", .payload = "will", .qos = 1, .user = USER("x", "1")};
    struct client *victim =
        client_connect(broker, &(struct client_options){.id = "victim", .will = &will});
    command(writer, "kick-at 1 victim 1");
    publish(writer, "t", "message", 1, "2");
    client_await_closed(victim);
    CHECK_ARRIVED(reader, writer, "will message");
}

/* ---- hidden sessions --------------------------------------------------------------------------------------------- */

static void test_kicks_of_hidden_sessions_change_nothing(void) {
    static const char *const settings[] = {PERSISTENT, SQLITE,
                                           PERSISTENT "persistent_client_expiration 1h\n"};
    static const char *const commands[] = {"kick-offline 0", "kick-offline 1", "kick-offline 0",
                                           "end-offline", "kick-offline 1"};
    for (size_t i = 0; i < N_ROWS(settings); i++) {
        struct broker *broker = broker_start(PLUGIN "%s" OTHER("command"), settings[i]);
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, "a?x=1", 1);
        subscribe(reader, "$share/g/b?x=2", 1);
        subscribe(reader, "c?silent:1h", 1);
        for (size_t k = 0; k < N_ROWS(commands); k++) {
            command(reader, commands[k]);
            publish_pairs(reader, "a b c");
            broker_reload(broker);
            broker_pass_time(broker, 2 * 3600 * 1000);
            REQUIRE(client_await(reader, 3), "settings %zu, command %zu", i, k);
            CHECK_ARRIVED(reader, reader, "a1 b2 c2");
        }
        CHECK(broker_stop(broker) == 0, "%s", settings[i]);
    }
}

/* The broker would go on using a session that a kick has freed (docs/internals/broker.md, F26). Only valgrind sees that. But the log
 * names each kicked session, so it shows whether the first marker's session is still there. */
static void test_a_kicked_hidden_session_stays_until_it_is_deleted(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "a?x=1", 1);
    command(reader, "kick-offline 0");
    command(reader, "kick-offline 0");
    CHECK(broker_log_count(broker, "Client \001b0: ") == 2, "it has stayed");
    command(reader, "end-offline");
    broker_forget_log(broker);
    command(reader, "kick-offline 0");
    CHECK(broker_log_count(broker, "Client \001b0: ") == 0, "it has ended");
}

static void test_a_plugin_can_log_the_user_that_it_has_kicked(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "a?x=1", 1);
    command(reader, "kick-offline 0");
    CHECK(broker_log_count(broker, "kicked the user subscription-filter") > 0,
          "the name is intact");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_role_that_denies_a_topic),
        TEST(test_a_role_that_denies_a_share_group),
        TEST(test_a_role_that_allows_only_one_share_group),
        TEST(test_what_was_revoked_stays_so_after_a_stop_at_once),
        TEST(test_one_of_several_subscriptions_goes),
        TEST(test_a_share_group_that_was_revoked_while_the_client_was_offline),
        TEST(test_a_kick_in_the_middle_of_a_subscribe),
        TEST(test_a_kick_in_the_middle_of_a_delivery),
        TEST(test_a_will_in_the_middle_of_a_delivery),
        TEST(test_kicks_of_hidden_sessions_change_nothing),
        TEST(test_a_kicked_hidden_session_stays_until_it_is_deleted),
        TEST(test_a_plugin_can_log_the_user_that_it_has_kicked),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
