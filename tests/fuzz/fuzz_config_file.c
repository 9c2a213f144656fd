/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The input is a config_file. The plugin either refuses it, or can list its rules and finds no change at SIGHUP. */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/plugin_world.h"
#include "tests/support/small_broker.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sf_text input = {(const char *)data, size};
    world_begin(input, input, NULL);
    if (!world_start()) {
        return 0;
    }
    world_use();
    json_t *answer =
        world_ask(TEXT("{\"commands\":[{\"command\":\"listRules\",\"username\":\"user\"}]}"));
    json_t *rules;
    world_check(json_unpack(answer, "{s[{s{so}}]}", "responses", "data", "rules", &rules) == 0,
                "listRules fails");
    json_decref(answer);

    const size_t logged = strlen(broker.log);
    world_reload();
    world_check(logged > sizeof broker.log / 2 ||
                    strstr(broker.log + logged, "nothing has changed") != NULL,
                "SIGHUP finds a change");
    world_stop();
    return 0;
}
