/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Which topics a rule is for: the same as the client library says of a subscription with that topic filter. And two topic
 * filters overlap exactly if some topic matches both.
 */
#include "common/config/rules.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <string.h>

#include <mosquitto.h>

enum { N_LEVELS = 4, MAX_TOPICS = 400, MAX_FILTERS = 3000 };

static char topics[MAX_TOPICS][16];
static char filters[MAX_FILTERS][16];

/* All texts of up to `depth` of these levels. Returns how many there are now. */
static size_t write_all(char (*out)[16], size_t n, const char *before, const char *const *levels,
                        size_t n_levels, int depth) {
    for (size_t i = 0; i < n_levels; i++) {
        snprintf(out[n], sizeof out[n], "%s%s", before, levels[i]);
        const char *written = out[n];
        n += written[0] != '\0';
        if (depth > 1 && strcmp(levels[i], "#") != 0) {
            char next[16];
            snprintf(next, sizeof next, "%s%s/", before, levels[i]);
            n = write_all(out, n, next, levels, n_levels, depth - 1);
        }
    }
    return n;
}

static bool matches(const char *filter, const char *topic) {
    bool result = false;
    REQUIRE(mosquitto_topic_matches_sub(filter, topic, &result) == MOSQ_ERR_SUCCESS, "%s, %s",
            filter, topic);
    return result;
}

static void test_topics_of_rules(void) {
    static const char *const literal[] = {"a", "b", "", "$x"};
    static const char *const any[] = {"a", "b", "", "$x", "+", "#"};
    size_t n_topics = write_all(topics, 0, "", literal, N_ROWS(literal), 3);
    size_t n_filters = write_all(filters, 0, "", any, N_ROWS(any), 3);
    for (size_t f = 0; f < n_filters; f++) {
        for (size_t t = 0; t < n_topics; t++) {
            CHECK(topic_filters_overlap(filters[f], topics[t]) == matches(filters[f], topics[t]),
                  "%s, %s", filters[f], topics[t]);
        }
    }
    for (size_t f = 0; f < n_filters; f++) {
        for (size_t g = 0; g < f; g++) {
            bool overlap = false;
            for (size_t t = 0; t < n_topics && !overlap; t++) {
                overlap = matches(filters[f], topics[t]) && matches(filters[g], topics[t]);
            }
            /* + and /# share the empty topic, which no message has */
            overlap |= strcmp(filters[f], "/#") == 0 && strcmp(filters[g], "+") == 0;
            overlap |= strcmp(filters[g], "/#") == 0 && strcmp(filters[f], "+") == 0;
            CHECK(topic_filters_overlap(filters[f], filters[g]) == overlap, "%s, %s", filters[f],
                  filters[g]);
        }
    }
}

/* /# also matches the empty topic, which no message has. */
static bool matches_empty_topic(const char *filter) {
    return strcmp(filter, "#") == 0 || strcmp(filter, "+") == 0 || strcmp(filter, "/#") == 0 ||
           strcmp(filter, "+/#") == 0;
}

static void test_topic_filters_within_others(void) {
    static const char *const literal[] = {"a", "b", "", "$x"};
    static const char *const any[] = {"a", "", "$x", "+", "#"};
    size_t n_topics = write_all(topics, 0, "", literal, N_ROWS(literal), N_LEVELS);
    size_t n_filters = write_all(filters, 0, "", any, N_ROWS(any), 3);
    for (size_t f = 0; f < n_filters; f++) {
        for (size_t g = 0; g < n_filters; g++) {
            bool is_within = true;
            for (size_t t = 0; t < n_topics && is_within; t++) {
                is_within = !matches(filters[f], topics[t]) || matches(filters[g], topics[t]);
            }
            is_within &= strcmp(filters[f], "/#") != 0 || matches_empty_topic(filters[g]);
            CHECK(topic_filter_is_within(filters[f], filters[g]) == is_within, "%s, %s", filters[f],
                  filters[g]);
        }
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {TEST(test_topics_of_rules),
                                             TEST(test_topic_filters_within_others)};
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
