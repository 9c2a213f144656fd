/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What remained of random histories (twin.h) in which a broker with the plugin once did not deliver the same as one without,
 * as plain steps. They stay the same when the generator changes.
 */
#include "tests/broker/harness/scenario.h"

enum { BURST = 200, NO_LOCAL = 4 };

/* Another plugin takes a no-local subscription away from one client, and another one that has it too publishes a burst. */
static void test_a_no_local_subscription_that_a_plugin_removes(void) {
    struct broker *broker =
        broker_start(PLUGIN NO_STATE OTHER("command") "max_queued_messages 0\n");
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    struct raw *gone = raw_connect(broker, &(struct raw_options){.id = "gone"});
    struct raw *publisher = raw_connect(broker, &(struct raw_options){.id = "publisher"});
    raw_subscribe_granted(publisher, "$share/g/#", 0);
    raw_subscribe_granted(gone, "%23?x=2", 1 | NO_LOCAL);
    raw_subscribe_granted(publisher, "%23?x=1", 1 | NO_LOCAL);
    subscribe(reader, "y?x=1", 1);
    subscribe(reader, "+/b", 1);
    command(writer, "remove gone #");
    freeze(broker);
    for (uint16_t i = 1; i <= BURST; i++) {
        raw_publish(publisher, i,
                    &(struct publish){.topic = "a/b", .qos = 1, .user = USER("x", "3")});
    }
    unfreeze(broker);
    size_t shared = 0;
    for (int i = 0; i < 2 * BURST;
         i++) { /* an acknowledgement for each, and a copy for the share group */
        struct raw_packet packet;
        shared += raw_read(publisher, &packet) == RAW_PUBLISH;
    }
    CHECK(shared == BURST, "%zu for the share group", shared);
    size_t n = count_arrived(reader, writer);
    CHECK(n == BURST, "%zu for a subscription without a filter", n);
}

/* After a crash the broker has the subscription that it saved last. It has the filter then that its client last used. */
static void test_what_a_crash_brings_back(void) {
    static const struct {
        const char *saved;
        const char *later;
        bool ends_between; /* the client unsubscribes before the later one */
    } rows[] = {
        {"a/b", "a/b?x=2", true},
        {"a/b", "a/b?x=2", false},
        {"a/b?x=1", "a/b?x=2", true},
        {"a/b?x=1", "a/b?x=2", false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = broker_start(PLUGIN PERSISTENT);
        struct client *reader = keep(broker, "reader");
        subscribe(reader, rows[i].saved, 1);
        save(broker, reader);
        if (rows[i].ends_between) {
            REQUIRE(client_unsubscribe(reader, "a/b") == 0, "unsubscribe");
        }
        subscribe(reader, rows[i].later, 1);
        REQUIRE(client_unsubscribe(reader, "a/b") == 0, "unsubscribe");
        crash(broker);
        reader = keep(broker, "reader");
        struct client *writer = client_open(broker, "writer");
        publish_pairs(writer, "a/b");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, "a/b2") == 0, "row %zu: '%s' arrived", i, got);
    }
}

/* Let a session expire: then the broker and the plugin have done what they do once a second. */
static void let_a_second_pass(struct broker *broker) {
    client_disconnect(client_connect(
        broker, &(struct client_options){.id = "short", .keep = true, .expiry_s = 1}));
    advance_clocks(client_open(broker, NULL), 2);
    REQUIRE(broker_await_log(broker, "Expiring client short due to timeout"), "no expiry");
}

/* A client comes back to its session for one connection, subscribes, and begins a new session by taking over. persist-sqlite
 * still has the subscription, and brings it back at the next start. */
static void test_what_persist_sqlite_brings_back(void) {
    static const char *const topics[] = {"t?x=1", "$share/g/t?x=1"};
    for (size_t i = 0; i < N_ROWS(topics); i++) {
        struct broker *broker = broker_start(PLUGIN SQLITE);
        client_disconnect(keep(broker, "reader"));
        restart(broker);
        struct client *reader =
            client_connect(broker, &(struct client_options){.id = "reader", .keep = true});
        subscribe(reader, topics[i], 1);
        reader = keep(broker, "reader");
        CHECK(!client_session_present(reader), "the session goes on");
        let_a_second_pass(broker);
        let_a_second_pass(broker);
        crash(broker);
        reader = keep(broker, "reader");
        struct client *writer = client_open(broker, "writer");
        publish_pairs(writer, "t");
        CHECK_ARRIVED(reader, writer, "t1");
    }
}
/* Dynamic security denies what is in a client's queue, and each denial takes a place of the client's window (F13 in
 * docs/internals/broker.md). Messages that the filter holds back never were in the queue, so they take none: the next one arrives. */
static void test_denials_in_a_queue_that_the_filter_has_kept_short(void) {
    for (int filtered = 0; filtered <= 1; filtered++) {
        struct broker *broker = broker_new("%s" DYNSEC, filtered ? PLUGIN NO_STATE : "");
        write_dynsec(broker, "");
        broker_run(broker);
        struct client_options options = {
            .id = "reader", .keep = true, .expiry_s = 3600, .receive_maximum = 2};
        struct client *reader = client_connect(broker, &options);
        struct client *writer = client_open(broker, "writer");
        subscribe(reader, filtered ? "%23?x=1" : "#", 1);
        client_disconnect(reader);
        publish(writer, "a/1", "1", 1, "2");
        publish(writer, "a/2", "2", 1, "2");
        publish(writer, "b", "3", 1, "1");
        add_rule(broker, "publishClientReceive", "a/#", false);
        reader = client_connect(broker, &options);
        writer = client_open(broker, "writer");
        if (filtered) {
            CHECK_ARRIVED(reader, writer, "3");
        } else { /* no window is left, not even for a fence */
            REQUIRE(client_ping(reader), "ping");
            CHECK(client_count(reader) == 0, "%zu messages", client_count(reader));
        }
    }
}

/* Another plugin changes the QoS and the identifier of one subscription, and removes another one. Those that the client asked for
 * may come back (docs/reference/options.md), but the filter stays, and nothing is lost. */
static void test_options_that_a_plugin_has_set(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
    struct client *writer = client_open(broker, "writer");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "a/%2B?x=1", 2);
    subscribe(reader, "x?x=1", 1);
    command(writer, "add reader 15 0 a/+");
    command(writer, "remove reader x");
    publish_pairs(writer, "a/b x a/c");
    CHECK_ARRIVED(reader, writer, "a/b1 a/c1");
}

/* Another plugin removes a filtered subscription and adds it again. The filter stays, unless a message has shown the removal. */
static void test_a_subscription_that_a_plugin_removes_and_adds(void) {
    for (int is_seen = 0; is_seen <= 1; is_seen++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
        struct client *writer = client_open(broker, "writer");
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, "t?x=1", 1);
        command(writer, "remove reader t");
        publish_pairs(writer, is_seen ? "t" : "u");
        command(writer, "add reader 0 1 t");
        publish_pairs(writer, "t t");
        CHECK_ARRIVED(reader, writer, is_seen ? "t1 t2 t1 t2" : "t1 t1");
    }
}

/* The client subscribes again after another plugin has removed or moved its subscription. Its filter applies from the first message on. */
static void test_subscribing_again_after_a_plugin_has_removed_it(void) {
    static const struct {
        bool no_local;
        bool is_added;
    } rows[] = {{false, false}, {false, true}, {true, false}, {true, true}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = broker_start(PLUGIN NO_STATE OTHER("command"));
        struct client *writer = client_open(broker, "writer");
        struct client *reader = client_open(broker, "reader");
        const struct subscribe wanted = {.topic = "t?x=1", .qos = 1, .no_local = rows[i].no_local};
        subscribe(reader, "unfiltered", 1);
        REQUIRE(client_subscribe_with(reader, &wanted) == 1, "subscribe");
        publish_pairs(writer, "t");
        command(writer, "remove reader t");
        if (rows[i].is_added) {
            command(writer, "add reader 0 1 t");
        }
        REQUIRE(client_subscribe_with(reader, &wanted) == 1, "subscribe again");
        publish(writer, "t", "excluded", 1, "2");
        publish_pairs(writer, "t t");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, "t1 t1 t1") == 0, "row %zu: '%s' arrived", i, got);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_no_local_subscription_that_a_plugin_removes),
        TEST(test_what_a_crash_brings_back),
        TEST(test_what_persist_sqlite_brings_back),
        TEST(test_denials_in_a_queue_that_the_filter_has_kept_short),
        TEST(test_options_that_a_plugin_has_set),
        TEST(test_a_subscription_that_a_plugin_removes_and_adds),
        TEST(test_subscribing_again_after_a_plugin_has_removed_it),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
