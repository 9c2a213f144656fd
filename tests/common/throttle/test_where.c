/* SPDX-License-Identifier: BSD-3-Clause
 *
 * where:, and what a report says by omitting a list. broker-where has edits, restarts and notes. */
#include "tests/common/throttle/world.h"
#include "tests/support/runner.h"

#include <string.h>

/* clang-format off */

struct story {
    const char *filter;
    const char *script;
    const char *expected;
};

#define TEMP(v) "{\"type\":\"temp\",\"v\":" #v "}"
#define BATTERY "{\"type\":\"battery\",\"v\":3}"

static const struct story of_selection[] = {
    {"becomes:5s&resolve&where:.type=temp&.v>30", "0 a " TEMP(35) "; 1 a " BATTERY "; 6 a " BATTERY "; 7 a {\"v\":0}; 8 a " TEMP(20), "5 firing 1; 8 recovered 1"},
    {"becomes&by:2&resolve&where:sql:.t BETWEEN -100 AND 100&.t>55", "0 a 999; 1 a 60; 2 a -999; 3 a {\"t\":null}; 4 a 60; 5 a 54; 6 a 50", "1 firing 1; 6 recovered 1"},
    {"becomes&where:.t>0&where:.t<9&.t>5", "0 a 7; 1 a 0; 2 a 9; 3 a 7; 4 a 1; 5 a 7", "0 a 7; 5 a 7"},
    {"becomes&where:sql:.k = 'a&b'&.t>5", "0 a {\"k\":\"a\",\"t\":7}; 1 a {\"k\":\"a&b\",\"t\":7}", "1 a {\"k\":\"a&b\",\"t\":7}"},
    {"becomes&skip:first&where:.t>0&.t>5", "0 a 0; 1 a 7; 2 a 1; 3 a 7", "3 a 7"},
    {"becomes:5s&where:.state!=offline&.state=jam", "0 a {\"state\":\"jam\"}; 1 ^a {\"state\":\"offline\"}; 9", "5 a {\"state\":\"jam\"}"},
    {"changed&where:.t>0", "0 a 1; 1 a 0; 2 a 1; 3 a 2", "0 a 1; 3 a 2"},
    {"every:5s&where:.t>0", "0 a 0; 1 a 1; 2 a 2; 3 a 0; 9", "1 a 1; 6 a 2"},
    {"cooldown:5s&where:.t>0", "0 a 0; 1 a 1; 2 a 2", "1 a 1"},
    {"spike:.t:5&where:.t>0", "0 a 20; 1 a -99; 2 a -99; 3 a 21", "0 a 20; 3 a 21"},
    {"silent:5s&resolve&where:.t>0", "0 a 0; 10 a 1; 13 a 0; 16 a 0; 17 a 1", "15 firing 1; 17 recovered 1"},
    {"silent:5s&while&where:.type=temp&.v>30", "0 a " TEMP(35) "; 1 a " BATTERY "; 9", "5 a " TEMP(35)},
    /* an omitted number or flag still re-arms nothing */
    {"becomes&resolve&where:.type=temp&.v>30", "0 a " TEMP(35) "; 1 a {\"type\":\"temp\"}; 2 a " TEMP(35), "0 firing 1"},
    {"becomes&resolve&where:.type=temp&.v=true", "0 a " TEMP(true) "; 1 a {\"type\":\"temp\"}; 2 a " TEMP(true), "0 firing 1"},
};

static const struct story of_deletions[] = {
    {"becomes&resolve&where:.type=temp&.v>30", "0 a " TEMP(35) "; 1 +a -", "0 firing 1; 1 retired 1"},
    {"becomes&resolve&where:.type=temp&.v>30", "0 a " TEMP(35) "; 1 ^+a -", "0 firing 1"},
    {"becomes&where:$payload_bytes>0&$payload!=home", "0 a away; 1 +a -; 2 a away", "0 a away; 2 a away"},
    {"changed&where:.t>0", "0 a 1; 1 +a -; 2 a 1", "0 a 1; 2 a 1"},
    {"changed&where:$topic=a", "0 a 1; 1 +a -", "0 a 1; 1 a -"},
    {"silent:5s&where:.t>0", "0 a 1; 1 +a -; 9", ""},
    {"silent:5s&per:.t&where:.t>0", "0 a 1; 1 +a -; 9", ""},
    /* a watchdog for several topics */
    {"silent:5s&per:$topic[0]&where:.t>0", "0 site/a 1; 1 +site/a -; 9", "5 site/a 1"},
    {"silent:5s&per:$topic[0]&where:$topic[1]=a", "0 site/a 1; 1 +site/a -; 9", ""},
    {"silent:5s&per:$topic[0]&where:.t>0", "0 !acl; 0 site/a 1; 1 +site/a -; 9", ""},
};

#define FAULT "{\"p\":1,\"v\":[40]}"
#define HEALTHY "{\"p\":1,\"fw\":2}"
#define NDATA "spBv1.0/g/NDATA/n"

static const struct story of_whole_reports[] = {
    {"becomes:5s&resolve&where:.p>0&.v[*]=40", "0 a " FAULT "; 6 a {\"state\":\"sleep\"}; 7 a " HEALTHY "; 8 a " FAULT "; 9 a " HEALTHY "; 20", "5 firing 1; 7 recovered 1"},
    {"becomes:5s&where:.p>0&.s.v[*]=40", "0 a {\"p\":1,\"s\":{\"v\":[40]}}; 1 a {\"p\":1,\"s\":{}}; 9", ""},
    {"becomes&resolve&where:.p>0&sql:.e IS NOT NULL AND .e = TRUE", "0 a {\"p\":1,\"e\":true}; 1 a {\"battery\":9}; 2 a " HEALTHY, "0 firing 1; 2 recovered 1"},
    {"silent:5s&while&where:.p>0&.v[*]=40", "0 a " FAULT "; 1 a " HEALTHY "; 9", ""},
    /* an empty list would not end these */
    {"becomes:5s&resolve&where:.p>0&.v[*]!=ok", "0 a " FAULT "; 1 a " HEALTHY "; 6 a " HEALTHY, "5 firing 1"},
    /* neither a will nor a text is a report */
    {"becomes:5s&resolve&where:$topic=a&.v[*]=40", "0 a " FAULT "; 1 a offline; 2 ^a " HEALTHY "; 6 a offline; 7 ^a " HEALTHY, "5 firing 1"},
    /* these devices omit what has not changed */
    {"becomes:5s&partial&resolve&where:.p>0&.v[*]=40", "0 a " FAULT "; 1 a " HEALTHY "; 6 a " HEALTHY, "5 firing 1"},
    {"becomes:5s&resolve&where:.p>0&.v[*]=40", "0 " NDATA " " FAULT "; 1 " NDATA " " HEALTHY "; 6 " NDATA " " HEALTHY, "5 firing 1"},
};

#define JAM "{\"p\":1,\"v\":[\"jam\"]}"
#define JAM_NONE_JAM(between) "0 a " JAM "; 1 " between "; 2 a " JAM
#define BOTH "0 a " JAM "; 2 a " JAM
#define FIRST "0 a " JAM

static const struct story of_vanishing_lists[] = {
    {"changed:.v", JAM_NONE_JAM("a {\"p\":2}") "; 3 a " JAM, BOTH},
    {"changed:.v&by:2", JAM_NONE_JAM("a {}"), BOTH},
    {"changed&get:.v", JAM_NONE_JAM("a {\"p\":2}"), BOTH},
    {"changed:.v&get:.v", JAM_NONE_JAM("a {\"p\":2}"), BOTH},
    {"changed:.v&.v[*]=jam", JAM_NONE_JAM("a {\"p\":2}"), BOTH},
    {"changed:.v&per:.p", JAM_NONE_JAM("a {\"p\":1}"), BOTH},
    {"changed:.v", JAM_NONE_JAM("!merge; 1 a {\"p\":2}"), BOTH},
    {"changed:.v", JAM_NONE_JAM("a {\"p\":1,\"fw\":2,\"v\":[\"jam\"]}; 1 a " HEALTHY), BOTH},
    {"changed:.v&where:.p>0", JAM_NONE_JAM("a " HEALTHY), BOTH},
    {"every:5s&changed:.v", JAM_NONE_JAM("a {\"p\":2}") "; 3 a {\"p\":2}; 4 a " JAM "; 9", FIRST "; 5 a " JAM},
    {"every:5s&changed:.v", "0 a " JAM "; 1 a " JAM "; 2 a {\"p\":2}; 9 a " JAM, FIRST "; 9 a " JAM},
    /* no report lacks the list */
    {"changed:.v", JAM_NONE_JAM("a {\"battery\":2}; 1 a offline; 1 b {\"p\":2}; 1 *a {\"p\":2}"), FIRST},
    {"changed:.v&.p=1", JAM_NONE_JAM("a {\"p\":2}"), FIRST},
    {"changed:.v&per:.p", JAM_NONE_JAM("a {\"p\":2}"), FIRST},
    {"changed:.v&where:.p=1", JAM_NONE_JAM("a {\"p\":2}"), FIRST},
    {"changed:.a,.b", "0 a {\"a\":[1]}; 1 a {\"b\":[1]}; 2 a {\"b\":[1]}; 3 a {\"a\":[1]}", "0 a {\"a\":[1]}; 1 a {\"b\":[1]}"},
    /* other values stay as they were */
    {"changed:.v", "0 a {\"v\":[]}; 1 a {}; 2 a {\"v\":[]}", "0 a {\"v\":[]}"},
    {"changed:.v", "0 a {\"v\":\"[1]\"}; 1 a {}; 2 a {\"v\":\"[1]\"}", "0 a {\"v\":\"[1]\"}"},
    {"changed:.t", "0 a {\"t\":[1]}; 1 a 5; 2 a {}; 3 a 5", "0 a {\"t\":[1]}; 1 a 5"},
    {"every:1s&partial&changed:.v", JAM_NONE_JAM("a {\"p\":2}") "; 9", FIRST},
    {"changed:.v", "0 " NDATA " " JAM "; 1 " NDATA " {\"p\":2}; 2 " NDATA " " JAM, "0 " NDATA " " JAM},
};

#define NBIRTH "spBv1.0/g/NBIRTH/n"
#define NDEATH "spBv1.0/g/NDEATH/n"

/* Births and deaths have no exception: the options see them only if they are selected. */
static const struct story of_sparkplug[] = {
    {"every:5s&where:.t>0", "0 " NDATA " 1; 1 " NDATA " 2; 2 " NDEATH " {}; 3 " NBIRTH " 3; 9", "0 " NDATA " 1; 3 " NDATA " 2; 3 " NBIRTH " 3"},
    {"every:5s&where:$topic[1]=g", "0 " NDATA " 1; 1 " NDATA " 2; 2 " NDEATH " {}; 9", "0 " NDATA " 1; 2 " NDATA " 2; 2 " NDEATH " {}"},
    {"becomes&resolve&where:$topic[1]=g&.t>5", "0 " NBIRTH " 7; 1 " NDATA " {}; 2 ^" NDEATH " {}; 3 " NBIRTH " 1", "0 firing 1; 3 recovered 1"},
    {"becomes&resolve&where:$topic[2]=NDATA&.t>5", "0 " NBIRTH " 7; 1 " NDATA " 7; 2 " NBIRTH " 1; 3 " NDATA " 1", "1 firing 1; 3 recovered 1"},
    {"silent:5s&resolve&where:$topic[1]=g", "0 " NBIRTH " 1; 3 " NDEATH " {}; 7 " NBIRTH " 1", "5 firing 1; 7 recovered 1"},
    {"silent:5s&where:$topic[2]!=NBIRTH", "0 " NDATA " 1; 2 " NBIRTH " 1; 3 " NDEATH " {}; 9", "5 " NDATA " 1"},
    /* a name that where: excludes does not ask for those messages */
    {"silent:5s&where:$topic[2]!=NDEATH", "0 " NDATA " 1; 3 " NDEATH " {}; 9", "5 " NDATA " 1"},
};

/* clang-format on */

static void check_stories(const struct story *stories, size_t n) {
    for (const struct story *story = stories; story < stories + n; story++) {
        struct world *world = world_open(story->filter);
        throttle_set_topic_filter(world->throttle, "#");
        const char *got = world_run(world, story->script);
        CHECK(strcmp(got, story->expected) == 0, "%s with %s: %s", story->filter, story->script,
              got);
    }
}

static void test_the_options_ignore_what_is_not_selected(void) {
    check_stories(of_selection, N_ROWS(of_selection));
}

static void test_a_deletion_still_retires_its_device(void) {
    check_stories(of_deletions, N_ROWS(of_deletions));
}

static void test_a_selected_message_is_a_whole_report(void) {
    check_stories(of_whole_reports, N_ROWS(of_whole_reports));
}

static void test_changed_notices_a_list_that_vanishes_and_returns(void) {
    check_stories(of_vanishing_lists, N_ROWS(of_vanishing_lists));
}

static void test_births_and_deaths(void) {
    check_stories(of_sparkplug, N_ROWS(of_sparkplug));
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_options_ignore_what_is_not_selected),
        TEST(test_a_deletion_still_retires_its_device),
        TEST(test_a_selected_message_is_a_whole_report),
        TEST(test_changed_notices_a_list_that_vanishes_and_returns),
        TEST(test_births_and_deaths),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
