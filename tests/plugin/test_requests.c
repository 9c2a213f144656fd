/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the broker has after SUBSCRIBE and UNSUBSCRIBE, for each way to write an entry. */
#include "tests/plugin/delivery_world.h"
#include "tests/support/runner.h"

#include <string.h>

/* All subscriptions of a client, each with a blank after it; the byte 0x02 in the name of a group as '|'. */
static const char *list_subscriptions(const struct mosquitto *client) {
    static char list[1000];
    list[0] = '\0';
    for (int i = 0; client != NULL && i < client->n_places; i++) {
        if (client->leaves[i] != NULL) {
            strcat(strcat(list, client->leaves[i]->queue->text), " ");
        }
    }
    for (char *p = list; (p = strchr(p, '\x02')) != NULL;) {
        *p = '|';
    }
    return list;
}

/* A client without subscriptions, in a broker without share groups: they go some rounds after their last member. */
static struct mosquitto *connect_anew(int version) {
    struct mosquitto *client = broker_connect("client", version, CLEAN_START);
    for (int i = 0; i < 3; i++) {
        world_tick();
    }
    return client;
}

static void test_subscribe(void) {
    static const struct {
        int version;
        const char *entry, *subscription; /* NULL: refused */
    } rows[] = {
        {5, "a/b", "a/b "},
        {5, "a/b?k=1", "a/b "},
        {5, "a/%2B?k=1", "a/+ "},
        {5, "a/%23?sql:k LIKE '%2525'", "a/# "},
        {5, "$share/g/a?k=1", "$share/g|kv:k=1/a "},
        {5, "$share/g/%2B?sql:k = '1/2'", "$share/g|sql:k = '1%2F2'/+ "},
        {5, "$share/g?k=1/a", "$share/g|kv:k=1/a "},
        {5, "$share/?k=1/a/b", "a/b "},
        {5, "a?", NULL},
        {5, "a?k", NULL},
        {5, "a?sql:k =", NULL},
        {5, "?k=1", NULL},
        {5, "a%2?k=1", "a%2 "},
        {4, "a?k=1", "a?k=1 "},
        {3, "a?", "a? "},
    };
    world_load(NULL, NULL);
    broker.after_read = NULL;
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct mosquitto *client = connect_anew(rows[i].version);
        int rc = broker_subscribe(client, rows[i].entry, 0, 0);
        const char *subscription = rows[i].subscription == NULL ? "" : rows[i].subscription;
        CHECK(rc == (rows[i].subscription == NULL ? MOSQ_ERR_ACL_DENIED : MOSQ_ERR_SUCCESS),
              "%s: %d", rows[i].entry, rc);
        CHECK(strcmp(list_subscriptions(mosquitto_client("client")), subscription) == 0, "%s: '%s'",
              rows[i].entry, list_subscriptions(mosquitto_client("client")));
    }
}

/* One subscription for each client and topic filter, or share group: the second entry replaces the first. */
static void test_subscribe_again(void) {
    static const char *const rows[][3] = {
        {"a?k=1", "a?k=2", "a "},
        {"a?k=1", "a", "a "},
        {"a", "a?k=1", "a "},
        {"a?k=1", "a?k=", "a "},
        {"a?k=1", "b?k=1", "a b "},
        {"$share/g/a?k=1", "$share/g/a?k=2", "$share/g|kv:k=2/a "},
        {"$share/g/a?k=1", "$share/g/a", "$share/g/a "},
        {"$share/g/a", "$share/g/a?k=1", "$share/g|kv:k=1/a "},
        {"$share/g/a?k=1", "$share/g/a?k", "$share/g|kv:k=1/a "},
        {"$share/g/a?k=1", "$share/h/a?k=1", "$share/g|kv:k=1/a $share/h|kv:k=1/a "},
    };
    world_load(NULL, NULL);
    broker.after_read = NULL;
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct mosquitto *client = connect_anew(5);
        broker_subscribe(client, rows[i][0], 0, 0);
        broker_subscribe(client, rows[i][1], 0, 0);
        CHECK(strcmp(list_subscriptions(client), rows[i][2]) == 0, "%s, %s: '%s'", rows[i][0],
              rows[i][1], list_subscriptions(client));
    }
}

/* With or without the filter, whatever filter it has. */
static void test_unsubscribe(void) {
    static const char *const rows[][3] = {
        {"a/+", "a/+", ""},
        {"a/%2B?k=1", "a/+", ""},
        {"a/%2B?k=1", "a/%2B?k=1", ""},
        {"a/%2B?k=1", "a/%2B?k=2", "a/+ "},
        {"a?k=1", "b", "a "},
        {"a?k=1", "b?k=1", "a "},
        {"$share/g/a?k=1", "$share/g/a", ""},
        {"$share/g/a?k=1", "$share/g/a?k=2", "$share/g|kv:k=1/a "},
        {"$share/g/a?k=1", "$share/h/a", "$share/g|kv:k=1/a "},
        {"$share/g/a?k=1", "a", "$share/g|kv:k=1/a "},
        {"$share/?k=1/a", "$share/?k=1/a", ""},
    };
    world_load(NULL, NULL);
    broker.after_read = NULL;
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        struct mosquitto *client = connect_anew(5);
        CHECK(broker_subscribe(client, rows[i][0], 0, 0) == MOSQ_ERR_SUCCESS, "%s", rows[i][0]);
        CHECK(broker_unsubscribe(client, rows[i][1]) == MOSQ_ERR_SUCCESS, "%s", rows[i][1]);
        CHECK(strcmp(list_subscriptions(client), rows[i][2]) == 0, "%s without %s: '%s'",
              rows[i][0], rows[i][1], list_subscriptions(client));
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_subscribe),
        TEST(test_subscribe_again),
        TEST(test_unsubscribe),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
