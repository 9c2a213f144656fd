/* SPDX-License-Identifier: BSD-3-Clause
 *
 * $correlation_data, which can have any bytes: in filters, in rules and in the control API.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

#define CONFIG     "plugin_opt_config_file @DIR@/config.json\n"
#define DATA(text) ((struct data){text, sizeof(text) - 1})
#define NO_DATA    ((struct data){NULL, 0})

struct data {
    const char *text;
    uint16_t bytes;
};

static struct data longest(void) {
    static char text[UINT16_MAX];
    return (struct data){memset(text, 'r', sizeof text), sizeof text};
}

static int send_data(struct client *writer, const char *topic, const char *payload,
                     struct data data, bool retain) {
    return client_publish(writer, &(struct publish){.topic = topic,
                                                    .payload = payload,
                                                    .qos = 1,
                                                    .retain = retain,
                                                    .correlation_data = data.text,
                                                    .correlation_bytes = data.bytes});
}

/* Publish retained messages on t/a, t/b and so on. Each has its letter as the payload. */
static void send_samples(struct client *writer) {
    /* clang-format off */
    const struct data samples[] = {
        /* a */ DATA("req-1"),       /* b */ DATA("req-1\0"), /* c */ DATA("req-1\0x"), /* d */ DATA("REQ-1"),
        /* e */ DATA("\xFF\xFEreq"), /* f */ DATA(""),        /* g */ NO_DATA,          /* h */ DATA("42"),
        /* i */ DATA("42\0"),        /* j */ DATA("ä"),       /* k */ longest(),
    };
    /* clang-format on */
    for (size_t i = 0; i < N_ROWS(samples); i++) {
        const char topic[] = {'t', '/', (char)('a' + i), '\0'};
        send_data(writer, topic, topic + 2, samples[i], true);
    }
}

static struct broker *start_with_rules(const char *options, const char *config) {
    struct broker *broker = broker_new(PLUGIN NO_STATE CONFIG "%s", options);
    broker_write_file(broker, "config.json", config);
    broker_run(broker);
    return broker;
}

static struct client *open_as(struct broker *broker, const char *user) {
    return client_connect(broker, &(struct client_options){.id = user, .username = user});
}

static void test_all_bytes_are_compared(void) {
    static const char *const rows[][2] = {
        {"t/%2B?$correlation_data=req-1", "a"},
        {"t/%2B?$correlation_data!=req-1", "b c d e f h i j k"},
        {"t/%2B?$correlation_data>41", "h"},
        {"t/%2B?sql:$correlation_data = ''", "f"},
        {"t/%2B?sql:$correlation_data IS NULL", "g"},
        {"t/%2B?sql:$correlation_data STARTSWITH 'req-'", "a b c"},
        {"t/%2B?sql:$correlation_data ENDSWITH 'x'", "c"},
        {"t/%2B?sql:$correlation_data CONTAINS 'req'", "a b c e"},
        {"t/%2B?sql:$correlation_data LIKE 'req-1_'", "b"},
        {"t/%2B?sql:$correlation_data IN ('42', 'ä')", "h j"},
        {"t/%2B?sql:LOWER($correlation_data) = 'req-1'", "a d"},
        {"t/%2B?sql:LENGTH($correlation_data) > 6", "c k"},
    };
    struct broker *broker = start_plugin("");
    struct client *reader = client_open(broker, "reader"), *writer = client_open(broker, "writer");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        client_subscribe_with(
            reader, &(struct subscribe){.topic = rows[i][0], .qos = 1, .retain_handling = 2});
        send_samples(writer);
        CHECK(strcmp(arrived(reader, writer), rows[i][1]) == 0, "%s: %s", rows[i][0],
              arrived_last());
    }
}

static void test_literals_are_text_and_options_take_no_attribute(void) {
    static const char *const refused[] = {
        "t?$correlation_data=a%00",         "t?$correlation_data=%FF",
        "t?get:$correlation_data",          "t?changed:$correlation_data",
        "t?every:1s&per:$correlation_data",
    };
    struct client *reader = client_open(start_plugin(""), "reader");
    for (size_t i = 0; i < N_ROWS(refused); i++) {
        CHECK(client_subscribe(reader, refused[i], 1) == REFUSED, "%s", refused[i]);
    }
}

static void test_retained_messages(void) {
    struct broker *broker = start_plugin("plugin_opt_retained filter\n");
    struct client *reader = client_open(broker, "reader"), *writer = client_open(broker, "writer");
    send_samples(writer);
    subscribe(reader, "t/%23?$correlation_data=req-1", 1);
    CHECK_ARRIVED(reader, writer, "a");
}

static void test_a_will(void) {
    struct broker *broker = start_plugin("");
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, "t?$correlation_data=a", 1);
    for (const char *const *data = USER("b", "a"); *data != NULL; data++) {
        const struct publish will = {.topic = "t",
                                     .payload = *data,
                                     .qos = 1,
                                     .correlation_data = *data,
                                     .correlation_bytes = 1};
        client_drop(client_connect(broker, &(struct client_options){.id = *data, .will = &will}));
    }
    CHECK_ARRIVED(reader, reader, "a");
}

/* The messages differ in nothing else, and each kind follows each. */
static void test_rules_never_judge_by_the_message_before(void) {
    const struct data kinds[] = {DATA("ann"), DATA("bob"), DATA("ann\0"), DATA("an\xFF"),
                                 DATA(""),    NO_DATA,     longest()};
    struct broker *broker = start_with_rules(
        "",
        "{\"rules\":[{\"name\":\"r\",\"topic\":\"t\",\"read\":\"$correlation_data = $username\"},"
        "{\"name\":\"w\",\"topic\":\"w\",\"write\":\"$correlation_data = $username\"}]}");
    struct client *ann = open_as(broker, "ann"), *bob = open_as(broker, "bob");
    subscribe(ann, "t", 1);
    subscribe(bob, "t", 1);
    for (size_t pair = 0; pair < N_ROWS(kinds) * N_ROWS(kinds); pair++) {
        const size_t a = pair / N_ROWS(kinds), b = pair % N_ROWS(kinds);
        send_data(ann, "t", "x", kinds[a], false);
        send_data(ann, "t", "x", kinds[b], false);
        CHECK(count_arrived(ann, ann) == (size_t)(a == 0) + (b == 0), "ann reads %zu, %zu", a, b);
        CHECK(count_arrived(bob, ann) == (size_t)(a == 1) + (b == 1), "bob reads %zu, %zu", a, b);
        CHECK((send_data(ann, "w", "x", kinds[a], false) == REFUSED) == (a != 0), "writes %zu", a);
        CHECK((send_data(ann, "w", "x", kinds[b], false) == REFUSED) == (b != 0), "writes %zu, %zu",
              a, b);
    }
}

/* The plugin has bound the same message before, when nothing read its Correlation Data. */
static void test_the_first_reader_comes_late(void) {
    struct broker *broker =
        start_with_rules("plugin_opt_retained filter\n",
                         "{\"rules\":[{\"name\":\"r\",\"topic\":\"t\",\"read\":\".v = 1\"}]}");
    struct client *early = client_open(broker, "early"), *late = client_open(broker, "late");
    subscribe(early, "t?get:.v&.v=1", 1);
    send_data(early, "t", "{\"v\":1}", DATA("a"), true);
    CHECK_ARRIVED(early, early, "1");
    subscribe(late, "t?get:.v&$correlation_data=a", 1);
    CHECK_ARRIVED(late, early, "1");
    send_data(early, "t", "{\"v\":1}", DATA("a"), false);
    send_data(early, "t", "{\"v\":1}", DATA("b"), false);
    CHECK_ARRIVED(early, early, "1 1");
    CHECK_ARRIVED(late, early, "1");

    broker_write_file(
        broker, "config.json",
        "{\"rules\":[{\"name\":\"r\",\"topic\":\"t\",\"read\":\"$correlation_data = 'b'\"}]}");
    broker_reload(broker);
    send_data(early, "t", "{\"v\":1}", DATA("b"), false);
    send_data(early, "t", "{\"v\":1}", DATA("a"), false);
    CHECK_ARRIVED(early, early, "1");
    CHECK_ARRIVED(late, early, "");
}

static void test_an_alarm(void) {
    const struct data reports[] = {DATA("a\0"), DATA("a"), DATA("a"), DATA("\xFF"), DATA("a")};
    struct broker *broker = start_plugin("");
    struct client *reader = client_open(broker, "reader"), *writer = client_open(broker, "writer");
    subscribe(reader, "t?becomes&$correlation_data=a", 1);
    for (size_t i = 0; i < N_ROWS(reports); i++) {
        send_data(writer, "t", (const char[]){(char)('0' + i), '\0'}, reports[i], false);
    }
    CHECK_ARRIVED(reader, writer, "1 4");
}

static void test_a_deferred_message_survives_a_restart(void) {
    struct broker *broker = broker_start(PLUGIN PERSISTENT);
    struct client *reader = keep(broker, "reader");
    subscribe(reader, "t?every:1m&sql:$correlation_data STARTSWITH 'k'", 1);
    send_data(reader, "t", "first", DATA("k1"), false);
    send_data(reader, "t", "deferred", DATA("k\0\xFF"), false);
    send_data(reader, "t", "other", DATA("other"), false);
    CHECK_ARRIVED(reader, reader, "first");
    client_disconnect(reader);
    restart(broker);
    reader = keep(broker, "reader");
    broker_pass_time(broker, 60000);
    REQUIRE(client_await(reader, 1), "the deferred message");
    const struct message *late = client_message(reader, 0);
    CHECK(strcmp(late->payload, "deferred") == 0 && late->correlation_bytes == 3 &&
              memcmp(late->correlation_data, "k\0\xFF", 3) == 0,
          "%s", late->payload);
}

static void test_the_control_api(void) {
    static const char *const rows[][3] = {
        /* the message, the result, a part of the error */
        {"'attributes':{'$correlation_data':'a'}", "true", ""},
        {"'attributes':{'$correlation_data':'a\\u0000'}", "false", ""},
        {"'attributes':{}", "unknown", ""},
        {"'attributes':{'$correlation_data':''}", "false", ""},
        {"'attributes':{'$correlation_data':1}", "",
         "$topic, $content_type, $response_topic, $correlation_data, $payload (strings), $qos, "
         "$payload_bytes (numbers) and $retain (true or false)"},
    };
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char command[256];
        snprintf(command, sizeof command,
                 "{'command':'testFilter','expression':'$correlation_data=a',%s}", rows[i][0]);
        const json_t *answer = admin_ask(admin, command), *data = json_object_get(answer, "data");
        CHECK(strcmp(text_in(data, "result"), rows[i][1]) == 0 &&
                  json_object_get(data, "notes") == NULL &&
                  strstr(text_in(answer, "error"), rows[i][2]) != NULL,
              "%s: %s%s", rows[i][0], text_in(data, "result"), text_in(answer, "error"));
    }
}

/* testDelivery binds the message once for the rules, and again for each subscription. */
static void test_the_control_api_tries_rules_and_subscriptions(void) {
    struct broker *broker =
        start_with_rules(CONTROL, "{\"rules\":[{\"name\":\"r\",\"topic\":\"t\",\"read\":\"$"
                                  "correlation_data STARTSWITH 'a'\"}]}");
    struct client *admin = admin_open(broker, "admin");
    subscribe(client_open(broker, "reader"), "t?sql:$correlation_data ENDSWITH 'b'", 1);
    static const char *const rows[][2] = {
        {"a\\u0000b", "delivered"}, {"a\\u0000", "held back"}, {"\\u0000b", "denied"}};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char command[256];
        snprintf(command, sizeof command,
                 "{'command':'testDelivery','clientid':'reader','topic':'t',"
                 "'attributes':{'$correlation_data':'%s'}}",
                 rows[i][0]);
        const char *result = text_in(admin_data(admin, command), "result");
        CHECK(strcmp(result, rows[i][1]) == 0, "%s: %s", rows[i][0], result);
    }
}

static void test_notes_and_the_log_stay_text(void) {
    const struct data odd[] = {DATA("\xFF\0\n\x1B[2J"), DATA("[\"\xFF\0\"]"), DATA("\"5\xFF\""),
                               DATA("5.0"), DATA("5,\xFF")};
    struct broker *broker = start_plugin(CONTROL "plugin_opt_notes messages\n");
    struct client *reader = client_open(broker, "reader"), *admin = admin_open(broker, "admin");
    subscribe(reader, "t?$correlation_data=5", 1);
    subscribe(reader, "%2B?$correlation_data>5", 1);
    subscribe(reader, "t/%23?sql:$correlation_data", 1);
    for (size_t i = 0; i < 150; i++) {
        send_data(reader, "t", "x", odd[i % N_ROWS(odd)], false);
    }
    admin_data(admin, "{'command':'listNotes'}"); /* the answer must be JSON in UTF-8 */
    const char *log = broker_log(broker);
    CHECK(strpbrk(log, "\xFF\x1B") == NULL && strstr(log, "Received PUBLISH from admin") != NULL,
          "the log is text up to its end");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_all_bytes_are_compared),
        TEST(test_literals_are_text_and_options_take_no_attribute),
        TEST(test_retained_messages),
        TEST(test_a_will),
        TEST(test_rules_never_judge_by_the_message_before),
        TEST(test_the_first_reader_comes_late),
        TEST(test_an_alarm),
        TEST(test_a_deferred_message_survives_a_restart),
        TEST(test_the_control_api),
        TEST(test_the_control_api_tries_rules_and_subscriptions),
        TEST(test_notes_and_the_log_stay_text),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
