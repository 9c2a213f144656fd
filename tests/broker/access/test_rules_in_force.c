/* SPDX-License-Identifier: BSD-3-Clause
 *
 * No rule is open in silence: the broker says what is in force, and names an operator's mistakes within a minute of traffic.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

#define FILE_LINE "plugin_opt_config_file @DIR@/rules.json\n"
#define SYS       "$SYS/broker/subscription-filter/"
#define NO_FILE   "in force: none, because there is no config_file."
#define IDLE      "no message has matched "

#define RULE(name, topic)  "{'name': '" name "', 'topic': '" topic "', 'read': 'x = 1'}"
#define GIVEN(name, topic) "{'name': '" name "', 'topic': '" topic "', 'filter': 'x=1'}"
#define FORMAT(topic)      "{'topic': '" topic "', 'format': 'sparkplug'}"

enum { DAY_S = 24 * 60 * 60 };

/* `text` has ' for ". */
static void write_config(struct broker *broker, const char *text) {
    char json[8192];
    snprintf(json, sizeof json, "%s", text);
    for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    broker_write_file(broker, "rules.json", json);
}

/* Its clocks are stopped, and its second listener has this mount point. */
static struct broker *start_with(const char *mount_point, const char *config) {
    struct broker *broker =
        broker_new(LISTENER("1") LISTENER("2") "mount_point %s\n" PLUGIN NO_STATE CONTROL FILE_LINE,
                   mount_point);
    write_config(broker, config);
    broker_run(broker);
    return broker;
}

static struct client *open_mounted(struct broker *broker, const char *id) {
    return client_connect(broker, &(struct client_options){.id = id, .listener = 2});
}

/* Returns after a TICK at the new time. */
static void pass_seconds(struct broker *broker, struct client *client, int64_t seconds) {
    broker_pass_time(broker, 1000 * seconds);
    REQUIRE(client_ping(client) && client_ping(client), "closed");
}

/* The retained values below SYS on these topics, with blanks between. */
static const char *sys_values(struct broker *broker, const char *const *names) {
    struct client *watcher = client_open(broker, "watcher");
    pass_seconds(broker, watcher, 10);
    for (; *names != NULL; names++) {
        char topic[100];
        snprintf(topic, sizeof topic, SYS "%s", *names);
        subscribe(watcher, topic, 0);
    }
    const char *values = arrived(watcher, watcher);
    client_disconnect(watcher);
    return values;
}

#define CHECK_SYS(broker, values, ...)                                                             \
    CHECK(strcmp(sys_values(broker, USER(__VA_ARGS__)), values) == 0, "'%s'", arrived_last())

/* ---- what is in force ---- */

static void test_the_numbers_at_the_start_and_after_sighup(void) {
    static const char first[] = "2 rules, 0 default filters and 1 format, from '/";
    struct broker *broker = start_with(
        "site/",
        "{'formats': [" FORMAT("spBv1.0/#") "], 'rules': [" RULE("a", "a") "," RULE("b", "b") "]}");
    CHECK(broker_await_line(broker, "in force: ", first), "at the start");
    CHECK_SYS(broker, "2 0 1", "config/rules", "config/defaultFilters", "config/formats");
    json_t *stats = admin_data(admin_open(broker, "admin"), "{'command': 'getStats'}");
    CHECK(number_in(stats, "rules") == 2 && number_in(stats, "defaultFilters") == 0 &&
              number_in(stats, "formats") == 1 &&
              json_is_true(json_object_get(stats, "configFile")),
          "getStats");

    write_config(broker, "{");
    broker_reload(broker);
    CHECK(broker_await_line(broker, "in force: ", first), "after a rejected file");

    write_config(broker, "{'subscriptions': [" GIVEN("a", "a") "]}");
    broker_reload(broker);
    CHECK(broker_await_line(broker, "in force: ", "0 rules, 1 default filter and 0 formats"),
          "new");
    CHECK_SYS(broker, "0 1 0", "config/rules", "config/defaultFilters", "config/formats");
}

static void test_a_line_that_does_not_reach_the_plugin(void) {
    struct broker *broker = broker_new(PLUGIN NO_STATE CONTROL SQLITE FILE_LINE);
    write_config(broker, "{'rules': [" RULE("a", "a") "]}");
    broker_run(broker);
    CHECK(broker_await_line(broker, "in force: ", NO_FILE), "it is below another plugin");

    broker_configure(broker, PLUGIN NO_STATE CONTROL FILE_LINE SQLITE);
    broker_reload(broker);
    CHECK(broker_await_line(broker, "in force: ", NO_FILE), "SIGHUP is not enough");
    json_t *stats = admin_data(admin_open(broker, "admin"), "{'command': 'getStats'}");
    CHECK(json_is_false(json_object_get(stats, "configFile")), "getStats");

    broker_stop(broker);
    broker_run(broker);
    CHECK(broker_await_line(broker, "in force: ", "1 rule, "), "the advice works");
}

/* ---- rules that guard nothing ---- */

static bool is_listed_as_judging(struct client *admin, size_t index) {
    json_t *rules = json_object_get(admin_data(admin, "{'command': 'listRules'}"), "rules");
    json_t *judged = json_object_get(json_array_get(rules, index), "judged");
    REQUIRE(json_is_boolean(judged), "rule %zu", index);
    return json_is_true(judged);
}

static void test_whether_a_rule_has_judged(void) {
    struct broker *broker =
        start_with("site/", "{'rules': [" RULE("a", "a") "," RULE(
                                "b", "b") ","
                                          "{'name': 'w', 'topic': 'w', 'write': 'x = 1'}]}");
    struct client *admin = admin_open(broker, "admin");
    struct client *client = client_open(broker, "client");
    CHECK_SYS(broker, "0 0 0", "rules/a/judged", "rules/b/judged", "rules/w/judged");
    subscribe(client, "+", 1);
    publish(client, "a", "allowed", 1, "1");
    publish(client, "w", "allowed", 1, "1");
    CHECK(is_listed_as_judging(admin, 0) && !is_listed_as_judging(admin, 1), "listRules");
    CHECK_SYS(broker, "1 0 1", "rules/a/judged", "rules/b/judged", "rules/w/judged");

    admin_data(admin, "{'command': 'resetStats'}");
    write_config(broker, "{'rules': [" RULE("a", "a") "," RULE("w", "other") "]}");
    broker_reload(broker);
    CHECK_SYS(broker, "1 0", "rules/a/judged", "rules/b/judged", "rules/w/judged");
}

static void test_a_wrong_topic_is_named_after_a_minute_and_a_day(void) {
    static const char config[] =
        "{'rules': [{'name': 'right', 'topic': 'site/sensors/#', 'read': 'x = 1'},"
        "           {'name': 'spelling', 'topic': 'site/sensor/#', 'read': 'x = 1'},"
        "           {'name': 'case', 'topic': 'site/Sensors/#', 'read': 'x = 1'},"
        "           {'name': 'wildcard', 'topic': 'site/sensors/+', 'read': 'x = 1'},"
        "           {'name': 'behind', 'topic': 'sensors/#', 'read': 'x = 1'},"
        "           {'name': 'placeholder', 'topic': 'site/sen%u/#', 'read': 'x = 1'},"
        "           {'name': 'mount', 'topic': 'sensors/#', 'mount_points': false, 'write': 'x = "
        "1'}],"
        " 'subscriptions': [{'name': 'right', 'topic': 'site/#', 'filter': 'x=1'},"
        "                   {'name': 'd', 'topic': 'z/+', 'filter': 'x=1'}],"
        " 'formats': [{'topic': '+/sensors/#', 'format': 'sparkplug'},"
        "             {'topic': 'spBv1.0/#', 'format': 'sparkplug'}]}";
    struct broker *broker = start_with("site/", config);
    struct client *client = open_mounted(broker, "client");
    pass_seconds(broker, client, 3600);
    publish(client, "sensors/1/t", "m", 1, NULL);
    pass_seconds(broker, client, 59);
    CHECK(broker_log_count(broker, IDLE) == 0, "before a minute with traffic");
    pass_seconds(broker, client, 1);
    REQUIRE(broker_log_count(broker, IDLE) == 1, "after it");
    CHECK(broker_await_line(
              broker, IDLE "6 ",
              "yet: rule \"spelling\" on site/sensor/#, rule \"case\" on site/Sensors/#, "
              "rule \"wildcard\" on site/sensors/+, rule \"mount\" on sensors/#, "
              "default filter \"d\" on z/+, format \"sparkplug\" on spBv1.0/#. "),
          "all in one line");

    publish(client, "sensor/1", "m", 1, NULL);
    broker_reload(broker); /* log rotation */
    pass_seconds(broker, client, DAY_S - 1);
    CHECK(broker_log_count(broker, IDLE) == 1, "before a day has passed");
    pass_seconds(broker, client, 1);
    CHECK(broker_await_line(broker, IDLE "5 ", "yet: rule \"case\""), "those that are still idle");
    publish(client, "sensors/1/t", "m", 1, NULL);
    pass_seconds(broker, client, 3 * DAY_S);
    CHECK(broker_log_count(broker, IDLE) == 2, "a third line");
}

static void test_a_changed_file_is_watched_anew(void) {
    static const struct {
        const char *config;
        size_t n_lines; /* so far */
    } rows[] = {
        {"{'rules': [" RULE("r", "z/#") "]}", 1},
        {"{'rules': [" RULE("r", "site/s/#") "]}", 1},
        {"{'rules': [" RULE("r", "site/s") "]}", 2},
    };
    struct broker *broker = start_with("site/", "{}");
    struct client *client = open_mounted(broker, "client");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        write_config(broker, rows[i].config);
        broker_reload(broker);
        publish(client, "s/1", "m", 1, NULL);
        pass_seconds(broker, client, 60);
        CHECK(broker_log_count(broker, IDLE) == rows[i].n_lines, "row %zu", i);
    }
}

static void test_a_quiet_rule_gets_no_other_topic_suggested(void) {
    struct broker *broker = start_with("site/", "{'rules': [" RULE("alarms", "alarm/#") "]}");
    struct client *client = client_open(broker, "client");
    publish(client, "home/smoke_alarm/battery", "m", 1, NULL);
    pass_seconds(broker, client, 60);
    CHECK(broker_log_count(broker, "home/smoke_alarm/#") == 0, "wrong advice");
    CHECK(broker_await_line(broker, "\"alarms\" on alarm/#", "Unless their topics are just quiet"),
          "named");
}

static void test_the_line_on_many_rules_is_complete(void) {
    enum { N = 100 };
    char config[8192] = "{'rules': [";
    for (int i = 1; i <= N; i++) {
        size_t used = strlen(config);
        snprintf(config + used, sizeof config - used, RULE("r%d", "z/#") "%s", i,
                 i < N ? "," : "]}");
    }
    struct broker *broker = start_with("site/", config);
    struct client *client = open_mounted(broker, "client");
    publish(client, "s/1", "m", 1, NULL);
    pass_seconds(broker, client, 60);
    CHECK(broker_await_line(broker, IDLE "100 ", "on z/# and others. "), "no name is cut");
    CHECK(broker_log_count(broker, "mount_point is missing.") == 1, "nor is the advice");
}

/* Nobody subscribes to "rare/#". The broker's own topics and wills are published without MESSAGE_IN. */
static void test_correct_entries_are_not_named(void) {
    static const char config[] =
        "{'rules': [{'name': 'rare', 'topic': 'rare/#', 'read': 'x = 1'},"
        "           {'name': 'long', 'topic': 'long/#', 'read': 'x = 1'},"
        "           {'name': 'will', 'topic': 'gone', 'read': 'x = 1'},"
        "           {'name': 'sys', 'topic': '$SYS/#', 'read': 'x = 1'}],"
        " 'subscriptions': [{'name': 'rare', 'topic': 'rare/+', 'filter': 'x=1'}],"
        " 'formats': [{'topic': 'rare/#', 'format': 'sparkplug'}]}";
    struct broker *broker = start_with("site/", config);
    struct client *client = client_open(broker, "client");
    subscribe(client, "gone", 1);
    client_drop(client_connect(
        broker,
        &(struct client_options){.id = "dying", .will = &(struct publish){.topic = "gone"}}));
    char long_topic[400];
    snprintf(long_topic, sizeof long_topic, "long/%0300d", 1);
    for (int i = 0; i < 5000; i++) {
        const char *topic = i == 3000 ? "rare/1" : i == 4000 ? long_topic : "other";
        client_publish_later(client, &(struct publish){.topic = topic});
    }
    REQUIRE(client_flush(client), "closed");
    pass_seconds(broker, client, 60);
    pass_seconds(broker, client, DAY_S);
    CHECK(broker_log_count(broker, IDLE) == 0, "a notice");
    CHECK(broker_log_count(broker, "Warning: subscription-filter: rule") == 0, "a warning");
}

/* ---- missing settings ---- */

static void test_a_rule_that_needs_plugin_opt_publisher(void) {
    static const char note[] =
        "\"read\" reads publisher_user, which is missing unless publishers send it";
    struct broker *broker =
        broker_new(PLUGIN NO_STATE CONTROL FILE_LINE SQLITE "plugin_opt_publisher true\n");
    write_config(broker, "{'rules': [{'name': 'own', 'topic': 't/#', "
                         "'read': 'publisher_user = $username OR publisher IS NULL'}]}");
    broker_run(broker);
    CHECK(broker_await_line(broker, "Warning: subscription-filter: rule \"own\"", note), "logged");
    json_t *data = admin_data(admin_open(broker, "admin"), "{'command': 'listRules'}");
    const char *listed = "";
    CHECK(json_unpack(data, "{s[{s[s]}]}", "rules", "notes", &listed) == 0 && strstr(listed, note),
          "for the console: %s", listed);

    broker_stop(broker);
    broker_configure(broker, PLUGIN NO_STATE FILE_LINE "plugin_opt_publisher true\n" SQLITE);
    broker_run(broker);
    CHECK(broker_log_count(broker, note) == 1, "the advice works");
}

static void test_a_node_needs_a_checked_login_once_there_are_read_rules(void) {
    struct broker *broker = broker_new(PLUGIN NO_STATE FILE_LINE "plugin_opt_cluster a\n");
    write_config(broker, "{'rules': [{'name': 'w', 'topic': 't', 'write': 'TRUE'}]}");
    broker_run(broker);
    struct client_options options = {.id = "node.b", .username = "node.b", .password = "made up"};
    struct client *node = client_connect(broker, &options);

    write_config(broker, "{'rules': [" RULE("r", "t") "]}");
    broker_reload(broker);
    CHECK(!client_ping(node), "the node that was connected");
    for (int i = 0; i < 2; i++) {
        int code;
        options.password = i == 0 ? "made up" : NULL;
        client_try_connect(broker, &options, &code);
        CHECK(code == 0x87, "login %d: %d", i, code);
    }
    CHECK(client_ping(client_open(broker, "client")), "another client");
    CHECK(broker_log_count(broker, "a node is refused unless") == 1, "the log");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_numbers_at_the_start_and_after_sighup),
        TEST(test_a_line_that_does_not_reach_the_plugin),
        TEST(test_whether_a_rule_has_judged),
        TEST(test_a_wrong_topic_is_named_after_a_minute_and_a_day),
        TEST(test_a_changed_file_is_watched_anew),
        TEST(test_a_quiet_rule_gets_no_other_topic_suggested),
        TEST(test_the_line_on_many_rules_is_complete),
        TEST(test_correct_entries_are_not_named),
        TEST(test_a_rule_that_needs_plugin_opt_publisher),
        TEST(test_a_node_needs_a_checked_login_once_there_are_read_rules),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
