/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Members of a shared subscription take turns even if their clauses are in another order. Filters with delivery options are
 * the exception. filter-sorted_text checks with random filters that those which are joined never differ.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

#define SHARE "$share/w/t?"
#define AB    "a=1&b=2"
#define BA    "b=2&a=1"
#define JOB   USER("a", "1", "b", "2", "TAGS", "x", "tenant", "acme")
#define TWICE "a job can run twice"

enum { N_JOBS = 12, TEXT_BYTES = 4200 };

static struct {
    struct broker *broker;
    struct client *members[4];
    size_t n;
} group;

static void start(const char *options) {
    group.broker = broker_new(PLUGIN "%s", options);
    broker_write_file(group.broker, "config.json", "{}");
    broker_run(group.broker);
    group.n = 0;
}

static void subscribe_with(struct client *member, const char *filter) {
    char text[sizeof SHARE + TEXT_BYTES];
    snprintf(text, sizeof text, SHARE "%s", filter);
    subscribe(member, text, 1);
}

static struct client *connect_member(size_t i, const char *user) {
    const char id[] = {'m', (char)('0' + i), '\0'};
    return client_connect(
        group.broker,
        &(struct client_options){.id = id, .username = user, .keep = true, .expiry_s = 3600});
}

static void join(const char *user, const char *filter) {
    group.members[group.n] = connect_member(group.n, user);
    subscribe_with(group.members[group.n++], filter);
}

/* Publish N_JOBS jobs. Returns how many each member gets, with blanks between. */
static const char *count_jobs(const char *const *user) {
    static char counts[64];
    struct client *writer = client_open(group.broker, "writer");
    for (int i = 0; i < N_JOBS; i++) {
        const char payload[] = {(char)('a' + i), '\0'};
        client_publish(writer,
                       &(struct publish){.topic = "t", .payload = payload, .qos = 1, .user = user});
    }
    size_t used = 0;
    for (size_t i = 0; i < group.n; i++) {
        used += (size_t)snprintf(counts + used, sizeof counts - used, "%s%zu", i == 0 ? "" : " ",
                                 count_arrived(group.members[i], writer));
    }
    client_disconnect(writer);
    return counts;
}

static void check_jobs(const char *const *user, const char *expected, const char *what) {
    const char *counts = count_jobs(user);
    CHECK(strcmp(counts, expected) == 0, "%.100s: %s, not %s", what, counts, expected);
}

/* The group's two members change to these filters. */
static void check_pair(const char *one, const char *two, const char *const *user,
                       const char *expected) {
    subscribe_with(group.members[0], one);
    subscribe_with(group.members[1], two);
    check_jobs(user, expected, one);
}

static void start_pair(const char *options) {
    start(options);
    join("acme", AB);
    join("acme", BA);
}

static void test_clauses_operands_and_tags(void) {
    static const char *const rows[][2] = {
        {AB, BA},
        {"sql:a=1 AND b=2", "sql:b=2 AND a=1"},
        {"sql:a=1 OR c=3", "sql:c=3 OR a=1"},
        {"sql:a IN (1,'x',-2)", "sql:a IN (-2,1,'x')"},
        {"sql:NOT (a=7 OR b=8) AND (c=1 OR a=1 AND b IN (2,3))",
         "sql:(b IN (3,2) AND a=1 OR c=1) AND NOT (b=8 OR a=7)"},
        {"tag:x||y", "tag:y||x"},
        {"tag:*||y", "tag:y||*"},
    };
    start_pair(NO_STATE);
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        check_pair(rows[i][0], rows[i][1], JOB, "6 6");
    }
}

static void test_different_filters_stay_apart(void) {
    start_pair(NO_STATE);
    check_pair(AB, "sql:b='2' AND a='1'", USER("a", "1", "a", "0", "b", "2"), "12 0");
    check_pair("tag:x||y", "sql:TAGS IN ('y','x')", USER("TAGS", "x", "TAGS", "z"), "12 0");
    check_pair("sql:a=1 OR c=3", "sql:c=3 AND a=1", JOB, "12 0");
    check_pair("sql:a < b", "sql:b < a", JOB, "12 0");
    check_pair("sql:b - a = 1", "sql:a - b = 1", JOB, "12 0");
}

static void test_with_delivery_options_the_order_counts(void) {
    start_pair(NO_STATE);
    check_pair("becomes&" AB, "becomes&" BA, JOB, "1 1");
    check_pair("changed&" AB, "changed&" BA, JOB, "12 12");
}

static void append(char text[TEXT_BYTES], const char *part) {
    const size_t used = strlen(text);
    snprintf(text + used, TEXT_BYTES - used, "%s", part);
}

static void test_the_most_clauses(void) {
    enum { N = 512 };
    char up[TEXT_BYTES] = "", down[TEXT_BYTES] = "", clause[32];
    for (int i = 0; i < N; i++) {
        snprintf(clause, sizeof clause, "&a>-%d", i);
        append(up, clause);
        snprintf(clause, sizeof clause, "&a>-%d", N - 1 - i);
        append(down, clause);
    }
    start_pair(NO_STATE);
    check_pair(up + 1, down + 1, JOB, "6 6");
}

static void test_the_deepest_nesting(void) {
    enum { N = 199 };
    char left[TEXT_BYTES] = "sql:", right[TEXT_BYTES] = "sql:";
    for (int i = N - 1; i >= 0; i--) {
        append(left, "(");
        append(right, i % 2 == 0 ? "b=2 OR (" : "b=2 AND (");
    }
    append(left, "a=1");
    append(right, "a=1");
    for (int i = 0; i < N; i++) {
        append(left, i % 2 == 0 ? ") OR b=2" : ") AND b=2");
        append(right, ")");
    }
    start_pair(NO_STATE);
    check_pair(left, right, JOB, "6 6");
}

/* Notes are logged in order, so one for an earlier member would come first. */
static void check_first_note(void) {
    subscribe_with(
        client_connect(group.broker, &(struct client_options){.id = "odd-one", .username = "acme"}),
        "changed&" AB);
    CHECK(broker_await_line(group.broker, TWICE, "odd-one"),
          "only a member that stays apart gets a note");
}

static void test_only_a_member_that_stays_apart_gets_a_note(void) {
    start_pair(NO_STATE);
    join("acme", AB);
    check_first_note();
}

static void reload(const char *config) {
    broker_write_file(group.broker, "config.json", config);
    broker_reload(group.broker);
}

static void test_rules_still_divide_a_group(void) {
    start_pair(NO_STATE "plugin_opt_config_file @DIR@/config.json\n");
    join("globex", BA);
    check_jobs(JOB, "4 4 4", "without a rule");
    reload("{\"rules\":[{\"name\":\"r\",\"topic\":\"t\",\"read\":\"tenant = $username\"}]}");
    check_jobs(JOB, "6 6 0", "with a rule");
    join("globex", AB);
    check_jobs(USER("a", "1", "b", "2", "tenant", "globex"), "0 0 6 6", "the other tenant");
    reload("{}");
    check_jobs(JOB, "3 3 3 3", "the rule is gone");
    check_first_note();
}

static void check_listed(const char *first, const char *second) {
    struct client *admin = admin_open(group.broker, "admin");
    const json_t *filters = json_object_get(
        admin_data(admin, "{'command':'listFilters','sort':'clientid'}"), "filters");
    CHECK(json_array_size(filters) == 2 &&
              strcmp(text_in(json_array_get(filters, 0), "expression"), first) == 0 &&
              strcmp(text_in(json_array_get(filters, 1), "expression"), second) == 0,
          "%s and %s", first, second);
    client_disconnect(admin);
}

static void test_each_member_keeps_its_own_text(void) {
    start_pair(NO_STATE CONTROL);
    check_listed("kv:" AB, "kv:" BA);
    check_pair(BA, AB, JOB, "6 6");
    check_listed("kv:" BA, "kv:" AB);
    CHECK(client_unsubscribe(group.members[0], SHARE AB) == 0, "in the other order");
    check_jobs(JOB, "0 12", "one has left");
}

static void test_a_restart_and_a_crash(void) {
    start_pair(CONTROL SQLITE);
    check_pair(BA, AB, JOB, "6 6");
    for (int has_crashed = 0; has_crashed < 2; has_crashed++) {
        save(group.broker, group.members[0]);
        client_disconnect(group.members[0]);
        client_disconnect(group.members[1]);
        (has_crashed ? crash : restart)(group.broker);
        group.members[0] = connect_member(0, "acme");
        group.members[1] = connect_member(1, "acme");
        check_listed("kv:" BA, "kv:" AB);
        check_jobs(USER("a", "1"), "0 0", "still filtered");
        check_jobs(JOB, "6 6", has_crashed ? "after a crash" : "after a restart");
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_clauses_operands_and_tags),
        TEST(test_different_filters_stay_apart),
        TEST(test_with_delivery_options_the_order_counts),
        TEST(test_the_most_clauses),
        TEST(test_the_deepest_nesting),
        TEST(test_only_a_member_that_stays_apart_gets_a_note),
        TEST(test_rules_still_divide_a_group),
        TEST(test_each_member_keeps_its_own_text),
        TEST(test_a_restart_and_a_crash),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
