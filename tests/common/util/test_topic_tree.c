/* SPDX-License-Identifier: BSD-3-Clause
 *
 * topic_tree against a linear search, with random topic filters that come and go. */
#include "common/util/topic_tree.h"
#include "common/util/topics.h"
#include "tests/support/failing_memory.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

enum { N_ENTRIES = 100, TEXT_BYTES = 100 };

struct entry {
    char text[TEXT_BYTES];
    bool is_added;
    int n_visits;
};

static void count(void *user, void *value) {
    (void)user;
    ((struct entry *)value)->n_visits++;
}

/* A quarter of them end near the deepest level of the tree. */
static void make_filter(uint64_t *random, char text[TEXT_BYTES]) {
    static const char *const levels[] = {"a", "b", "ab", "", "$s", "+", "#"};
    text[0] = '\0';
    for (int n = test_random(random) % 4 == 0 ? TOPIC_TREE_LEVELS - 2 : 0; n > 0; n--) {
        strcat(text, "a/");
    }
    for (uint64_t n = test_random(random) % 4; n > 0; n--) {
        strcat(strcat(text, levels[test_random(random) % (N_ROWS(levels) - 1)]), "/");
    }
    strcat(text, levels[test_random(random) % N_ROWS(levels)]);
}

static void check_visits(struct entry *entries, const char *text,
                         bool (*fits)(const char *, const char *)) {
    for (struct entry *entry = entries; entry < entries + N_ENTRIES; entry++) {
        int least = entry->is_added && fits(text, entry->text);
        CHECK(entry->n_visits >= least && entry->n_visits <= entry->is_added,
              "'%s' finds '%s' %d times", text, entry->text, entry->n_visits);
        entry->n_visits = 0;
    }
}

static void test_nothing_is_missed_or_found_twice(void) {
    static struct entry entries[N_ENTRIES];
    struct topic_tree *tree = NULL;
    uint64_t random = test_seed();
    long n_blocks = memory.n_living;
    for (int i = 0; i < (test_long() ? 1000000 : 10000) && !test_has_failed(); i++) {
        struct entry *entry = &entries[test_random(&random) % N_ENTRIES];
        if (entry->is_added) {
            topic_tree_remove(tree, entry->text, entry);
        }
        make_filter(&random, entry->text);
        memory_arm_one(test_random(&random) % 40);
        entry->is_added = topic_tree_add(&tree, entry->text, entry);
        CHECK(memory_disarm() != entry->is_added, "adding '%s'", entry->text);

        char text[TEXT_BYTES];
        make_filter(&random, text);
        topic_tree_visit_covering(tree, text, count, NULL);
        check_visits(entries, text, topic_filter_is_within);
        topic_tree_visit_overlapping(tree, text, count, NULL);
        check_visits(entries, text, topic_filters_overlap);
    }
    topic_tree_free(tree);
    CHECK(memory.n_living == n_blocks, "%ld blocks are left", memory.n_living - n_blocks);
}

static void test_unrelated_filters_are_not_visited(void) {
    struct topic_tree *tree = NULL;
    struct entry all = {0};
    for (int i = 0; i < 1000; i++) {
        sprintf(all.text, "%s/t%d/#", i % 2 == 0 ? "+" : "site", i / 2);
        REQUIRE(topic_tree_add(&tree, all.text, &all), "out of memory");
    }
    topic_tree_visit_covering(tree, "site/t7/x", count, NULL);
    topic_tree_visit_covering(tree, "site/#", count, NULL);
    topic_tree_visit_overlapping(tree, "+/t7/#", count, NULL);
    CHECK(all.n_visits == 2 + 0 + 2, "%d visits", all.n_visits);
    topic_tree_free(tree);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_nothing_is_missed_or_found_twice),
        TEST(test_unrelated_filters_are_not_visited),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
