/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Plays the lives of devices in tests/data/lives.jsonl on a broker. tests/common/throttle/lives.py describes the file. */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/faults.h"

#include <stdio.h>
#include <stdlib.h>

enum { STEP_MS = 100, TEXT_BYTES = 1000 };

/* Let the time pass in steps, so that each deferred message is sent when it is due. */
static void pass_until(int64_t *now_ms, const json_t *seconds) {
    const int64_t end_ms = (int64_t)(json_number_value(seconds) * 1000 + 0.5);
    while (*now_ms < end_ms) {
        const int64_t ms = end_ms - *now_ms < STEP_MS ? end_ms - *now_ms : STEP_MS;
        broker_pass_time(broker, ms);
        *now_ms += ms;
        turns();
    }
}

/* The User Property "index" tells equal messages apart. */
static void send_message(const json_t *message, size_t index) {
    const char *hex = text_in(message, "hex");
    char bytes[TEXT_BYTES], number[24];
    REQUIRE(strlen(hex) / 2 <= sizeof bytes, "the payload is too long");
    for (size_t i = 0; i < strlen(hex) / 2; i++) {
        bytes[i] = (char)strtol((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
    }
    snprintf(number, sizeof number, "%zu", index);
    client_publish(writer, &(struct publish){
                               .topic = text_in(message, "topic"),
                               .payload = hex[0] == '\0' ? text_in(message, "payload") : bytes,
                               .payload_bytes = strlen(hex) / 2,
                               .qos = 1,
                               .retain = json_is_true(json_object_get(message, "retain")),
                               .user = USER("index", number),
                           });
}

static void check_life(const json_t *life) {
    struct client *reader = client_open(broker, "reader");
    subscribe(reader, text_in(life, "subscription"), 1);
    int64_t now_ms = 0;
    size_t i;
    const json_t *message;
    json_array_foreach(json_object_get(life, "messages"), i, message) {
        pass_until(&now_ms, json_object_get(message, "at"));
        send_message(message, i);
    }
    pass_until(&now_ms, json_object_get(life, "end"));
    json_t *got = json_array();
    for (size_t k = 0, n = client_fence(reader, writer); k < n; k++) {
        const char *index = message_user(client_message(reader, k), "index");
        json_array_append_new(got, json_integer(strtol(index, NULL, 10)));
    }
    char *text = json_dumps(got, 0);
    CHECK(json_equal(got, json_object_get(life, "expect")), "%s: %s", text_in(life, "id"), text);
    free(text);
    json_decref(got);
    client_disconnect(reader);
    json_array_foreach(json_object_get(life, "messages"), i, message) {
        if (json_is_true(json_object_get(message, "retain"))) {
            retain(text_in(message, "topic"), "");
        }
    }
    broker_forget_log(broker);
}

static void test_each_life_raises_its_alarms(void) {
    begin(NO_STATE CONFIG);
    reload("config.json", "{\"formats\": [{\"topic\": \"spBv1.0/#\", \"format\": \"sparkplug\"}]}");
    FILE *file = fopen(TEST_SOURCE_DIR "/tests/data/lives.jsonl", "r");
    REQUIRE(file != NULL, "lives.jsonl");
    size_t n_lives = 0;
    for (json_t *life; (life = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL; n_lives++) {
        check_life(life);
        json_decref(life);
    }
    CHECK(feof(file) && n_lives > 0, "line %zu cannot be read", n_lives + 1);
    fclose(file);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_each_life_raises_its_alarms),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
