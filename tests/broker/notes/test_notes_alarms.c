/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Natural subscriptions that miss alarms. Each gets one note, and the alarm comes if its advice is followed.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/program.h"
#include "tests/broker/harness/scenario.h"
#include "tests/support/protobuf_text.h"

#include <stdio.h>

#define NOTES "$SYS/broker/subscription-filter/notes/reader"
#define NOTED "note on subscription"

static struct broker *start(const char *options, const char *config) {
    struct broker *broker =
        broker_new(PLUGIN "plugin_opt_config_file @DIR@/config.json\n%s", options);
    broker_write_file(broker, "config.json", config);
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
        {PERSISTENT, "$share/w/t?silent:1m", {.keep = true, .expiry_s = 3600}, NULL},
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

/* ---- Sparkplug ---- */

#define FORMATS  "{\"formats\": [{\"topic\": \"spBv1.0/#\", \"format\": \"sparkplug\"}]}"
#define PLANT    "spBv1.0/g/%23?get:.&becomes&"
#define HOT_RUN  ".metrics.T>80&.metrics.Mode=1"
#define SEPARATE "Write becomes&partial"

static bool tool_notes(const char *command, const char *argument) {
    static const char script[] = "\"$0\" $1 \"$2\" 2>&1 < /dev/null | grep -c '" SEPARATE "'";
    const char *const arguments[] = {"sh", "-c", script, TEST_CLI, command, argument, NULL};
    struct program *tool = program_start((char *const *)(uintptr_t)arguments);
    return strcmp(program_read_line(tool), "1") == 0;
}

static bool control_notes(struct client *admin, const char *entry) {
    char command[300];
    snprintf(command, sizeof command, "{'command': 'testFilter', 'subscription': '%s'}", entry);
    json_t *notes = json_object_get(admin_data(admin, command), "notes");
    const char *note = json_string_value(json_array_get(notes, 0));
    return note != NULL && strstr(note, SEPARATE) != NULL;
}

static void test_which_conditions_on_metrics_get_a_note(void) {
    static const struct {
        const char *entry;
        bool is_noted;
    } rows[] = {
        {PLANT HOT_RUN, true},
        {"$share/w/" PLANT HOT_RUN, true},
        {"spBv1.0/g/%23?get:.&becomes&.metrics.Oil%20Temp>80&.seq>0&.metrics.Oil%20Level<5", true},
        {PLANT "sql:.metrics.Fire = 1 OR (.metrics.T > 80 AND .metrics.Mode = 1)", true},
        {PLANT "sql:NOT (.metrics.T < 80 OR .metrics.Mode = 0)", true},
        {PLANT "partial&" HOT_RUN, false},
        {PLANT "sql:.metrics.T > 80 OR .metrics.Mode = 1", false},
        {PLANT "sql:(.metrics.T > 80 AND .metrics.T < 999) OR .metrics.Fire = 1", false},
        {PLANT ".metrics.T>80&.seq>0", false},
        {"spBv1.0/g/%23?get:.&" HOT_RUN, false},
        {"spBv1.0/g/NBIRTH/n?get:.&becomes&" HOT_RUN, false},
        {"servers/%23?becomes&" HOT_RUN, false},
    };
    struct broker *broker = start(NO_STATE CONTROL, FORMATS);
    struct client *admin = admin_open(broker, "admin");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct client *reader = client_open(broker, "reader");
        subscribe_noted(broker, reader, rows[i].entry, rows[i].is_noted ? SEPARATE : NULL);
        client_disconnect(reader);
        CHECK(control_notes(admin, rows[i].entry) == rows[i].is_noted, "testFilter, row %zu", i);
        CHECK(tool_notes("check", rows[i].entry) == rows[i].is_noted, "check, row %zu", i);
    }
    CHECK(tool_notes("grep --format sparkplug", "becomes&" HOT_RUN), "grep");
    CHECK(!tool_notes("grep", "becomes&" HOT_RUN), "JSON can have metrics too");
}

static void test_partial_finds_the_alarm_of_two_metrics(void) {
    static const char *const reports[][2] = {
        {"spBv1.0/g/NBIRTH/n", "2{1:'T' 4:3 10:20} 2{1:'Mode' 4:3 10:1}"},
        {"spBv1.0/g/NDATA/n", "2{1:'T' 4:3 10:90}"},
    };
    struct broker *broker = start(NO_STATE, FORMATS);
    struct client *node = client_open(broker, "node");
    struct client *natural = client_open(broker, "natural"),
                  *advised = client_open(broker, "advised");
    subscribe(natural, PLANT HOT_RUN, 1);
    subscribe(advised, PLANT "partial&" HOT_RUN, 1);
    for (size_t i = 0; i < N_ROWS(reports); i++) {
        const struct sf_text bytes = protobuf(reports[i][1]);
        client_publish(node, &(struct publish){reports[i][0], bytes.data, bytes.bytes, .qos = 1});
    }
    CHECK(count_arrived(natural, node) == 0, "the note is needless");
    CHECK(count_arrived(advised, node) == 1, "the advice works");
}

/* ---- per:$topic[n] ---- */

#define SAME      "is the same for all these topics"
#define CANCELLED "plugin_opt_per_topic gives each topic its own state"

static void test_which_levels_get_a_note(void) {
    static const struct {
        const char *per_topic, *entry, *advice;
    } rows[] = {
        {"false", "%23?changed&per:$topic[0]", NULL},
        {"false", "site/%23?changed&per:$topic[0]", "$topic[0] " SAME},
        {"false", "a/b/+/c/%2B?changed&per:$topic[3]", "The first that differs is $topic[2]"},
        {"false", "a/b/+/c/%2B?changed&per:$topic[2]", NULL},
        {"false", "site/%23?changed&per:$topic[0],$topic[1]", NULL},
        {"false", "site/%23?changed&per:$topic[-2]", NULL},
        {"false", "+/t?changed&per:$topic[-1]", "$topic[-1] " SAME},
        {"false", "+/+/t?changed&per:$topic[-2]", NULL},
        {"false", "+/t?changed&per:$topic[999]", SAME},
        {"false", "+/t?changed&per:$topic[-999]", SAME},
        {"false", "$share/w/site/%23?changed&per:$topic[0]", "The first that differs is $topic[1]"},
        {"false", "site/t?changed&per:$topic[0]", NULL},
        {"false", "site/%23?changed&per:$topic,$topic[0]", NULL},
        {"false", "site/%23?changed&per:.id,$topic[0]", NULL},
        {"auto", "%23?changed&per:$topic[0]", NULL},
        {"true", "%23?changed&per:$topic[0]", CANCELLED},
        {"true", "site/%23?changed&per:$topic[0]", CANCELLED},
        {"true", "+/%2B?changed&per:$topic[0]", CANCELLED},
        {"true", "%23?changed&per:.id", NULL},
        {"device", "%23?changed&per:$topic[0]", CANCELLED},
    };
    struct broker *broker = NULL;
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        if (i == 0 || strcmp(rows[i].per_topic, rows[i - 1].per_topic) != 0) {
            char options[100];
            snprintf(options, sizeof options, NO_STATE "plugin_opt_per_topic %s\n",
                     rows[i].per_topic);
            broker = start(options, "{}");
        }
        struct client *reader = client_open(broker, "reader");
        subscribe_noted(broker, reader, rows[i].entry, rows[i].advice);
        client_disconnect(reader);
    }
}

/* Two devices boot and report, and then "dead" falls silent. Returns the alarms of a client with this subscription. */
static const char *alarms_of(struct broker *broker, unsigned listener, const char *entry) {
    struct client *writer =
        client_connect(broker, &(struct client_options){.id = "writer", .listener = listener});
    struct client *reader = client_connect(
        broker, &(struct client_options){
                    .id = "reader", .keep = true, .expiry_s = 3600, .listener = listener});
    subscribe(reader, entry, 1);
    publish(writer, "alive/boot", "false", 1, NULL);
    publish(writer, "dead/status", "dead", 1, NULL);
    for (int i = 0; i < 2; i++) {
        publish(writer, "alive/status", "false", 1, NULL);
        pass_seconds(broker, writer, 40);
    }
    const char *alarms = arrived(reader, writer);
    client_disconnect(reader);
    client_disconnect(writer);
    client_disconnect(client_open(broker, "reader")); /* ends the session */
    return alarms;
}

static void test_a_mount_point_is_a_level(void) {
    struct broker *broker =
        start(PERSISTENT LISTENER("1") LISTENER("2") "mount_point site/\n", "{}");
    CHECK(strcmp(alarms_of(broker, 2, "%23?silent:1m&per:$topic[0]"), "") == 0, "%s",
          arrived_last());
    CHECK(broker_await_line(broker, NOTED, "The first that differs is $topic[1]"), "the advice");
    CHECK(strcmp(alarms_of(broker, 2, "%23?silent:1m&per:$topic[1]"), "dead") == 0, "%s",
          arrived_last());
    CHECK(broker_log_count(broker, NOTED) == 1, "no other note");
}

static void test_per_topic_cancels_a_level(void) {
    struct broker *broker = start("plugin_opt_per_topic true\n" PERSISTENT, "{}");
    CHECK(strstr(alarms_of(broker, 1, "%23?silent:1m&per:$topic[0]"), "false") != NULL, "%s",
          arrived_last());
    CHECK(broker_await_line(broker, CANCELLED, "such as +/status"), "the advice");
    CHECK(strcmp(alarms_of(broker, 1, "+/status?silent:1m&per:$topic[0]"), "dead") == 0, "%s",
          arrived_last());
    CHECK(broker_log_count(broker, NOTED) == 1, "no other note");
}

/* ---- retained messages ---- */

/* The manual says to subscribe at each connection. docs/guide/troubleshooting.md has the cure for repeats. */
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
        TEST(test_which_conditions_on_metrics_get_a_note),
        TEST(test_partial_finds_the_alarm_of_two_metrics),
        TEST(test_which_levels_get_a_note),
        TEST(test_a_mount_point_is_a_level),
        TEST(test_per_topic_cancels_a_level),
        TEST(test_retain_handling_1_repeats_nothing),
        TEST(test_only_the_operator_is_told_of_a_default_filter),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
