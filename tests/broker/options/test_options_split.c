/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The watchdogs of a share group that new rules divide by user. The User Property x of a report names its user.
 */
#include "tests/broker/harness/faults.h"

#include <stdio.h>

#define WATCHDOGS  "$share/g/f/%2B?silent:1m"
#define RULE(read) "{\"rules\":[{\"name\":\"r\",\"topic\":\"f/#\",\"read\":\"" read "\"}]}"
#define TENANTS    RULE("x = $username")
#define MISTYPED   RULE("y = $username")
#define DROPPED    "could not take over"

enum { N_USERS = 6, N_EACH = 5 /* topics of a user */ };

static const char *const users[N_USERS] = {"a", "b", "c", "d", "e", "f"};

/* The limit has room for each watchdog once, and for a few more. */
#define TIGHT "plugin_opt_max_topics 35\n" CONFIG

static struct client *connect_as(const char *id, const char *user) {
    return client_connect(broker, &(struct client_options){
                                      .id = id, .username = user, .keep = true, .expiry_s = 3600});
}

static void join(const char *id, const char *user, const char *subscription) {
    struct client *member = connect_as(id, user);
    subscribe(member, subscription, 1);
    client_disconnect(member);
}

static void join_all(const char *subscription) {
    for (size_t i = 0; i < N_USERS; i++) {
        join(users[i], users[i], subscription);
    }
}

static void report_all(void) {
    for (size_t i = 0; i < N_USERS * N_EACH; i++) {
        char topic[16];
        snprintf(topic, sizeof topic, "f/%zu", i);
        publish(writer, topic, "cold", 1, users[i % N_USERS]);
    }
}

static size_t count_alarms(const char *id, const char *user) {
    struct client *member = connect_as(id, user);
    turns();
    const size_t n = count_arrived(member, writer);
    client_disconnect(member);
    return n;
}

static void check_each_user_gets_its_alarms(void) {
    pass(61);
    for (size_t i = 0; i < N_USERS; i++) {
        const size_t n = count_alarms(users[i], users[i]);
        CHECK(n == N_EACH, "user %s has got %zu alarms", users[i], n);
    }
    CHECK(broker_log_count(broker, DROPPED) == 0, "nothing was dropped");
}

static void test_a_new_rule_takes_no_more_room(void) {
    static const char *const rows[] = {WATCHDOGS, "$share/g/f/%2B?becomes:1m&$payload=cold"};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(NO_STATE TIGHT);
        join_all(rows[i]);
        report_all();
        reload("config.json", TENANTS);
        struct client *other = reader_of("other", "u?silent:1m", 1);
        report("u", "quiet");
        CHECK(broker_log_count(broker, "denied") == 0, "no client was denied anything");
        check_each_user_gets_its_alarms();
        CHECK_ARRIVED(other, writer, "quiet");
    }
}

static void test_a_mistyped_rule_and_its_correction(void) {
    begin(NO_STATE TIGHT);
    join_all(WATCHDOGS);
    report_all();
    reload("config.json", MISTYPED);
    pass(10);
    reload("config.json", RULE("z = $username"));
    reload("config.json", TENANTS);
    check_each_user_gets_its_alarms();
}

static void check_alarms_with_admin(size_t admin) {
    pass(61);
    for (size_t i = 0; i < N_USERS; i++) {
        const size_t n = count_alarms(users[i], users[i]);
        CHECK(n == (i == admin ? N_USERS * N_EACH : N_EACH), "%s has got %zu", users[i], n);
    }
}

static void test_a_correction_that_lets_one_user_read_everything(void) {
    for (size_t admin = 0; admin < N_USERS; admin++) {
        char config[128];
        snprintf(config, sizeof config, RULE("x = $username OR $username = '%s'"), users[admin]);
        begin(NO_STATE CONFIG);
        join_all(WATCHDOGS);
        report_all();
        reload("config.json", MISTYPED);
        reload("config.json", config);
        check_alarms_with_admin(admin);
    }
}

static void test_a_mistyped_rule_that_lets_one_user_read_everything(void) {
    for (size_t admin = 0; admin < N_USERS; admin++) {
        begin(NO_STATE CONFIG);
        join_all(WATCHDOGS);
        report_all();
        for (const char *name = "yzx"; *name != '\0'; name++) {
            char config[128];
            snprintf(config, sizeof config, RULE("%c = $username OR $username = '%s'"), *name,
                     users[admin]);
            reload("config.json", config);
        }
        check_alarms_with_admin(admin);
    }
}

static void test_a_correction_reaches_no_other_subscription(void) {
    begin(NO_STATE CONFIG);
    join_all(WATCHDOGS);
    report_all();
    reload("config.json", MISTYPED);
    join("name", "a", "$share/h/f/%2B?silent:1m");
    join("filter", "a", "$share/g/f/%2B?silent:50s");
    reload("config.json", TENANTS);
    check_each_user_gets_its_alarms();
    CHECK(count_alarms("name", "a") + count_alarms("filter", "a") == 0, "they have seen no report");
}

static void test_the_last_member_joins_a_new_group(void) {
    begin(NO_STATE CONFIG);
    join_all(WATCHDOGS);
    join("second", "a", WATCHDOGS);
    report_all();
    reload("config.json", TENANTS);
    client_disconnect(client_open(broker, "second")); /* Clean Start */
    check_each_user_gets_its_alarms();
}

/* Each letter is a step: m and t write the mistyped and the right rule, h is a SIGHUP, r a restart and k a crash. */
static void test_restarts_between_the_rules(void) {
    static const char *const rows[] = {"thk", "mhthk", "mhkth", "mhrtr", "mrth", "mktk"};
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(TIGHT SQLITE);
        join_all(WATCHDOGS);
        report_all();
        for (const char *step = rows[i]; *step != '\0'; step++) {
            pass(1);
            if (*step == 'm' || *step == 't') {
                broker_write_file(broker, "config.json", *step == 'm' ? MISTYPED : TENANTS);
            } else if (*step == 'h') {
                broker_reload(broker);
            } else {
                (*step == 'r' ? stop_and_start : kill_and_start)();
            }
        }
        check_each_user_gets_its_alarms();
    }
}

static void test_undelivered_alarms_come_once_when_a_rule_is_taken_back(void) {
    begin(NO_STATE CONFIG);
    join_all(WATCHDOGS);
    for (int i = 0; i < 2; i++) { /* equal alarms, and both must arrive */
        report_all();
        pass(61);
    }
    for (int i = 0; i < 2; i++) {
        reload("config.json", MISTYPED);
        reload("config.json", "{}");
    }
    const size_t n = count_alarms("a", "a");
    CHECK(n == 2 * N_USERS * N_EACH, "%zu alarms", n);
}

static void test_watchdogs_go_before_topics_whose_alarm_has_come(void) {
    begin(NO_STATE "plugin_opt_max_topics 48\n" CONFIG);
    join_all(WATCHDOGS);
    struct client *member = connect_as("a", "a");
    publish(writer, "f/old", "cold", 1, "a");
    publish(writer, "f/older", "cold", 1, "a");
    publish(writer, "f/oldest", "cold", 1, "a");
    pass(61);
    check_count(member, 3);
    client_disconnect(member);
    report_all();
    reload("config.json", TENANTS);
    check_each_user_gets_its_alarms();
}

#define WAITS "$share/g/f/%2B?becomes:1m&skip:first&$payload=warm"

/* All topics are healthy. Then a wait begins on one topic of each user. */
static void begin_waits(void) {
    report_all();
    for (size_t i = 0; i < N_USERS; i++) {
        char topic[16];
        snprintf(topic, sizeof topic, "f/%zu", i);
        publish(writer, topic, "warm", 1, users[i]);
    }
}

/* Copies of the healthy topics for all groups would need 150 places. */
static void test_waits_go_before_healthy_topics(void) {
    static const struct {
        const char *rule;
        bool has_two_members;
        size_t n_alarms; /* of each user */
    } rows[] = {
        {TENANTS, false, 1},
        {TENANTS, true, 1},
        {RULE("x IS NOT NULL OR x = $username"), false, N_USERS},
        {RULE("x IS NOT NULL OR x = $username"), true, N_USERS},
    };
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(NO_STATE "plugin_opt_max_topics 50\n" CONFIG);
        join_all(WAITS);
        for (size_t k = 0; rows[i].has_two_members && k < N_USERS; k++) {
            join((char[]){users[k][0], '2', 0}, users[k], WAITS);
        }
        begin_waits();
        reload("config.json", rows[i].rule);
        pass(61);
        for (size_t k = 0; k < N_USERS; k++) {
            const size_t n = count_alarms(users[k], users[k]) +
                             count_alarms((char[]){users[k][0], '2', 0}, users[k]);
            CHECK(n == rows[i].n_alarms, "row %zu: user %s has got %zu alarms", i, users[k], n);
        }
        CHECK(broker_log_count(broker, "because plugin_opt_max_topics allows 50") == 1,
              "row %zu: the log", i);
    }
}

static void test_healthy_topics_of_one_group_leave_room_for_the_watchdogs_of_another(void) {
    begin(NO_STATE "plugin_opt_max_topics 70\n" CONFIG);
    join_all("$share/h/f/%2B?becomes&skip:first&$payload=warm");
    join_all(WATCHDOGS);
    report_all();
    reload("config.json", TENANTS);
    pass(61);
    for (size_t i = 0; i < N_USERS; i++) {
        const size_t n = count_alarms(users[i], users[i]);
        CHECK(n == N_EACH, "user %s has got %zu alarms", users[i], n);
    }
}

static void test_waits_go_before_healthy_topics_when_groups_join(void) {
    static const char *const limits[] = {NO_STATE "plugin_opt_max_topics_per_client 8\n" CONFIG,
                                         NO_STATE "plugin_opt_max_topics 30\n" CONFIG};
    for (size_t i = 0; i < N_ROWS(limits); i++) {
        begin(limits[i]);
        reload("config.json", TENANTS);
        join_all(WAITS);
        begin_waits();
        reload("config.json", "{}");
        pass(61);
        const size_t n = count_alarms("a", "a");
        CHECK(n == N_USERS, "row %zu: %zu alarms", i, n);
        CHECK(broker_log_count(broker, DROPPED) == (i == 0), "row %zu: the log", i);
    }
}

static void test_the_log_says_what_a_split_drops(void) {
    begin(NO_STATE TIGHT);
    join_all(WATCHDOGS);
    report_all();
    reload("config.json", RULE("x IS NOT NULL OR x = $username"));
    turns();
    CHECK(broker_log_count(broker, DROPPED) == 1, "one line");
    CHECK(broker_log_count(broker, "because plugin_opt_max_topics allows 35") == 1, "the limit");
}

static void test_the_log_says_what_joining_groups_drops(void) {
    begin(NO_STATE "plugin_opt_max_topics_per_client 20\n" CONFIG);
    reload("config.json", TENANTS);
    join_all(WATCHDOGS);
    report_all();
    reload("config.json", "{}");
    turns();
    CHECK(broker_log_count(broker, DROPPED " 10 ") == 1, "one line, with the number");
    CHECK(broker_log_count(broker, "plugin_opt_max_topics_per_client allows 20") == 1, "the limit");
}

static void test_the_log_names_the_limit_for_memory(void) {
    begin(NO_STATE "plugin_opt_max_waiting_bytes_per_client 3000\n" CONFIG);
    reload("config.json", TENANTS);
    join_all(WATCHDOGS);
    report_all();
    reload("config.json", "{}");
    turns();
    CHECK(broker_log_count(broker, "topics, because plugin_opt_max_waiting_bytes_per_client") == 1,
          "the limit");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_new_rule_takes_no_more_room),
        TEST(test_a_mistyped_rule_and_its_correction),
        TEST(test_a_correction_that_lets_one_user_read_everything),
        TEST(test_a_mistyped_rule_that_lets_one_user_read_everything),
        TEST(test_a_correction_reaches_no_other_subscription),
        TEST(test_the_last_member_joins_a_new_group),
        TEST(test_restarts_between_the_rules),
        TEST(test_undelivered_alarms_come_once_when_a_rule_is_taken_back),
        TEST(test_watchdogs_go_before_topics_whose_alarm_has_come),
        TEST(test_the_log_says_what_a_split_drops),
        TEST(test_the_log_says_what_joining_groups_drops),
        TEST(test_the_log_names_the_limit_for_memory),
        TEST(test_waits_go_before_healthy_topics),
        TEST(test_healthy_topics_of_one_group_leave_room_for_the_watchdogs_of_another),
        TEST(test_waits_go_before_healthy_topics_when_groups_join),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
