/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The input is a request to the control API. It gets one answer, in which each command has data or an error. */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/plugin_world.h"

#define CONFIG_FILE                                                                                \
    "{\"rules\":[{\"name\":\"r\",\"topic\":\"t/#\",\"read\":\"x = 1 OR .u = $username\"}],"        \
    "\"subscriptions\":[{\"name\":\"d\",\"topic\":\"t/1\",\"filter\":\"x=1\"}],"                   \
    "\"formats\":[{\"topic\":\"spBv1.0/#\",\"format\":\"sparkplug\"}]}"

static void check_response(const json_t *response) {
    const char *error = json_string_value(json_object_get(response, "error"));
    world_check(error == NULL || strcmp(error, "out of memory") != 0,
                "something else is called out of memory");
    world_check(json_is_string(json_object_get(response, "command")),
                "a response without its command");
    world_check(error == NULL || json_object_get(response, "data") == NULL,
                "both data and an error");
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sf_text input = {(const char *)data, size};
    world_begin(input, TEXT(CONFIG_FILE), NULL);
    world_check(world_start(), "the plugin does not start");
    world_use();
    json_t *answer = world_ask(input), *response;
    json_t *request = json_loadb(input.data, input.bytes, 0, NULL);
    json_t *responses = json_object_get(answer, "responses");
    size_t i;
    json_array_foreach(responses, i, response) {
        check_response(response);
    }
    /* A malformed entry ends the list, with an error. */
    const json_t *last = json_array_get(responses, json_array_size(responses) - 1);
    const json_t *commands = json_object_get(request, "commands");
    world_check(json_object_get(last, "error") != NULL ||
                    (json_is_array(responses) &&
                     (request == NULL || json_array_size(commands) == json_array_size(responses))),
                "a command has no response");
    json_decref(request);
    json_decref(answer);
    world_stop();
    return 0;
}
