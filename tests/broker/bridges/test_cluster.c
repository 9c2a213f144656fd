/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Three nodes, each of which subscribes at the other two with `cluster IS NULL` (examples/cluster/README.md). A reader at each node takes
 * everything: it must get what is published anywhere once, and what comes from one publisher in order.
 */
#include "tests/broker/harness/relay.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

enum { N_NODES = 3, CONFIG_BYTES = 4096 };

struct cluster {
    struct broker *nodes[N_NODES];
    struct client *readers[N_NODES]; /* of everything */
    struct client *writers[N_NODES];
    size_t n;
    size_t n_ends;
    const char *rules;           /* of all nodes; NULL: none */
    const char *options;         /* more lines for all nodes; NULL: none */
    int ports[N_NODES][N_NODES]; /* [a][b]: where a finds b; 0: at its own port */
};

static const char *names[N_NODES] = {"a", "b", "c"};

/* ---- nodes ---- */

static void configure(const struct cluster *cluster, size_t i) {
    char text[CONFIG_BYTES];
    int bytes = snprintf(
        text, sizeof text, PLUGIN "plugin_opt_cluster %s\n%s%s" SQLITE "packet_buffer_size 1\n",
        names[i], cluster->rules == NULL ? "" : "plugin_opt_config_file @DIR@/rules.json\n",
        cluster->options == NULL ? "" : cluster->options);
    if (cluster->rules != NULL) {
        broker_write_file(cluster->nodes[i], "rules.json", cluster->rules);
    }
    for (size_t k = 0; k < cluster->n; k++) {
        int port =
            cluster->ports[i][k] != 0 ? cluster->ports[i][k] : broker_port(cluster->nodes[k], 1);
        if (k != i) {
            bytes += snprintf(
                text + bytes, sizeof text - (size_t)bytes,
                "connection %s\naddress 127.0.0.1:%d\nbridge_protocol_version mqttv50\n"
                "local_clientid cluster.%s\nremote_clientid node.%s\nremote_username node.%s\n"
                "remote_password secret\n"
                "cleansession false\nbridge_session_expiry_interval 86400\nnotifications false\n"
                "restart_timeout 1\ntopic \"%%23?sql:cluster IS NULL\" in 2\n",
                names[k], port, names[k], names[i], names[i]);
        }
    }
    broker_configure(cluster->nodes[i], "%s", text);
}

/* Wait until `text` is in the log of a node `n` times. */
static void await_lines(struct broker *node, const char *text, size_t n) {
    while (broker_log_count(node, text) < n) {
        bool found = broker_await_log(node, text);
        REQUIRE(found, "a node is missing");
    }
}

/* Wait until the node `from` has subscribed at the node `at` for the n-th time. */
static void await_line(const struct cluster *cluster, size_t from, size_t at, size_t n) {
    char text[64];
    snprintf(text, sizeof text, "Sending SUBACK to node.%s", names[from]);
    await_lines(cluster->nodes[at], text, n);
}

static void open_clients(struct cluster *cluster, size_t i) {
    cluster->readers[i] = client_open(cluster->nodes[i], "reader");
    cluster->writers[i] = client_open(cluster->nodes[i], "writer");
    subscribe(cluster->readers[i], "#", 2);
}

static void prepare_cluster(struct cluster *cluster, size_t n) {
    for (size_t i = 0; i < N_NODES; i++) {
        cluster->nodes[i] = broker_new(" ");
        broker_start_clocks(cluster->nodes[i]);
    }
    cluster->n = n;
}

/* Start the nodes, connected with each other, and clients. */
static void run_cluster(struct cluster *cluster) {
    size_t n = cluster->n;
    for (size_t i = 0; i < n; i++) {
        configure(cluster, i);
        broker_run(cluster->nodes[i]);
    }
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < n; k++) {
            if (i != k) {
                await_line(cluster, i, k, 1);
            }
        }
        open_clients(cluster, i);
    }
}

static void start_cluster(struct cluster *cluster, size_t n) {
    prepare_cluster(cluster, n);
    run_cluster(cluster);
}

/* ---- messages ---- */

static void await_ends(const struct cluster *cluster, size_t i) {
    while (client_count_payload(cluster->readers[i], "end") < cluster->n_ends) {
        bool more = client_await(cluster->readers[i], client_count(cluster->readers[i]) + 1);
        REQUIRE(more, "node %s does not get everything", names[i]);
    }
}

/* Wait until all that was published has arrived everywhere: what comes in one hop before the first end of its node, and what
 * would wrongly take two before the second. */
static void await_all(struct cluster *cluster) {
    for (size_t round = 0; round < 2; round++) {
        for (size_t i = 0; i < cluster->n; i++) {
            publish(cluster->writers[i], "end", "end", 2, NULL);
        }
        cluster->n_ends += cluster->n;
        for (size_t i = 0; i < cluster->n; i++) {
            await_ends(cluster, i);
        }
    }
}

static void forget_messages(struct cluster *cluster) {
    for (size_t i = 0; i < cluster->n; i++) {
        client_clear(cluster->readers[i]);
    }
    cluster->n_ends = 0;
}

/* The payloads that begin with `prefix`, in order, with blanks between. */
static const char *received(const struct client *reader, const char *prefix) {
    static char text[4096];
    text[0] = '\0';
    for (size_t i = 0; i < client_count(reader); i++) {
        const char *payload = client_message(reader, i)->payload;
        if (strncmp(payload, prefix, strlen(prefix)) == 0) {
            size_t used = strlen(text);
            snprintf(text + used, sizeof text - used, "%s%s", used == 0 ? "" : " ", payload);
        }
    }
    return text;
}

/* That each reader got exactly these messages of those that begin with `prefix`. */
static void check_everywhere(const struct cluster *cluster, const char *prefix,
                             const char *expected) {
    for (size_t i = 0; i < cluster->n; i++) {
        const char *got = received(cluster->readers[i], prefix);
        CHECK(strcmp(got, expected) == 0, "node %s: '%s' instead of '%s'", names[i], got, expected);
    }
}

/* That a new subscriber at each node gets exactly this retained message. */
static void check_retained(const struct cluster *cluster, const char *topic, const char *expected) {
    for (size_t i = 0; i < cluster->n; i++) {
        struct client *reader = client_open(cluster->nodes[i], "retained");
        subscribe(reader, topic, 1);
        const char *got = arrived(reader, cluster->writers[i]);
        CHECK(strcmp(got, expected) == 0, "node %s: '%s' instead of '%s' on %s", names[i], got,
              expected, topic);
        client_disconnect(reader);
    }
}

static void retain(struct client *writer, const char *topic, const char *payload) {
    int code = client_publish(
        writer, &(struct publish){.topic = topic, .payload = payload, .qos = 1, .retain = true});
    REQUIRE(code == 0 || code == 0x10, "0x%02x", (unsigned)code);
}

/* ---- everything runs ---- */

/* Each writer sends ten messages with each QoS: "a0.0 a0.1 …". */
static void check_order(struct cluster *cluster) {
    char expected[N_NODES][3][128] = {0};
    for (size_t k = 0; k < 10; k++) {
        for (size_t i = 0; i < N_NODES; i++) {
            for (int qos = 0; qos < 3; qos++) {
                char payload[16];
                snprintf(payload, sizeof payload, "%s%d.%zu", names[i], qos, k);
                publish(cluster->writers[i], "order", payload, qos, "1");
                strcat(strcat(expected[i][qos], k == 0 ? "" : " "), payload);
            }
        }
    }
    await_all(cluster);
    for (size_t i = 0; i < N_NODES; i++) {
        for (int qos = 0; qos < 3; qos++) {
            char prefix[8];
            snprintf(prefix, sizeof prefix, "%s%d.", names[i], qos);
            check_everywhere(cluster, prefix, expected[i][qos]);
        }
    }
}

static void check_kinds_of_publishers(struct cluster *cluster) {
    struct client *old =
        client_connect(cluster->nodes[1], &(struct client_options){.id = "old", .protocol = 4});
    publish(old, "old", "old", 1, NULL);
    const struct publish will = {.topic = "will", .payload = "will", .qos = 1};
    client_drop(
        client_connect(cluster->nodes[2], &(struct client_options){.id = "dying", .will = &will}));
    publish(cluster->writers[0], "plant.1/line*2/$x", "topic", 1, NULL);
    await_all(cluster);
    check_everywhere(cluster, "old", "old");
    check_everywhere(cluster, "will", "will");
    check_everywhere(cluster, "topic", "topic");
    CHECK(strcmp(client_message(cluster->readers[2], client_count(cluster->readers[2]) - 1)->topic,
                 "end") == 0,
          "end");
}

static void check_retained_messages(struct cluster *cluster) {
    retain(cluster->writers[0], "kept", "first");
    await_all(cluster);
    check_retained(cluster, "kept", "first");
    retain(cluster->writers[1], "kept", "second");
    await_all(cluster);
    check_retained(cluster, "kept", "second");
    retain(cluster->writers[2], "kept", "");
    await_all(cluster);
    check_retained(cluster, "kept", "");
}

static void check_filters(struct cluster *cluster) {
    struct client *reader = client_open(cluster->nodes[2], "filter");
    subscribe(reader, "f?x=1", 1);
    publish(cluster->writers[0], "f", "yes", 1, "1");
    publish(cluster->writers[0], "f", "no", 1, "2");
    await_all(cluster);
    CHECK_ARRIVED(reader, cluster->writers[2], "yes");
}

/* Workers at all nodes: each handles what was published at its own node. */
static void check_share_groups(struct cluster *cluster) {
    struct client *workers[N_NODES];
    for (size_t i = 0; i < N_NODES; i++) {
        workers[i] = client_open(cluster->nodes[i], "worker");
        subscribe(workers[i], "$share/workers/jobs?sql:cluster IS NULL", 1);
    }
    for (size_t i = 0; i < N_NODES; i++) {
        publish(cluster->writers[i], "jobs", names[i], 1, NULL);
    }
    await_all(cluster);
    for (size_t i = 0; i < N_NODES; i++) {
        CHECK_ARRIVED(workers[i], cluster->writers[i], names[i]);
    }
}

static void test_messages(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, N_NODES);
    check_order(&cluster);
    check_kinds_of_publishers(&cluster);
    check_retained_messages(&cluster);
    check_filters(&cluster);
    check_share_groups(&cluster);
}

static void test_nodes_need_no_delivery_options(void) {
    struct cluster cluster = {.options = "plugin_opt_delivery_options stateless\n"};
    start_cluster(&cluster, N_NODES);
    subscribe_refused(cluster.nodes[0], cluster.readers[0], "t?changed", "stateless");
    check_order(&cluster);
    check_retained_messages(&cluster);
    check_filters(&cluster);
    check_share_groups(&cluster);
}

/* Each message says at all nodes who has published it; wills say nothing. With check_retain_source the nodes ask again whether
 * the publisher may write a retained message. */
static void test_publishers(void) {
    struct cluster cluster = {.options = "plugin_opt_publisher true\ncheck_retain_source true\n"};
    start_cluster(&cluster, 2);
    const struct publish will = {.topic = "t", .payload = "will", .qos = 1};
    client_drop(
        client_connect(cluster.nodes[0], &(struct client_options){.id = "dying", .will = &will}));
    publish(cluster.writers[0], "t", "m", 1, NULL);
    retain(cluster.writers[0], "kept", "old");
    await_all(&cluster);
    for (size_t i = 0; i < cluster.n; i++) {
        for (size_t k = 0; k < client_count(cluster.readers[i]); k++) {
            const struct message *message = client_message(cluster.readers[i], k);
            const char *publisher = message_user(message, "publisher");
            bool is_will = strcmp(message->payload, "will") == 0;
            CHECK(is_will ? publisher == NULL
                          : publisher != NULL && strcmp(publisher, "writer") == 0,
                  "node %s, %s", names[i], message->payload);
        }
    }
    check_everywhere(&cluster, "m", "m");
    check_everywhere(&cluster, "will", "will");
    check_retained(&cluster, "kept", "old");
}

/* ---- nodes and lines that fail ---- */

/* A node that crashes gets what it has missed, and its old retained messages do not come back. */
static void test_a_node_is_killed(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, N_NODES);
    struct client *reader = keep(cluster.nodes[2], "kept");
    subscribe(reader, "t", 2);
    retain(cluster.writers[2], "kept", "old");
    await_all(&cluster);
    client_disconnect(reader);
    save(cluster.nodes[2], cluster.writers[2]);
    broker_kill(cluster.nodes[2]);
    publish(cluster.writers[0], "t", "missed 1", 1, NULL);
    retain(cluster.writers[1], "kept", "new");
    publish(cluster.writers[0], "t", "missed 2", 1, NULL);

    broker_run(cluster.nodes[2]);
    await_line(&cluster, 2, 0, 2);
    await_line(&cluster, 2, 1, 2);
    await_line(&cluster, 0, 2, 2);
    await_line(&cluster, 1, 2, 2);
    open_clients(&cluster, 2);
    forget_messages(&cluster);
    publish(cluster.writers[2], "t", "back", 1, NULL);
    await_all(&cluster);
    check_everywhere(&cluster, "back", "back");
    check_everywhere(&cluster, "old", "");
    check_retained(&cluster, "kept", "new");
    client_reconnect(reader);
    CHECK_ARRIVED(reader, cluster.writers[2], "missed 1 missed 2 back");
}

/* While the line is cut both sides go on, and afterwards each gets what it has missed. The retained message is newer on one side:
 * it stays. */
static void test_a_line_is_cut(void) {
    struct cluster cluster = {0};
    prepare_cluster(&cluster, N_NODES);
    struct broker *a = cluster.nodes[0], *b = cluster.nodes[1];
    cluster.ports[0][1] = broker_port(b, 2);
    cluster.ports[1][0] = broker_port(a, 2);
    pid_t to_b = relay_open(broker_port(b, 2), broker_port(b, 1));
    pid_t to_a = relay_open(broker_port(a, 2), broker_port(a, 1));
    run_cluster(&cluster);
    retain(cluster.writers[0], "kept", "old");
    await_all(&cluster);

    relay_cut(to_b);
    relay_cut(to_a);
    retain(cluster.writers[1], "kept", "new");
    for (int i = 0; i < 3; i++) {
        publish(cluster.writers[0], "t", (const char *[]){"a1", "a2", "a3"}[i], 1, NULL);
        publish(cluster.writers[1], "t", (const char *[]){"b1", "b2", "b3"}[i], 2, NULL);
    }
    relay_open(broker_port(a, 2), broker_port(a, 1));
    await_line(&cluster, 1, 0, 2); /* so b meets the old one first */
    relay_open(broker_port(b, 2), broker_port(b, 1));
    await_line(&cluster, 0, 1, 2);
    await_all(&cluster);
    check_everywhere(&cluster, "old", "old");
    check_everywhere(&cluster, "new", "new");
    check_everywhere(&cluster, "a", "a1 a2 a3");
    check_everywhere(&cluster, "b", "b1 b2 b3");
    check_retained(&cluster, "kept", "new");
}

/* A new node gets all retained messages; the others learn about it with SIGHUP, and do not get their own back. */
static void test_a_node_is_added(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, 2);
    retain(cluster.writers[0], "from/a", "1");
    retain(cluster.writers[1], "from/b", "2");
    await_all(&cluster);
    forget_messages(&cluster);

    cluster.n = N_NODES;
    for (size_t i = 0; i < N_NODES; i++) {
        configure(&cluster, i);
    }
    broker_run(cluster.nodes[2]);
    broker_reload(cluster.nodes[0]);
    broker_reload(cluster.nodes[1]);
    for (size_t i = 0; i < 2; i++) {
        await_line(&cluster, 2, i, 1);
        await_line(&cluster, i, 2, 1);
    }
    open_clients(&cluster, 2);
    await_all(&cluster);
    for (size_t i = 0; i < 2; i++) {
        CHECK(client_count(cluster.readers[i]) == cluster.n_ends, "node %s: %zu", names[i],
              client_count(cluster.readers[i]));
    }
    check_retained(&cluster, "from/a", "1");
    check_retained(&cluster, "from/b", "2");
    CHECK(broker_log_count(cluster.nodes[2], "Denied PUBLISH") == 0,
          "each message comes from its own node only");
    publish(cluster.writers[0], "t", "x1", 1, NULL);
    publish(cluster.writers[2], "t", "y1", 1, NULL);
    await_all(&cluster);
    check_everywhere(&cluster, "x", "x1");
    check_everywhere(&cluster, "y", "y1");
}

/* An ordinary broker becomes a node with the bridge of examples/cluster/README.md, and keeps its retained messages. */
static void test_an_existing_broker_becomes_a_node(void) {
    struct broker *old = broker_start(PERSISTENT);
    retain(client_open(old, "writer"), "kept", "1");
    char address[64];
    snprintf(address, sizeof address, "address 127.0.0.1:%d\n", broker_port(old, 1));
    const char *const lines[] = {"address localhost:1884", address, NULL};
    struct broker *node = broker_start(PLUGIN "plugin_opt_cluster a\n" SQLITE LISTENER("") "%s",
                                       adapted_example("cluster-old-broker", lines));
    struct client *reader = client_open(node, "reader");
    subscribe(reader, "kept", 1);
    CHECK(client_await(reader, 1) && strcmp(client_message(reader, 0)->payload, "1") == 0, "kept");
    CHECK(message_user(client_message(reader, 0), "cluster") == NULL, "it belongs to this node");
}

/* End the sessions of a node at the others, as examples/cluster/README.md says. */
static void end_sessions(const struct cluster *cluster, size_t i) {
    char name[16];
    snprintf(name, sizeof name, "node.%s", names[i]);
    for (size_t k = 0; k < cluster->n; k++) {
        if (k != i) {
            const struct client_options node = {.id = name, .username = name};
            client_disconnect(client_connect(cluster->nodes[k], &node));
        }
    }
}

/* The node loses its disk, and starts again. */
static void lose_disk(const struct cluster *cluster, size_t i) {
    broker_kill(cluster->nodes[i]);
    remove_file(cluster->nodes[i], "mosquitto.sqlite3");
    remove_file(cluster->nodes[i], STATE_FILE);
    end_sessions(cluster, i);
    broker_run(cluster->nodes[i]);
}

static void replace_node(struct cluster *cluster, size_t i) {
    lose_disk(cluster, i);
    for (size_t k = 0; k < cluster->n; k++) {
        if (k != i) { /* those before it have been replaced, too */
            await_line(cluster, i, k, k < i ? 3 : 2);
            await_line(cluster, k, i, k < i ? 3 : 2);
        }
    }
    open_clients(cluster, i);
    forget_messages(cluster);
    await_all(cluster);
}

/* When the sessions of a node at the others have ended it gets all retained messages, as a new one does: also what was published
 * there, and what was published at a node that had lost its own. */
static void test_nodes_are_replaced(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, N_NODES);
    for (size_t i = 0; i < N_NODES; i++) {
        retain(cluster.writers[i], names[i], names[i]);
    }
    await_all(&cluster);
    for (size_t i = 0; i < N_NODES; i++) {
        replace_node(&cluster, i);
        for (size_t k = 0; k < N_NODES; k++) {
            check_retained(&cluster, names[k], names[k]);
        }
    }
}

/* What a replaced node has got back is not news for the others: it would replace what has changed there since. */
static void test_a_replaced_node_brings_nothing_old(void) {
    enum { N = 30 }; /* more than can be on their way at once */
    struct cluster cluster = {0};
    prepare_cluster(&cluster, 2);
    struct broker *a = cluster.nodes[0], *b = cluster.nodes[1];
    cluster.ports[0][1] = broker_port(b, 2);
    cluster.ports[1][0] = broker_port(a, 2);
    pid_t to_a = relay_open(broker_port(a, 2), broker_port(a, 1));
    pid_t to_b = relay_open(broker_port(b, 2), broker_port(b, 1));
    run_cluster(&cluster);
    for (int i = 0; i < 2 * N; i++) {
        char topic[16];
        snprintf(topic, sizeof topic, "r/%d", i);
        const struct publish old = {
            .topic = topic, .payload = "old", .qos = 1 + i % 2, .retain = true};
        REQUIRE(client_publish(cluster.writers[1], &old) == 0, "%s", topic);
    }
    await_all(&cluster);
    forget_messages(&cluster);

    relay_cut(to_b);
    lose_disk(&cluster, 1);
    open_clients(&cluster, 1);
    REQUIRE(client_await(cluster.readers[1], (size_t)2 * N), "b does not get its messages back");
    relay_cut(to_a);
    retain(cluster.writers[0], "r/0", "new");
    retain(cluster.writers[0], "r/1", "new");
    relay_open(broker_port(b, 2), broker_port(b, 1));
    await_line(&cluster, 0, 1, 2); /* b still has the old ones */
    relay_open(broker_port(a, 2), broker_port(a, 1));
    await_all(&cluster);
    check_retained(&cluster, "r/0", "new");
    check_retained(&cluster, "r/1", "new");
}

/* More has waited for a node than may wait. What did not fit comes when its session has ended. */
static void test_the_queue_of_a_node_was_full(void) {
    enum { N = 20 };
    struct cluster cluster = {.options = "max_queued_messages 5\n"};
    start_cluster(&cluster, 2);
    await_all(&cluster);
    client_disconnect(cluster.readers[1]);
    client_disconnect(cluster.writers[1]);
    broker_stop(cluster.nodes[1]);
    char topics[N][8];
    for (int i = 0; i < N; i++) {
        snprintf(topics[i], sizeof topics[i], "r/%d", i);
        retain(cluster.writers[0], topics[i], topics[i]);
    }
    REQUIRE(broker_await_log(cluster.nodes[0], "messages are being dropped for client node.b"),
            "everything fits");
    end_sessions(&cluster, 1);
    broker_run(cluster.nodes[1]);
    await_line(&cluster, 1, 0, 2);
    await_line(&cluster, 0, 1, 2);
    open_clients(&cluster, 1);
    forget_messages(&cluster);
    await_all(&cluster);
    for (int i = 0; i < N; i++) {
        check_retained(&cluster, topics[i], topics[i]);
    }
}

/* A node is gone for good: the others go on, and keep nothing for it. */
static void test_a_node_is_removed(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, N_NODES);
    await_all(&cluster);
    broker_kill(cluster.nodes[2]);
    cluster.n = 2;
    for (size_t i = 0; i < 2; i++) {
        configure(&cluster, i);
        broker_reload(cluster.nodes[i]);
    }
    end_sessions(&cluster, 2);
    forget_messages(&cluster);
    publish(cluster.writers[0], "t", "x1", 1, NULL);
    publish(cluster.writers[1], "t", "y1", 1, NULL);
    await_all(&cluster);
    check_everywhere(&cluster, "x", "x1");
    check_everywhere(&cluster, "y", "y1");
    for (size_t i = 0; i < 2; i++) {
        const struct client_options node = {
            .id = "node.c", .username = "node.c", .keep = true, .expiry_s = 60};
        CHECK(!client_session_present(client_connect(cluster.nodes[i], &node)), "node %s",
              names[i]);
    }
}

/* What was published at a node that is gone reaches new nodes, although persist-sqlite brings back the session of its bridge. */
static void test_retained_messages_outlive_their_node(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, 2);
    retain(cluster.writers[1], "kept", "from b");
    await_all(&cluster);
    broker_kill(cluster.nodes[1]);
    cluster.n = 1;
    configure(&cluster, 0);
    broker_stop(cluster.nodes[0]);
    broker_run(cluster.nodes[0]);
    struct client *c = client_connect(
        cluster.nodes[0],
        &(struct client_options){.id = "node.c", .username = "node.c", .keep = true});
    subscribe(c, "%23?sql:cluster IS NULL", 1);
    CHECK_ARRIVED(c, c, "from b");
}

static void restore_name(void *user) {
    (void)user;
    names[1] = "b";
}

static void test_retained_messages_outlive_a_node_with_a_long_name(void) {
    static char name[300];
    names[1] = memset(name, 'b', sizeof name - 1);
    test_defer(restore_name, NULL);
    test_retained_messages_outlive_their_node();
}

/* ---- what is for nodes only ---- */

static void test_reserved_names(void) {
    static const struct {
        const char *id;
        const char *user;
        bool accepted;
    } rows[] = {
        {"cluster.b", NULL, false},  {"cluster.b", "cluster.b", false},
        {"node.b", NULL, false},     {"node.b", "somebody", false},
        {"node.b", "node.c", false}, {"node.b", "node.b", true},
        {"nodes", NULL, true},       {"cluster", NULL, true},
    };
    struct broker *node = broker_start(PLUGIN NO_STATE "plugin_opt_cluster a\n");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        int code;
        client_try_connect(
            node, &(struct client_options){.id = rows[i].id, .username = rows[i].user}, &code);
        CHECK(code == (rows[i].accepted ? 0 : REFUSED), "row %zu: 0x%02x", i, (unsigned)code);
    }
    struct client *writer = client_open(node, "writer");
    struct client *reader = client_open(node, "reader");
    subscribe(reader, "#", 1);
    for (int qos = 1; qos < 3; qos++) {
        int code = client_publish(
            writer,
            &(struct publish){
                .topic = "t", .payload = "no", .qos = qos, .user = USER("x", "1", "cluster", "b")});
        CHECK(code == REFUSED, "QoS %d: 0x%02x", qos, (unsigned)code);
    }
    publish(writer, "t", "yes", 1, "1");
    CHECK_ARRIVED(reader, writer, "yes");
}

/* Each node applies the rules to its own clients, not to other nodes. */
static void test_rules(void) {
    static struct cluster cluster = {
        .options = OTHER("backend") "plugin_opt_users node.a node.b acme eve -\n",
        .rules = "{\"rules\": [{\"name\": \"tenants\", \"topic\": \"t/#\","
                 " \"read\": \"tenant = $username\", \"write\": \"tenant = $username\"}]}"};
    prepare_cluster(&cluster, 2);
    run_cluster(&cluster);
    struct client *acme[2], *eve;
    for (int i = 0; i < 2; i++) {
        acme[i] = client_connect(cluster.nodes[i],
                                 &(struct client_options){.id = "acme", .username = "acme"});
        subscribe(acme[i], "#", 1);
    }
    eve =
        client_connect(cluster.nodes[1], &(struct client_options){.id = "eve", .username = "eve"});
    subscribe(eve, "#", 1);
    publish_user(acme[0], "t/1", USER("tenant", "acme"));
    await_all(&cluster);
    client_ping(acme[1]);
    client_ping(eve);
    for (int i = 0; i < 2; i++) {
        CHECK(client_count(acme[i]) == 1 + cluster.n_ends, "node %s: %zu", names[i],
              client_count(acme[i]));
    }
    CHECK(client_count(eve) == cluster.n_ends, "eve: %zu", client_count(eve));
}

/* A replaced node gets its own retained messages back once. Later it may have newer ones. */
static void test_a_node_recovers_only_once(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, 2);
    retain(cluster.writers[1], "kept", "from b");
    await_all(&cluster);
    broker_kill(cluster.nodes[1]);
    struct client_options options = {.id = "node.b", .username = "node.b"};
    client_disconnect(client_connect(cluster.nodes[0], &options));
    options.keep = true; /* but its session expires at once */
    for (int connection = 0; connection < 2; connection++) {
        struct client *b = client_connect(cluster.nodes[0], &options);
        subscribe(b, "%23?sql:cluster IS NULL", 1);
        CHECK_ARRIVED(b, b, connection == 0 ? "from b" : "");
        client_disconnect(b);
    }
}

static void test_the_order_of_clauses_splits_no_group_of_a_node(void) {
    struct cluster cluster = {0};
    start_cluster(&cluster, 2);
    struct client *one = client_open(cluster.nodes[1], "one");
    struct client *two = client_open(cluster.nodes[1], "two");
    subscribe(one, "$share/w/t?x=1&x>0", 1);
    subscribe(two, "$share/w/t?x>0&x=1", 1);
    publish(cluster.writers[0], "t", "job1", 1, "1");
    publish(cluster.writers[0], "t", "job2", 1, "1");
    await_all(&cluster);
    CHECK(count_arrived(one, one) == 1 && count_arrived(two, two) == 1, "one job each");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_messages),
        TEST(test_nodes_need_no_delivery_options),
        TEST(test_a_node_is_killed),
        TEST(test_a_line_is_cut),
        TEST(test_a_node_is_added),
        TEST(test_reserved_names),
        TEST(test_nodes_are_replaced),
        TEST(test_a_node_is_removed),
        TEST(test_rules),
        TEST(test_publishers),
        TEST(test_an_existing_broker_becomes_a_node),
        TEST(test_the_queue_of_a_node_was_full),
        TEST(test_a_replaced_node_brings_nothing_old),
        TEST(test_retained_messages_outlive_their_node),
        TEST(test_retained_messages_outlive_a_node_with_a_long_name),
        TEST(test_a_node_recovers_only_once),
        TEST(test_the_order_of_clauses_splits_no_group_of_a_node),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
