/* SPDX-License-Identifier: BSD-3-Clause
 *
 * examples/consumer, the second filter, against real brokers: with our plugin, and without it.
 */
#include "tests/broker/harness/harness.h"
#include "tests/broker/harness/program.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

enum { MAX_OUTPUT = 4096 };

static struct program *consumer;
static char printed[MAX_OUTPUT]; /* all that it has printed */

static void start_consumer(struct broker *broker, const char *subscription, bool plain) {
    char port[16], text[256];
    snprintf(port, sizeof port, "%d", broker_port(broker, 1));
    snprintf(text, sizeof text, "%s", subscription);
    printed[0] = '\0';
    char path[] = TEST_CONSUMER, host[] = "127.0.0.1", option[] = "--plain";
    consumer = program_start(plain ? (char *[]){path, option, host, port, text, NULL}
                                   : (char *[]){path, host, port, text, NULL});
}

/* Read what it prints up to this line. */
static void await_line(const char *expected) {
    const char *line;
    do {
        line = program_read_line(consumer);
        size_t used = strlen(printed);
        snprintf(printed + used, sizeof printed - used, "%s\n", line);
    } while (strcmp(line, expected) != 0);
}

static void publish(struct client *writer, const char *payload, const char *location) {
    client_publish(writer, &(struct publish){.topic = "t/1",
                                             .payload = payload,
                                             .qos = 1,
                                             .user = USER("location", location, "value", "26.5")});
}

static void test_a_retained_message_is_judged_again(void) {
    struct broker *broker = broker_start("plugin " TEST_PLUGIN "\n");
    struct client *writer = client_open(broker, "writer");
    client_publish(writer, &(struct publish){.topic = "t/1",
                                             .payload = "retained",
                                             .qos = 1,
                                             .retain = true,
                                             .user = USER("location", "roomB")});
    start_consumer(broker, "t/%2B?location=roomA&value>25", false);
    await_line("subscribed");
    await_line("nomatch t/1 retained");

    publish(writer, "other", "roomB");
    publish(writer, "wanted", "roomA");
    await_line("match t/1 wanted");
    CHECK(!strstr(printed, "other"), "the broker delivered what does not match: %s", printed);
    int status = program_end(consumer, SIGTERM);
    CHECK(status == 0, "status %d", status);
}

static void test_a_broker_without_the_plugin_is_filtered_too(void) {
    struct broker *broker = broker_start("%s", "");
    struct client *writer = client_open(broker, "writer");
    start_consumer(broker, "t/%2B?location=roomA", true);
    await_line("subscribed");
    publish(writer, "other", "roomB");
    publish(writer, "wanted", "roomA");
    await_line("match t/1 wanted");
    CHECK(strstr(printed, "nomatch t/1 other\n"), "a message that does not match: %s", printed);
    int status = program_end(consumer, SIGTERM);
    CHECK(status == 0, "status %d", status);
}

static void test_the_expression_in_the_share_name(void) {
    struct broker *broker = broker_start("%s", "");
    struct client *writer = client_open(broker, "writer");
    start_consumer(broker, "$share/?location=roomA/t/+", true);
    await_line("subscribed");
    publish(writer, "wanted", "roomA");
    await_line("match t/1 wanted");
}

/* Its own check must read the topic without the prefix. */
static void test_a_filter_that_comes_first(void) {
    for (int plain = 0; plain < 2; plain++) {
        struct broker *broker = broker_start("%s", plain ? "" : "plugin " TEST_PLUGIN "\n");
        struct client *writer = client_open(broker, "writer");
        start_consumer(broker, "?location=roomA&$topic[0]=t/t/#", plain);
        await_line("subscribed");
        publish(writer, "wanted", "roomA");
        CHECK(strcmp(program_read_line(consumer), "match t/1 wanted") == 0, "plain: %d", plain);
    }
}

static void test_all_that_a_message_carries_is_read(void) {
    struct broker *broker = broker_start("%s", "");
    struct client *writer = client_open(broker, "writer");
    start_consumer(
        broker,
        "t?sql:$topic = 't' AND $qos = 1 AND NOT $retain AND $payload_bytes = 11 AND .temp > 20"
        " AND $content_type = 'text/plain' AND $response_topic = 'r' AND empty = '' AND n = '2'"
        " AND $correlation_data LIKE 'a_b'",
        true);
    await_line("subscribed");
    client_publish(writer, &(struct publish){.topic = "t",
                                             .payload = "{\"temp\":21}",
                                             .qos = 1,
                                             .user = USER("n", "1", "empty", "", "n", "2"),
                                             .content_type = "text/plain",
                                             .response_topic = "r",
                                             .correlation_data = "a\0b",
                                             .correlation_bytes = 3});
    await_line("match t {\"temp\":21}");
    int status = program_end(consumer, SIGTERM);
    CHECK(status == 0, "status %d", status);
}

static void test_a_refused_filter_ends_it(void) {
    struct broker *broker = broker_start("%s", "");
    start_consumer(broker, "t?a=>1", false);
    int status = program_end(consumer, 0);
    CHECK(status == 1, "status %d", status);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_retained_message_is_judged_again),
        TEST(test_a_broker_without_the_plugin_is_filtered_too),
        TEST(test_the_expression_in_the_share_name),
        TEST(test_a_filter_that_comes_first),
        TEST(test_all_that_a_message_carries_is_read),
        TEST(test_a_refused_filter_ends_it),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
