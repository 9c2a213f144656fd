/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Runs the subscribers in Python and JavaScript of docs/guide/clients.md and examples/clients/, and the snippets that escape
 * text. Each is started, gets MESSAGES, and must print those that match.
 */
#include "tests/broker/harness/program.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_CODE = 4096, MAX_LINE = 1024, MAX_EXAMPLES = 20 };

#define FILTER    "room=A&.value>25"
#define OWN_TOPIC "sensor/9/temperature" /* the complete programs publish there */

#define OWN_LINE    OWN_TOPIC " {\"value\":30}\n"
#define BAKERS_LINE "sensor/2/temperature {\"value\":28}\n"
#define ROOM_A_LINE "sensor/3/temperature {\"value\":26.5}\n"

static const char MESSAGES[] =
    "mosquitto_pub -V 5 -q 1 -t sensor/1/temperature -m '{\"value\":19}' -D publish user-property "
    "room A\n"
    "mosquitto_pub -V 5 -q 1 -t sensor/2/temperature -m '{\"value\":28}' -D publish user-property "
    "room \"Baker's 1st & #2\"\n"
    "mosquitto_pub -V 5 -q 1 -t sensor/3/temperature -m '{\"value\":26.5}' -D publish "
    "user-property room A\n";

struct example {
    char language[16];
    unsigned subscriptions;
    char code[MAX_CODE];
    char output[MAX_LINE];
};

static struct {
    struct example examples[MAX_EXAMPLES];
    size_t n;
} document;

/* ---- the document ---- */

static void append(char *text, size_t room, const char *line) {
    size_t used = strlen(text);
    int bytes = snprintf(text + used, room - used, "%s", line);
    REQUIRE(bytes >= 0 && (size_t)bytes < room - used, "too long: %s", line);
}

/* Begin with all but the last line of the first example in this language. */
static void copy_beginning(struct example *example) {
    const struct example *first = document.examples;
    while (strcmp(first->language, example->language) != 0) {
        first++;
    }
    if (first != example) {
        append(example->code, MAX_CODE, first->code);
        example->code[strlen(example->code) - 1] = '\0';
        strrchr(example->code, '\n')[1] = '\0';
    }
}

/* Each example in JavaScript after the first one replaces its last line. */
static void add_example(const char *language, unsigned subscriptions, const char *code,
                        const char *output) {
    REQUIRE(document.n < MAX_EXAMPLES, "too many examples");
    struct example *example = &document.examples[document.n++];
    append(example->language, sizeof example->language, language);
    example->subscriptions = subscriptions;
    if (strcmp(language, "js") == 0) {
        copy_beginning(example);
    }
    append(example->code, MAX_CODE, code);
    append(example->output, MAX_LINE, output);
}

/* The result is valid until the next call. */
static const char *read_program(const char *path) {
    static char code[MAX_CODE];
    FILE *file = fopen(path, "re");
    REQUIRE(file != NULL, "%s", path);
    size_t bytes = fread(code, 1, sizeof code, file);
    fclose(file);
    REQUIRE(bytes < sizeof code, "too long: %s", path);
    code[bytes] = '\0';
    return code;
}

static void read_document(void) {
    memset(&document, 0, sizeof document);
    add_example("sh", 1, "mosquitto_sub -V 5 -v -t 'sensor/+/temperature?" FILTER "'\n",
                ROOM_A_LINE);
    add_example("python", 1, manual_example("client-python"), OWN_LINE ROOM_A_LINE);
    add_example("python", 0, read_program(TEST_SOURCE_DIR "/examples/clients/escape.py"),
                "sensor/+/temperature?room=Baker%27s%201st%20%26%20%232\n"
                "sensor/+/temperature?sql:room = 'Baker''s 1st & %232'\n");
    add_example("js", 1, read_program(TEST_SOURCE_DIR "/examples/clients/subscriber.js"),
                OWN_LINE ROOM_A_LINE);
    for (struct manual_block *block = manual_examples("client-escapes"); block != NULL;
         block = block->next) {
        add_example("js", 1, block->text, BAKERS_LINE);
    }
}

/* ---- running it ---- */

/* Replace all `from` in `text`, an array of MAX_CODE. */
static void replace(char *text, const char *from, const char *to) {
    for (char *found = text; (found = strstr(found, from)) != NULL; found += strlen(to)) {
        char rest[MAX_CODE];
        snprintf(rest, sizeof rest, "%s", found + strlen(from));
        *found = '\0';
        append(text, MAX_CODE, to);
        append(text, MAX_CODE, rest);
    }
}

/* Write `code` for this broker into the file `name`, and start it. */
static struct program *start_code(struct broker *broker, const char *interpreter, const char *name,
                                  const char *code) {
    char text[MAX_CODE], port[16], program[64], path[MAX_LINE];
    snprintf(port, sizeof port, "%d", broker_port(broker, 1));
    snprintf(program, sizeof program, "%s", interpreter);
    snprintf(path, sizeof path, "%s/%s", broker_dir(broker), name);
    snprintf(text, sizeof text, "%s", code);
    replace(text, "1883", port);
    broker_write_file(broker, name, text);
    return program_start((char *[]){program, path, NULL});
}

/* mosquitto_sub and mosquitto_pub read options from files of their names. */
static void configure_clients(struct broker *broker) {
    char options[64];
    snprintf(options, sizeof options, "-h 127.0.0.1\n-p %d\n", broker_port(broker, 1));
    broker_write_file(broker, "mosquitto_sub", options);
    broker_write_file(broker, "mosquitto_pub", options);
    setenv("XDG_CONFIG_HOME", broker_dir(broker), 1);
}

static void check_example(const char *interpreter, const struct example *example) {
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    configure_clients(broker);
    struct program *program = start_code(broker, interpreter, "example", example->code);
    for (unsigned i = 0; i < example->subscriptions; i++) {
        REQUIRE(broker_await_log(broker, "Sending SUBACK to "), "%s", example->code);
    }
    if (strstr(example->output, OWN_TOPIC) != NULL) {
        REQUIRE(broker_await_log(broker, "Received PUBLISH from "), "%s", example->code);
    }
    struct program *publisher = start_code(broker, "sh", "messages", MESSAGES);
    int status = program_end(publisher, 0);
    CHECK(status == 0, "publishing: %d", status);

    char output[MAX_LINE] = "";
    while (strlen(output) < strlen(example->output)) {
        append(output, sizeof output, program_read_line(program));
        append(output, sizeof output, "\n");
    }
    CHECK(strcmp(output, example->output) == 0, "%s\nprints:\n%s", example->code, output);
}

static void check_examples(const char *language, const char *interpreter, size_t n_expected) {
    size_t n = 0;
    read_document();
    for (size_t i = 0; i < document.n; i++) {
        if (strcmp(document.examples[i].language, language) == 0) {
            check_example(interpreter, &document.examples[i]);
            n++;
        }
    }
    CHECK(n >= n_expected, "%zu examples", n);
}

/* The first example in this language, with another filter, which its own message does not reach. `changes` are pairs of a
 * text in its code and a new one. */
static struct example *changed_example(const char *language, const char *filter,
                                       const char *const *changes) {
    struct example *example = document.examples;
    read_document();
    while (strcmp(example->language, language) != 0) {
        example++;
    }
    replace(example->code, FILTER, filter);
    replace(example->code, OWN_TOPIC, "elsewhere");
    for (; *changes != NULL; changes += 2) {
        replace(example->code, changes[0], changes[1]);
    }
    return example;
}

static void check_refusal(const char *language, const char *interpreter) {
    const struct example *example = changed_example(language, ".value=>25", USER(NULL));
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    struct program *program = start_code(broker, interpreter, "example", example->code);
    REQUIRE(broker_await_log(broker, "connection closed by client"), "it ignores the refusal");
    int status = program_end(program, 0);
    CHECK(status == 1, "an invalid filter ends it with %d", status);
}

/* The broker refuses the first login. Later it sends 100 KB, and then a small message. */
static void check_it_goes_on(const char *language, const char *interpreter,
                             const char *const *changes) {
    static char large[100 * 1024];
    const struct example *example = changed_example(language, "x=A", changes);
    struct broker *broker = broker_start("listener @PORT@ 127.0.0.1\n" PLUGIN NO_STATE);
    struct program *program = start_code(broker, interpreter, "example", example->code);
    REQUIRE(broker_await_log(broker, "not authorised"), "the login is not refused");
    broker_configure(broker, PLUGIN NO_STATE);
    restart(broker);
    REQUIRE(broker_await_log(broker, "Sending SUBACK to "), "it does not try again");
    struct client *sensor = client_open(broker, "sensor");
    memset(large, 'x', sizeof large - 1);
    publish(sensor, "sensor/1/temperature", large, 1, "A");
    publish(sensor, "sensor/1/temperature", "small", 1, "A");
    CHECK(strcmp(program_read_line(program), "sensor/1/temperature 102399") == 0, "100 KB");
    CHECK(strcmp(program_read_line(program), "sensor/1/temperature 5") == 0, "the next message");
}

/* Let an example watch a sensor that dies before a restart of the broker. Returns whether the broker has kept the
 * watchdog. */
static bool keeps_its_watchdog(const char *language, const char *interpreter,
                               const char *const *changes) {
    const struct example *example = changed_example(language, "silent:1m", changes);
    struct broker *broker = broker_start(PLUGIN PERSISTENT);
    struct program *program = start_code(broker, interpreter, "example", example->code);
    REQUIRE(broker_await_log(broker, "Sending SUBACK to "), "%s", example->code);
    struct client *sensor = client_open(broker, "sensor");
    publish(sensor, "sensor/1/temperature", "last", 1, NULL);
    client_disconnect(sensor);
    restart(broker);
    REQUIRE(broker_await_log(broker, "Sending CONNACK to my-app"), "it does not return");
    broker_pass_time(broker, 61000);
    client_disconnect(client_open(broker, "sensor")); /* a TICK */
    bool is_kept = broker_log_count(broker, "Sending PUBLISH to my-app") > 0;
    CHECK(!is_kept || strcmp(program_read_line(program), "sensor/1/temperature last") == 0,
          "the alarm");
    CHECK(broker_log_count(broker, "does not save this session") == !is_kept, "the note");
    return is_kept;
}

#define DOOR "becomes:1m&$payload=open"

/* Two alarms wait for the client "my-app". Only the first has ended. */
static struct broker *broker_with_late_alarms(void) {
    static const char *const reports[] = {"open", "closed", "open", "open"};
    struct broker *broker = broker_start(PLUGIN NO_STATE);
    configure_clients(broker);
    struct client *reader = keep(broker, "my-app");
    subscribe(reader, "sensor/+/temperature?" DOOR, 1);
    client_disconnect(reader);
    for (size_t i = 0; i < N_ROWS(reports); i++) {
        struct client *sensor = client_open(broker, "sensor");
        publish(sensor, "sensor/1/temperature", reports[i], 1, NULL);
        client_disconnect(sensor);
        broker_pass_time(broker, 61000);
    }
    return broker;
}

/* Run an example in which MARK stands for the code that the section "Late alarms" gives for `client`. It must print the
 * two `expected` texts, each after the topic. */
static void check_mark(const char *client, const char *interpreter, struct example *example,
                       const char *const *expected) {
    const char *item = strstr(manual_example("client-late-alarms"), client);
    char code[200];
    REQUIRE(item != NULL && sscanf(item, "%*[^`]`%199[^`]", code) == 1, "no code for %s", client);
    replace(example->code, "MARK", code);
    struct program *program =
        start_code(broker_with_late_alarms(), interpreter, "example", example->code);
    for (; *expected != NULL; expected++) {
        const char *line = program_read_line(program), *blank = strchr(line, ' ');
        CHECK(blank != NULL && strcmp(blank + 1, *expected) == 0, "%s prints '%s'", code, line);
    }
}

/* ---- cases ---- */

static void test_mosquitto_sub(void) {
    check_examples("sh", "sh", 1);
    struct example *example = changed_example("sh", DOOR, USER("-v", "-q 1 -c -i my-app MARK"));
    check_mark("mosquitto_sub", "sh", example, USER("open alarm_ended:true", "open "));
}

static void test_mqtt_js(void) {
    if (system("node -e 'require(\"mqtt\")' 2> /dev/null") != 0) {
        test_skip("scripts/setup installs MQTT.js where node and npm are");
        return;
    }
    check_examples("js", "node", 3);
    check_refusal("js", "node");
    check_it_goes_on("js", "node", USER("payload.toString()", "payload.length"));
    const char *options = manual_example("client-js-session");
    CHECK(keeps_its_watchdog("js", "node", USER("protocolVersion: 5", options)), "for alarms");
    struct example *example =
        changed_example("js", DOOR,
                        USER("protocolVersion: 5", options, "payload)", "payload, packet)",
                             "payload.toString()", "MARK"));
    check_mark("MQTT.js", "node", example, USER("true", "false"));
}

/* Debian's package belongs to Debian's own python3, which need not be the first one in the PATH. */
static void test_paho_python(void) {
    static const char *const interpreters[] = {"python3", "/usr/bin/python3"};
    for (size_t i = 0; i < N_ROWS(interpreters); i++) {
        char command[128];
        snprintf(command, sizeof command, "%s -c 'import paho.mqtt.client' 2> /dev/null",
                 interpreters[i]);
        if (system(command) == 0) {
            check_examples("python", interpreters[i], 2);
            check_refusal("python", interpreters[i]);
            check_it_goes_on("python", interpreters[i],
                             USER("message.payload.decode()", "len(message.payload)"));
            CHECK(keeps_its_watchdog("python", interpreters[i], USER(NULL)), "as it stands");
            CHECK(!keeps_its_watchdog("python", interpreters[i], USER("clean_start=False, ", "")),
                  "Paho's default");
            struct example *example =
                changed_example("python", DOOR, USER("message.payload.decode()", "MARK"));
            check_mark("Paho Python", interpreters[i], example, USER("True", "False"));
            return;
        }
    }
    test_skip("the Paho Python library (Debian: python3-paho-mqtt) is not there");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_mosquitto_sub),
        TEST(test_mqtt_js),
        TEST(test_paho_python),
    };
    char path[4096];
    snprintf(path, sizeof path, "%s:%s", TEST_BROKER_BIN, getenv("PATH"));
    setenv("PATH", path, 1);
    setenv("NODE_PATH", TEST_SOURCE_DIR "/.deps/mqttjs/node_modules", 1);
    setenv("PYTHONUNBUFFERED", "1", 1);
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
