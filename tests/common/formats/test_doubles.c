/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The text of a Double, judged by the C library. */
#include "common/formats/json_writer.h"
#include "tests/support/runner.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

static void check(double number) {
    char expected[40];
    int digits = 15;
    do {
        snprintf(expected, sizeof expected, "%.*g", digits++, number);
    } while (strtod(expected, NULL) != number);
    char plain[40]; /* a small number with few decimals needs no exponent */
    snprintf(plain, sizeof plain, "%.15f", number);
    const bool is_short = number < 1e-4 && strtod(plain, NULL) == number;

    char text[40] = "";
    writer_add_real(&(struct json_writer){.text = text, .capacity = sizeof text - 1}, number, false);
    REQUIRE(is_short ? strtod(text, NULL) == number : strcmp(text, expected) == 0, "%a is %s, not %s", number, text,
            expected);
}

static void check_around(double number) {
    double below = number;
    double above = number;
    for (int i = 0; i < 20; i++) {
        check(below);
        check(above);
        below = nextafter(below, 0);
        above = nextafter(above, INFINITY);
    }
}

static void test_doubles_near_powers_of_two_and_ten(void) {
    for (int exponent = -70; exponent <= 70; exponent++) {
        check_around(pow(2, exponent));
        check_around(pow(10, exponent));
    }
}

static void test_random_doubles(void) {
    uint64_t state = test_seed();
    for (int n = test_long() ? 1000000 : 10000; n > 0; n--) {
        const uint64_t bits = test_random(&state) >> 11;
        const uint64_t fewer = bits >> test_random(&state) % 40;
        const int scale = (int)(test_random(&state) % 70);
        check(ldexp((double)bits, -scale));
        check(ldexp((double)fewer, -scale / 2)); /* some are halfway between two texts */
        check((double)fewer / pow(10, scale % 20));
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_doubles_near_powers_of_two_and_ten),
        TEST(test_random_doubles),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
