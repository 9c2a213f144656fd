/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The modules of scripts/portable: each needs nothing but its C library, and loads.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MODULE(libc) TEST_SOURCE_DIR "/build/portable/" libc "/mosquitto_subscription_filter.so"

/* Whether they could be built; if not, the case is skipped. */
static bool build_modules(void) {
    static bool is_built; /* the script takes seconds even if it has nothing to do */
    if (is_built) {
        return true;
    }
    if (system("command -v musl-gcc > /dev/null") != 0) {
        test_skip("musl-gcc is missing; Debian has it in musl-tools");
        return false;
    }
    if (access(TEST_SOURCE_DIR "/.deps/jansson/source", F_OK) != 0 ||
        access(TEST_SOURCE_DIR "/.deps/mosquitto-source", F_OK) != 0) {
        test_skip("it needs the sources that scripts/portable --fetch gets");
        return false;
    }
    setenv("MOSQUITTO", TEST_BROKER, 1);
    /* Meson's MALLOC_PERTURB_ would slow the compiler. */
    REQUIRE(system("MALLOC_PERTURB_=0 '" TEST_SOURCE_DIR "/scripts/portable' > /dev/null") == 0,
            "build the modules");
    is_built = true;
    return true;
}

/* Everything that a shell command prints. */
static const char *output_of(const char *command) {
    static char output[4096];
    FILE *pipe = popen(command, "r");
    REQUIRE(pipe != NULL, "%s", command);
    output[fread(output, 1, sizeof output - 1, pipe)] = '\0';
    CHECK(pclose(pipe) == 0, "%s", command);
    return output;
}

static void test_each_needs_only_its_libc(void) {
    static const struct {
        const char *dynamic_section, *needed;
    } rows[] = {
        {"readelf -dW '" MODULE("glibc") "'", "[libc.so.6]"},
        {"readelf -dW '" MODULE("musl") "'", "[libc.so]"},
    };
    for (size_t i = 0; build_modules() && i < N_ROWS(rows); i++) {
        const char *section = output_of(rows[i].dynamic_section);
        const char *needed = strstr(section, "(NEEDED)");
        REQUIRE(needed != NULL, "row %zu: %s", i, section);
        CHECK(strstr(needed, rows[i].needed) != NULL, "row %zu: %s", i, section);
        CHECK(strstr(needed + 1, "(NEEDED)") == NULL, "row %zu: %s", i, section);
        CHECK(strstr(section, "STATIC_TLS") == NULL, "row %zu: musl cannot load that", i);
    }
}

static void test_the_glibc_module_filters(void) {
    if (build_modules()) {
        struct broker *broker = broker_start("global_plugin " MODULE("glibc") "\n" NO_STATE);
        struct client *reader = client_open(broker, "reader");
        subscribe(reader, "t?room=a", 1);
        check_filtered(reader, client_open(broker, "writer"), "t", "portable module");
    }
}

/* There is no broker for musl here. A program that has the broker's functions stands for it. */
static void test_the_musl_module_loads(void) {
    static const char commands[] =
        "cd \"$(mktemp -d)\" && trap 'rm -rf \"$PWD\"' EXIT &&"
        "nm -D --defined-only '" TEST_BROKER "' |"
        " sed -n 's/.* T \\(mosquitto_[a-z0-9_]*\\)$/void \\1(void) {}/p' > broker.c &&"
        "musl-gcc -rdynamic '" TEST_SOURCE_DIR
        "/tests/broker/loading/musl_process.c' broker.c -o process &&"
        "./process '" MODULE("musl") "' 2>&1";
    if (build_modules()) {
        const char *output = output_of(commands);
        CHECK(strcmp(output, "loaded\n") == 0, "%s", output);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_each_needs_only_its_libc),
        TEST(test_the_glibc_module_filters),
        TEST(test_the_musl_module_loads),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
