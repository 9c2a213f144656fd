/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A start that cannot open a listener loses nothing, and the plugin ends no other start. */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/program.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

#define ENDS_IT      "The plugin ends the broker now"
#define BUSY_PORT    LISTENER("2") LISTENER("2")
#define HIDDEN_TOPIC "$subscription-filter-start"
#define EARLY        OTHER("early")

static struct broker *broker;

/* Run a command in the broker's folder, and return whether it succeeds. */
static bool shell(const char *command) {
    char sh[] = "sh", flag[] = "-c", line[2000];
    snprintf(line, sizeof line, "cd '%s' && %s", broker_dir(broker), command);
    return program_end(program_start((char *[]){sh, flag, line, NULL}), 0) == 0;
}

/* Leave a stopped broker with an armed watchdog, a retained message and a queued one. */
static void begin(const char *store) {
    broker = broker_start(PLUGIN "%s", store);
    struct client *pager = keep(broker, "pager");
    struct client *plain = keep(broker, "plain");
    struct client *logger = keep(broker, "logger");
    subscribe(pager, "freezer?silent:1m", 1);
    subscribe(plain, "freezer", 1);
    subscribe(logger, "$SYS/broker/log/#", 0);
    subscribe(logger, "early", 0);
    client_disconnect(pager);
    client_disconnect(plain);
    client_disconnect(logger);
    struct client *sensor = client_open(broker, "sensor");
    client_publish(
        sensor, &(struct publish){.topic = "freezer", .payload = "-18", .qos = 1, .retain = true});
    client_disconnect(sensor);
    REQUIRE(broker_stop(broker) == 0, "stopped");
    broker_expect_failure(broker);
}

static void check_nothing_is_lost(const char *store) {
    broker_configure(broker, PLUGIN CONTROL "%s", store);
    broker_run(broker);
    struct client *admin = admin_open(broker, "admin");
    REQUIRE(admin_stat(admin, "problems") == 0, "no problems");
    struct client *pager = keep(broker, "pager");
    struct client *late = client_open(broker, "late");
    subscribe(late, "freezer", 1);
    CHECK_ARRIVED(late, admin, "-18");
    CHECK_ARRIVED(keep(broker, "plain"), admin, "-18");
    broker_pass_time(broker, 61000);
    CHECK(client_ping(admin) && client_await(pager, 1), "the alarm");
    CHECK_ARRIVED(pager, admin, "-18");
    CHECK(broker_stop(broker) == 0, "stopped");
}

static void check_is_ended(const char *settings) {
    REQUIRE(shell("cksum mosquitto.db " STATE_FILE " > sums"), "both files exist");
    broker_forget_log(broker);
    broker_configure(broker, PERSISTENT "%s", settings);
    REQUIRE(!broker_try_run(broker), "%s", settings);
    CHECK(broker_status(broker) == 1 && broker_log_count(broker, ENDS_IT) == 1, "status %d: %s",
          broker_status(broker), settings);
    CHECK(shell("cksum mosquitto.db " STATE_FILE " | cmp -s - sums"), "the same bytes: %s",
          settings);
}

static const char *const failures[] = {
    PLUGIN BUSY_PORT,
    PLUGIN BUSY_PORT "protocol websockets\n",
    PLUGIN LISTENER("2") "certfile @DIR@/missing.pem\nkeyfile @DIR@/missing.pem\n",
    PLUGIN LISTENER("2") "certfile @DIR@/mosquitto.conf\nkeyfile @DIR@/mosquitto.conf\n",
    PLUGIN "listener 0 @DIR@/missing/socket\n",
};

static void test_a_sensor_that_dies_during_five_failed_starts_raises_its_alarm(void) {
    begin(PERSISTENT);
    for (size_t i = 0; i < N_ROWS(failures); i++) {
        check_is_ended(failures[i]);
        broker_pass_time(broker, 30000);
    }
    check_nothing_is_lost(PERSISTENT);
}

static void test_other_settings_are_protected_too(void) {
    static const char *const settings[] = {
        "plugin " TEST_PLUGIN "\n" BUSY_PORT,
        "per_listener_settings true\nlistener @PORT@ 127.0.0.1\n" PLUGIN BUSY_PORT,
        PLUGIN NO_STATE BUSY_PORT,
        PLUGIN "plugin_opt_enabled false\n" BUSY_PORT,
        PLUGIN "plugin_opt_config_file @DIR@/rules\n" BUSY_PORT,
        PLUGIN DYNSEC BUSY_PORT,
        PLUGIN "acl_file @DIR@/acl\n" BUSY_PORT,
        PLUGIN "memory_limit 1000000\n" BUSY_PORT,
        PLUGIN "log_dest topic\nlog_dest file @DIR@/log\n" BUSY_PORT,
    };
    begin(PERSISTENT);
    write_dynsec(broker, "");
    broker_write_file(broker, "acl", "topic read nothing\n");
    broker_write_file(broker, "rules",
                      "{\"rules\":[{\"name\":\"r\",\"topic\":\"#\",\"write\":\"x=1\"}]}");
    for (size_t i = 0; i < N_ROWS(settings); i++) {
        check_is_ended(settings[i]);
    }
    CHECK(count_lines(broker, "log", ENDS_IT) == 1, "the reason is in the log file");
    check_nothing_is_lost(PERSISTENT);
}

static void test_a_database_without_sessions_keeps_its_retained_messages(void) {
    broker = broker_start(PLUGIN PERSISTENT);
    struct client *client = client_open(broker, "client");
    client_publish(client, &(struct publish){.topic = "t", .payload = "kept", .retain = true});
    broker_stop(broker);
    broker_expect_failure(broker);
    check_is_ended(PLUGIN BUSY_PORT);
}

static void test_without_mosquitto_db_the_broker_ends_by_itself(void) {
    begin(SQLITE);
    for (size_t i = 0; i < N_ROWS(failures); i++) {
        broker_configure(broker, "%s" SQLITE, failures[i]);
        REQUIRE(!broker_try_run(broker), "%s", failures[i]);
    }
    broker_configure(broker, PLUGIN NO_STATE BUSY_PORT);
    REQUIRE(!broker_try_run(broker), "without persistence");
    CHECK(broker_log_count(broker, ENDS_IT) == 0, "not by the plugin");
    check_nothing_is_lost(SQLITE);
}

static void check_has_saved(const char *settings) {
    CHECK(broker_log_count(broker, ENDS_IT) == 0 &&
              broker_log_count(broker, "Saving in-memory") == 1,
          "%s", settings);
    CHECK(shell("! grep -qa start mosquitto.db"), "no hidden session is saved: %s", settings);
}

static void test_a_start_that_fails_with_its_data_takes_its_course(void) {
    static const char *const settings[] = {
        PLUGIN PLUGIN,
        PLUGIN "plugin_opt_misspelt 1\n",
        PLUGIN "plugin @DIR@/missing.so\n",
        PLUGIN "password_file @DIR@/missing\n",
    };
    begin(PERSISTENT);
    for (size_t i = 0; i < N_ROWS(settings); i++) {
        broker_forget_log(broker);
        broker_configure(broker, PERSISTENT "%s", settings[i]);
        REQUIRE(!broker_try_run(broker), "%s", settings[i]);
        check_has_saved(settings[i]);
    }
    check_nothing_is_lost(PERSISTENT);
}

static void test_sigterm_before_the_first_tick_is_an_orderly_stop(void) {
    /* After SIGTERM at the log line "running", there is no TICK. But 2.1.2 forgets so early a signal, and stops at the
     * published message. */
    begin(PERSISTENT);
    broker_forget_log(broker);
    broker_configure(broker, PERSISTENT PLUGIN
                     "log_dest topic\n" EARLY
                     "plugin_opt_terminate running\nplugin_opt_publish running\n");
    (void)broker_try_run(broker);
    REQUIRE(broker_await_log(broker, "terminating"), "it stops");
    CHECK((broker_is_running(broker) ? broker_stop(broker) : broker_status(broker)) == 0, "status");
    check_has_saved("SIGTERM");
    check_nothing_is_lost(PERSISTENT);
}

static void test_a_plugin_that_kicks_everybody_does_not_end_the_start(void) {
    static const char *const options[] = {
        "plugin_opt_kick quietly\n",
        "plugin_opt_kick will\n",
        "plugin_opt_subscribe news\nplugin_opt_kick will\n",
        "plugin_opt_unsubscribe " HIDDEN_TOPIC "\nplugin_opt_kick will\n",
        "plugin_opt_fill true\nplugin_opt_kick will\nmemory_limit 2000000\n",
    };
    broker = broker_new(PLUGIN);
    for (size_t i = 0; i < N_ROWS(options); i++) {
        broker_forget_log(broker);
        broker_configure(broker, PERSISTENT PLUGIN EARLY "%s", options[i]);
        broker_run(broker);
        struct client *client = keep(broker, "client");
        CHECK(client_session_present(client) == (i > 0), "%s", options[i]);
        if (i == 0) {
            subscribe(client, "t?room=a", 1);
        }
        check_filtered(client, client, "t", options[i]);
        client_disconnect(client);
        CHECK(broker_stop(broker) == 0, "%s", options[i]);
        check_has_saved(options[i]);
    }
}

static void test_no_subscriber_gets_the_hidden_will(void) {
    broker = broker_start(PLUGIN PERSISTENT);
    struct client *curious = keep(broker, "curious");
    subscribe(curious, HIDDEN_TOPIC, 1);
    client_disconnect(curious);
    broker_configure(broker,
                     PLUGIN PERSISTENT "queue_qos0_messages true\n" EARLY "plugin_opt_kick will\n");
    restart(broker);
    curious = keep(broker, "curious");
    publish(curious, HIDDEN_TOPIC, "own", 1, NULL);
    CHECK(client_fence(curious, curious) == 1, "only its own message");
}

static void test_the_hidden_sessions_take_no_place_of_a_client(void) {
    broker = broker_start(PLUGIN PERSISTENT "global_max_clients 1\n");
    CHECK(client_ping(client_open(broker, "only")), "connected");
}

/* A client with the retained $SYS messages of a new broker. */
static struct client *read_first_figures(const char *settings) {
    broker = broker_start(PERSISTENT "%s", settings);
    struct client *client = client_open(broker, "client");
    subscribe(client, "$SYS/#", 0);
    client_fence(client, client);
    return client;
}

static bool has_topic(struct client *client, const char *topic) {
    size_t i = 0;
    while (i < client_count(client) && strcmp(client_message(client, i)->topic, topic) != 0) {
        i++;
    }
    return i < client_count(client);
}

static void test_no_sys_topic_of_a_plain_broker_is_missing(void) {
    struct client *plain = read_first_figures("");
    struct client *ours = read_first_figures(PLUGIN);
    REQUIRE(has_topic(plain, "$SYS/broker/clients/total"), "the figures have arrived");
    for (size_t i = 0; i < client_count(plain); i++) {
        const char *topic = client_message(plain, i)->topic;
        CHECK(has_topic(ours, topic), "%s", topic);
    }
}

/* ---- before plugins are loaded ---- */

static void check_loss_shows(const char *after) {
    broker_configure(broker, PLUGIN CONTROL PERSISTENT);
    broker_run(broker);
    CHECK(admin_stat(admin_open(broker, "admin"), "problems") == 1, "%s", after);
}

static const char *const early_failures[] = {"pid_file @DIR@/missing/pid\n",
                                             "connection nowhere\ntopic #\n"};

static void test_an_earlier_failure_raises_problems(void) {
    for (size_t i = 0; i < N_ROWS(early_failures); i++) {
        begin(PERSISTENT);
        broker_configure(broker, PLUGIN PERSISTENT "%s", early_failures[i]);
        REQUIRE(!broker_try_run(broker), "%s", early_failures[i]);
        check_loss_shows(early_failures[i]);
    }
    begin(PERSISTENT);
    REQUIRE(shell("'" TEST_BROKER "' --test-config -c mosquitto.conf 2> said"), "valid");
    check_loss_shows("--test-config");
}

/* Run the manual's commands on this broker's configuration, without changing the user. */
static bool passes_the_test_of_the_manual(void) {
    broker_write_file(broker, "commands", manual_example("safe-test-config"));
    return shell("sed 's,/etc/mosquitto/,,; s,/tmp/,,; s,sudo .* mosquitto ,\"" TEST_BROKER
                 "\" ,' commands | sh -e 2> said");
}

static void test_the_manual_tests_a_configuration_safely(void) {
    begin(PERSISTENT);
    CHECK(passes_the_test_of_the_manual(), "%s", read_file(broker, "said"));
    broker_configure(broker, PLUGIN PERSISTENT "connection nowhere\ntopic #");
    CHECK(!passes_the_test_of_the_manual(), "a bridge without an address");
    check_nothing_is_lost(PERSISTENT);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_sensor_that_dies_during_five_failed_starts_raises_its_alarm),
        TEST(test_other_settings_are_protected_too),
        TEST(test_a_database_without_sessions_keeps_its_retained_messages),
        TEST(test_without_mosquitto_db_the_broker_ends_by_itself),
        TEST(test_a_start_that_fails_with_its_data_takes_its_course),
        TEST(test_sigterm_before_the_first_tick_is_an_orderly_stop),
        TEST(test_a_plugin_that_kicks_everybody_does_not_end_the_start),
        TEST(test_no_subscriber_gets_the_hidden_will),
        TEST(test_the_hidden_sessions_take_no_place_of_a_client),
        TEST(test_no_sys_topic_of_a_plain_broker_is_missing),
        TEST(test_an_earlier_failure_raises_problems),
        TEST(test_the_manual_tests_a_configuration_safely),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
