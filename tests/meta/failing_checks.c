/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Cases that fail on purpose, for test_runner.py. Each condition receives a message, and its text counts them.
 */
#include "tests/support/runner.h"

static int n_received;

static int receive(void) {
    return ++n_received;
}

static int count(void) {
    return n_received;
}

static void test_fails(void) {
    CHECK(receive() == 0, "CHECK has %d", count());
    REQUIRE(receive() == 0, "REQUIRE has %d", count());
    CHECK(receive() == 0, "the case goes on");
}

static void test_passes(void) {
    CHECK(receive() == 3, "the next case has %d", count());
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_fails),
        TEST(test_passes),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
