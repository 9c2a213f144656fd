/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The bridges of examples/ keep their sessions at a remote broker with persist-sqlite, which counts a session's expiry
 * from its last disconnection even if the client has returned (docs/how-to/bridges.md).
 */
#include "tests/broker/harness/relay.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>
#include <stdlib.h>

static const int64_t YEAR_MS = INT64_C(1000) * 86400 * 365;

/* The first bridge of an example, for the topic "t". It finds `remote` at its second port. */
static const char *bridge_of(const char *name, const struct broker *remote) {
    char address[64];
    snprintf(address, sizeof address, "address 127.0.0.1:%d\ntopic t in 1\n",
             broker_port(remote, 2));
    const char *const lines[] = {"address ",
                                 address,
                                 "restart_timeout ",
                                 "restart_timeout 1\n",
                                 "remote_clientid ",
                                 "remote_clientid bridge\n",
                                 "topic ",
                                 "",
                                 NULL};
    char *bridge = strstr(example(name, lines), "\nconnection ");
    REQUIRE(bridge != NULL, "%s has no bridge", name);
    char *second = strstr(bridge + 1, "\nconnection ");
    if (second != NULL) {
        *second = '\0';
    }
    return bridge;
}

/* Open the link, and wait until the bridge has subscribed. */
static pid_t connect_bridge(struct broker *remote) {
    static const char subscribed[] = "Sending SUBACK to bridge";
    size_t before = broker_log_count(remote, subscribed);
    pid_t link = relay_open(broker_port(remote, 2), broker_port(remote, 1));
    while (broker_log_count(remote, subscribed) == before) {
        REQUIRE(broker_await_log(remote, subscribed), "the bridge does not subscribe");
    }
    return link;
}

/* The bridge reconnects once, and stays connected for four years. Then the remote broker crashes. */
static void check_session_survives(const char *name) {
    struct broker *remote = broker_start(PLUGIN SQLITE LISTENER(""));
    struct broker *local = broker_start(LISTENER("") "%s\n", bridge_of(name, remote));
    broker_start_clocks(local);
    struct client *reader = client_open(local, "reader");
    subscribe(reader, "t", 1);
    relay_cut(connect_bridge(remote));
    REQUIRE(broker_await_log(remote, "disconnected"), "the link is not cut");
    pid_t link = connect_bridge(remote);

    broker_step_wall_clock(remote, 4 * YEAR_MS);
    broker_kill(remote);
    relay_cut(link);
    broker_run(remote);
    struct client *writer = client_open(remote, "writer");
    publish(writer, "t", "acknowledged", 1, NULL);
    connect_bridge(remote);
    publish(writer, "t", "later", 1, NULL);

    REQUIRE(client_await(reader, 1), "nothing crosses the bridge");
    CHECK(client_count_payload(reader, "acknowledged") == 1, "%s loses a message", name);
}

/* With a 32-bit time_t, a deadline after January 2038 lies in the past. The manual allows such brokers until 2032. */
static void check_deadline_fits_32_bits(const char *name) {
    static const char setting[] = "\nbridge_session_expiry_interval ";
    const long long end_of_2032 = 1988150400;
    const char *line = example(name, (const char *const[]){NULL});
    while ((line = strstr(line, setting)) != NULL) {
        line += strlen(setting);
        long long seconds = strtoll(line, NULL, 10);
        CHECK(end_of_2032 + seconds <= INT32_MAX, "%s: %lld seconds are too many", name, seconds);
    }
}

static void check_example(const char *name) {
    check_session_survives(name);
    check_deadline_fits_32_bits(name);
}

static void test_a_node_keeps_its_session(void) {
    check_example("cluster/node.conf");
}

static void test_a_broker_beside_keeps_its_session(void) {
    check_example("beside/beside.conf");
}

static void test_an_edge_keeps_its_session(void) {
    check_example("bridge/edge.conf");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_node_keeps_its_session),
        TEST(test_a_broker_beside_keeps_its_session),
        TEST(test_an_edge_keeps_its_session),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
