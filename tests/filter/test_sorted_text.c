/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Filters with the same sorted text form one share group. If two of them differed for any message, that message would be
 * lost on the turn of the wrong member.
 *
 * TEST_SEED=<number> repeats a run. TEST_LONG=1 makes it longer. */
#include <string.h>

#include "filter/eval/filter.h"
#include "filter/host.h"
#include "filter/parse/canonical.h"
#include "tests/support/engine.h"
#include "tests/support/fixture.h"
#include "tests/support/reference/generator.h"
#include "tests/support/runner.h"

enum { N_MESSAGES = 20 }; /* for each pair of filters */

/* ---- examples ---- */

static void test_examples(void) {
    static const struct {
        const char *a, *b;
        bool is_same;
    } rows[] = {
        {"a=1&b=2", "b=2&a=1", true},
        {"a=1&a>0&a!=1", "a!=1&a>0&a=1", true},
        {".a=1&%2Ea=1", "%2Ea=1&.a=1", true},
        {"tag:x||*||y", "tag:y||x||*", true},
        {"sql:a IN (1, 'x', -2, '1')", "sql:a IN ('1', -2, 1, 'x')", true},
        {"sql:(a AND b) AND c", "sql:b AND (c AND a)", true},
        {"sql:(a OR b) AND (a OR b OR c)", "sql:(c OR b OR a) AND (b OR a)", true},
        {"sql:(a OR b) = TRUE", "sql:(b OR a) = TRUE", true},
        {"sql:a IS NULL OR a IS NOT NULL", "sql:a IS NOT NULL OR a IS NULL", true},
        {"sql:a IS TRUE OR a IS UNKNOWN", "sql:a IS UNKNOWN OR a IS TRUE", true},
        {"sql:a = TRUE OR a = FALSE", "sql:a = FALSE OR a = TRUE", true},
        {"sql:a + b = 1 OR a * b = 1", "sql:a * b = 1 OR a + b = 1", true},
        {"sql:a LIKE 'x!y' OR a LIKE 'x!y' ESCAPE '!'",
         "sql:a LIKE 'x!y' ESCAPE '!' OR a LIKE 'x!y'", true},
        {"sql:a[*] = 1 OR a = 1", "sql:a = 1 OR a[*] = 1", true},
        {"sql:a[*] = 1", "sql:a = 1", false},
        {"a=1&b=2", "a=2&b=1", false},
        {"a=1&b=2", "sql:b = '2' AND a = '1'", false}, /* SQL reads only the last of several */
        {"tag:x||y", "sql:TAGS IN ('y', 'x')", false},
        {"sql:a OR b", "sql:b AND a", false},
        {"sql:a < b", "sql:b < a", false},
        {"sql:a - b = 1", "sql:b - a = 1", false},
        {"sql:a BETWEEN b AND c", "sql:b BETWEEN a AND c", false},
        {"sql:a IN (1.0, 5)", "sql:a IN (5, '1.0')", false},
        {"sql:a OR b AND c", "sql:(a OR b) AND c", false},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        open_fixture();
        CHECK(sf_filter_is_reordering(compile(rows[i].a), compile(rows[i].b)) == rows[i].is_same,
              "%s and %s", rows[i].a, rows[i].b);
    }
}

static void test_canonical_text_keeps_its_order(void) {
    open_fixture();
    struct sf_filter *filter = compile("b=2&a=1");
    CHECK(strcmp(sf_filter_sorted_text(filter), "kv:a=1&b=2") == 0, "sorted");
    CHECK(strcmp(sf_filter_text(filter, NULL), "kv:b=2&a=1") == 0, "canonical");
}

/* ---- random filters ---- */

enum shuffling { ONLY_AND_OR_IN, ANY_OPERATOR };

/* Put the list that begins at *list into a random order. */
static void shuffle_list(uint64_t *state, struct sf_node **list) {
    struct sf_node *rest = *list;
    *list = NULL;
    for (size_t n = 0; rest != NULL; n++) {
        struct sf_node *node = rest, **place = list;
        rest = rest->next;
        for (uint64_t skipped = test_random(state) % (n + 1); skipped > 0; skipped--) {
            place = &(*place)->next;
        }
        node->next = *place;
        *place = node;
    }
}

static void shuffle_tree(uint64_t *state, struct sf_node *node, enum shuffling shuffling) {
    for (struct sf_node *child = node->first; child != NULL; child = child->next) {
        shuffle_tree(state, child, shuffling);
    }
    if (node->type == SF_NODE_IN) {
        shuffle_list(state, &node->first->next);
    } else if (node->type == SF_NODE_AND || node->type == SF_NODE_OR ||
               (shuffling == ANY_OPERATOR && test_random(state) % 2 == 0)) {
        shuffle_list(state, &node->first);
    }
}

/* A filter with the operands of `filter` in a random order. NULL: that is invalid. */
static struct sf_filter *shuffled(uint64_t *state, const struct sf_options *options,
                                  const struct sf_filter *filter, enum shuffling shuffling) {
    struct sf_arena arena;
    _Alignas(max_align_t) char first[SF_ARENA_FIRST_BYTES];
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX / 2);
    struct sf_buffer text = {.arena = &arena};
    struct sf_node *root = sf_filter_parse(filter, &arena);
    REQUIRE(root != NULL, "memory");
    const enum sf_dialect dialect = sf_filter_dialect(filter);
    shuffle_tree(state, root, dialect == SF_DIALECT_SQL ? shuffling : ONLY_AND_OR_IN);
    sf_canonical_write(&text, dialect, root);
    struct sf_filter *other = NULL;
    (void)!sf_compile(fixture.schema, options, text.data, text.bytes, &other, NULL);
    sf_arena_deinit(&arena);
    return other;
}

static struct ref_filter *reference_of(const struct sf_options *options, const char *text) {
    struct ref_filter *reference = NULL;
    REQUIRE(ref_parse(options, text, strlen(text), &reference) == 0, "%.700s", text);
    return reference;
}

/* The engine must give the same for both filters, and so must the reference for their sorted text. */
static void check_agreement(uint64_t *state, const struct sf_options *options, struct sf_filter *a,
                            struct sf_filter *b) {
    static struct generated_message generated;
    struct ref_filter *sorted = reference_of(options, sf_filter_sorted_text(a));
    bool agrees = true;
    for (int i = 0; agrees && i < N_MESSAGES; i++) {
        generate_message(state, &generated);
        REQUIRE(engine_bind(fixture.message, &generated.message), "memory");
        const enum sf_truth truth = sf_eval(a, fixture.message);
        agrees = sf_eval(b, fixture.message) == truth &&
                 (ref_eval(sorted, &generated.message) == SF_TRUE) == (truth == SF_TRUE);
    }
    ref_free(sorted);
    CHECK(agrees, "%.700s and %.700s", sf_filter_text(a, NULL), sf_filter_text(b, NULL));
}

static void test_joined_filters_never_differ(void) {
    static struct generated_expression expression;
    uint64_t state = test_seed();
    unsigned n_joined = 0, n_apart = 0;
    open_fixture();
    for (unsigned round = 0; round < (test_long() ? 200000 : 8000); round++) {
        const enum shuffling shuffling = round % 2 == 0 ? ONLY_AND_OR_IN : ANY_OPERATOR;
        struct sf_options options = SF_OPTIONS_INIT;
        options.max_expression_bytes = 4 * GENERATOR_MAX_BYTES;
        options.strict_integers = test_random(&state) % 4 == 0;
        const uint64_t structure = test_random(&state);
        generate_expression(structure, test_random(&state), &expression);
        struct sf_filter *a = NULL;
        if (sf_compile(fixture.schema, &options, expression.text, expression.bytes, &a, NULL) !=
            SF_OK) {
            continue;
        }
        struct sf_filter *b = shuffled(&state, &options, a, shuffling);
        const bool is_joined = b != NULL && sf_filter_is_reordering(a, b);
        CHECK(is_joined || shuffling == ANY_OPERATOR, "apart: %.700s and %.700s",
              sf_filter_text(a, NULL), b == NULL ? "an invalid one" : sf_filter_text(b, NULL));
        if (is_joined) {
            check_agreement(&state, &options, a, b);
        }
        n_joined += is_joined && a != b;
        n_apart += !is_joined && b != NULL;
        sf_filter_unref(a);
        sf_filter_unref(b);
    }
    test_note("%u pairs are joined, and %u apart", n_joined, n_apart);
    CHECK(n_joined > 1000 && n_apart > 300, "too few pairs");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_examples),
        TEST(test_canonical_text_keeps_its_order),
        TEST(test_joined_filters_never_differ),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
