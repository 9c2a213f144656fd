/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The two brokers, and what is done to both (see twin.h).
 */
#include "tests/random/twin/twin.h"

#include "tests/broker/harness/admin.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NO_SUBSCRIBERS = 0x10 };

/* It records each access check for asked.c, and answers with an error for other users. "-" is a client without one. */
#define BACKEND                                                                                    \
    "plugin " TEST_PLUGINS_DIR "/test_backend.so\n"                                                \
    "plugin_opt_users - admin c0 c1 c2 c3 c4 c5 c6 c7 c8 c9 c10 c11 c12 c13 c14 c15\n"

const char *name_of(int client) {
    static const char *const ids[CLIENTS] = {"c0", "c1", "c2",  "c3",  "c4",  "c5",  "c6",  "c7",
                                             "c8", "c9", "c10", "c11", "c12", "c13", "c14", "c15"};
    return ids[client];
}

/* ---- brokers --------------------------------------------------------------------------------------------------- */

static const char *persistence(void) {
    if (has(DATABASE)) {
        return "persistence true\n"
               "persistence_location @DIR@/\n"
               "autosave_interval 0\n";
    }
    if (has(SQLITE)) {
        return run.seed % 2 == 0 ? "persistence_location @DIR@/\n"
                                   "plugin @PLUGINS@/mosquitto_persist_sqlite.so\n"
                                   "plugin_opt_flush_period 0\n"
                                   "plugin_opt_sync off\n"
                                 : "plugin @PLUGINS@/mosquitto_persist_sqlite.so\n"
                                   "plugin_opt_db_file @DIR@/db.sqlite3\n"
                                   "plugin_opt_flush_period 0\n"
                                   "plugin_opt_sync off\n";
    }
    return "";
}

#define CONFIG_FILE "plugin_opt_config_file @DIR@/rules.json\n"

/* The rules allow everything, so nobody may notice them. */
static const char *write_config_file(struct broker *broker) {
    static const char rules[] = "\"rules\": [{\"name\": \"all\", \"topic\": \"#\","
                                " \"read\": \".k = $username OR LENGTH($clientid) > 0\","
                                " \"write\": \"$payload_bytes >= 0 OR UPPER($username) = 'C1'\"}]";
    bool has_rules = has(RULES) && !(has(LATE | ADDS) && excuse("group-without-rules"));
    if (!has_rules && !has(DEFAULTS) && !run.is_indexed) {
        return "";
    }
    char text[512];
    snprintf(text, sizeof text, "{%s%s%s%s%s}", has_rules ? rules : "", has_rules ? ", " : "",
             has(DEFAULTS) ? pool_defaults() : "", has(DEFAULTS) ? ", " : "",
             run.is_indexed ? "\"indexed\": [\"#\"]" : "\"comment\": 0");
    broker_write_file(broker, "rules.json", text);
    return run.is_indexed ? CONFIG_FILE "plugin_opt_control true\nplugin_opt_control_users admin\n"
                          : CONFIG_FILE;
}

static void configure(enum side side) {
    char plugin[1024] = "";
    if (side == FILTERING && run.has_plugin) {
        snprintf(plugin, sizeof plugin,
                 "plugin %s\nplugin_opt_state_file %s\nplugin_opt_retained %s\n%s%s", run.plugin,
                 has(DATABASE | SQLITE) ? run.state_file : "none",
                 run.filters_retained ? "filter" : "deliver", write_config_file(run.brokers[side]),
                 run.options);
    }
    const char *quiet =
        "log_type none\nlog_type error\nlog_type warning\nlog_type notice\nlog_type information\n";
    /* What the broker logs about a client that is disconnected in the middle of a delivery is a message itself. */
    const char *log = has(KICKS) ? "log_dest topic\n" : "connection_messages false\n";
    const char *roles = "plugin @PLUGINS@/mosquitto_dynamic_security.so\n"
                        "plugin_opt_config_file @DIR@/dynsec.json\n";
    broker_configure(
        run.brokers[side],
        "%s%smax_queued_messages 0\nupgrade_outgoing_qos %s\n%s" BACKEND "plugin " TEST_PLUGINS_DIR
        "/test_command.so\n%s%slistener @PORT1@ 127.0.0.1\nallow_anonymous true\n%s",
        getenv("TWIN_LOG") != NULL ? "" : quiet, log, has(UPGRADE) ? "true" : "false", plugin,
        has(ROLES) ? roles : "", persistence(), has(VISITS) ? HTTP_LISTENER : "");
}

/* What earlier runs left in a broker's folder. */
static void remove_files(struct broker *broker) {
    static const char *const names[] = {
        "mosquitto.db",
        "mosquitto.db.new",
        "filters",
        "others",
        "asked",
        "mosquitto.sqlite3",
        "mosquitto.sqlite3-wal",
        "mosquitto.sqlite3-shm",
        "db.sqlite3",
        "db.sqlite3-wal",
        "db.sqlite3-shm",
    };
    for (size_t i = 0; i < N_ROWS(names); i++) {
        char path[256];
        snprintf(path, sizeof path, "%s/%s", broker_dir(broker), names[i]);
        unlink(path);
    }
}

/* The admin has subscriptions of its own: plugins/command.c counts what they bring. */
static void connect_admins(void) {
    static const char *const topics[] = {"a/b", "a/+", "#", "$SYS/broker/log/#"};
    const struct mqtt_connect options = {
        .id = "admin", .username = "admin", .protocol = 5, .clean = true};
    for (enum side side = 0; side < SIDES && !run.failed; side++) {
        int code = wire_connect(&run.admins[side], run.brokers[side], &options);
        for (size_t i = 0; i < N_ROWS(topics) && code == 0 && has(KICKS); i++) {
            const struct subscribe subscribe = {.topic = topics[i], .retain_handling = 2};
            code = wire_subscribe(&run.admins[side], &subscribe);
        }
        if (code != 0) {
            fail("admin", "the admin cannot connect: %d", code);
        }
    }
}

static bool restores_will_delay(void) {
    bool restores = false;
    for (int i = 0; i < CLIENTS; i++) {
        restores = restores || run.clients[i].had_delayed_will;
    }
    return restores && has(SQLITE);
}

void start_brokers(bool first) {
    run.has_plugin = run.plugin != NULL && !(first && has(LATE));
    run.filters_retained = run.has_plugin && has(FILTERS_RETAINED);
    bool keeps_freed_memory = restores_will_delay() && excuse("freed-session");
    for (enum side side = 0; side < SIDES && !run.failed; side++) {
        if (first) {
            remove_files(run.brokers[side]);
            broker_forget_log(run.brokers[side]);
            write_roles(side);
        }
        configure(side);
        broker_keep_freed_memory(run.brokers[side], keeps_freed_memory);
        if (!broker_try_run(run.brokers[side])) {
            fail("start", "the broker %s the plugin does not start",
                 side == PLAIN ? "without" : "with");
            run.failed = true; /* even if failures are only counted */
        } else if (has(VISITS)) {
            visitor_come(&run.visitors[side], run.brokers[side]);
        }
    }
    connect_admins();
}

void count_index_matches(void) {
    const struct client_options options = {.id = "counter", .username = "admin"};
    struct client *admin = client_connect(run.brokers[FILTERING], &options);
    REQUIRE(client_subscribe(admin, CONTROL_TOPIC "/response", 1) == 1, "the answers are refused");
    const json_t *stats = admin_data(admin, "{'command':'getStats'}");
    run.index_matches += (size_t)number_in(json_object_get(stats, "index"), "matches");
}

void end_visits(void) {
    for (enum side side = 0; side < SIDES; side++) {
        if (run.visitors[side].broker != NULL) {
            visitor_leave(&run.visitors[side]);
        }
    }
}

/* ---- connections ----------------------------------------------------------------------------------------------- */

void forget_connections(void) {
    for (enum side side = 0; side < SIDES; side++) {
        for (int i = 0; i < CLIENTS; i++) {
            wire_lose(&run.clients[i].wires[side]);
        }
        wire_lose(&run.admins[side]);
    }
}

void close_connections(void) {
    for (enum side side = 0; side < SIDES; side++) {
        for (int i = 0; i < CLIENTS; i++) {
            wire_deinit(&run.clients[i].wires[side]);
        }
        wire_deinit(&run.admins[side]);
    }
}

int same_code(const char *what, int client, const int codes[SIDES]) {
    if (run.has_plugin && codes[PLAIN] == NO_SUBSCRIBERS && codes[FILTERING] == 0 &&
        excuse("no-subscribers")) {
        return 0;
    }
    if (codes[PLAIN] != codes[FILTERING]) {
        fail(codes[FILTERING] < 0 ? "no answer with the plugin" : "another answer",
             "c%d: %s: %d without the plugin, %d with it", client, what, codes[PLAIN],
             codes[FILTERING]);
    } else if (codes[PLAIN] < 0 && (codes[PLAIN] != PACKET_CLOSED || client != run.victim)) {
        fail("no answer", "c%d: %s: %d, DISCONNECT 0x%02x", client, what, codes[PLAIN],
             (unsigned)run.clients[client].wires[PLAIN].disconnect_code);
    }
    return codes[PLAIN] == codes[FILTERING] ? codes[PLAIN] : -1;
}

void tell(enum side side, const struct publish *publish) {
    struct wire *admin = &run.admins[side];
    uint16_t mid = wire_put_publish(admin, publish);
    wire_flush(admin);
    int code = wire_await(admin, RAW_PUBACK, mid);
    /* Plugins do things at the beginning of the next turn of the broker's loop, in which this is answered. */
    if (code != 0 || wire_settle(admin) != 0) {
        fail("admin", "\"%.200s\" gives %d", publish->payload, code);
    }
}

void command(enum side side, const char *format, ...) {
    char text[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    tell(side, &(struct publish){.topic = "$CONTROL/test/v1", .payload = text, .qos = 1});
}
