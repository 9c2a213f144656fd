/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Numbers (LANGUAGE, numbers): which texts are numbers, which double a text is, to the last bit, and that comparison
 * and arithmetic are exact where they must be. */
#include "filter/base/number.h"

#include <float.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/support/decimal_comma.h"
#include "tests/support/rows.h"
#include "tests/support/runner.h"

#define T   ROW_TRUE
#define F   ROW_FALSE
#define U   ROW_UNKNOWN
#define BAD ROW_BAD

static struct sf_number parse(const char *text) {
    return sf_number_parse((struct sf_text){text, strlen(text)});
}

static uint64_t bits_of(double real) {
    uint64_t bits;
    memcpy(&bits, &real, sizeof bits);
    return bits;
}

static double real_of(uint64_t bits) {
    double real;
    memcpy(&real, &bits, sizeof real);
    return real;
}

/* ---- forms ----------------------------------------------------------------------------------------------------- */

/* clang-format off */
static const char *const number_forms[] = {
    "0", "5", "007", "+5", "-5", "+0", "-0", "5.", "5.0", ".5", "+.5", "-.5", "0.", "-0.", ".0", "00.00",
    "1e3", "1E3", "1e+3", "1e-3", "1.e3", ".1e3", "1.5e3", "1e0", "1e00", "1e0003", "-1e-0", "0e0", "0e5",
    "9223372036854775807", "-9223372036854775808", "9223372036854775808", "-9223372036854775809",
    "99999999999999999999999999", "1.7976931348623157e308", "1e-400", "-1e-400", "0e999999999999999999999",
    "0.0e-999999999999999999999", "1e-999999999999999999999", "4.9e-324",
};

static const char *const no_number_forms[] = {
    "", "+", "-", ".", "+.", "-.", "e", "e5", "E", ".e5", "+e5", "5e", "5e+", "5e-", "5.e", "5ee5", "5e5.0", "5e5e5",
    "5e 5", "++5", "--5", "+-5", "- 5", "5-", "5+", "5..", "5.5.5", "..5", "5 5", "5. 5", "5 .5", "5,5", "5,000",
    "1_000", "1'000", "5f", "5d", "5L", "5l", "5u", "0x10", "0X1p3", "0b1", "0o7", "x", "5x", "x5", "$5", "5%", "'5'",
    "\"5\"",
    "inf", "Inf", "-inf", "infinity", "INFINITY", "nan", "NaN", "-nan", "nan(1)", "true", "null",
    "1e309", "-1e309", "1e400", "1e99999999999999999999", "1.7976931348623159e308", "-1.7976931348623159e308",
    "\xD9\xA5", "\xEF\xBC\x95", "5\xC2\xA0", "\xC2\xA0""5", "\xE2\x88\x92""5", "5\xE2\x80\x8B", "\xEF\xBB\xBF""5",
    "5\x01", "\b5",
};
/* clang-format on */

static void check_form(const char *text, bool is_number) {
    static const char spaces[] = " \t\n\r\v\f";
    CHECK((parse(text).kind != SF_NUMBER_NONE) == is_number, "'%s'", text);
    for (size_t i = 0; i < strlen(spaces); i++) {
        char spaced[64];
        snprintf(spaced, sizeof spaced, "%c%s%c", spaces[i], text, spaces[5 - i]);
        CHECK((parse(spaced).kind != SF_NUMBER_NONE) == is_number, "'%s' after %d", text,
              spaces[i]);
    }
}

static void test_forms(void) {
    for (size_t i = 0; i < N_ROWS(number_forms); i++) {
        check_form(number_forms[i], true);
    }
    for (size_t i = 0; i < N_ROWS(no_number_forms); i++) {
        check_form(no_number_forms[i], false);
    }
    CHECK(sf_number_parse((struct sf_text){"5\0", 2}).kind == SF_NUMBER_NONE, "%s", "with a NUL");
}

static void test_scan_stops_where_the_number_does(void) {
    static const struct {
        const char *text;
        size_t bytes;
        bool is_integer;
    } rows[] = {
        {"5", 1, true},     {"50L", 2, true},    {"5.", 2, false},   {"5.5.5", 3, false},
        {".5", 2, false},   {".", 0, true},      {"5e3x", 3, false}, {"5e", 1, true},
        {"5e+", 1, true},   {"5.e-3", 5, false}, {"", 0, true},      {"x5", 0, true},
        {"1_000", 1, true}, {"0x10", 1, true},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        bool is_integer = false;
        size_t bytes =
            sf_number_scan((struct sf_text){rows[i].text, strlen(rows[i].text)}, &is_integer);
        CHECK(bytes == rows[i].bytes, "%s: %zu", rows[i].text, bytes);
        CHECK(bytes == 0 || is_integer == rows[i].is_integer, "%s", rows[i].text);
    }
}

/* ---- text to double -------------------------------------------------------------------------------------------- */

/* Arithmetic takes integers beyond 64 bits as doubles. Infinity: not a number. */
static double double_of(struct sf_number number) {
    return number.kind == SF_NUMBER_NONE ? (double)INFINITY : sf_number_to_real(number);
}

static void check_double(const char *text, double expected) {
    struct sf_number number = parse(text);
    CHECK(number.kind != SF_NUMBER_INTEGER && bits_of(double_of(number)) == bits_of(expected),
          "%.99s: %a instead of %a", text, double_of(number), expected);
}

static void test_rounding_to_nearest_even(void) {
    static const struct {
        const char *text;
        double expected;
    } rows[] = {
        {"0.1", 0x1.999999999999ap-4},
        {"1e23", 0x1.52d02c7e14af6p+76}, /* one less than 1e22 * 10 */
        {"9007199254740993.0", 0x1p+53}, /* halfway, to even */
        {"9007199254740993.000000000000000000000000000001", 0x1.0000000000001p+53},
        {"9007199254740995.0", 0x1.0000000000002p+53}, /* halfway, to even */
        {"9007199254740994.999999999999999999999999999999", 0x1.0000000000001p+53},
        {"18446744073709551616", 0x1p+64},
        {"18446744073709550592", 0x1p+64}, /* halfway, to even: up into another power of two */
        {"18446744073709550591", 0x1.fffffffffffffp+63},
        {"1.7976931348623157e308", DBL_MAX},
        {"1.7976931348623158e308", DBL_MAX},
        {"2.2250738585072014e-308", DBL_MIN},
        {"2.2250738585072011e-308", 0x0.fffffffffffffp-1022},
        {"4.9e-324", 0x1p-1074},
        {"2.4703282292062328e-324", 0x1p-1074}, /* more than half of the smallest double */
        {"2.4703282292062327e-324", 0.0},
        {"1e-400", 0.0},
        {"0e999999999999999999999", 0.0},
        {"1e-999999999999999999999", 0.0},
        {"123456789012345678e-17", 0x1.3c0ca428c59fbp+0},
        {"1234567890123456780000000000000000000000e-39", 0x1.3c0ca428c59fbp+0},
        {"0.0", 0.0},
        {"8.41e21", 0x1.c7e83209e90b2p+72},
        {"9.5367431640625e-07", 0x1p-20},
        {"9007199254740993.00000000000000000000000000000000000000001", 0x1.0000000000001p+53},
        {"9007199254740992.99999999999999999999999999999999999999999", 0x1p+53},
        {"9223372036854775807.0", 0x1p+63},
        {"9223372036854774784.0", 0x1.fffffffffffffp+62},
        {"1.00000000000000011102230246251565404236316680908203125", 0x1p+0}, /* 1 + 2^-53 */
        {"1.00000000000000011102230246251565404236316680908203124", 0x1p+0},
        {"1.00000000000000011102230246251565404236316680908203126", 0x1.0000000000001p+0},
        {"0.500000000000000166533453693773481063544750213623046875", 0x1.0000000000002p-1},
        {"2.2250738585072012e-308", 0x1p-1022},
        {"4.9406564584124654e-324", 0x1p-1074},
        {"1.797693134862315807e308", DBL_MAX},
        {"123456789012345678901234567890e-20", 0x1.26580b487e6b7p+30},
        {"7.41098468761869816264853189302332058547589703921487146638378523751013260905313127797949"
         "7545424539885696948470431685765963899850655339096945981621940161728171894510697854671067"
         "9176872575177347315553307795408549809608457500958111373034747658096871009590975442271004"
         "7573078097111189357848386756539987835030152280559340465937397917907387238682993958184816"
         "6016912201945649993128979841136206248449867871357218035220901702390328579173252022052897"
         "4020802906854021606612375549983402671300035812486479041385743401875520901590172592547146"
         "2961751341597749387185747378709616456389087181198412716730560170454930047052695901657637"
         "7688490826798697257336652176556794107250876433756084600398490497214911746308553955635418"
         "8641513168478436313080237596295773983001708984375e-324",
         0x1p-1073}, /* 3 * 2^-1075, all digits */
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        check_double(rows[i].text, rows[i].expected);
    }
    CHECK(parse("1.7976931348623159e308").kind == SF_NUMBER_NONE, "beyond the largest double");
    CHECK(parse("1e99999999999999999999").kind == SF_NUMBER_NONE, "far beyond");
}

/* Write `before`, `count` times `c`, and `after`. */
static void repeat(char *to, size_t size, const char *before, char c, size_t count,
                   const char *after) {
    size_t used = strlen(before);
    REQUIRE(used + count + strlen(after) < size, "%s", before);
    memcpy(to, before, used);
    memset(to + used, c, count);
    strcpy(to + used + count, after);
}

static void test_long_texts(void) {
    static const struct {
        const char *before;
        char digit;
        size_t count;
        const char *after;
        double value;
    } rows[] = {
        {"1.", '0', 700, "", 1.0},
        {"1.", '0', 700, "1", 1.0},
        {"0.", '9', 700, "", 1.0},
        {"1.0000000000000001110223024625156540423631668090820312", '4', 700, "", 0x1p+0},
        {"1.00000000000000011102230246251565404236316680908203125", '0', 700, "1",
         0x1.0000000000001p+0},
        {"9007199254740993.", '0', 700, "", 0x1p+53},
        {"9007199254740993.", '0', 700, "1", 0x1.0000000000001p+53},
        {"", '0', 700, "5.0", 5.0},
        {"0.", '0', 307, "1", 1e-308},
        {"0.", '0', 400, "1", 0.0},
        {"0.", '0', 400, "1e401", 1.0},
        {"1", '0', 300, ".0", 1e300},
        {"1", '0', 400, "e-400", 1.0},
        {"3", '3', 700, "e-700", 0x1.aaaaaaaaaaaabp+1},
        {"1e", '0', 700, "5", 1e5},
        {"1e-", '9', 700, "", 0.0},
        {"0e", '9', 700, "", 0.0},
        {"0.", '0', 700, "e99999", 0.0},
    };
    char text[1024];
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        repeat(text, sizeof text, rows[i].before, rows[i].digit, rows[i].count, rows[i].after);
        check_double(text, rows[i].value);
    }
    repeat(text, sizeof text, "1", '0', 400, "");
    CHECK(parse(text).kind == SF_NUMBER_NONE, "%.20s", text);
    repeat(text, sizeof text, "1e", '9', 700, "");
    CHECK(parse(text).kind == SF_NUMBER_NONE, "%.20s", text);
    repeat(text, sizeof text, "-1e", '0', 700, "309");
    CHECK(parse(text).kind == SF_NUMBER_NONE, "%.20s", text);

    /* as long as the value of a property can be */
    char *longest = malloc(65536);
    REQUIRE(longest != NULL, "%s", "memory");
    test_defer(free, longest);
    repeat(longest, 65536, "9007199254740993.", '0', 65500, "1");
    check_double(longest, 0x1.0000000000001p+53);
    repeat(longest, 65536, "", '0', 65500, "7");
    CHECK(parse(longest).integer == 7, "%s", "zeros and a 7");
    repeat(longest, 65536, "", '9', 65535, "");
    CHECK(parse(longest).kind == SF_NUMBER_NONE, "%s", "all nines");
}

/* A number exactly between two doubles is rounded to the even one. With a 1 after many zeros it is rounded up. */
static void test_ties_are_broken_by_digits_far_behind(void) {
    uint64_t state = test_seed();
    static char text[4096];
    for (int round = 0; round < 2000; round++) {
        /* small exponents, so that the numbers have many digits */
        uint64_t bits = test_random(&state) % (UINT64_C(600) << 52);
        double below = real_of(bits);
        double above = real_of(bits + 1);
        long double middle = ((long double)below + (long double)above) / 2;
        if (middle <= (long double)below || middle >= (long double)above) {
            continue; /* long double has the same precision here */
        }
        int n = snprintf(text, 3000, "%.1100Le", middle);
        double even = bits % 2 == 0 ? below : above;
        CHECK(bits_of(parse(text).real) == bits_of(even), "%a and the next: tie", below);
        /* put zeros and a 1 before the exponent */
        char *e = strchr(text, 'e');
        REQUIRE(e != NULL && n > 0, "%s", text);
        char exponent[16];
        snprintf(exponent, sizeof exponent, "%s", e);
        size_t zeros = test_random(&state) % 800;
        memset(e, '0', zeros);
        snprintf(e + zeros, sizeof text - (size_t)(e - text) - zeros, "1%s", exponent);
        CHECK(bits_of(parse(text).real) == bits_of(above), "%a and the next: above the tie", below);
    }
}

static void test_the_short_way_rounds_as_strtod_does(void) {
    uint64_t state = test_seed();
    long rounds = test_long() ? 5000000 : 200000;
    for (long round = 0; round < rounds; round++) {
        char text[64];
        unsigned long long digits = test_random(&state) >> test_random(&state) % 64;
        unsigned long long more = test_random(&state) % 1000000000000;
        switch (test_random(&state) % 4) {
        case 0:
            snprintf(text, sizeof text, "%llu.%llu", digits, more);
            break;
        case 1:
            snprintf(text, sizeof text, "%llue%d", digits, (int)(test_random(&state) % 700) - 350);
            break;
        case 2:
            snprintf(text, sizeof text, "%llu%012llu%012llue-%d", digits, more, more,
                     (int)(test_random(&state) % 380));
            break;
        default:
            snprintf(text, sizeof text, "%.17g",
                     real_of(test_random(&state) % (UINT64_C(2046) << 52)));
            break;
        }
        double expected = strtod(text, NULL);
        double actual = double_of(parse(text));
        CHECK(bits_of(actual) == bits_of(expected), "%s: %a instead of %a", text, actual, expected);
    }
}

/* Check digits * 10^exponent, written with an exponent, and with a point if that is short. */
static void check_beside_strtod(uint64_t digits, int exponent) {
    char text[64];
    snprintf(text, sizeof text, "%llue%d", (unsigned long long)digits, exponent);
    const double expected = strtod(text, NULL);
    check_double(text, expected);
    if (exponent <= 0 && exponent > -24) {
        const int n =
            snprintf(text, sizeof text, "-%0*llu", 1 - exponent, (unsigned long long)digits);
        char *point = text + n + exponent;
        memmove(point + 1, point, (size_t)(1 - exponent));
        *point = '.';
        check_double(text, -expected);
    }
}

/* The numbers of 19 digits around odd * 2^power. */
static void check_around(uint64_t odd, int power) {
    char text[64];
    snprintf(text, sizeof text, "%.18Le", ldexpl((long double)odd, power));
    char *end;
    text[1] = text[0]; /* the digits without the point */
    const uint64_t digits = strtoull(text + 1, &end, 10);
    const int exponent = (int)strtol(end + 1, NULL, 10) - 18;
    for (uint64_t near = digits - 3; near <= digits + 3; near++) {
        check_beside_strtod(near, exponent);
    }
}

/* A tie has 54 bits, of which the last is 1. Few ties can be written in 19 digits, but such numbers come close to all. */
static void test_short_numbers_at_ties_round_as_strtod_does(void) {
    uint64_t state = test_seed();
    for (int power = -1074; power < 1024; power++) {
        check_around(1, power);
    }
    for (long round = test_long() ? 2000000 : 10000; round > 0; round--) {
        const uint64_t odd = test_random(&state) >> 10 | UINT64_C(1) << 53 | 1;
        check_around(odd, (int)(test_random(&state) % 2046) - 1075);
        check_around(odd, (int)(test_random(&state) % 14) - 4); /* exact ties */
        check_around(odd, -(int)(test_random(&state) % 60));
        check_beside_strtod(test_random(&state) >> test_random(&state) % 56 | 1,
                            (int)(test_random(&state) % 600) - 320);
    }
}

static void test_long_integers_are_exact(void) {
    for (int64_t integer = INT64_MAX; integer > 0; integer /= 3) {
        char text[32];
        snprintf(text, sizeof text, "-%lld", (long long)integer);
        CHECK(parse(text).kind == SF_NUMBER_INTEGER && parse(text).integer == -integer, "%s", text);
        CHECK(parse(text + 1).kind == SF_NUMBER_INTEGER && parse(text + 1).integer == integer, "%s",
              text + 1);
    }
    CHECK(parse("9223372036854775808").kind == SF_NUMBER_DIGITS, "%s", "2^63");
    CHECK(parse("18446744073709551617").kind == SF_NUMBER_DIGITS, "%s", "2^64 + 1");
}

/* ---- order ----------------------------------------------------------------------------------------------------- */

/* Each row is greater than the one before. Texts in one row are equal. */
static void test_order_is_mathematical(void) {
    static const char *const rows[][2] = {
        {"-1.7976931348623157e308", NULL},
        {"-9223372036854777856.0", NULL},
        {"-9223372036854775808", "-9223372036854775808.0"},
        {"-9223372036854775807", NULL},
        {"-9007199254740993", NULL},
        {"-9007199254740992", "-9007199254740992.0"},
        {"-1.5", NULL},
        {"-1", "-1.0"},
        {"-0.5", NULL},
        {"-4.9e-324", NULL},
        {"0", "-0.0"},
        {"4.9e-324", NULL},
        {"0.5", NULL},
        {"0.99999999999999988", NULL},
        {"1", "1.0"},
        {"1.0000000000000002", NULL},
        {"9007199254740992", "9007199254740992.0"},
        {"9007199254740993", NULL},
        {"9007199254740994", "9007199254740994.0"},
        {"9223372036854774784.0", NULL},
        {"9223372036854775807", NULL},
        {"9223372036854775808.0", NULL},
        {"1.7976931348623157e308", NULL},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        for (size_t j = 0; j < N_ROWS(rows); j++) {
            for (size_t k = 0; k < 4; k++) {
                const char *left = rows[i][k % 2];
                const char *right = rows[j][k / 2];
                if (left != NULL && right != NULL) {
                    enum sf_relation expected = i < j ? SF_LESS : i == j ? SF_EQUAL : SF_GREATER;
                    CHECK(sf_number_compare(parse(left), parse(right)) == expected, "%s and %s",
                          left, right);
                }
            }
        }
    }
}

static void test_next_rank_makes_less_less_or_equal(void) {
    static const char *const texts[] = {"0",
                                        "5",
                                        "-5",
                                        "5.5",
                                        "-0.5",
                                        "1e300",
                                        "-1e300",
                                        "9223372036854775807",
                                        "-9223372036854775808"};
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        struct sf_rank rank = sf_number_rank(parse(texts[i]));
        struct sf_rank next = sf_rank_next(rank);
        CHECK(sf_rank_is_less(rank, next) && !sf_rank_is_less(next, rank), "%s", texts[i]);
        for (size_t j = 0; j < N_ROWS(texts); j++) {
            struct sf_rank other = sf_number_rank(parse(texts[j]));
            bool at_most = sf_rank_is_less(other, rank) || sf_rank_is_equal(other, rank);
            CHECK((sf_rank_is_less(other, next) != 0) == at_most, "%s and %s", texts[j], texts[i]);
        }
    }
}

/* Each is less than the next one. */
static void test_integers_of_any_length_are_in_order(void) {
    static const char *const texts[] = {
        "-123456789012345678901234567890",
        "-18446744073709551615",
        "-00018446744073709551614",
        "-9223372036854775809",
        "-9223372036854775808",
        "0",
        "9223372036854775807",
        "9223372036854775808",
        "18446744073709551614",
        "+18446744073709551615",
        " 0018446744073709551616 ",
        "123456789012345678901234567889",
        "123456789012345678901234567890",
    };
    for (size_t i = 0; i < N_ROWS(texts); i++) {
        for (size_t j = 0; j < N_ROWS(texts); j++) {
            enum sf_relation expected = i < j ? SF_LESS : i > j ? SF_GREATER : SF_EQUAL;
            CHECK(sf_number_compare(parse(texts[i]), parse(texts[j])) == expected, "%s and %s",
                  texts[i], texts[j]);
        }
    }
}

static void test_rank_gives_the_number_back(void) {
    uint64_t state = test_seed();
    for (int round = 0; round < 100000; round++) {
        struct sf_number real = sf_number_real(real_of(test_random(&state)));
        struct sf_number integer = sf_number_integer((int64_t)test_random(&state));
        if (real.kind == SF_NUMBER_REAL) {
            struct sf_number back = sf_number_of_rank(SF_NUMBER_REAL, sf_number_rank(real));
            CHECK(bits_of(back.real) == bits_of(real.real), "%a became %a", real.real, back.real);
        }
        CHECK(sf_number_of_rank(SF_NUMBER_INTEGER, sf_number_rank(integer)).integer ==
                  integer.integer,
              "%lld", (long long)integer.integer);
    }
}

/* ---- in expressions -------------------------------------------------------------------------------------------- */

/* clang-format off */
static void test_comparison_is_exact(void) {
    static const struct row rows[] = {
        {"sql:9007199254740993 > 9007199254740992.0", T, {NULL}},
        {"sql:9007199254740992.0 < 9007199254740993", T, {NULL}},
        {"sql:9007199254740993 = 9007199254740992.0", F, {NULL}},
        {"sql:9007199254740993 = 9007199254740993.0", F, {NULL}}, /* the right one is ...992 as a double */
        {"sql:-9007199254740993 < -9007199254740992.0", T, {NULL}},
        {"sql:9223372036854775807 = 9223372036854775807", T, {NULL}},
        {"sql:9223372036854775807 > 9223372036854775806", T, {NULL}},
        {"sql:9223372036854775807 < 9223372036854775808.0", T, {NULL}},
        {"sql:9223372036854775807 = 9223372036854775808.0", F, {NULL}},
        {"sql:9223372036854775807 > 9223372036854774784.0", T, {NULL}},
        {"sql:-9223372036854775808 = -9223372036854775808.0", T, {NULL}},
        {"sql:-9223372036854775808 > -9223372036854777856.0", T, {NULL}},
        {"sql:-9223372036854775808 < -9223372036854775807", T, {NULL}},
        {"sql:9223372036854775807 < 1e300", T, {NULL}},
        {"sql:-9223372036854775808 > -1e300", T, {NULL}},
        {"sql:0 < 4.9e-324", T, {NULL}},
        {"sql:0 > -4.9e-324", T, {NULL}},
        {"sql:5 < 5.000000000000001", T, {NULL}},
        {"sql:-5 > -5.000000000000001", T, {NULL}},
        {"sql:5 > 4.999999999999999", T, {NULL}},
        {"sql:-5 < -4.999999999999999", T, {NULL}},
        {"sql:0 = -0.0", T, {NULL}},
        {"sql:-0.0 < 0", F, {NULL}},
        {"sql:-0.0 = 0.0", T, {NULL}},
        {"sql:0.1 + 0.2 = 0.3", T, {NULL}},
        {"sql:a = 9007199254740993", F, {"a", "9007199254740992"}},
        {"sql:a = 9007199254740993", T, {"a", "9007199254740993"}},
        {"sql:a = 9007199254740993", F, {"a", "9007199254740993.0"}},
        {"sql:a > 9007199254740992.0", T, {"a", "9007199254740993"}},
        {"sql:a > 9223372036854775807", T, {"a", "9223372036854775808"}},
        {"sql:a > 9223372036854775807", F, {"a", "9223372036854775807"}},
        {"sql:a < -9223372036854775808", T, {"a", "-9223372036854775809"}},
        {"sql:a = -9223372036854775808", F, {"a", "-9223372036854775809"}},
        {"sql:a < b", T, {"a", "18446744073709551614", "b", "18446744073709551615"}},
        {"sql:a < b", F, {"a", "18446744073709551615", "b", "18446744073709551615"}},
        {"a<18446744073709551615", T, {"a", "18446744073709551614"}},
        {"a>=18446744073709551615", ROW_NO, {"a", "18446744073709551614"}},
        {"a<=18446744073709551615", T, {"a", "+018446744073709551615"}},
        {"a>18446744073709551615", T, {"a", "5", "a", "18446744073709551616", "a", "x"}},
        {"sql:a < -9223372036854775808", T, {"a", "-9223372036854777857"}},
        {"sql:a < b", T, {"a", "9223372036854775806", "b", "9223372036854775807"}},
        {"sql:a < b", T, {"a", "9223372036854775807", "b", "9223372036854775808"}},
        {"sql:a < b", T, {"a", "-1.5", "b", "-1"}},
        {"sql:a BETWEEN 9007199254740993 AND 9007199254740993", F, {"a", "9007199254740992.0"}},
        {"a>9007199254740992", T, {"a", "9007199254740993"}},
        {"a>=9007199254740993", ROW_NO, {"a", "9007199254740992.0"}},
        {"a<=9007199254740992.0", ROW_NO, {"a", "9007199254740993"}},
        {"a>9223372036854775807", T, {"a", "9223372036854775808"}},
        {"a>9223372036854775808", ROW_NO, {"a", "9223372036854775807"}},
        {"a>=9223372036854775808", ROW_NO, {"a", "9223372036854775807"}},
        {"a<=1e999", BAD, {NULL}},
        {"a>=0.0", T, {"a", "-0"}},
        {"a>0", ROW_NO, {"a", "1e-400"}}, /* too small for a double is 0 */
    };
    rows_check(NULL, rows, N_ROWS(rows));
}

static void test_integer_literals_have_64_bits(void) {
    static const struct row rows[] = {
        {"sql:a = 9223372036854775807", T, {"a", "9223372036854775807"}},
        {"sql:a = 9223372036854775807L", T, {"a", "9223372036854775807"}},
        {"sql:a = 0009223372036854775807", T, {"a", "9223372036854775807"}},
        {"sql:a = 9223372036854775808", BAD, {NULL}},
        {"sql:a = +9223372036854775808", BAD, {NULL}},
        {"sql:a = 9223372036854775808L", BAD, {NULL}},
        {"sql:a = 18446744073709551616", BAD, {NULL}},
        {"sql:a = 99999999999999999999999", BAD, {NULL}},
        {"sql:a = -9223372036854775807", T, {"a", "-9223372036854775807"}},
        {"sql:a = -9223372036854775808", T, {"a", "-9223372036854775808"}},
        {"sql:a = -9223372036854775808L", T, {"a", "-9223372036854775808"}},
        {"sql:a IN (-9223372036854775808)", T, {"a", "-9223372036854775808"}},
        {"sql:a BETWEEN -9223372036854775808 AND 0", T, {"a", "-9223372036854775808"}},
        {"sql:a = -0009223372036854775808", T, {"a", "-9223372036854775808"}},
        {"sql:a = - 9223372036854775808", BAD, {NULL}},
        {"sql:a IN (- 9223372036854775808)", BAD, {NULL}},
        {"sql:a = - 9223372036854775807", T, {"a", "-9223372036854775807"}},
        {"sql:a = -9223372036854775809", BAD, {NULL}},
        {"sql:a = -19223372036854775808", BAD, {NULL}},
        {"sql:a = -92233720368547758080", BAD, {NULL}},
        {"sql:a IN (-9223372036854775809)", BAD, {NULL}},
        {"sql:a IN (9223372036854775808)", BAD, {NULL}},
        {"sql:a = -(9223372036854775808)", BAD, {NULL}},
        {"sql:a - 9223372036854775808 = 0", BAD, {NULL}},
        {"sql:5 -9223372036854775808 = 0", BAD, {NULL}},
        {"sql:- -9223372036854775808 = a", T, {"a", "9223372036854775808"}},
        {"sql:9223372036854775808.0 = a", T, {"a", "9223372036854775808"}},
        {"sql:a = 1e308", F, {"a", "1"}},
        {"sql:a = 1e309", BAD, {NULL}},
        {"sql:a = -1e309", BAD, {NULL}},
        {"sql:a = 1.7976931348623159e308", BAD, {NULL}},
        {"sql:a IN (1e309)", BAD, {NULL}},
        {"sql:a = 1e-400", T, {"a", "0"}},
        {"sql:a = 0e999999999999999999999", T, {"a", "0"}},
        {"sql:a = 1e99999999999999999999", BAD, {NULL}},
    };
    rows_check(NULL, rows, N_ROWS(rows));
}

static void test_arithmetic_is_exact_within_64_bits(void) {
    static const struct row rows[] = {
        {"sql:9223372036854775806 + 1 = 9223372036854775807", T, {NULL}},
        {"sql:9007199254740992 + 1 = 9007199254740993", T, {NULL}},
        {"sql:a + 1 = 9007199254740993", T, {"a", "9007199254740992"}},
        {"sql:a + 1 = 9007199254740993", F, {"a", "9007199254740992.0"}}, /* one side is a double */
        {"sql:9223372036854775807 + 1 = 9223372036854775808.0", T, {NULL}},
        {"sql:9223372036854775807 + 1 > 9223372036854775807", T, {NULL}},
        {"sql:-9223372036854775807 - 1 = -9223372036854775808", T, {NULL}},
        {"sql:-9223372036854775808 - 1 = -9223372036854775808.0", T, {NULL}},
        {"sql:-9223372036854775808 + -1 < -9223372036854775808", F, {NULL}},
        {"sql:0 - -9223372036854775808 = 9223372036854775808.0", T, {NULL}},
        {"sql:-a = 9223372036854775808.0", T, {"a", "-9223372036854775808"}},
        {"sql:-a = 9223372036854775807", T, {"a", "-9223372036854775807"}},
        {"sql:-a - 1 = -9223372036854775808", T, {"a", "9223372036854775807"}},
        {"sql:3037000499 * 3037000499 = 9223372030926249001", T, {NULL}},
        {"sql:3037000500 * 3037000500 = 9223372037000249344.0", T, {NULL}}, /* 9223372037000250000 as a double */
        {"sql:a * b = -9223372036854775808", T, {"a", "4611686018427387904", "b", "-2"}},
        {"sql:a * b = 9223372036854775808.0", T, {"a", "4611686018427387904", "b", "2"}},
        {"sql:a * -1 = 9223372036854775808.0", T, {"a", "-9223372036854775808"}},
        {"sql:-1 * a = 9223372036854775808.0", T, {"a", "-9223372036854775808"}},
        {"sql:a * 0 = 0", T, {"a", "-9223372036854775808"}},
        {"sql:a * 1 = -9223372036854775808", T, {"a", "-9223372036854775808"}},
        {"sql:9007199254740993 * 1 = 9007199254740993", T, {NULL}},
        {"sql:9007199254740993 * 1.0 = 9007199254740993", F, {NULL}},
        {"sql:9007199254740993 / 1 = 9007199254740993", F, {NULL}}, /* always doubles */
        {"sql:9007199254740993 / 1 = 9007199254740992", T, {NULL}},
        {"sql:1 / 3 * 3 = 1", T, {NULL}},
        {"sql:a + 1 + 1 = 9223372036854775807", T, {"a", "9223372036854775805"}},
        {"sql:a / 2 = -4611686018427387904", T, {"a", "-9223372036854775808"}},
        {"sql:a / -1 = 9223372036854775808.0", T, {"a", "-9223372036854775808"}},
        {"sql:1e308 + 1e308 > 0", U, {NULL}}, /* not finite */
        {"sql:-1e308 - 1e308 < 0", U, {NULL}},
        {"sql:1e308 * 10 IS NULL", T, {NULL}},
        {"sql:1e308 / 1e-10 IS NULL", T, {NULL}},
        {"sql:1e308 * 10 - 1e308 * 10 = 0", U, {NULL}},
        {"sql:1 / (1e308 * 10) = 0", U, {NULL}}, /* unknown from the first step on */
        {"sql:a * a > 0", U, {"a", "1e200"}},
        {"sql:a * a = 0", T, {"a", "1e-200"}},
        {"sql:1e-308 / 1e10 > 0", T, {NULL}}, /* subnormal */
        {"sql:4.9e-324 / 2 = 0", T, {NULL}},
        {"sql:1 / a IS NULL", T, {"a", "-0.0"}},
        {"sql:1 / a IS NULL", T, {"a", "1e-400"}},
        {"sql:0 / a = 0", T, {"a", "5"}},
        {"sql:-a = 0 AND a = 0", T, {"a", "0.0"}},
    };
    rows_check(NULL, rows, N_ROWS(rows));
}
/* clang-format on */

/* ---- writing --------------------------------------------------------------------------------------------------- */

static void test_writing_gives_what_reads_the_same(void) {
    uint64_t state = test_seed();
    char text[SF_NUMBER_TEXT_BYTES];
    for (int round = 0; round < 100000; round++) {
        struct sf_number number = round % 2 == 0 ? sf_number_real(real_of(test_random(&state)))
                                                 : sf_number_integer((int64_t)test_random(&state));
        if (number.kind != SF_NUMBER_NONE) {
            size_t bytes = sf_number_write(number, text);
            struct sf_number back = parse(text);
            CHECK(bytes == strlen(text) && back.kind == number.kind, "%s", text);
            CHECK(sf_number_compare(back, number) == SF_EQUAL, "%s", text);
        }
    }
    sf_number_write(sf_number_real(5.0), text);
    CHECK(strcmp(text, "5.0") == 0, "%s", text);
    sf_number_write(sf_number_real(0.1), text);
    CHECK(strcmp(text, "0.1") == 0, "%s", text);
}

static void test_the_locale_makes_no_difference(void) {
    if (use_decimal_comma()) {
        test_forms();
        test_rounding_to_nearest_even();
        test_writing_gives_what_reads_the_same();
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_forms),
        TEST(test_scan_stops_where_the_number_does),
        TEST(test_rounding_to_nearest_even),
        TEST(test_long_texts),
        TEST(test_ties_are_broken_by_digits_far_behind),
        TEST(test_the_short_way_rounds_as_strtod_does),
        TEST(test_short_numbers_at_ties_round_as_strtod_does),
        TEST(test_long_integers_are_exact),
        TEST(test_order_is_mathematical),
        TEST(test_next_rank_makes_less_less_or_equal),
        TEST(test_integers_of_any_length_are_in_order),
        TEST(test_rank_gives_the_number_back),
        TEST(test_comparison_is_exact),
        TEST(test_integer_literals_have_64_bits),
        TEST(test_arithmetic_is_exact_within_64_bits),
        TEST(test_writing_gives_what_reads_the_same),
        TEST(test_the_locale_makes_no_difference),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
