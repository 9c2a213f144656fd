/* SPDX-License-Identifier: BSD-3-Clause
 *
 * examples/cluster/try. It is apart from test_cluster.c because it needs HAProxy, which the short run does not install.
 */
#include "tests/broker/harness/program.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

static void test_the_example(void) {
    if (system("command -v haproxy > /dev/null") != 0 || TEST_BROKER_PRELOAD[0] != '\0') {
        test_skip("HAProxy is missing, or the plugin has a sanitizer");
        return;
    }
    const struct broker *ports =
        broker_new(" "); /* it does not run: the example uses its four ports */
    char port[16];
    snprintf(port, sizeof port, "%d", broker_port(ports, 1));
    setenv("PORT", port, 1);
    setenv("PLUGIN", TEST_PLUGIN, 1);
    setenv("MOSQUITTO", TEST_BROKER, 1);
    char script[] = TEST_SOURCE_DIR "/examples/cluster/try";
    /* Remove /usr/sbin and /sbin from the PATH: ordinary users on Debian lack them, and the
     * example must still find HAProxy. */
    char shell[] = "/bin/sh", option[] = "-c";
    char without_sbin[] =
        "PATH=$(echo \"$PATH\" | tr : '\\n' | grep -vxE '(/usr)?/sbin' | paste -sd:) exec \"$0\"";
    struct program *example = program_start((char *[]){shell, option, without_sbin, script, NULL});
    const char *line;
    for (const char *node = "abc"; *node != '\0'; node++) {
        char expected[64];
        snprintf(expected, sizeof expected, "the subscriber at node %c got rooms/hall/temp 21.5",
                 *node);
        line = program_read_line(example);
        CHECK(strcmp(line, expected) == 0, "%s", line);
    }
    line = program_read_line(example);
    CHECK(strncmp(line, "HAProxy led the publisher to node ", 34) == 0 &&
              strstr(line, "five times of five") != NULL,
          "%s", line);
    if (system("command -v socat > /dev/null") == 0) {
        line = program_read_line(example);
        CHECK(strncmp(line, "While node ", 11) == 0, "%s", line);
    } else {
        test_skip("ran only in part. Not installed: socat");
    }
    CHECK(program_end(example, 0) == 0, "status");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {TEST(test_the_example)};
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
