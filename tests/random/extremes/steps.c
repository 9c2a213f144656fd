/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"
#include "tests/random/extremes/extremes.h"

#include <stdlib.h>

enum { FIRST_ERROR = 0x80 };

static struct wire *wire_of(int client, int side) {
    return &run.clients[client].on[side].wire;
}

/* ---- connections ---- */

static void connect_with(int number, const struct mqtt_connect *options) {
    for (int side = 0; side < SIDES; side++) {
        int code = wire_connect(wire_of(number, side), run.brokers[side], options);
        REQUIRE(code == 0, "step %u: CONNACK %d for client %d on broker %d", run.step, code, number,
                side);
    }
}

static void connect_client(int number) {
    const struct twin_client *client = &run.clients[number];
    const bool is_kept = client->id[0] != '\0';
    const struct mqtt_connect options = {
        .id = client->id,
        .username = client->username,
        .protocol = 5,
        .clean = !is_kept,
        .expiry_s = is_kept ? UINT32_MAX : 0,
        .listener = 2,
    };
    connect_with(number, &options);
}

static void disconnect_client(int number) {
    for (int side = 0; side < SIDES; side++) {
        wire_disconnect(wire_of(number, side), 0, NULL);
    }
}

void connect_all(void) {
    for (int i = 0; i < CLIENTS; i++) {
        connect_client(i);
    }
}

/* ---- messages ---- */

static void publish_on(int side, const struct sent_message *message) {
    struct wire *wire = wire_of(WRITER, side);
    const int qos = message->publish.qos;
    uint16_t mid = wire_put_publish(wire, &message->publish);
    wire_flush(wire);
    int code =
        qos == 0 ? wire_settle(wire) : wire_await(wire, qos == 1 ? RAW_PUBACK : RAW_PUBREC, mid);
    if (qos == 2 && code >= 0 && code < FIRST_ERROR) {
        wire_put_ack(wire, RAW_PUBREL, mid);
        wire_flush(wire);
        code = wire_await(wire, RAW_PUBCOMP, mid);
    }
    const bool is_refused = side == FILTERING && message->is_denied && qos > 0;
    EXPECT(is_refused ? code == REFUSED : code >= 0 && code < FIRST_ERROR,
           "step %u: message %u gets %d from broker %d", run.step, run.n_messages, code, side);
}

/* Two on one topic: every: defers the second. An empty one comes alone, because it ends what the first one began. */
static void publish_some(int least_qos) {
    const char *topic = run.topics[below(TOPICS)];
    for (int i = 0; i < 2; i++) {
        struct sent_message *message = draw_message(topic, least_qos);
        if (i > 0 && message->publish.payload_bytes == 0) {
            return;
        }
        if (topic == run.topics[0] && run.configuration.prefix != NULL && often(70)) {
            publish_over_bridge(&message->publish);
        } else {
            publish_on(PLAIN, message);
            publish_on(FILTERING, message);
        }
    }
}

static void do_publish(void) {
    publish_some(0);
}

static bool fits_into_connect(const struct publish *will) {
    struct fields packet = {0};
    put_publish(&packet, 5, 1, will);
    const bool fits = packet.n <= CONNECT_BYTES && will->payload_bytes <= LONGEST;
    fields_free(&packet);
    return fits;
}

static void do_will(void) {
    const char *topic = run.topics[below(TOPICS)];
    const char *mount = run.configuration.mount;
    if (strlen(mount) + strlen(topic) > LONGEST ||
        (mount[0] != '\0' && strstr(topic, "//") != NULL)) {
        return; /* too long or too deep with the mount point (F70) */
    }
    struct mqtt_connect options = {.id = "test-will", .protocol = 5, .clean = true, .listener = 2};
    while (!fits_into_connect(options.will = &draw_message(topic, 0)->publish)) {
        run.n_messages--;
    }
    disconnect_client(WRITER);
    connect_with(WRITER, &options);
    wire_drop(wire_of(WRITER, PLAIN));
    wire_drop(wire_of(WRITER, FILTERING));
    connect_client(WRITER);
}

static void do_absence(void) {
    const int reader = (int)below(READERS);
    disconnect_client(reader);
    publish_some(1);
    connect_client(reader);
}

static void do_restart(void) {
    for (int i = 0; i < READERS; i++) {
        disconnect_client(i);
    }
    publish_some(1);
    disconnect_client(WRITER);
    brokers_restart();
    run.restart_step = run.step;
    connect_all();
}

/* ---- subscriptions ---- */

/* A wildcard in the last level must be escaped if an expression follows. */
static const char *escaped(const char *plain) {
    const int head = (int)strlen(plain) - 1;
    return strchr("+#", plain[head]) == NULL ? plain
                                             : text_of("%.*s%%%02X", head, plain, plain[head]);
}

/* Each client has groups of its own. Mosquitto has none behind a mount point, and does not save them in mosquitto.db. */
static const char *maybe_shared(int reader, const char *plain) {
    const size_t bytes = strlen("$share/0/") + strlen(plain);
    const struct configuration *c = &run.configuration;
    if (c->mount[0] != '\0' || c->store == DATABASE || bytes > LONGEST ||
        strstr(plain, "//") != NULL || often(50)) {
        return plain;
    }
    char *name = keep_block(strdup(draw_text(text_of("%d", reader), LONGEST - bytes + 1)));
    for (char *at = name; (at = strpbrk(at, "/+#?%")) != NULL;) {
        *at = '\\';
    }
    return text_of("$share/%s/%s", name, plain);
}

static int subscribe_on(int side, int reader, const char *text, int qos) {
    const struct subscribe entry = {.topic = text, .qos = qos, .id = run.n_subscriptions};
    return wire_subscribe(wire_of(reader, side), &entry);
}

static json_t *ask(json_t *command) {
    json_t *request = json_pack("{s[o]}", "commands", command);
    const char *text = keep_block(json_dumps(request, 0));
    json_decref(request);
    return admin_exchange(run.admins[FILTERING], &(struct publish){CONTROL_TOPIC, text, .qos = 1});
}

static void check_listed(int reader, const char *plain) {
    const char *whole = text_of("%s%s", run.configuration.mount, plain);
    json_t *filters = NULL, *row;
    json_t *answer =
        ask(json_pack("{ss, ss}", "command", "listFilters", "clientid", run.clients[reader].id));
    json_int_t total = 0;
    json_unpack(answer, "{s[{s{so, sI}}]}", "responses", "data", "filters", &filters, "totalCount",
                &total);
    bool is_listed = (json_int_t)json_array_size(filters) < total; /* it may be on the next page */
    size_t i;
    json_array_foreach(filters, i, row) {
        is_listed |= strcmp(text_in(row, "topic"), whole) == 0;
    }
    json_decref(answer);
    EXPECT(is_listed, "step %u: listFilters lacks the topic filter", run.step);
}

/* A prefix is one more level. */
static bool has_room_for_level(const char *plain) {
    size_t n_slashes = 0;
    for (; *plain != '\0'; plain++) {
        n_slashes += *plain == '/';
    }
    return n_slashes < MAX_SLASHES;
}

/* It follows $share/<group>/. */
static const char *with_prefix(const char *prefix, const char *plain) {
    const char *topic = plain[0] == '$' ? strchr(plain + strlen("$share/"), '/') + 1 : plain;
    return text_of("%.*s%s%s", (int)(topic - plain), plain, prefix, topic);
}

/* NULL: the reader has none with this topic filter. */
static struct subscription *find_held(int reader, const char *plain) {
    for (unsigned i = 1; i <= run.n_subscriptions; i++) {
        if (run.subscriptions[i].holder == reader &&
            strcmp(run.subscriptions[i].plain, plain) == 0) {
            return &run.subscriptions[i];
        }
    }
    return NULL;
}

static void unsubscribe_from(int reader, const char *plain) {
    struct subscription *held = find_held(reader, plain);
    int code = wire_unsubscribe(wire_of(reader, PLAIN), plain);
    REQUIRE(wire_unsubscribe(wire_of(reader, FILTERING), held == NULL ? plain : held->name) == code,
            "step %u: another UNSUBACK", run.step);
    if (held != NULL) {
        held->holder = -1;
    }
}

/* The broker without the plugin can have only one subscription to a topic filter. So end the old one, unless the new one replaces it.
 * Sometimes the new one gets a neighbour that no message satisfies. */
static void make_room(int reader, const struct subscription *subscription) {
    const struct subscription *old = find_held(reader, subscription->plain);
    const bool has_prefix = subscription->prefix[0] != '\0';
    if (old != NULL && (has_prefix || old->prefix[0] != '\0')) {
        unsubscribe_from(reader, old->plain);
    }
    if (has_prefix && subscription->plain[0] != '$' && often(50)) {
        const struct subscribe neighbour = {.topic = with_prefix("?x=3/", subscription->plain),
                                            .retain_handling = 2};
        int code = wire_subscribe(wire_of(reader, FILTERING), &neighbour);
        EXPECT(code == 0, "step %u: SUBACK %d for %.40s", run.step, code, neighbour.topic);
    }
}

static void do_subscribe(void) {
    const int reader = (int)below(READERS), qos = 1 + (int)below(2);
    const struct twin_client *client = &run.clients[reader];
    const char *plain = maybe_shared(reader, draw_topic_filter());
    const size_t used = strlen(escaped(plain)) + 1 + run.has_prefixes;
    const bool has_filter = used + FILTER_BYTES <= LONGEST && (client->gets_value || often(75));
    if (client->gets_value && !has_filter) {
        return;
    }
    struct subscription *subscription = &run.subscriptions[++run.n_subscriptions];
    const struct filter *filter = has_filter ? draw_filter(client->gets_value, LONGEST - used)
                                  : plain[0] == '$' ? NULL
                                                    : run.configuration.default_filter;
    const bool is_refused =
        has_filter && strlen(filter->text) > run.configuration.max_expression_bytes;
    *subscription =
        (struct subscription){plain, filter, qos, .name = plain, .prefix = "", .holder = -1};
    const char *text = has_filter ? text_of("%s?%s", escaped(plain), filter->text) : plain;
    if (run.has_prefixes && has_filter && has_room_for_level(plain) && often(80)) {
        subscription->prefix = text_of("?%s/", filter->text);
        subscription->name = text = with_prefix(subscription->prefix, plain);
    }
    make_room(reader, subscription);

    int code = subscribe_on(FILTERING, reader, text, qos);
    EXPECT(code == (is_refused ? REFUSED : qos), "step %u: SUBACK %d for %.40s?%.100s", run.step,
           code, plain, has_filter ? filter->text : "");
    if (code == qos) {
        REQUIRE(subscribe_on(PLAIN, reader, plain, qos) == qos,
                "step %u: SUBACK without the plugin", run.step);
        struct subscription *replaced = find_held(reader, plain);
        if (replaced != NULL) {
            replaced->holder = -1;
        }
        subscription->holder = reader;
    }
    if (code == qos && filter != NULL && client->id[0] != '\0') {
        check_listed(reader, plain);
    }
}

static void do_unsubscribe(void) {
    if (run.n_subscriptions > 0) {
        const char *plain = run.subscriptions[1 + below(run.n_subscriptions)].plain;
        unsubscribe_from((int)below(READERS), plain);
    }
}

/* ---- the operator ---- */

static const char *draw_value(const char *key) {
    const struct twin_client *client = &run.clients[below(CLIENTS)];
    if (often(25)) {
        return draw_text("", LONGEST + 2);
    }
    if (run.has_prefixes && strcmp(key, "subscription") == 0) {
        const char *prefix = text_of("?%s/", draw_filter(false, LONGEST)->text);
        return with_prefix(prefix, draw_topic_filter());
    }
    return strcmp(key, "clientid") == 0 ? client->id
           : strcmp(key, "topic") == 0
               ? text_of("%s%s", run.configuration.mount, run.topics[below(TOPICS)])
           : strcmp(key, "expression") == 0 ? draw_filter(often(30), LONGEST)->text
           : strcmp(key, "subscription") == 0
               ? text_of("%s?%s", escaped(draw_topic_filter()), draw_filter(false, LONGEST)->text)
           : strcmp(key, "access") == 0 ? "read"
                                        : draw_text("", LONGEST + 2);
}

/* Each command must get its answer, whether that is an error or not. */
static void do_command(void) {
    static const char *const commands[][6] = {
        {"listFilters", "search"},
        {"listRefused"},
        {"listNotes"},
        {"listRules", "topic", "username", "clientid"},
        {"testFilter", "expression", "payload"},
        {"testFilter", "subscription", "payloadHex"},
        {"testDelivery", "clientid", "topic", "payload"},
        {"testRules", "access", "topic", "username", "clientid", "payload"},
        {"resetStats"},
    };
    const char *const *keys = commands[below(N_ROWS(commands))];
    const char *correlation = draw_text("", LONGEST + 2), *returned = "";
    json_t *command =
        json_pack("{ss, ss, s{ss}}", "command", keys[0], "correlationData", correlation,
                  "properties", draw_text("", 4096), draw_text("", LONGEST + 2));
    for (size_t i = 1; i < N_ROWS(commands[0]) && keys[i] != NULL; i++) {
        json_object_set_new(command, keys[i], json_string(draw_value(keys[i])));
    }
    json_t *answer = ask(command);
    bool is_answered =
        json_unpack(answer, "{s[{ss}!]}", "responses", "correlationData", &returned) == 0 &&
        strcmp(returned, correlation) == 0;
    json_decref(answer);
    REQUIRE(is_answered, "step %u: %s is not answered", run.step, keys[0]);
}

static void do_reload(void) {
    broker_reload(run.brokers[FILTERING]);
}

void take_step(void) {
    static const struct {
        const char *name;
        void (*take)(void);
        unsigned weight;
    } steps[] = {
        {"subscribe", do_subscribe, 35}, {"unsubscribe", do_unsubscribe, 5},
        {"publish", do_publish, 30},     {"will", do_will, 5},
        {"absence", do_absence, 7},      {"command", do_command, 12},
        {"reload", do_reload, 3},        {"restart", do_restart, 3},
    };
    size_t i = 0;
    for (unsigned drawn = below(100); drawn >= steps[i].weight; i++) {
        drawn -= steps[i].weight;
    }
    run.step_name = steps[i].name;
    steps[i].take();
    let_time_pass();
}
