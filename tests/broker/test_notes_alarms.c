/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Natural subscriptions that miss alarms. Each gets one note, and the alarm comes if its advice is followed.
 */
#include "tests/broker/admin.h"
#include "tests/broker/scenario.h"

#include <stdio.h>

#define NOTES "$SYS/broker/subscription-filter/notes/reader"
#define NOTED "note on subscription"

static struct broker *start(const char *options, const char *config) {
    struct broker *broker =
        broker_new(PLUGIN "plugin_opt_config_file @DIR@/config.json\n%s", options);
    broker_write_file(broker, "config.json", config);
    broker_stop_clocks(broker);
    broker_run(broker);
    return broker;
}

/* Returns after a TICK at the new time. */
static void pass_seconds(struct broker *broker, struct client *client, int64_t seconds) {
    broker_pass_time(broker, 1000 * seconds);
    REQUIRE(client_ping(client) && client_ping(client), "closed");
}

/* Subscribe, and check that the client gets one note with `advice`, or none if that is NULL. */
static void subscribe_noted(struct broker *broker, struct client *client, const char *entry,
                            const char *advice) {
    subscribe(client, NOTES, 0);
    subscribe(client, entry, 1);
    pass_seconds(broker, client, 1);
    size_t n = client_fence(client, client);
    const char *note = n == 0 ? "" : client_message(client, 0)->payload;
    CHECK(advice == NULL ? n == 0 : n == 1 && strstr(note, advice) != NULL, "%s: %zu notes: %s",
          entry, n, note);
    client_clear(client);
    client_unsubscribe(client, NOTES);
}

/* ---- sessions that the broker does not save ---- */

#define SESSION "does not save this session"
#define SHARED  "does not save shared subscriptions"
#define BROKER  "needs persistence true"

static void test_a_note_comes_if_a_restart_loses_the_alarm(void) {
    static const struct {
        const char *options, *entry;
        struct client_options client;
        const char *advice;
    } rows[] = {
        {PERSISTENT, "t?silent:1m", {0}, SESSION},
        {PERSISTENT, "t?silent:1m", {.expiry_s = 3600}, SESSION},
        {PERSISTENT, "t?becomes:1m&.x=1", {.expiry_s = 3600}, SESSION},
        {PERSISTENT, "t?silent:1m", {.keep = true, .expiry_s = 3600}, NULL},
        {PERSISTENT, "t?becomes:1m&.x=1", {.keep = true, .expiry_s = 3600}, NULL},
        {PERSISTENT, "$share/w/t?silent:1m", {.keep = true, .expiry_s = 3600}, SHARED},
        {PERSISTENT, "$share/?silent:1m/t", {.keep = true, .expiry_s = 3600}, NULL},
        {"plugin_opt_mqtt3 filter\n" PERSISTENT, "t?silent:1m", {.protocol = 4}, SESSION},
        {"plugin_opt_mqtt3 filter\n" PERSISTENT,
         "t?silent:1m",
         {.protocol = 4, .keep = true},
         NULL},
        {SQLITE, "t?silent:1m", {0}, SESSION},
        {SQLITE, "t?silent:1m", {.expiry_s = 3600}, NULL},
        {SQLITE, "$share/w/t?silent:1m", {.keep = true, .expiry_s = 3600}, NULL},
        {"persistence_location @DIR@/\n", "t?silent:1m", {.keep = true, .expiry_s = 3600}, BROKER},
        {NO_STATE PERSISTENT, "t?silent:1m", {.keep = true, .expiry_s = 3600}, BROKER},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = start(rows[i].options, "{}");
        struct client_options options = rows[i].client;
        options.id = "reader";
        client_disconnect(client_connect(broker, &options)); /* the broker may know the client */
        struct client *reader = client_connect(broker, &options);
        subscribe_noted(broker, reader, rows[i].entry, rows[i].advice);
        CHECK(broker_log_count(broker, NOTED) == (rows[i].advice != NULL), "the log, row %zu", i);
        publish(reader, "t", "{\"x\":1}", 1, NULL);
        client_disconnect(reader);
        restart(broker);

        options.keep = true;
        reader = client_connect(broker, &options);
        pass_seconds(broker, reader, 61);
        CHECK(count_arrived(reader, reader) == (rows[i].advice == NULL), "the alarm, row %zu", i);
        broker_stop(broker);
    }
}

static void test_filters_that_wait_for_no_alarm_get_no_note(void) {
    struct broker *broker = start(PERSISTENT, "{}");
    struct client *reader = client_open(broker, "reader");
    subscribe_noted(broker, reader, "a?becomes&.v>1", NULL);
    subscribe_noted(broker, reader, "b?every:1m&changed", NULL);
}

static void test_only_the_operator_is_told_of_a_default_filter(void) {
    struct broker *broker = start(
        PERSISTENT,
        "{\"subscriptions\": [{\"name\": \"d\", \"topic\": \"t\", \"filter\": \"silent:1m\"}]}");
    subscribe_noted(broker, client_open(broker, "reader"), "t", NULL);
    CHECK(broker_log_count(broker, SESSION) == 1, "the log");
}

/* The manual says to subscribe at each connection. docs/troubleshooting.md has the cure for repeats. */
static void test_retain_handling_1_repeats_nothing(void) {
    struct broker *broker = start(PERSISTENT, "{}");
    struct client *writer = client_open(broker, "writer");
    client_publish(writer,
                   &(struct publish){.topic = "t", .payload = "old", .qos = 1, .retain = true});
    for (int connection = 1; connection <= 3; connection++) {
        struct client *reader = keep(broker, "reader");
        client_subscribe_with(
            reader,
            &(struct subscribe){.topic = "t?changed", .qos = 1, .retain_handling = connection < 3});
        CHECK_ARRIVED(reader, writer, connection == 2 ? "" : "old");
        client_ping(reader);
        client_disconnect(reader);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_note_comes_if_a_restart_loses_the_alarm),
        TEST(test_filters_that_wait_for_no_alarm_get_no_note),
        TEST(test_retain_handling_1_repeats_nothing),
        TEST(test_only_the_operator_is_told_of_a_default_filter),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
