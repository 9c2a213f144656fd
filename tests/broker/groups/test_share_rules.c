/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shared subscriptions without a filter, on a broker with a config_file. They are limited only where a rule treats readers
 * differently. If such a rule comes later, no job is lost to a member that may not read it.
 */
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

#define CONFIG "plugin_opt_config_file @DIR@/config.json\n"
#define RULE(topic, read)                                                                          \
    "{\"rules\":[{\"name\":\"r\",\"topic\":\"" topic "\",\"read\":\"" read "\"}]}"
#define TENANTS RULE("t/#", "x = $username")
#define SHARE   "$share/w/"

enum { LONG_BYTES = 60000, N_LONG = 142, N_SAVED = 140 }; /* 8 MB hold N_SAVED long topics */

static struct broker *broker;

static void start(const char *configuration, const char *config) {
    broker = broker_new(PLUGIN "%s", configuration);
    broker_write_file(broker, "config.json", config);
    broker_run(broker);
}

static void reload(const char *config) {
    broker_write_file(broker, "config.json", config);
    broker_reload(broker);
}

static struct client *worker(const char *id, const char *user, int protocol) {
    return client_connect(broker, &(struct client_options){.id = id,
                                                           .username = user,
                                                           .protocol = protocol,
                                                           .keep = true,
                                                           .expiry_s = protocol == 5 ? 3600 : 0});
}

/* The shared subscription with this number. Valid until the next call. */
typedef const char *numbered_fn(int i);

/* Each has another arrangement of wildcards, and they do not overlap. */
static const char *deep(int i) {
    static char text[256];
    int used = snprintf(text, sizeof text, SHARE "t/");
    for (; i > 0; i--) {
        used += snprintf(text + used, sizeof text - (size_t)used, "a/");
    }
    snprintf(text + used, sizeof text - (size_t)used, "+");
    return text;
}

static const char *wide(int i) {
    static char text[LONG_BYTES];
    snprintf(text, sizeof text, SHARE "t/%0*d", LONG_BYTES - 20, i);
    return text;
}

static void join(struct client *client, numbered_fn *text, int n) {
    for (int i = 0; i < n; i++) {
        subscribe(client, text(i), 1);
    }
}

/* Publish two jobs for `tenant` that match subscription number `i`. Returns how many arrive at `a` and `b` together. */
static size_t count_jobs(struct client *a, struct client *b, numbered_fn *text, int i,
                         const char *tenant) {
    static char topic[LONG_BYTES];
    snprintf(topic, sizeof topic, "%s", text(i) + strlen(SHARE));
    char *last = &topic[strlen(topic) - 1];
    *last = *last == '+' ? 'z' : *last;
    struct client *writer = client_open(broker, "writer");
    publish(writer, topic, "job", 1, tenant);
    publish(writer, topic, "job", 1, tenant);
    size_t n = count_arrived(a, writer) + (b == NULL ? 0 : count_arrived(b, writer));
    client_disconnect(writer);
    return n;
}

/* ---- the limits ---- */

static void test_each_job_is_done_once_beyond_the_limits(void) {
    static const char *const configs[] = {"{}", RULE("u/#", "x = $username"),
                                          RULE("t/#", "x IS NOT NULL")};
    for (size_t row = 0; row < N_ROWS(configs); row++) {
        start(CONFIG NO_STATE "plugin_opt_max_arrangements_per_user 2\n", configs[row]);
        struct client *a = worker("a", "acme", 5), *b = worker("b", "acme", 4);
        join(a, deep, 20);
        join(b, deep, 20);
        for (int i = 0; i < 20; i += 19) {
            CHECK(count_jobs(a, b, deep, i, "acme") == 2, "row %zu, subscription %d", row, i);
        }
    }
}

static void test_a_rule_by_reader_limits_the_arrangements(void) {
    start(CONFIG NO_STATE "plugin_opt_max_arrangements_per_user 2\n", TENANTS);
    struct client *a = worker("a", "acme", 5);
    join(a, deep, 2);
    subscribe_refused(broker, a, deep(2), "plugin_opt_max_arrangements_per_user allows");
}

static void test_members_beyond_8_mb_work_but_are_not_saved(void) {
    start(CONFIG SQLITE, "{}");
    struct client *a = worker("a", "acme", 5), *b = worker("b", "acme", 5);
    subscribe(b, wide(N_LONG - 2), 1);
    join(a, wide, N_LONG);
    subscribe(b, wide(N_LONG - 1), 1);
    CHECK(count_jobs(a, b, wide, N_LONG - 2, "acme") == 2, "the other member came first");
    CHECK(count_jobs(a, b, wide, N_LONG - 1, "acme") == 2, "the other member came later");
    broker_reload(broker);
    CHECK(count_jobs(a, b, wide, N_LONG - 1, "acme") == 2, "after SIGHUP");
    restart(broker);
    client_reconnect(a);
    client_reconnect(b);
    size_t lines = count_lines(broker, STATE_FILE, "{\"client\":\"a\"");
    CHECK(lines == N_SAVED, "%zu lines", lines);
    CHECK(count_jobs(a, b, wide, 0, "acme") == 2, "a saved one");
    CHECK(count_jobs(a, b, wide, N_LONG - 1, "acme") == 2, "an unsaved one");
    CHECK(client_unsubscribe(b, wide(N_LONG - 1)) == 0, "it was there");
    CHECK(count_jobs(a, NULL, wide, N_LONG - 1, "acme") == 2, "the unsaved one alone");
}

/* Hidden sessions count as clients. */
static void test_a_restart_keeps_the_limit_for_arrangements(void) {
    start(CONFIG SQLITE "global_max_clients 30\n", "{}");
    struct client *a = worker("a", "acme", 5);
    join(a, deep, 40);
    restart(broker);
    client_reconnect(a);
    CHECK(count_jobs(a, NULL, deep, 0, "acme") == 2, "the first");
    CHECK(count_jobs(a, NULL, deep, 39, "acme") == 2, "the last");
}

/* ---- a rule comes ---- */

/* Each client may bring 16 arrangements, and use those of the other. */
static void test_members_beyond_the_arrangements_are_removed(void) {
    static const struct {
        int protocol;
        bool is_online;
        const char *logged;
    } rows[] = {
        {5, true, "client a is disconnected and has lost 2 shared subscriptions"},
        {4, true, "client a is disconnected and has lost 2 shared subscriptions"},
        {5, false, "client a is offline and has lost 2 shared subscriptions"},
    };
    for (size_t row = 0; row < N_ROWS(rows); row++) {
        start(CONFIG PERSISTENT, "{}");
        struct client *a = worker("a", "acme", rows[row].protocol), *b = worker("b", "globex", 5);
        join(a, deep, 34);
        join(b, deep, 34);
        if (!rows[row].is_online) {
            client_disconnect(a);
        }
        reload(TENANTS);
        (void)client_await_closed(b);
        if (rows[row].is_online) {
            (void)client_await_closed(a);
        }
        CHECK(broker_log_count(broker, rows[row].logged) == 1, "row %zu: the log", row);
        client_reconnect(a);
        int n_grouped = 0;
        for (int i = 0; i < 34; i++) {
            size_t n = count_jobs(a, NULL, deep, i, "acme");
            int code = client_subscribe(a, deep(i), 1);
            /* It may bring no further arrangement, so it is refused exactly what it has lost. */
            CHECK(n == (code == 1 ? 2 : 0), "row %zu, subscription %d: %zu jobs", row, i, n);
            n_grouped += code == 1;
        }
        CHECK(n_grouped == 32, "row %zu: %d are left", row, n_grouped);
    }
}

static void test_members_within_the_limits_stay_connected(void) {
    start(CONFIG NO_STATE, "{}");
    struct client *a = worker("a", "acme", 5), *b = worker("b", "globex", 5);
    join(a, deep, 20);
    join(b, deep, 20);
    reload(TENANTS);
    for (int i = 0; i < 20; i++) {
        CHECK(count_jobs(a, b, deep, i, i % 2 ? "acme" : "globex") == 2, "subscription %d", i);
    }
}

static void test_unsaved_members_are_removed(void) {
    enum { SIGHUP_ONLY, RESTART_ONLY, RESTART_AND_SIGHUP, FIRST_CONFIG_FILE, N_WAYS };
    for (int way = 0; way < N_WAYS; way++) {
        start(way == FIRST_CONFIG_FILE ? SQLITE : CONFIG SQLITE, "{}");
        struct client *a = worker("a", "acme", 5), *b = worker("b", "globex", 5);
        join(a, wide, N_LONG);
        subscribe(b, wide(0), 1);
        subscribe(b, wide(N_LONG - 1), 1);
        client_disconnect(a);
        client_disconnect(b);
        broker_configure(broker, PLUGIN CONFIG SQLITE);
        if (way == RESTART_AND_SIGHUP) {
            restart(broker);
        }
        if (way == SIGHUP_ONLY || way == RESTART_AND_SIGHUP) {
            reload(TENANTS);
        } else {
            broker_write_file(broker, "config.json", TENANTS);
            restart(broker);
        }
        client_reconnect(a);
        client_reconnect(b);
        CHECK(broker_log_count(broker, "client a is offline and has lost 2 shared") == 1,
              "way %d: the log", way);
        CHECK(count_jobs(a, b, wide, 0, "acme") == 2, "way %d: a saved one", way);
        CHECK(count_jobs(a, b, wide, N_LONG - 1, "globex") == 2, "way %d: the other member", way);
        CHECK(count_jobs(a, b, wide, N_LONG - 1, "acme") == 0, "way %d: an unsaved one", way);
    }
}

/* Without a config_file, the state file has nothing about these clients. */
static void test_members_with_long_identifiers_are_found_after_a_restart(void) {
    static char id[2000];
    memset(id, 'i', sizeof id - 1);
    start(SQLITE, TENANTS);
    struct client *a = worker(id, "acme", 5);
    subscribe(a, deep(0), 1);
    subscribe(a, "t/unshared/1", 1);
    broker_configure(broker, PLUGIN CONFIG SQLITE);
    restart(broker);
    client_reconnect(a);
    CHECK(broker_log_count(broker, "is offline and has lost 1 shared subscription,") == 1, "log");
    CHECK(count_jobs(a, NULL, deep, 0, "acme") == 0, "the shared subscription");
    publish(a, "t/unshared/1", "m", 1, "acme");
    CHECK_ARRIVED(a, a, "m");
}

static void test_saved_members_are_grouped_after_a_restart(void) {
    start(CONFIG SQLITE, "{}");
    struct client *a = worker("a", "acme", 5), *b = worker("b", "globex", 5);
    join(a, deep, 34);
    join(b, deep, 34);
    broker_write_file(broker, "config.json", TENANTS);
    restart(broker);
    client_reconnect(a);
    client_reconnect(b);
    for (int i = 0; i < 34; i++) {
        CHECK(count_jobs(a, b, deep, i, i % 2 ? "acme" : "globex") == 2, "subscription %d", i);
    }
}

static void test_a_rule_brings_back_no_member_that_has_left(void) {
    enum { UNSUBSCRIBE, CLEAN_START, OTHER_PLUGIN, N_WAYS };
    for (int way = 0; way < N_WAYS; way++) {
        start(CONFIG NO_STATE OTHER("command"), "{}");
        struct client *a = worker("a", "acme", 5);
        join(a, deep, 17);
        if (way == UNSUBSCRIBE) {
            CHECK(client_unsubscribe(a, deep(16)) == 0, "it was there");
        } else if (way == CLEAN_START) {
            a = client_connect(broker, &(struct client_options){.id = "a", .username = "acme"});
        } else {
            char text[300];
            snprintf(text, sizeof text, "remove a %s", deep(16));
            command(a, text);
        }
        subscribe(a, "other", 1);
        /* Another client uses the arrangement of wildcards that `a` has given up. */
        subscribe(worker("b", "globex", 5), SHARE "u/a/a/a/a/a/a/a/a/a/a/a/a/a/a/a/a/+", 1);
        reload(TENANTS);
        CHECK(count_jobs(a, NULL, deep, 16, "acme") == 0, "way %d", way);
        CHECK(broker_log_count(broker, "has lost") == 0, "way %d: the log", way);
    }
}

/* ---- a rule goes ---- */

static void test_old_and_new_members_take_turns_when_the_rule_has_gone(void) {
    start(CONFIG SQLITE, TENANTS);
    struct client *a = worker("a", "acme", 5), *b = worker("b", "globex", 5);
    subscribe(a, deep(0), 1);
    reload("{}");
    subscribe(b, deep(0), 1);
    CHECK(count_jobs(a, b, deep, 0, "acme") == 2, "without the rule");
    broker_write_file(broker, "config.json", TENANTS);
    save(broker, a);
    crash(broker);
    client_reconnect(a);
    client_reconnect(b);
    CHECK(count_jobs(a, b, deep, 0, "acme") == 2, "with the rule again");
    reload("{}");
    CHECK(client_unsubscribe(a, deep(0)) == 0, "it was there");
    CHECK(count_jobs(b, NULL, deep, 0, "acme") == 2, "the other member alone");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_each_job_is_done_once_beyond_the_limits),
        TEST(test_a_rule_by_reader_limits_the_arrangements),
        TEST(test_members_beyond_8_mb_work_but_are_not_saved),
        TEST(test_a_restart_keeps_the_limit_for_arrangements),
        TEST(test_members_beyond_the_arrangements_are_removed),
        TEST(test_members_within_the_limits_stay_connected),
        TEST(test_unsaved_members_are_removed),
        TEST(test_members_with_long_identifiers_are_found_after_a_restart),
        TEST(test_saved_members_are_grouped_after_a_restart),
        TEST(test_a_rule_brings_back_no_member_that_has_left),
        TEST(test_old_and_new_members_take_turns_when_the_rule_has_gone),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
