/* SPDX-License-Identifier: BSD-3-Clause
 *
 * mosquitto_filter in pipes: after mosquitto_sub, on a broker without the plugin, and answering questions. Each line must
 * come out before the next one goes in.
 */
#include "tests/broker/harness/harness.h"
#include "tests/broker/harness/program.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* mosquitto_sub | mosquitto_filter grep, subscribed to everything. */
static struct program *start_search(struct broker *broker, const char *format,
                                    const char *expression) {
    char command[1024];
    snprintf(command, sizeof command,
             "mosquitto_sub -V 5 -h 127.0.0.1 -p %d -t '#' -F %s | '%s' grep '%s'",
             broker_port(broker, 1), format, TEST_CLI, expression);
    char shell[] = "sh", option[] = "-c";
    struct program *search = program_start((char *[]){shell, option, command, NULL});
    REQUIRE(broker_await_log(broker, "Sending SUBACK to "), "%s", command);
    return search;
}

static void publish(struct client *writer, const char *topic, const char *payload,
                    const char *const *user) {
    client_publish(writer,
                   &(struct publish){.topic = topic, .payload = payload, .qos = 1, .user = user});
}

static void check_next(struct program *search, const char *topic) {
    char expected[64];
    snprintf(expected, sizeof expected, "\"topic\":\"%s\"", topic);
    const char *line = program_read_line(search);
    CHECK(strstr(line, expected), "%s, not %s", line, topic);
}

static void test_after_mosquitto_sub(void) {
    struct broker *broker = broker_start("%s", "");
    struct client *writer = client_open(broker, "writer");
    struct program *search = start_search(broker, "%j", "room=A");
    publish(writer, "first", "1", USER("room", "A"));
    check_next(search, "first");
    publish(writer, "other", "2", USER("room", "B"));
    publish(writer, "none", "3", NULL);
    publish(writer, "two", "4", USER("room", "B", "room", "A"));
    check_next(search, "two");
    publish(writer, "binary", "\xE9t\xE9 \"\x01\\", USER("room", "A"));
    check_next(search, "binary");
    publish(writer, "empty", NULL, USER("room", "A"));
    check_next(search, "empty");
}

static void test_after_mosquitto_sub_with_payloads_as_json(void) {
    struct broker *broker = broker_start("%s", "");
    struct client *writer = client_open(broker, "writer");
    struct program *search = start_search(broker, "%J", "room=A");
    publish(writer, "object", "{\"a\": [1, 2.50]}", USER("room", "A"));
    check_next(search, "object");
    publish(writer, "not-json", "x", USER("room", "A")); /* mosquitto_sub says so itself */
    publish(writer, "number", "1e400", USER("room", "A"));
    check_next(search, "number");
}

static void test_filters_on_the_payload(void) {
    struct broker *broker = broker_start("%s", "");
    struct client *writer = client_open(broker, "writer");
    struct program *search = start_search(broker, "%j", ".t>25&.unit=\xC2\xB0\x43");
    publish(writer, "cold", "{\"t\": 24, \"unit\": \"\xC2\xB0\x43\"}", NULL);
    publish(writer, "text", "26", NULL);
    publish(writer, "warm", "{\"t\": 25.5, \"unit\": \"\xC2\xB0\x43\"}", NULL);
    check_next(search, "warm");
}

/* grep cannot use `line`, and says how to record. That recording has what the filter needs. */
static void test_the_recordings_that_grep_advises(void) {
    static const char temp_0[] = "\x12\x0a\x0a\x04Temp\x20\x03\x50\x00";
    static const struct {
        const char *line, *arguments;
    } rows[] = {
        {"{\"topic\":\"spBv1.0/g/NDATA/n\",\"payloadlen\":12,\"payload\":\"Temp\"}",
         "--format sparkplug .metrics.Temp=0"},
        {"spBv1.0/g/NDATA/n 1", "'$content_type=protobuf'"},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct broker *broker = broker_start("%s", "");
        struct client *writer = client_open(broker, "writer");
        char command[1024];
        snprintf(command, sizeof command,
                 "advice=$(echo '%s' | '%s' grep %s 2>&1 | grep -o -m 1 'mosquitto_sub .*'); "
                 "eval \"$advice -h 127.0.0.1 -p %d -t '#'\" | '%s' grep %s",
                 rows[i].line, TEST_CLI, rows[i].arguments, broker_port(broker, 1), TEST_CLI,
                 rows[i].arguments);
        char shell[] = "sh", option[] = "-c";
        struct program *search = program_start((char *[]){shell, option, command, NULL});
        REQUIRE(broker_await_log(broker, "Sending SUBACK to "), "%s", command);
        publish(writer, "spBv1.0/g/NDATA/other", NULL, NULL);
        client_publish(writer, &(struct publish){.topic = "spBv1.0/g/NDATA/n",
                                                 .payload = temp_0,
                                                 .payload_bytes = sizeof temp_0 - 1,
                                                 .content_type = "protobuf",
                                                 .qos = 1});
        check_next(search, "spBv1.0/g/NDATA/n");
    }
}

static void test_each_question_is_answered_at_once(void) {
    char path[] = TEST_CLI, command[] = "match", option[] = "--jsonl";
    struct program *filter = program_start((char *[]){path, command, option, NULL});
    for (int i = 0; i < 3; i++) {
        program_write_line(filter, "{\"expr\": \"a=1\", \"props\": [[\"a\", \"1\"]]}");
        const char *line = program_read_line(filter);
        CHECK(strcmp(line, "match") == 0, "%s", line);
    }
    int status = program_end(filter, 0);
    CHECK(status == 0, "status %d", status);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_after_mosquitto_sub),
        TEST(test_after_mosquitto_sub_with_payloads_as_json),
        TEST(test_filters_on_the_payload),
        TEST(test_the_recordings_that_grep_advises),
        TEST(test_each_question_is_answered_at_once),
    };
    char path[4096];
    snprintf(path, sizeof path, "%s:%s", TEST_BROKER_BIN, getenv("PATH"));
    setenv("PATH", path, 1);
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
