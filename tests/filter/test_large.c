/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Long payloads and lists, for which a message's buffers grow: between short ones, at the limits, and without memory. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/host.h"
#include "tests/support/engine.h"
#include "tests/support/failing_memory.h"
#include "tests/support/fixture.h"
#include "tests/support/runner.h"

static struct engine_text payload;

static void add(const char *text, size_t n) {
    const size_t bytes = strlen(text);
    for (size_t i = 0; i < n; i++) {
        engine_write(&payload, text, bytes);
    }
}

static void make(const char *head, const char *repeated, size_t n, const char *tail) {
    payload.bytes = 0;
    add(head, 1);
    add(repeated, n);
    add(tail, 1);
}

static void bind(void) {
    reset();
    (void)sf_message_set_payload(fixture.message, payload.text, payload.bytes);
}

static void check(const struct sf_filter *filter, enum sf_truth expected) {
    const enum sf_truth truth = sf_eval(filter, fixture.message);
    CHECK(truth == expected, "%s on %zu bytes: %s", sf_filter_text(filter, NULL), payload.bytes,
          engine_truth_name(truth));
}

/* Each holds for a batch with a hot reading, and for no other. */
static const char *const finds_hot[] = {
    ".l[*].v>98",
    "sql:NOT (.l[*].v <> 99)",
    "sql:ANY(.l[*].k = 'b' AND .l[*].v * 2 > 100)",
    "sql:.l[*].v IN (250, 99.0, -1, 7.5, 1e30)",
    ".l[k:b].v=99",
    "sql:LOWER(.l[k:'b'].k) = 'b' AND UPPER($payload) CONTAINS '99' AND LOWER(.l) CONTAINS '99'",
    "sql:LOWER(.l) IS NULL OR (.l[*].v > 98) IS NULL OR .l IS NULL OR .l[*].v = 99",
};

static void open_with_filters(void) {
    open_fixture();
    for (size_t i = 0; i < N_ROWS(finds_hot); i++) {
        (void)compile(finds_hot[i]);
    }
}

static void make_batch(size_t n, bool is_hot) {
    make("{\"l\":[", "{\"k\":\"a\",\"v\":1},", n - 1,
         is_hot ? "{\"k\":\"b\",\"v\":99}]}" : "{\"k\":\"b\",\"v\":2}]}");
}

static void test_long_and_short_payloads_take_turns(void) {
    /* 4,095 readings are 64 KB. Two fields of 8,192 fill the room for short lists. */
    static const size_t lengths[] = {1,     257,   4095, 4096,  2, 8192,  8193,
                                     16384, 16385, 3,    40000, 1, 40000, 300};
    open_with_filters();
    for (size_t i = 0; i < N_ROWS(lengths); i++) {
        for (int is_hot = 0; is_hot < 2; is_hot++) {
            make_batch(lengths[i], is_hot);
            bind();
            for (size_t k = 0; k < fixture.n_filters; k++) {
                check(fixture.filters[(i + k) % fixture.n_filters], is_hot ? SF_TRUE : SF_FALSE);
            }
        }
        if (i % 3 == 0) {
            sf_message_shrink(fixture.message);
            check(fixture.filters[0], SF_UNKNOWN);
        }
    }
}

static void test_without_memory_the_result_is_unknown_and_has_that_reason(void) {
    for (size_t i = 0; i < N_ROWS(finds_hot); i++) {
        for (int is_hot = 0; is_hot < 2; is_hot++) {
            open_fixture();
            const struct sf_filter *filter = compile(finds_hot[i]);
            make_batch(17000, is_hot);
            size_t n_unknown = 0;
            bool has_failed = true;
            for (size_t n = 0; has_failed; n++) {
                sf_message_shrink(fixture.message);
                bind();
                memory_arm_one(n);
                const enum sf_truth truth = sf_eval(filter, fixture.message);
                has_failed = memory_disarm();
                if (truth == SF_UNKNOWN) {
                    char reason[SF_REASON_BYTES];
                    sf_message_write_unread(fixture.message,
                                            sf_filter_unread(filter, fixture.message), reason);
                    CHECK(strstr(reason, "not enough memory"), "%s, allocation %zu: %s",
                          finds_hot[i], n, reason);
                    n_unknown++;
                    bind();
                }
                check(filter, is_hot ? SF_TRUE : SF_FALSE);
            }
            CHECK(n_unknown > 0, "%s", finds_hot[i]);
        }
    }
}

static void test_without_memory_the_first_elements_still_decide(void) {
    open_fixture();
    const struct sf_filter *filters[] = {compile("[*]=1"), compile("sql:ANY([*] = 1)"),
                                         compile("sql:ANY([*] = 2)")};
    make("[", "1,", 20000, "2]");
    bind();
    memory_arm(0);
    for (size_t i = 0; i < N_ROWS(filters); i++) {
        check(filters[i], i < 2 ? SF_TRUE : SF_UNKNOWN);
    }
    CHECK(memory_disarm(), "%s", "no allocation");
}

static void test_a_message_reserves_what_its_payload_needs(void) {
    open_with_filters();
    make_batch(3, true);
    const size_t before = memory.bytes_wanted;
    bind();
    const long n_living = memory.n_living;
    CHECK(memory.bytes_wanted - before < 2 << 20, "%zu bytes", memory.bytes_wanted - before);
    make_batch(17000, true);
    bind();
    for (size_t k = 0; k < fixture.n_filters; k++) {
        check(fixture.filters[k], SF_TRUE);
    }
    sf_message_shrink(fixture.message);
    reset();
    CHECK(memory.n_living == n_living, "%ld blocks stay", memory.n_living - n_living);
}

static void test_a_file_is_copied_only_for_a_filter_with_its_text(void) {
    open_fixture();
    const struct sf_filter *field = compile("sql:.v IS NULL");
    make("\x89PNG", "\1", 1 << 20, "end");
    bind();
    const size_t before = memory.bytes_wanted;
    check(field, SF_TRUE);
    CHECK(memory.bytes_wanted == before, "%zu bytes", memory.bytes_wanted - before);

    const struct sf_filter *text = compile("sql:$payload CONTAINS 'end'");
    bind();
    check(field, SF_TRUE);
    memset(payload.text, 0,
           payload.bytes); /* subfilter.h lets the host free it after the first filter */
    check(text, SF_TRUE);
}

/* Each selector leads to the same list, which would otherwise be kept once for each. */
static void test_many_paths_to_one_list_share_a_bound(void) {
    enum { N = 24 };
    char text[100];
    open_fixture();
    make("[{", "", 0, "");
    for (int i = 0; i < N; i++) {
        snprintf(text, sizeof text, "\"k%d\":1,", i);
        add(text, 1);
        snprintf(text, sizeof text, i < N / 2 ? "[k%d:1].a[*]=2" : "sql:ANY([k%d:1].a[*] = 2)", i);
        (void)compile(text);
    }
    add("\"a\":[", 1);
    add("1,", 20000);
    add("2]}]", 1);
    bind();
    const long n_living = memory.n_living;
    for (size_t i = 0; i < 2 * N; i++) {
        check(fixture.filters[i % N], SF_TRUE);
        CHECK(memory.n_living - n_living <= 3, "%ld lists", memory.n_living - n_living);
    }
}

static void test_a_search_reads_four_million_steps(void) {
    /* clang-format off */
    static const struct {
        const char *calculation; /* 39 of them are in an ANY. NULL: [*] alone */
        const char *first;
        size_t n_first;
        enum sf_truth truth;
    } rows[] = {
        {" + 0", "1,", 99999, SF_TRUE}, {" + 0", "1,", 100000, SF_UNKNOWN},
        {" + 0", "9,", 100000, SF_TRUE}, {" + 0", "null,", 100000, SF_UNKNOWN},
        {" / [0]", "1,", 50631, SF_TRUE}, {" / [0]", "1,", 50632, SF_UNKNOWN}, /* 79 steps */
        {" * 1", "1e-320,", 6399, SF_TRUE}, {" * 1", "1e-320,", 6400, SF_UNKNOWN}, /* 625 steps */
        {" * 1", "0.0,", 6400, SF_TRUE},
        {NULL, "1,", 3999999, SF_TRUE}, {NULL, "1,", 4000000, SF_UNKNOWN},
    };
    /* clang-format on */
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        open_fixture();
        if (rows[i].calculation != NULL) {
            make("sql:ANY([*]", rows[i].calculation, 39, " > 5)");
        }
        const struct sf_filter *filter =
            compile(rows[i].calculation != NULL ? payload.text : "[*]>5");
        make("[", rows[i].first, rows[i].n_first, "9]");
        bind();
        check(filter, rows[i].truth);
        CHECK(sf_filter_unread(filter, fixture.message) ==
                  (rows[i].truth == SF_UNKNOWN ? SF_UNREAD_LIST : 0),
              "row %zu", i);
    }
}

static void test_an_integer_after_many_zeros(void) {
    open_fixture();
    const struct sf_filter *less = compile(".a<123456789012345678901234567891");
    const struct sf_filter *more = compile(".a>123456789012345678901234567889");
    for (size_t n = 200000; n < 200005; n++) {
        make("{\"a\":\"", "0", n, "123456789012345678901234567890\"}");
        bind();
        check(less, SF_TRUE);
        check(more, SF_TRUE);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_long_and_short_payloads_take_turns),
        TEST(test_without_memory_the_result_is_unknown_and_has_that_reason),
        TEST(test_without_memory_the_first_elements_still_decide),
        TEST(test_a_message_reserves_what_its_payload_needs),
        TEST(test_a_file_is_copied_only_for_a_filter_with_its_text),
        TEST(test_many_paths_to_one_list_share_a_bound),
        TEST(test_a_search_reads_four_million_steps),
        TEST(test_an_integer_after_many_zeros),
    };
    const int status = run_tests(argc, argv, cases, N_ROWS(cases));
    free(payload.text);
    return status;
}
