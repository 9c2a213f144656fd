/* SPDX-License-Identifier: BSD-3-Clause
 *
 * delivery: whatever clients and other plugins do, a copy is delivered exactly if the filter of the subscription that it is
 * for holds. delivery_world checks each READ. */
#include "tests/plugin/delivery_world.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SHARED_FROM = 9, N_SHARED = 4, MAX_DEPTH = 3 };

/* ---- one step of a random run ---- */

static int pick_text(void) {
    return world_pick(N_TEXTS);
}

static bool is_shared(int text) {
    return text >= SHARED_FROM && text < SHARED_FROM + N_SHARED;
}

static uint8_t pick_options(int text) {
    return (uint8_t)(!is_shared(text) && world_pick(4) == 0 ? MQTT_SUB_OPT_NO_LOCAL : 0);
}

static bool is_connected(int c) {
    const struct mosquitto *client = world_client(c);
    return client != NULL && client->is_connected;
}

static void connect_or_leave(int c) {
    struct mosquitto *client = world_client(c);
    if (!is_connected(c) || world_pick(3) == 0) {
        world_connect(c, world_pick(5) == 0   ? CLEAN_START | KEEP_SESSION
                         : world_pick(4) == 0 ? 0
                                              : KEEP_SESSION);
        return;
    }
    bool is_kept = client->is_kept;
    broker_disconnect(client);
    if (!is_kept) {
        world_forget(c);
    }
}

static void expire(int c) {
    struct mosquitto *client = world_client(c);
    if (client != NULL && !client->is_connected) {
        broker_expire(client);
        world_forget(c);
    }
}

static void change(int c) {
    int text = pick_text();
    if (!is_connected(c)) {
        connect_or_leave(c);
    }
    if (world_pick(3) == 0) {
        CHECK(world_unsubscribe(c, text), "unsubscribe");
    } else {
        CHECK(world_subscribe(c, text, world_pick(MAX_K + 1), pick_options(text)), "%s",
              broker.log);
    }
}

static void publish_without_event(void) {
    int topic = world_pick(N_TOPICS);
    int k = 1 + world_pick(MAX_K);
    if (world_pick(2) == 0) {
        world_publish_twice(topic, k, 1 + world_pick(MAX_K));
    } else {
        world_publish(-1, topic, k);
    }
}

static void publish(void) {
    int c = world_pick(N_CLIENTS);
    if (is_connected(c)) {
        world_publish(c, world_pick(N_TOPICS), 1 + world_pick(MAX_K));
    } else {
        publish_without_event();
    }
}

static void run(int n, void (*step)(void)) {
    for (int i = 0; i < (test_long() ? 20 : 1) * n && !test_has_failed(); i++) {
        step();
    }
}

/* ---- ---- */

static void step_requests(void) {
    int c = world_pick(N_CLIENTS);
    switch (world_pick(12)) {
    case 0:
        connect_or_leave(c);
        break;
    case 1:
        expire(c);
        break;
    case 2:
        world_tick();
        break;
    case 3:
    case 4:
    case 5:
    case 6:
        change(c);
        break;
    case 7:
        publish_without_event();
        break;
    default:
        publish();
    }
}

static void test_requests_and_sessions(void) {
    world_load(NULL, NULL);
    run(20000, step_requests);
}

static void remove_folder(void *folder) {
    char command[100];
    snprintf(command, sizeof command, "rm -r %s", (const char *)folder);
    CHECK(system(command) == 0, "%s", command);
}

/* The path of a file that does not exist yet, in a folder that is removed after the case. */
static const char *new_path(void) {
    static char folder[40];
    static char path[sizeof folder + 8];
    strcpy(folder, "/tmp/subfilter-delivery-XXXXXX");
    REQUIRE(mkdtemp(folder) != NULL, "%s", folder);
    test_defer(remove_folder, folder);
    snprintf(path, sizeof path, "%s/file", folder);
    return path;
}

/* With a state file the plugin remembers subscriptions that are gone. */
static void test_requests_with_a_state_file(void) {
    world_load("state_file", new_path());
    run(5000, step_requests);
}

/* ---- messages that interrupt each other: what the broker logs may be one, and a will ---- */

static int depth;

static void interrupt(int c) {
    (void)c;
    if (depth < MAX_DEPTH && world_pick(30) == 0) {
        depth++;
        publish_without_event();
        depth--;
    }
}

static void test_messages_within_messages(void) {
    world_load(NULL, NULL);
    world.in_the_middle = interrupt;
    run(10000, step_requests);
}

/* ---- another plugin disconnects clients ---- */

static void kick(int c) {
    struct mosquitto *client = world_client(c);
    if (client == NULL) {
        return;
    }
    int denied = pick_text();
    bool is_kept = client->is_kept;
    bool with_will = client->is_connected && world_pick(2) == 0;
    const struct mosquitto_evt_acl_check will =
        world_new_message(world_pick(N_TOPICS), 1 + world_pick(MAX_K));
    client->will = &will;
    world.denied = world_pick(2) == 0 ? world_texts[denied] : NULL;
    world_note_change(c);
    if (is_kept && world.denied != NULL) {
        world.wishes[c][denied] = (struct wish){.is_denied = true};
    }
    broker_kick(client, with_will);
    if (!is_kept) {
        world_forget(c);
    }
    world.denied = NULL;
    message_free(&will);
}

static void step_kicks(void) {
    if (world_pick(8) == 0) {
        kick(world_pick(N_CLIENTS));
    } else {
        step_requests();
    }
}

static void test_kicks(void) {
    world_load(NULL, NULL);
    run(10000, step_kicks);
}

/* As from Mosquitto 2.1.3 on. */
static void test_kicks_will_first(void) {
    world_load(NULL, NULL);
    broker.will_first = true;
    run(10000, step_kicks);
}

/* While a message is delivered; but not the client that gets it, which can crash the broker. */
static void kick_another(int c) {
    int other = world_pick(N_CLIENTS);
    if (depth == 0 && other != c && is_connected(other) && world_pick(100) == 0) {
        depth++;
        kick(other);
        depth--;
    }
}

static void test_kicks_in_the_middle(void) {
    world_load(NULL, NULL);
    world.in_the_middle = kick_another;
    run(10000, step_kicks);
}

static void test_kicks_in_the_middle_will_first(void) {
    world_load(NULL, NULL);
    broker.will_first = true;
    world.in_the_middle = kick_another;
    run(10000, step_kicks);
}

/* Where there are rules, the plugin knows all members of share groups. These rules allow everything. */
static void test_kicks_with_rules(void) {
    const char *path = new_path();
    FILE *file = fopen(path, "w");
    REQUIRE(file != NULL &&
                fputs("{\"rules\": [{\"name\": \"all\", \"topic\": \"#\","
                      " \"read\": \"LENGTH($clientid) > 0\"}]}",
                      file) >= 0 &&
                fclose(file) == 0,
            "%s", path);
    world_load("config_file", path);
    world.in_the_middle = kick_another;
    run(10000, step_kicks);
}

/* ---- another plugin changes the subscriptions of clients ---- */

static void change_behind_our_back(int c) {
    int text = pick_text();
    struct wish *wish = &world.wishes[c][text];
    const struct mosquitto_subscription subscription = {
        .clientid = (char[]){'c', (char)('0' + c), '\0'},
        .topic_filter = (char *)(uintptr_t)world_texts[text],
    };
    /* It does not know the inner names of groups. And a no-local subscription that is not asked about is taken for the
     * publisher's, so nobody notices that it has been moved. */
    if (world_client(c) == NULL || is_shared(text) || MQTT_SUB_OPT_GET_NO_LOCAL(wish->options)) {
        return;
    }
    bool removes = world_pick(3) != 0;
    bool adds = !removes || world_pick(2) == 0;
    if (removes) {
        mosquitto_subscription_delete(subscription.clientid, subscription.topic_filter);
    }
    if (adds) {
        mosquitto_subscription_add(&subscription);
    }
    if (!adds) {
        *wish = (struct wish){0};
    } else if (!wish->held) {
        *wish = (struct wish){.held = true};
    } else {
        wish->options = 0;
    }
    if (removes) { /* which is noticed when the broker should ask for it */
        world.has_moved = adds && wish->k != 0; /* it is not between its markers any more */
        for (int topic = 0; topic < N_TOPICS; topic++) {
            world_publish(-1, topic, 1 + world_pick(MAX_K));
        }
        world_tick();
    }
}

static void step_other_plugins(void) {
    if (world_pick(8) == 0) {
        change_behind_our_back(world_pick(N_CLIENTS));
    } else {
        step_requests();
    }
}

static void test_other_plugins_change_subscriptions(void) {
    world_load(NULL, NULL);
    run(10000, step_other_plugins);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_requests_and_sessions),
        TEST(test_requests_with_a_state_file),
        TEST(test_messages_within_messages),
        TEST(test_kicks),
        TEST(test_kicks_will_first),
        TEST(test_kicks_in_the_middle),
        TEST(test_kicks_in_the_middle_will_first),
        TEST(test_kicks_with_rules),
        TEST(test_other_plugins_change_subscriptions),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
