/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Work that is spread over several callbacks, so that the broker serves its clients meanwhile. Each reading of the
 * clock takes a fixed time here. */
#include "tests/plugin/delivery_world.h"
#include "tests/support/failing_memory.h"
#include "tests/support/protobuf_text.h"
#include "tests/support/runner.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { N_LISTED = 100, MAX_WAITING = 32, MAX_TICKS = 1000 };

static char config_path[] = "/tmp/test-slices-XXXXXX";
static void *plugin;
static json_t *answers; /* the "responses" of each */
static long n_blocks_before;

static void take_answer(const char *topic, const void *payload, size_t bytes) {
    if (strcmp(topic, "$CONTROL/subscription-filter/v1/response") == 0) {
        json_t *answer = json_loadb(payload, bytes, 0, NULL);
        json_array_append(answers, json_object_get(answer, "responses"));
        json_decref(answer);
    }
}

/* Rules, and a default filter for each letter. */
static void write_config(const char *letters) {
    json_t *rules = json_array(), *entries = json_array();
    for (int i = 0; i < N_LISTED; i++) {
        json_array_append_new(rules, json_pack("{so, so, ss}", "name", json_sprintf("r%d", i),
                                               "topic", json_sprintf("r/%d", i), "read", "k = 1"));
    }
    for (const char *letter = letters; *letter != '\0'; letter++) {
        json_array_append_new(entries,
                              json_pack("{so, so, ss}", "name", json_sprintf("%c", *letter),
                                        "topic", json_sprintf("%c/#", *letter), "filter", "k=1"));
    }
    json_t *config = json_pack("{so, so}", "rules", rules, "subscriptions", entries);
    CHECK(json_dump_file(config, config_path, 0) == 0, "%s", config_path);
    json_decref(config);
}

static void stop(void *user) {
    (void)user;
    mosquitto_plugin_cleanup(plugin, NULL, 0);
    broker_reset();
    json_decref(answers);
    unlink(config_path);
    CHECK(memory.n_living == n_blocks_before, "%ld blocks are not freed",
          memory.n_living - n_blocks_before);
}

/* One client has N_LISTED subscriptions, each with the default filter "a". */
static void start(void) {
    struct mosquitto_opt options[] = {{(char[]){"state_file"}, (char[]){"none"}},
                                      {(char[]){"control"}, (char[]){"true"}},
                                      {(char[]){"control_users"}, (char[]){"*"}},
                                      {(char[]){"config_file"}, config_path}};
    (void)protobuf(""); /* it keeps one block */
    n_blocks_before = memory.n_living;
    world = (struct world){.now_s = 1000};
    close(mkstemp(strcpy(config_path, "/tmp/test-slices-XXXXXX")));
    write_config("a");
    REQUIRE(world_init(options, N_ROWS(options), &plugin) == MOSQ_ERR_SUCCESS, "%s", broker.log);
    answers = json_array();
    test_defer(stop, NULL);
    for (int i = 0; i < 3; i++) {
        broker_tick(world.now_s); /* the self-check */
    }
    broker.on_publish = take_answer;
    broker_connect("admin", 5, CLEAN_START);
    struct mosquitto *reader = broker_connect("reader", 5, KEEP_SESSION);
    for (int i = 0; i < N_LISTED; i++) {
        char topic[16];
        snprintf(topic, sizeof topic, "a/%d", i);
        REQUIRE(broker_subscribe(reader, topic, 0, 0) == MOSQ_ERR_SUCCESS, "%s", topic);
    }
}

/* Send one message with `n` equal commands. */
static void send_commands(const char *name, int n, const char *correlation) {
    json_t *commands = json_array();
    for (int i = 0; i < n; i++) {
        json_array_append_new(
            commands, json_pack("{ss, ss}", "command", name, "correlationData", correlation));
    }
    json_t *request = json_pack("{so}", "commands", commands);
    char text[8000];
    struct mosquitto_evt_control event = {
        .client = mosquitto_client("admin"),
        .topic = "$CONTROL/subscription-filter/v1",
        .payload = text,
        .payloadlen = (uint32_t)json_dumpb(request, text, sizeof text, 0),
    };
    json_decref(request);
    REQUIRE(event.payloadlen <= sizeof text, "%u bytes", event.payloadlen);
    REQUIRE(broker_call(MOSQ_EVT_CONTROL, &event) == MOSQ_ERR_SUCCESS, "%s", name);
}

/* Returns how many ticks it has taken. */
static int await_answers(size_t n) {
    int n_ticks = 0;
    while (json_array_size(answers) < n) {
        REQUIRE(++n_ticks < MAX_TICKS, "%zu of %zu answers", json_array_size(answers), n);
        struct mosquitto_evt_tick tick = {.now_s = world.now_s};
        (void)broker_call(MOSQ_EVT_TICK, &tick);
        CHECK(json_array_size(answers) == n || tick.next_ms == 1,
              "the broker sleeps, although a command waits");
    }
    return n_ticks;
}

static json_t *first_response(size_t answer) {
    return json_array_get(json_array_get(answers, answer), 0);
}

static const char *text_in(const json_t *object, const char *name) {
    const char *text = json_string_value(json_object_get(object, name));
    return text == NULL ? "" : text;
}

static const char *const list_commands[] = {"listFilters", "listDefaultFilters", "listRules"};

/* ---- the control API ---- */

/* Each row takes a millisecond, and a slice has ten. */
static void test_a_long_list_pauses_and_is_the_same(void) {
    start();
    for (size_t i = 0; i < N_ROWS(list_commands); i++) {
        json_array_clear(answers);
        world.ms_per_reading = 0;
        send_commands(list_commands[i], 1, "");
        CHECK(await_answers(1) == 0, "%s pauses without need", list_commands[i]);
        world.ms_per_reading = 1;
        send_commands(list_commands[i], 1, "");
        const int n_ticks = await_answers(2);
        CHECK(n_ticks >= 9 && n_ticks <= 15, "%s takes %d ticks", list_commands[i], n_ticks);
        CHECK(json_object_get(first_response(0), "data") != NULL &&
                  json_equal(first_response(0), first_response(1)),
              "%s", list_commands[i]);
    }
}

static void test_many_short_commands_pause_too(void) {
    enum { N_COMMANDS = 100 };
    start();
    world.ms_per_reading = 1;
    send_commands("getStats", N_COMMANDS, "");
    const int n_ticks = await_answers(1);
    CHECK(n_ticks >= 9, "%d ticks", n_ticks);
    const size_t n = json_array_size(json_array_get(answers, 0));
    CHECK(n == N_COMMANDS, "%zu responses", n);
}

/* The reload moves "a" to the second place. */
static void test_a_list_of_default_filters_begins_again_after_a_reload(void) {
    start();
    world.ms_per_reading = 1;
    send_commands("listDefaultFilters", 1, "");
    write_config("ba");
    (void)broker_call(MOSQ_EVT_RELOAD, &(struct mosquitto_evt_reload){0});
    (void)await_answers(1);
    int n_b = -1, n_a = -1;
    (void)json_unpack(first_response(0), "{s{s[{si}{si}]}}", "data", "defaultFilters",
                      "subscriptions", &n_b, "subscriptions", &n_a);
    CHECK(n_b == 0 && n_a == N_LISTED, "b has %d subscriptions, and a has %d", n_b, n_a);
}

static void test_messages_wait_in_order_up_to_a_limit(void) {
    start();
    world.ms_per_reading = 1;
    char number[16];
    for (int i = 0; i <= MAX_WAITING; i++) {
        snprintf(number, sizeof number, "%d", i);
        send_commands(i % 2 == 0 ? "listFilters" : "getStats", 1, number);
    }
    CHECK(json_array_size(answers) == 1 &&
              strstr(text_in(first_response(0), "error"), "Too many messages") != NULL,
          "the last message is not refused at once");
    json_array_clear(answers);
    (void)await_answers(MAX_WAITING);
    for (size_t i = 0; i < MAX_WAITING; i++) {
        snprintf(number, sizeof number, "%zu", i);
        CHECK(strcmp(text_in(first_response(i), "correlationData"), number) == 0, "answer %zu", i);
    }
    send_commands("getStats", 1, "");
    (void)await_answers(MAX_WAITING + 1);
    CHECK(json_object_get(first_response(MAX_WAITING), "data") != NULL, "a later one is refused");
}

/* `stop` counts the blocks. */
static void stop_during(const char *command) {
    start();
    world.ms_per_reading = 1;
    send_commands(command, 1, "");
    send_commands(command, 1, "");
    CHECK(json_array_size(answers) == 0, "%s has ended already", command);
}

static void test_a_stop_frees_an_unfinished_list_of_filters(void) {
    stop_during("listFilters");
}

static void test_a_stop_frees_an_unfinished_list_of_default_filters(void) {
    stop_during("listDefaultFilters");
}

static void test_a_stop_frees_an_unfinished_list_of_rules(void) {
    stop_during("listRules");
}

/* ---- filters are checked against a new schema ---- */

enum { N_FLEET = 20 };

static struct mosquitto *subscribe_to_fleet(int number, const char *field) {
    char id[16], text[32];
    snprintf(id, sizeof id, "fleet%d", number);
    struct mosquitto *client = broker_connect(id, 5, CLEAN_START);
    for (int i = 0; i < 100; i++) {
        snprintf(text, sizeof text, "fleet/%d?.%s>%d", i, i == 99 ? field : "battery",
                 100 * number + i);
        REQUIRE(broker_subscribe(client, text, 0, 0) == MOSQ_ERR_SUCCESS, "%s", text);
    }
    return client;
}

/* Its message Report has only the field `battery`. */
static void load_schema(void) {
    char path[sizeof config_path + 8];
    snprintf(path, sizeof path, "%s.desc", config_path);
    const struct sf_text schema =
        protobuf("1{1:'f.proto' 4{1:'Report' 2{1:'battery' 3:1 4:1 5:5}}}");
    FILE *file = fopen(path, "w");
    REQUIRE(file != NULL && fwrite(schema.data, schema.bytes, 1, file) == 1 && fclose(file) == 0,
            "%s", path);
    json_t *config = json_pack("{s[{ss, ss, ss, ss}]}", "formats", "topic", "fleet/+", "format",
                               "protobuf", "schema", path, "message", "Report");
    CHECK(json_dump_file(config, config_path, 0) == 0, "%s", config_path);
    json_decref(config);
    (void)broker_call(MOSQ_EVT_RELOAD, &(struct mosquitto_evt_reload){0});
    unlink(path);
}

/* Returns whether the plugin wants the next TICK at once. */
static bool tick_is_urgent(void) {
    struct mosquitto_evt_tick tick = {.now_s = world.now_s};
    (void)broker_call(MOSQ_EVT_TICK, &tick);
    return tick.next_ms == 1;
}

/* Only the last of many filters has a mistake. */
static void check_filters_again(bool do_others_leave) {
    struct mosquitto *others[N_FLEET];
    start();
    for (int i = 0; i < N_FLEET; i++) {
        others[i] = subscribe_to_fleet(i, "battery");
    }
    subscribe_to_fleet(N_FLEET, "batery");
    load_schema();
    (void)tick_is_urgent();
    CHECK(strstr(broker.log, "batery") == NULL, "one TICK has checked all filters");
    for (int i = 0; do_others_leave && i < N_FLEET; i++) {
        broker_disconnect(others[i]);
    }
    for (int n = 0; tick_is_urgent(); n++) {
        REQUIRE(n < MAX_TICKS, "the check does not end");
    }
    (void)tick_is_urgent(); /* logs the notes */
    CHECK(strstr(broker.log, "batery") != NULL, "no note: %s", broker.log);
}

static void test_the_check_of_many_filters_pauses_and_goes_on(void) {
    check_filters_again(false);
}

static void test_the_check_goes_on_if_its_session_ends(void) {
    check_filters_again(true);
}

/* ---- markers ---- */

static bool is_reader_last;

static void note_order(const struct leaf *leaf, const struct mosquitto_evt_acl_check *message,
                       bool is_delivered) {
    (void)message, (void)is_delivered;
    is_reader_last = strcmp(leaf->client->id, "reader") == 0;
}

/* Whether the end marker follows the subscription. */
static bool is_between_markers(void) {
    const struct mosquitto_evt_acl_check message = message_new("a/0", (const char *[]){NULL});
    broker.after_read = note_order;
    broker_publish(NULL, &message);
    message_free(&message);
    return !is_reader_last;
}

/* As another plugin might. The next message shows it to ours. */
static void move_subscription(void) {
    mosquitto_subscription_delete("reader", "a/0");
    mosquitto_subscription_add(&(struct mosquitto_subscription){.clientid = (char[]){"reader"},
                                                                .topic_filter = (char[]){"a/0"}});
    CHECK(!is_between_markers(), "it has not moved");
}

static void send_event(void) {
    (void)broker_unsubscribe(mosquitto_client("admin"), "none");
}

static void test_repairs_take_at_most_a_tenth_of_the_time(void) {
    enum { REPAIR_MS = 100 };
    start();
    CHECK(is_between_markers(), "at first");
    move_subscription();
    world.ms_per_reading = REPAIR_MS;
    send_event();
    world.ms_per_reading = 0;
    CHECK(is_between_markers(), "the first repair has waited");
    move_subscription();
    world.more_ms += 8 * REPAIR_MS;
    send_event();
    CHECK(!is_between_markers(), "the second repair has not waited");
    world.more_ms += REPAIR_MS;
    send_event();
    CHECK(is_between_markers(), "the second repair does not come");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_long_list_pauses_and_is_the_same),
        TEST(test_many_short_commands_pause_too),
        TEST(test_a_list_of_default_filters_begins_again_after_a_reload),
        TEST(test_messages_wait_in_order_up_to_a_limit),
        TEST(test_a_stop_frees_an_unfinished_list_of_filters),
        TEST(test_a_stop_frees_an_unfinished_list_of_default_filters),
        TEST(test_a_stop_frees_an_unfinished_list_of_rules),
        TEST(test_the_check_of_many_filters_pauses_and_goes_on),
        TEST(test_the_check_goes_on_if_its_session_ends),
        TEST(test_repairs_take_at_most_a_tenth_of_the_time),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
