/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A config_file with thousands of rules: lists, share groups, $SYS and the log. bench/events.py has the times.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

#define SYS_RULES "$SYS/broker/subscription-filter/rules/"

static struct broker *broker;

/* Rule r<i> on z/<i>/#, for i from `first`. Only admin and user<i> read all there. */
static void write_rules(int first, int n, int comment_bytes) {
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    REQUIRE(out != NULL, "memory");
    fputs("{\"rules\":[", out);
    for (int i = first; i < first + n; i++) {
        fprintf(out,
                "%s{\"name\":\"r%d\",\"topic\":\"z/%d/#\",\"comment\":\"%*s\","
                "\"read\":\"$username IN ('admin', 'user%d')\"}",
                i == first ? "" : ",", i, i, comment_bytes, "", i);
    }
    fputs("]}", out);
    fclose(out);
    broker_write_file(broker, "rules.json", text);
    free(text);
}

static void start(const char *options, int n_rules, int comment_bytes) {
    broker =
        broker_new(PLUGIN NO_STATE CONTROL "plugin_opt_config_file @DIR@/rules.json\n%s", options);
    write_rules(0, n_rules, comment_bytes);
    broker_run(broker);
}

/* Whether the answer has exactly the rules from r<first> on. */
static bool lists(const json_t *data, int first, size_t n) {
    const json_t *rules = json_object_get(data, "rules");
    bool is_right = json_is_array(rules) && json_array_size(rules) == n;
    for (size_t i = 0; is_right && i < n; i++) {
        is_right = atoi(text_in(json_array_get(rules, i), "name") + 1) == first + (int)i;
    }
    return is_right;
}

static void test_parts_of_the_list(void) {
    static const struct {
        const char *keys;
        int first;
        size_t n;
        long total;
    } rows[] = {
        {"", 0, 200, 200},
        {",'count':0", 0, 0, 200},
        {",'count':3,'offset':7", 7, 3, 200},
        {",'count':3,'offset':199", 199, 1, 200},
        {",'offset':9223372036854775807", 0, 0, 200},
        {",'search':'USER19','offset':1", 190, 10, 11},
        {",'search':'z/7/'", 7, 1, 1},
        {",'search':'R199'", 199, 1, 1},
        {",'topic':'z/5/t'", 5, 1, 1},
        {",'username':'admin','onlyHiding':true", 0, 0, 0},
        {",'username':'user0','onlyHiding':true,'count':2", 1, 2, 199},
        {",'onlyHiding':true,'count':2", 0, 2, 200},
    };
    static const char *const bad[] = {"'count':-1", "'offset':-1", "'search':1", "'onlyHiding':1"};
    start("", 200, 0);
    struct client *admin = admin_open(broker, "admin");
    char command[200];
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        snprintf(command, sizeof command, "{'command':'listRules'%s}", rows[i].keys);
        const json_t *data = admin_data(admin, command);
        CHECK(lists(data, rows[i].first, rows[i].n) &&
                  number_in(data, "totalCount") == rows[i].total &&
                  json_object_get(data, "notes") == NULL,
              "%s", command);
    }
    for (size_t i = 0; i < N_ROWS(bad); i++) {
        snprintf(command, sizeof command, "{'command':'listRules',%s}", bad[i]);
        CHECK(strstr(text_in(admin_ask(admin, command), "error"), "count and offset") != NULL, "%s",
              command);
    }
}

static void test_one_list_is_whole_and_a_hundred_are_too_many(void) {
    enum { N_RULES = 10000 };
    char request[4000];
    int used = sprintf(request, "{\"commands\":[");
    for (int i = 0; i < 99; i++) {
        used += sprintf(request + used, "{\"command\":\"listRules\"},");
    }
    sprintf(request + used, "{\"command\":\"getStats\"}]}");
    start("plugin_opt_sys_interval 0\n", N_RULES, 300);
    const json_t *responses = json_object_get(
        admin_send(admin_open(broker, "admin"),
                   &(struct publish){.topic = CONTROL_TOPIC, .payload = request, .qos = 1}),
        "responses");
    CHECK(lists(json_object_get(json_array_get(responses, 0), "data"), 0, N_RULES), "the first");
    for (size_t i = 1; i < 99; i++) {
        CHECK(strstr(text_in(json_array_get(responses, i), "error"), "have filled the answer") !=
                  NULL,
              "list %zu", i);
    }
    CHECK(json_object_get(json_array_get(responses, 99), "data") != NULL, "other commands run");
    CHECK(broker_log_count(broker, "clients without a user name") == 100 &&
              broker_log_count(broker, "more notes on the config_file: 9900.") == 1,
          "the log is not flooded");
}

static void test_members_take_turns_if_they_may_read_the_same(void) {
    static const char *const users[] = {"admin", "admin", "user1", "user1", "user2", "eve"};
    static const size_t expected[] = {3, 3, 1, 1, 2, 0};
    struct client *members[N_ROWS(users)];
    start("plugin_opt_sys_interval 0\n", 4000, 0);
    for (size_t i = 0; i < N_ROWS(users); i++) {
        members[i] = client_connect(broker, &(struct client_options){
                                                .id = (char[]){(char)('a' + i), 0},
                                                .username = users[i],
                                            });
        subscribe(members[i], "$share/g/z/#", 1);
    }
    struct client *writer = client_open(broker, "writer");
    for (int round = 0; round < 2; round++) {
        static const char *const topics[] = {"z/1/t", "z/1/t", "z/2/t", "z/2/t", "z/3/t", "z/3/t"};
        for (size_t i = 0; i < N_ROWS(topics); i++) {
            publish(writer, topics[i], "m", 1, NULL);
        }
        for (size_t i = 0; i < N_ROWS(users); i++) {
            size_t n = count_arrived(members[i], writer);
            CHECK(n == expected[i], "round %d: member %zu has %zu", round, i, n);
        }
        write_rules(1, 4000, 0);
        broker_reload(broker);
    }
}

static void test_removed_rules_leave_no_topics(void) {
    enum { N = 400, N_KEPT = 100 };
    start("plugin_opt_sys_interval 1\n", N, 0);
    struct client *watcher = client_open(broker, "watcher");
    subscribe(watcher, SYS_RULES "+/denied", 0);
    REQUIRE(client_await(watcher, N), "all rules");
    client_clear(watcher);
    write_rules(N - N_KEPT, N, 0);
    broker_reload(broker);
    advance_clocks(watcher, 1);
    REQUIRE(client_await(watcher, 2 * (N - N_KEPT)), "the changes");
    CHECK(client_count_payload(watcher, "") == N - N_KEPT, "deletions");
    CHECK(broker_await_line(broker, "read: rule", "\" added, and more.\n"),
          "the list of changes is cut");
    struct client *late = client_open(broker, "late");
    subscribe(late, SYS_RULES "#", 0);
    CHECK(client_fence(late, late) == 3 * N, "%zu retained", client_count(late));
    for (size_t i = 0; i < client_count(late); i++) {
        const char *topic = client_message(late, i)->topic;
        CHECK(atoi(topic + strlen(SYS_RULES "r")) >= N - N_KEPT, "%s", topic);
    }
}

/* setEnabled writes the file, but only SIGHUP puts the rest of it in force. */
static void test_set_enabled_hides_no_change_from_sighup(void) {
    start("", 2, 0);
    struct client *admin = admin_open(broker, "admin");
    write_rules(5, 3, 0);
    admin_data(admin, "{'command':'setEnabled','enabled':false}");
    CHECK(lists(admin_data(admin, "{'command':'listRules'}"), 0, 2), "not yet");
    broker_reload(broker);
    CHECK(lists(admin_data(admin, "{'command':'listRules'}"), 5, 3), "now");

    write_rules(0, 2, 0);
    broker_reload(broker);
    admin_data(admin, "{'command':'setEnabled','enabled':false}");
    write_rules(0, 2, 0); /* the same again, without "enabled" */
    broker_reload(broker);
    CHECK(json_is_true(json_object_get(admin_data(admin, "{'command':'getStats'}"), "enabled")),
          "the file counts");

    write_rules(5, 3, 0);
    admin_data(admin, "{'command':'setEnabled','enabled':false}");
    write_rules(0, 2, 0); /* back to what was loaded last */
    broker_reload(broker);
    CHECK(json_is_true(json_object_get(admin_data(admin, "{'command':'getStats'}"), "enabled")),
          "the file counts again");
}

/* A search that tried each place in turn would take minutes. */
static void test_a_long_search_that_nearly_matches(void) {
    static char topic[60100], request[31000];
    start("", 1, 0);
    struct client *admin = admin_open(broker, "admin");
    memset(topic, 'a', 60000);
    for (int i = 0; i < 20; i++) {
        sprintf(topic + 60000, "%c?x=1", 'b' + i);
        subscribe(admin, topic, 1);
    }
    sprintf(request, "{\"commands\":[{\"command\":\"listFilters\",\"search\":\"%.30000sB\"}]}",
            topic);
    const json_t *answer =
        admin_send(admin, &(struct publish){.topic = CONTROL_TOPIC, .payload = request});
    const json_t *data =
        json_object_get(json_array_get(json_object_get(answer, "responses"), 0), "data");
    CHECK(number_in(data, "totalCount") == 1, "%ld", number_in(data, "totalCount"));
}

static void test_set_enabled_refuses_rules_that_the_other_settings_forbid(void) {
    static const char text[] =
        "{\"rules\":[{\"name\":\"r\",\"topic\":\"t\",\"write\":\"publisher = 1\"}]}";
    start("plugin_opt_publisher true\n", 1, 0);
    broker_write_file(broker, "rules.json", text);
    const json_t *answer =
        admin_ask(admin_open(broker, "admin"), "{'command':'setEnabled','enabled':false}");
    CHECK(strstr(text_in(answer, "error"), "reads publisher") != NULL, "%s",
          text_in(answer, "error"));
    CHECK(strcmp(read_file(broker, "rules.json"), text) == 0, "the file is as it was");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_parts_of_the_list),
        TEST(test_one_list_is_whole_and_a_hundred_are_too_many),
        TEST(test_members_take_turns_if_they_may_read_the_same),
        TEST(test_removed_rules_leave_no_topics),
        TEST(test_set_enabled_hides_no_change_from_sighup),
        TEST(test_a_long_search_that_nearly_matches),
        TEST(test_set_enabled_refuses_rules_that_the_other_settings_forbid),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
