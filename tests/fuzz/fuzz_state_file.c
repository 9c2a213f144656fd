/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The input is a state file. The plugin either refuses it, or writes a file that it reads with the same filters. */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/plugin_world.h"

#define CONFIG_FILE                                                                                \
    "{\"subscriptions\":[{\"name\":\"d\",\"topic\":\"t/1\",\"filter\":\"x=1\"}],"                  \
    "\"formats\":[{\"topic\":\"spBv1.0/#\",\"format\":\"sparkplug\"}]}"

static json_t *count_filters(void) {
    return world_ask(TEXT("{\"commands\":[{\"command\":\"listFilters\",\"count\":0}]}"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sf_text input = {(const char *)data, size};
    world_begin(input, TEXT(CONFIG_FILE), &input);
    if (!world_start()) {
        return 0;
    }
    json_t *before = count_filters();
    world_stop();
    world_check(world_start(), "the plugin refuses the file that it has written");
    json_t *after = count_filters();
    world_check(json_equal(before, after), "the second start has other filters");
    world_use();
    world_stop();
    json_decref(before);
    json_decref(after);
    return 0;
}
