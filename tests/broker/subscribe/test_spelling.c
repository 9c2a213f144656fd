/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The other spelling of a subscription, for clients that compare incoming topics with their own subscriptions: the
 * expression stands in the name of a share group, which they leave out there. `$share/?x=1/t` is t?x=1, not shared, and
 * `$share/g?x=1/t` is $share/g/t?x=1.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

static void test_it_means_the_same(void) {
    static const struct {
        const char *subscription;
        const char *expected; /* of the messages on a, b/1 and b/2 */
    } rows[] = {
        {"$share/?x=1/a", "a1"},
        {"$share/?x=1/b/+", "b/11 b/21"},
        {"$share/?sql:x > 1/#", "a2 b/12 b/22"},
        {"$share/?sql:x = '1%2F2' OR x = '2'/a", "a2"},
        {"$share/g?x=1/a", "a1"},
        {"$share/g?x=2/b/+", "b/12 b/22"},
        {"$share/g?sql:x < 2/#", "a1 b/11 b/21"},
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, rows[i].subscription, 1);
        publish_pairs(writer, "a b/1 b/2");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, rows[i].expected) == 0, "%s: '%s' arrived", rows[i].subscription, got);
        CHECK(client_unsubscribe(reader, rows[i].subscription) == 0, "%s", rows[i].subscription);
        publish_pairs(writer, "a b/1 b/2");
        got = arrived(reader, writer);
        CHECK(strcmp(got, "") == 0, "%s: '%s' arrived afterwards", rows[i].subscription, got);
        client_disconnect(reader);
    }
}

/* Subscribing again replaces the filter, whichever spelling was used before. */
static void test_it_is_the_same_subscription(void) {
    static const struct {
        const char *first, *second, *unsubscribed;
    } rows[] = {
        {"t?x=1", "$share/?x=2/t", "t"},
        {"$share/?x=1/t", "t?x=2", "$share/?x=2/t"},
        {"t", "$share/?x=2/t", "$share/?x=2/t"},
        {"$share/g/t?x=1", "$share/g?x=2/t", "$share/g/t"},
        {"$share/g?x=1/t", "$share/g/t?x=2", "$share/g?x=2/t"},
        {"$share/g/t", "$share/g?x=2/t", "$share/g/t?x=2"},
    };
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, rows[i].first, 1);
        subscribe(reader, rows[i].second, 1);
        publish_pairs(writer, "t");
        const char *got = arrived(reader, writer);
        CHECK(strcmp(got, "t2") == 0, "row %zu: '%s' arrived", i, got);
        CHECK(client_unsubscribe(reader, rows[i].unsubscribed) == 0, "row %zu", i);
        publish_pairs(writer, "t");
        got = arrived(reader, writer);
        CHECK(strcmp(got, "") == 0, "row %zu: '%s' arrived afterwards", i, got);
        client_disconnect(reader);
    }
}

/* Only what is not shared gets them. */
static void test_retained_messages_come(void) {
    struct broker *broker = start_plugin("");
    struct client *writer = client_open(broker, "writer");
    client_publish(writer,
                   &(struct publish){.topic = "t", .payload = "kept", .qos = 1, .retain = true});
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "$share/?x=1/t", 1);
    CHECK_ARRIVED(reader, writer, "kept");
    subscribe(reader, "$share/g?x=1/t", 1);
    CHECK_ARRIVED(reader, writer, "");
}

static void test_it_lasts(void) {
    struct broker *broker = broker_start(PLUGIN SQLITE);
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "$share/?x=1/a", 1);
    subscribe(reader, "$share/g?x=2/b", 1);
    client_disconnect(reader);
    struct client *writer = client_open(broker, "writer");
    publish_pairs(writer, "a b");
    client_reconnect(reader);
    CHECK_ARRIVED(reader, writer, "a1 b2");
    restart(broker);
    writer = client_open(broker, "writer");
    client_reconnect(reader);
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(reader, writer, "a1 b2");
    subscribe(reader, "$share/?x=2/a", 1);
    CHECK(client_unsubscribe(reader, "$share/g?x=2/b") == 0, "unsubscribe");
    publish_pairs(writer, "a b");
    CHECK_ARRIVED(reader, writer, "a2");
}

static void test_access_control_sees_the_usual_form(void) {
    struct broker *broker = broker_new(PLUGIN NO_STATE DYNSEC);
    write_dynsec(broker,
                 ",{\"acltype\":\"subscribeLiteral\",\"topic\":\"secret\",\"allow\":false}"
                 ",{\"acltype\":\"subscribeLiteral\",\"topic\":\"$share/g/t\",\"allow\":false}");
    broker_run(broker);
    static const struct {
        const char *subscription;
        int code;
    } rows[] = {{"$share/?x=1/secret", REFUSED},
                {"$share/?x=1/t", 1},
                {"$share/g?x=1/t", REFUSED},
                {"$share/g?x=1/secret", 1}};
    struct client *reader = client_open(broker, "reader");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        int code = client_subscribe(reader, rows[i].subscription, 1);
        CHECK(code == rows[i].code, "%s: 0x%02x", rows[i].subscription, (unsigned)code);
    }
}

/* The log shows the subscription as it was sent, and where in it the mistake is. */
static void test_mistakes_in_it(void) {
    static const struct {
        const char *subscription;
        const char *log;
    } rows[] = {
        {"$share/?x/t", "subscription '$share/?x/t' refused (operator, offset 8)"},
        {"$share/g?x=>1/t", "subscription '$share/g?x=>1/t' refused (operator, offset 11)"},
        {"$share/g?x=1/t?y=1", "subscription '$share/g?x=1/t?y=1' refused (topic, offset 14)"},
        {"$share/g?x=1", "subscription '$share/g?x=1' refused (topic, "},
    };
    struct broker *broker = start_plugin("");
    struct client *reader = client_open(broker, "reader");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        subscribe_refused(broker, reader, rows[i].subscription, rows[i].log);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_it_means_the_same),
        TEST(test_it_is_the_same_subscription),
        TEST(test_retained_messages_come),
        TEST(test_it_lasts),
        TEST(test_access_control_sees_the_usual_form),
        TEST(test_mistakes_in_it),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
