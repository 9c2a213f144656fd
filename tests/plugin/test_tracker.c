/* SPDX-License-Identifier: BSD-3-Clause
 *
 * tracker: members may come and go while a message is on its way, although no event of the broker does that. A line of its log can be
 * a message that is delivered in the middle of a change, and another plugin can break that delivery off. */
#include "plugin/deliver/delivery.h"
#include "tests/support/runner.h"
#include "tests/support/small_broker.h"

#include <stdio.h>
#include <string.h>

enum { N_READERS = 8 };

static struct world {
    struct sf_schema *schema;
    struct store store;
    struct delivery delivery;
    size_t n_reads;   /* for readers */
    size_t change_at; /* of them */
    void (*change)(void);
    char delivered[N_READERS + 1]; /* the numbers of the readers that got the message */
} world;

static int on_read(int event, void *event_data, void *user) {
    (void)event, (void)user;
    return delivery_read(&world.delivery, event_data, true);
}

static void after_read(const struct leaf *leaf, const struct mosquitto_evt_acl_check *message,
                       bool delivered) {
    (void)message;
    const char *id = leaf->client->id;
    if (id[0] == '\x01') {
        CHECK(!delivered, "to a hidden session");
        return;
    }
    if (delivered) {
        strncat(world.delivered, id, 1);
    }
    if (++world.n_reads == world.change_at) {
        world.change();
    }
}

/* `k`: the filter is k=<k>. */
static void subscribe(struct mosquitto *client, const char *topic, int k) {
    char text[16];
    struct sf_filter *filter = NULL;
    int bytes = snprintf(text, sizeof text, "k=%d", k);
    REQUIRE(sf_compile(world.schema, NULL, text, (size_t)bytes, &filter, NULL) == SF_OK &&
                delivery_reserve(&world.delivery, filter),
            "%s", text);
    const struct wanted wanted = {.client = client, .plain = topic, .terms = {.filter = filter}};
    REQUIRE(store_subscribe(&world.store, &wanted) != NULL, "%s", topic);
    const struct mosquitto_subscription subscription = {.clientid = client->id,
                                                        .topic_filter = (char *)(uintptr_t)topic};
    REQUIRE(mosquitto_subscription_add(&subscription) <= 0, "%s", topic);
}

static struct mosquitto *reader(int number) {
    char id[] = {(char)('0' + number), '\0'};
    struct mosquitto *client = mosquitto_client(id);
    return client != NULL ? client : broker_connect(id, 5, CLEAN_START);
}

static void close_world(void) {
    delivery_deinit(&world.delivery);
    store_deinit(&world.store);
    sf_schema_free(world.schema);
    broker_reset();
}

/* Even readers have the filter k=1, odd ones k=2. */
static void open_world(void) {
    char error[STATE_FILE_ERROR_BYTES];
    memset(&world, 0, sizeof world);
    world.schema = sf_schema_new();
    REQUIRE(world.schema != NULL && store_init(&world.store, NULL, NULL, error) &&
                delivery_init(&world.delivery, &world.store, world.schema),
            "memory");
    static char identity;
    mosquitto_callback_register((mosquitto_plugin_id_t *)(void *)&identity, MOSQ_EVT_ACL_CHECK,
                                on_read, NULL, NULL);
    for (int i = 0; i < N_READERS; i++) {
        subscribe(reader(i), "t", 1 + i % 2);
    }
    sections_close(&world.store.sections);
    broker.after_read = after_read;
}

/* Who gets a message with k=1. */
static const char *publish(void) {
    const struct mosquitto_evt_acl_check message =
        message_new("t", (const char *const[]){"k", "1", NULL});
    world.delivered[0] = '\0';
    world.n_reads = 0;
    broker_publish(NULL, &message);
    message_free(&message);
    return world.delivered;
}

static void remove_members(void) {
    for (int i = 1; i < N_READERS; i += 2) {
        store_unsubscribe(&world.store, store_find(&world.store, reader(i), "t"));
    }
}

static void add_member(void) {
    subscribe(reader(9), "other",
              1); /* the broker adds no subscriber to the topic filter that it is at */
    subscribe(reader(0), "t", 3);
}

static void test_members_that_come_and_go(void) {
    static void (*const changes[])(void) = {remove_members, add_member};
    for (size_t i = 0; i < N_ROWS(changes); i++) {
        for (size_t at = 1; at <= N_READERS; at++) {
            open_world();
            CHECK(strcmp(publish(), "0246") == 0, "%s", world.delivered);
            world.change = changes[i];
            world.change_at = at;
            publish();
            for (const char *expected = "0246"; *expected != '\0'; expected++) {
                CHECK(strchr(world.delivered, *expected) != NULL,
                      "change %zu after %zu: %s has lost it", i, at, expected);
            }
            close_world();
        }
    }
}

static void test_copies_are_counted_beyond_32_bits(void) {
    open_world();
    publish();
    const struct subscription *odd = store_find(&world.store, reader(1), "t");
    odd->section->recipients[odd->place].dropped = UINT32_MAX - 500;
    for (int i = 0; i < 1000; i++) {
        publish();
    }
    CHECK(subscription_dropped(odd) == UINT32_MAX + 500ULL, "%llu",
          (unsigned long long)subscription_dropped(odd));
    close_world();
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_members_that_come_and_go),
        TEST(test_copies_are_counted_beyond_32_bits),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
