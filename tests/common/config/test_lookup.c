/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Which rules and default filters are found for a topic: random lists, against a linear search. */
#include "common/config/default_filters.h"
#include "tests/support/runner.h"

#include <mosquitto.h>
#include <string.h>

enum { N_LISTS = 200, N_ENTRIES = 30, N_QUESTIONS = 50 };

static uint64_t state;

static size_t pick(size_t n) {
    return test_random(&state) % n;
}

/* A topic or topic filter, valid until the next call. */
static const char *make_topic(void) {
    static const char *const levels[] = {"a/", "b/", "/", "$s/", "+/"};
    static const char *const ends[] = {"a", "b", "+", "#"};
    static char text[20];
    text[0] = '\0';
    for (size_t n = pick(4); n > 0; n--) {
        strcat(text, levels[pick(N_ROWS(levels))]);
    }
    return strcat(text, ends[pick(N_ROWS(ends))]);
}

/* `member` gets a condition. If it is "for", some entries lack it. */
static json_t *make_list(int n, const char *member) {
    static const char *const conditions[] = {"$clientid = 'x'", "$clientid = 'y'", NULL};
    json_t *list = json_array();
    for (int i = 0; i < n; i++) {
        const char *condition = conditions[pick(strcmp(member, "for") == 0 ? 3 : 2)];
        json_array_append_new(list, json_pack("{so, ss, ss*}", "name", json_sprintf("n%d", i),
                                              "topic", make_topic(), member, condition));
    }
    return list;
}

static void check_rules(const struct rules *rules, const char *topic) {
    size_t n_found = rules_find(rules, topic);
    size_t n = 0;
    for (const struct rule *rule = rules->list; rule < rules->list + rules->n; rule++) {
        bool applies = topic_filters_overlap(rule->topics.filter, topic);
        if (strpbrk(topic, "+#") == NULL) {
            REQUIRE(mosquitto_topic_matches_sub(rule->topics.filter, topic, &applies) == 0, "%s",
                    topic);
        }
        if (applies) {
            CHECK(n < n_found && rules->found[n] == rule, "%s misses %s", topic,
                  rule->topics.filter);
            n++;
        }
    }
    CHECK(n == n_found, "%s has %zu rules instead of %zu", topic, n_found, n);
}

static void test_rules_are_found_in_the_order_of_the_file(void) {
    state = test_seed();
    for (int i = 0; i < N_LISTS && !test_has_failed(); i++) {
        char error[RULES_ERROR_BYTES];
        json_t *list = make_list(i == 0 ? 10000 : N_ENTRIES, "read");
        struct rules *rules = rules_read(list, 0, error);
        json_decref(list);
        REQUIRE(rules != NULL, "%s", error);
        for (int k = 0; k < N_QUESTIONS; k++) {
            check_rules(rules, make_topic());
        }
        rules_free(rules);
    }
}

static void check_first(const struct default_filters *all, const char *topic) {
    const struct default_filter *found = default_filters_find(all, topic, NULL, "x");
    const struct default_filter *first = NULL;
    for (size_t i = 0; i < all->n && first == NULL; i++) {
        if (topic_filter_is_within(topic, all->list[i].topic) &&
            default_filter_is_for_client(all, &all->list[i])) {
            first = &all->list[i];
        }
    }
    CHECK(found == first, "%s gets %s", topic, found == NULL ? "nothing" : found->topic);
}

static void check_note(const struct default_filters *all, const struct default_filter *entry) {
    bool is_hidden = false;
    for (const struct default_filter *earlier = all->list; earlier < entry; earlier++) {
        is_hidden |= (earlier->for_client == NULL || earlier->for_client == entry->for_client) &&
                     topic_filter_is_within(entry->topic, earlier->topic);
    }
    size_t n_notes = 0;
    for (size_t i = 0; i < json_array_size(entry->notes); i++) {
        n_notes += strstr(json_string_value(json_array_get(entry->notes, i)), "never used") != NULL;
    }
    CHECK(n_notes == is_hidden, "the note about %s", entry->topic);
}

static void test_the_first_default_filter_is_found(void) {
    const struct sf_options options = SF_OPTIONS_INIT;
    state = test_seed();
    for (int i = 0; i < N_LISTS && !test_has_failed(); i++) {
        char error[RULES_ERROR_BYTES];
        json_t *list = make_list(i == 0 ? 10000 : N_ENTRIES, "for");
        struct default_filters *all = default_filters_read(list, &options, 0, error);
        json_decref(list);
        REQUIRE(all != NULL, "%s", error);
        for (int k = 0; k < N_QUESTIONS; k++) {
            check_first(all, make_topic());
            check_note(all, &all->list[pick(all->n)]);
        }
        default_filters_free(all);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_rules_are_found_in_the_order_of_the_file),
        TEST(test_the_first_default_filter_is_found),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
