/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The command listDefaultFilters: how many subscriptions have each default filter.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

#define OPTIONS PLUGIN CONTROL PERSISTENT "plugin_opt_config_file @DIR@/config.json\n"

#define LIST(entries) "{\"subscriptions\":[" entries "]}"
#define ENTRY(name)   "{\"name\":\"" name "\",\"topic\":\"" name "/#\",\"filter\":\"every:1h\"}"
#define EXCEPTION     "{\"name\":\"exception\",\"topic\":\"a/free\"}"

static struct broker *broker;
static struct client *admin;

static void start(const char *config) {
    broker = broker_new(OPTIONS);
    broker_write_file(broker, "config.json", config);
    broker_run(broker);
    admin = admin_open(broker, "admin");
}

static json_t *ask(const char *keys) {
    char command[200];
    snprintf(command, sizeof command, "{'command':'listDefaultFilters'%s}", keys);
    return admin_ask(admin, command);
}

static json_t *rows_in(const json_t *response) {
    return json_object_get(json_object_get(response, "data"), "defaultFilters");
}

/* `expected` has totalCount, and each listed entry with its subscriptions: "2: a=1 b=0". */
static void check_list(const char *keys, const char *expected) {
    const json_t *response = ask(keys), *row;
    char text[200];
    size_t i;
    snprintf(text, sizeof text, "%ld:", number_in(json_object_get(response, "data"), "totalCount"));
    json_array_foreach(rows_in(response), i, row) {
        size_t used = strlen(text);
        snprintf(text + used, sizeof text - used, " %s=%ld", text_in(row, "name"),
                 number_in(row, "subscriptions"));
    }
    CHECK(strcmp(text, expected) == 0, "'%s' instead of '%s'", text, expected);
}

static void test_counts_follow_the_clients(void) {
    start(LIST(EXCEPTION "," ENTRY("a") "," ENTRY("b")));
    check_list(",'onlyUnused':true", "2: a=0 b=0");
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "a/1?x=1", 1);
    subscribe(reader, "a/free", 1);
    subscribe(reader, "b/1", 1);
    subscribe(reader, "b/2", 1);
    check_list("", "3: exception=0 a=0 b=2");
    check_list(",'onlyUnused':true", "1: a=0");
    check_list(",'offset':1,'count':1", "3: a=0");
    check_list(",'offset':9223372036854775807", "3:");
    client_unsubscribe(reader, "b/2");
    check_list(",'offset':2", "3: b=1");
    client_disconnect(reader);
    client_disconnect(admin);
    restart(broker);
    admin = admin_open(broker, "admin");
    check_list("", "3: exception=0 a=0 b=1");
}

/* The absent client keeps the filter of "a" for its deferred message, while "b" takes that entry's place. */
static void test_removed_entry_counts_for_no_other(void) {
    start(LIST(ENTRY("a") "," ENTRY("b") "," ENTRY("c")));
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "a", 0);
    subscribe(reader, "c", 0);
    publish_pairs(admin, "a");
    client_disconnect(reader);
    broker_write_file(broker, "config.json", LIST(ENTRY("b") "," ENTRY("c")));
    broker_reload(broker);
    check_list("", "2: b=0 c=1");
}

static void test_members_of_an_entry(void) {
    start(LIST(ENTRY("a") ",{\"name\":\"late\",\"for\":\"$username = "
                          "'u'\",\"topic\":\"a/1\",\"filter\":\"x=1\"}"));
    const char *who, *topic, *filter, *note;
    REQUIRE(json_unpack(rows_in(ask(",'offset':1")), "[{ss, ss, ss, s[s]}]", "for", &who, "topic",
                        &topic, "filter", &filter, "notes", &note) == 0,
            "a member is missing");
    CHECK(strcmp(who, "$username = 'u'") == 0 && strcmp(topic, "a/1") == 0 &&
              strcmp(filter, "x=1") == 0,
          "%s, %s, %s", who, topic, filter);
    CHECK(strstr(note, "never used") != NULL, "%s", note);
    CHECK(json_object_get(json_array_get(rows_in(ask("")), 0), "notes") == NULL, "empty notes");
}

static void test_bad_keys_and_no_config_file(void) {
    static const char *const bad[] = {",'count':-1", ",'offset':-1", ",'onlyUnused':1"};
    admin = admin_open(start_plugin(CONTROL), "admin");
    check_list("", "0:");
    for (size_t i = 0; i < N_ROWS(bad); i++) {
        CHECK(strstr(text_in(ask(bad[i]), "error"), "numbers from 0") != NULL, "%s", bad[i]);
    }
}

/* Send `n` commands in one message. */
static void ask_for_all(int n) {
    json_t *commands = json_array();
    for (int i = 0; i < n; i++) {
        json_array_append_new(
            commands, json_pack("{ss, si}", "command", "listDefaultFilters", "count", 5000));
    }
    json_t *request = json_pack("{so}", "commands", commands);
    char *text = json_dumps(request, 0);
    client_publish(admin, &(struct publish){.topic = CONTROL_TOPIC, .payload = text});
    free(text);
    json_decref(request);
}

/* The responses to ask_for_all, new. */
static json_t *await_responses(void) {
    REQUIRE(client_await(admin, 1), "no answer");
    const struct message *message = client_message(admin, 0);
    json_t *answer = json_loadb(message->payload, message->payload_bytes, 0, NULL);
    json_t *responses = json_incref(json_object_get(answer, "responses"));
    json_decref(answer);
    return responses;
}

static void test_long_list_is_cut(void) {
    json_t *entries = json_array();
    for (int i = 0; i < 1100; i++) {
        json_array_append_new(entries, json_pack("{so, so}", "name", json_sprintf("e%d", i),
                                                 "topic", json_sprintf("%0700d", i)));
    }
    json_t *config = json_pack("{so}", "subscriptions", entries);
    char *text = json_dumps(config, 0);
    start(text);
    free(text);
    json_decref(config);
    CHECK(json_array_size(rows_in(ask(""))) == 100, "the default count");
    ask_for_all(3);
    json_t *responses = await_responses();
    size_t first = json_array_size(rows_in(json_array_get(responses, 0)));
    size_t second = json_array_size(rows_in(json_array_get(responses, 1)));
    CHECK(first == 1000 && second > 0 && second < 500, "%zu and %zu entries", first, second);
    CHECK(strstr(text_in(json_array_get(responses, 2), "error"), "filled the answer") != NULL,
          "the third command");
    json_decref(responses);
}

/* The broker needs several turns for this many commands. Meanwhile, a reload moves "a" to the
 * second place. */
static void test_interrupted_pass_counts_each_once(void) {
    enum { N_SUBSCRIPTIONS = 100, N_COMMANDS = 20 };
    start(LIST(ENTRY("a")));
    struct client *reader = client_open(broker, "reader");
    for (int i = 0; i < N_SUBSCRIPTIONS; i++) {
        char topic[20];
        snprintf(topic, sizeof topic, "a/%d", i);
        subscribe(reader, topic, 0);
    }
    broker_write_file(broker, "config.json", LIST(ENTRY("b") "," ENTRY("a")));
    broker_step_clocks(broker, 30);
    ask_for_all(N_COMMANDS);
    broker_reload(broker);
    json_t *responses = await_responses();
    for (size_t i = 0; i < N_COMMANDS; i++) {
        const json_t *rows = rows_in(json_array_get(responses, i));
        long n = number_in(json_array_get(rows, json_array_size(rows) - 1), "subscriptions");
        CHECK(n == N_SUBSCRIPTIONS, "command %zu counts %ld", i, n);
    }
    json_decref(responses);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_counts_follow_the_clients), TEST(test_removed_entry_counts_for_no_other),
        TEST(test_members_of_an_entry),       TEST(test_bad_keys_and_no_config_file),
        TEST(test_long_list_is_cut),          TEST(test_interrupted_pass_counts_each_once),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
