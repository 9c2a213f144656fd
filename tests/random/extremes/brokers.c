/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"
#include "tests/random/extremes/extremes.h"

#include <stdlib.h>

#define BRIDGE_FENCE "bridge-fence"
#define QUIET                                                                                      \
    "log_type none\nlog_type error\nlog_type warning\nlog_type notice\nlog_type information\n"

/* ---- configuration ---- */

static const char *config_file(void) {
    const struct configuration *c = &run.configuration;
    const char *mounted = strlen(c->mount) < LONGEST && often(50) ? text_of("%s#", c->mount) : "#";
    json_t *file = json_object();
    if (c->has_rules) {
        json_object_set_new(file, "rules",
                            json_pack("[{ss, ss, ss, ss}]", "name", "rule", "topic", mounted,
                                      "read", "x = '1' OR r = $username", "write", "w IS NULL"));
    }
    if (c->default_filter != NULL) {
        json_object_set_new(file, "subscriptions",
                            json_pack("[{ss, ss, ss, ss}]", "name", "default", "topic", mounted,
                                      "for", "$clientid NOT LIKE 'test-%'", "filter",
                                      c->default_filter->text));
    }
    if (c->has_format) {
        json_object_set_new(file, "formats",
                            json_pack("[{ss, ss}]", "topic", mounted, "format", "sparkplug"));
    }
    const char *text = keep_block(json_dumps(file, 0));
    json_decref(file);
    return text;
}

static const char *plugin_lines(void) {
    const struct configuration *c = &run.configuration;
    const char *other = getenv("TEST_PLUGIN");
    return text_of("global_plugin %s\n%s" CONTROL "plugin_opt_config_file @DIR@/config.json\n"
                   "plugin_opt_retained %s\nplugin_opt_publisher %s\n"
                   "plugin_opt_max_expression_bytes %zu\nplugin_opt_max_payload_bytes %zu\n",
                   other == NULL ? TEST_PLUGIN : other, c->store == NO_STORE ? NO_STATE : "",
                   c->filters_retained ? "filter" : "deliver",
                   c->names_publisher ? "true" : "false", c->max_expression_bytes,
                   c->max_payload_bytes);
}

static const char *bridge_lines(enum side side) {
    const struct configuration *c = &run.configuration;
    if (c->prefix == NULL) {
        return "";
    }
    return text_of(
        "connection test-bridge-%d\naddress 127.0.0.1:%d\nbridge_protocol_version mqttv50\n"
        "cleansession true\nnotifications false\nkeepalive_interval 65535\ntopic # in 1 %s%s "
        "\"\"\n",
        side, broker_port(run.remote, 1), c->mount, c->prefix);
}

static struct broker *new_broker(enum side side) {
    static const char *const store_lines[] = {"", PERSISTENT, SQLITE "plugin_opt_sync off\n"};
    const struct configuration *c = &run.configuration;
    return broker_new("%smax_queued_messages 0\n%s%s" LISTENER("1") LISTENER("2") "%s%s\n%s",
                      getenv("EXTREMES_LOG") == NULL ? QUIET : "",
                      side == FILTERING ? plugin_lines() : "", store_lines[c->store],
                      c->mount[0] == '\0' ? "" : "mount_point ", c->mount, bridge_lines(side));
}

/* ---- bridges ---- */

static void publish_remotely(const struct publish *publish) {
    struct publish message = *publish;
    message.qos = message.qos > 0;
    uint16_t mid = wire_put_publish(&run.remote_writer, &message);
    wire_flush(&run.remote_writer);
    REQUIRE(message.qos == 0 || wire_await(&run.remote_writer, RAW_PUBACK, mid) >= 0,
            "the remote broker does not answer");
}

/* The fence is retained, so it also comes over a bridge that is not connected yet. */
static void await_bridges(void) {
    const char *number = text_of("{\"timestamp\":1,\"fence\":%u}", ++run.n_bridge_fences);
    publish_remotely(&(struct publish){BRIDGE_FENCE, number, .qos = 1, .retain = true,
                                       .user = USER("n", "0", "x", "1")});
    for (int side = 0; side < SIDES; side++) {
        struct client *watcher = run.bridge_watchers[side];
        while (client_count_payload(watcher, number) == 0) {
            REQUIRE(client_await(watcher, client_count(watcher) + 1), "bridge %d brings nothing",
                    side);
        }
        client_clear(watcher);
    }
}

void publish_over_bridge(const struct publish *publish) {
    struct publish message = *publish;
    message.topic += strlen(run.configuration.prefix);
    message.retain = false; /* a retained message would come again with each connection */
    publish_remotely(&message);
    await_bridges();
}

/* ---- start and end ---- */

static void run_both(void) {
    const struct configuration *c = &run.configuration;
    for (int side = 0; side < SIDES; side++) {
        broker_run(run.brokers[side]);
        run.admins[side] = admin_open(run.brokers[side], "test-admin");
        if (c->prefix != NULL) {
            run.bridge_watchers[side] = client_open(run.brokers[side], "test-watcher");
            subscribe(run.bridge_watchers[side], text_of("%s%s" BRIDGE_FENCE, c->mount, c->prefix),
                      1);
        }
    }
    if (c->prefix != NULL) {
        await_bridges();
    }
}

void brokers_start(void) {
    if (run.configuration.prefix != NULL) {
        const struct mqtt_connect options = {.id = "test-writer", .protocol = 5, .clean = true};
        run.remote = broker_start(QUIET);
        REQUIRE(wire_connect(&run.remote_writer, run.remote, &options) == 0, "the remote broker");
    }
    run.brokers[PLAIN] = new_broker(PLAIN);
    run.brokers[FILTERING] = new_broker(FILTERING);
    broker_write_file(run.brokers[FILTERING], "config.json", config_file());
    run_both();
}

void brokers_restart(void) {
    for (int side = 0; side < SIDES; side++) {
        REQUIRE(broker_stop(run.brokers[side]) == 0, "broker %d ends badly", side);
    }
    run_both();
}

/* ---- waiting ---- */

/* Returns how many messages the clients have got so far. */
static size_t settle_once(enum side side) {
    size_t n = 0;
    for (int turn = 0; turn < 3; turn++) { /* the plugin sends in the turn after a TICK */
        REQUIRE(client_ping(run.admins[side]), "step %u (%s): broker %d has ended", run.step,
                run.step_name, side);
    }
    for (int i = 0; i < READERS; i++) {
        struct wire *wire = &run.clients[i].on[side].wire;
        int failure = wire->fd < 0 ? 0 : wire_settle(wire);
        REQUIRE(failure == 0, "step %u (%s): client %d on broker %d: %d", run.step, run.step_name,
                i, side, failure);
        n += wire->n_progress;
    }
    return n;
}

static void settle_side(enum side side) {
    size_t before, after = settle_once(side);
    do {
        before = after;
        after = settle_once(side);
    } while (after != before);
}

void settle(void) {
    settle_side(PLAIN);
    settle_side(FILTERING);
}

void let_time_pass(void) {
    settle();
    for (int i = 0; i < 2; i++) { /* a deferred message begins another interval */
        broker_pass_time(run.brokers[FILTERING], 6000);
        settle_side(FILTERING);
    }
}
