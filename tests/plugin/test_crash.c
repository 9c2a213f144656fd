/* SPDX-License-Identifier: BSD-3-Clause
 *
 * After a crash the broker has the subscriptions that it saved last. Each has a filter that its client has used since
 * then, and nobody is in a share group twice.
 *
 * persist-sqlite saves what clients ask for, but not what plugins change. mosquitto.db has no shared subscriptions, and no
 * sessions that began with Clean Start. */
#include "tests/plugin/delivery_world.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { A = 0, SHARED = 9 }; /* in world_texts */
enum { MAX_ROWS = 500, SQLITE_VERSION = 3007000, STATE_BYTES = 1 << 20 };

/* What the broker saves. */
static struct table {
    bool sessions[N_CLIENTS];
    struct wish wishes[N_CLIENTS][N_TEXTS]; /* what the clients meant */
    size_t n;
    struct row {
        int c;
        uint8_t options;
        char topic[100];
    } rows[MAX_ROWS];
} present, saved;

static bool has_database; /* mosquitto.db; false: persist-sqlite */
static uint32_t n_saves;
static unsigned used[N_CLIENTS][N_TEXTS]; /* filters since the last save: a bit for each k */
static char folder[32], path[64];

static bool is_shared(const char *topic) {
    return strncmp(topic, "$share/", 7) == 0;
}

static void remove_rows(int c, const char *topic) {
    for (size_t i = present.n; i-- > 0;) {
        if (present.rows[i].c == c &&
            (topic == NULL || strcmp(present.rows[i].topic, topic) == 0)) {
            present.rows[i] = present.rows[--present.n];
        }
    }
}

static void add_row(const struct mosquitto_subscription *subscription, int c) {
    remove_rows(c, subscription->topic_filter);
    REQUIRE(present.n < MAX_ROWS, "too many rows");
    struct row *row = &present.rows[present.n++];
    *row = (struct row){.c = c, .options = subscription->options};
    snprintf(row->topic, sizeof row->topic, "%s", subscription->topic_filter);
}

static int on_subscribe(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_subscribe *subscribe = event_data;
    add_row(&subscribe->data, atoi(subscribe->client->id + 1));
    return MOSQ_ERR_SUCCESS;
}

static int on_persist(int event, void *event_data, void *user) {
    (void)user;
    const struct mosquitto_evt_persist_subscription *change = event_data;
    int c = atoi(change->data.clientid + 1);
    CHECK(strpbrk(change->data.topic_filter, "\x01\x02?") == NULL, "saved: '%s'",
          change->data.topic_filter);
    if (event == MOSQ_EVT_PERSIST_SUBSCRIPTION_ADD) {
        add_row(&change->data, c);
    } else {
        remove_rows(c, change->data.topic_filter);
    }
    return MOSQ_ERR_SUCCESS;
}

static int on_unsubscribe(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_unsubscribe *unsubscribe = event_data;
    remove_rows(atoi(unsubscribe->client->id + 1), unsubscribe->data.topic_filter);
    return MOSQ_ERR_SUCCESS;
}

static void watch(void) {
    const struct {
        int event;
        MOSQ_FUNC_generic_callback callback;
    } events[2][2] = {
        {{MOSQ_EVT_PERSIST_SUBSCRIPTION_ADD, on_persist},
         {MOSQ_EVT_PERSIST_SUBSCRIPTION_DELETE, on_persist}},
        {{MOSQ_EVT_SUBSCRIBE, on_subscribe}, {MOSQ_EVT_UNSUBSCRIBE, on_unsubscribe}},
    };
    for (int i = 0; i < 2; i++) {
        mosquitto_callback_register(NULL, events[has_database][i].event,
                                    events[has_database][i].callback, NULL, NULL);
    }
}

/* Whether mosquitto.db has a subscription. */
static bool is_in_database(int c, const char *topic) {
    const struct mosquitto *client = world_client(c);
    return client != NULL && !client->clean_start && !is_shared(topic);
}

static void keep_what_is_in_database(void) {
    for (size_t i = saved.n; i-- > 0;) {
        if (!is_in_database(saved.rows[i].c, saved.rows[i].topic)) {
            saved.rows[i] = saved.rows[--saved.n];
        }
    }
    for (int c = 0; c < N_CLIENTS; c++) {
        saved.sessions[c] = is_in_database(c, "");
        for (int text = 0; text < N_TEXTS; text++) {
            if (!is_in_database(c, world_texts[text])) {
                saved.wishes[c][text] = (struct wish){0};
            }
        }
    }
}

/* Write a file so that the plugin notices the save. */
static void write_file(const char *name, const char *new_name, const void *bytes, size_t n) {
    char from[64], to[64];
    snprintf(from, sizeof from, "%s/%s", folder, new_name);
    snprintf(to, sizeof to, "%s/%s", folder, name);
    FILE *file = fopen(from, "r+b");
    file = file == NULL ? fopen(from, "wb") : file;
    REQUIRE(file != NULL && fwrite(bytes, n, 1, file) == 1 && fclose(file) == 0, "%s", from);
    REQUIRE(rename(from, to) == 0, "%s", to);
}

static void save(void) {
    static const char database[] = "\0\xB5\0mosquitto db";
    const uint32_t shm[3] = {SQLITE_VERSION, 0, ++n_saves};
    saved = present;
    if (has_database) {
        keep_what_is_in_database();
        write_file("mosquitto.db", "mosquitto.db.new", database, sizeof database);
    } else {
        write_file("mosquitto.sqlite3-shm", "mosquitto.sqlite3-shm", shm, sizeof shm);
    }
    for (int c = 0; c < N_CLIENTS; c++) {
        for (int text = 0; text < N_TEXTS; text++) {
            const struct wish *wish = &saved.wishes[c][text];
            used[c][text] = wish->is_unsure ? used[c][text] : wish->held ? 1U << wish->k : 0;
        }
    }
}

/* ---- a crash ---- */

static char state[STATE_BYTES];
static size_t state_bytes;

static void read_state(void) {
    FILE *file = fopen(path, "rb");
    state_bytes = file == NULL ? 0 : fread(state, 1, sizeof state, file);
    REQUIRE(file != NULL && state_bytes < sizeof state && fclose(file) == 0, "%s", path);
}

/* The only filter in a set like `used`. 0: there are several, or none, or one subscription had no filter. */
static int only_k(unsigned set) {
    for (int k = 1; k <= MAX_K; k++) {
        if (set == 1U << k) {
            return k;
        }
    }
    return 0;
}

/* What a client can expect. If it has changed its subscription since the last save, that can be the old one or the new
 * one. */
static struct wish wish_after_crash(int c, int text) {
    const struct wish *before = &world.wishes[c][text];
    struct wish wish = saved.wishes[c][text];
    unsigned set = wish.held ? 1U << wish.k : 0;
    bool has_changed = before->is_unsure || before->held != wish.held || used[c][text] != set;
    if (has_changed && wish.held) {
        wish.is_unsure = true;
        wish.asked_k = used[c][text] == set ? wish.k : only_k(used[c][text] & ~set);
    }
    return wish;
}

/* The broker or persist-sqlite does this. */
static void restore_sessions(void) {
    for (int c = 0; c < N_CLIENTS; c++) {
        char id[16];
        snprintf(id, sizeof id, "c%d", c);
        if (present.sessions[c]) {
            broker_disconnect(broker_connect(id, 5, KEEP_SESSION));
        }
    }
    for (size_t i = 0; i < present.n; i++) {
        const struct row *row = &present.rows[i];
        const struct mosquitto_subscription add = {.topic_filter = (char *)(uintptr_t)row->topic,
                                                   .options = row->options};
        REQUIRE(tree_add_leaf(world_client(row->c), &add) <= 0, "%s", row->topic);
    }
}

static void restore(void) {
    FILE *file = fopen(path, "wb"); /* the plugin has written more when it was unloaded */
    REQUIRE(file != NULL && fwrite(state, 1, state_bytes, file) == state_bytes && fclose(file) == 0,
            "%s", path);
    broker.folder = folder;
    broker.persistence = has_database;
    world.restore_sessions = has_database ? NULL : restore_sessions;
    present = saved;
    for (int c = 0; c < N_CLIENTS; c++) {
        world_note_change(c);
        for (int text = 0; text < N_TEXTS; text++) {
            struct wish *wish = &world.wishes[c][text];
            *wish = wish_after_crash(c, text);
            present.wishes[c][text] = *wish;
        }
    }
    if (has_database) {
        restore_sessions();
    }
}

static void crash(void) {
    read_state();
    world_restart(restore);
    watch();
}

static void publish_all(void) {
    for (int topic = 0; topic < N_TOPICS; topic++) {
        for (int k = 1; k <= MAX_K; k++) {
            world_publish(-1, topic, k);
        }
    }
}

/* ---- what clients do ---- */

static void end_session(int c) {
    remove_rows(c, NULL);
    memset(present.wishes[c], 0, sizeof present.wishes[c]);
    present.sessions[c] = false;
}

/* Until the broker has forgotten the groups of an ended session. */
static void wait_rounds(void) {
    for (int i = 0; i < 3; i++) {
        world_tick();
    }
}

static void connect(int c, bool clean) {
    if (clean) {
        end_session(c);
    }
    world_connect(c, KEEP_SESSION | (clean ? CLEAN_START : 0));
    present.sessions[c] = true;
}

static void subscribe(int c, int text, int k) {
    CHECK(world_subscribe(c, text, k, 0), "%s", broker.log);
    present.wishes[c][text] = world.wishes[c][text];
    used[c][text] |= 1U << k;
}

static void expire(int c) {
    struct mosquitto *client = world_client(c);
    if (client != NULL) {
        broker_disconnect(client);
        broker_expire(client);
        world_forget(c);
        end_session(c);
        wait_rounds();
    }
}

static void change(int c) {
    int text = world_pick(N_TEXTS);
    if (world_client(c) == NULL || !world_client(c)->is_connected) {
        connect(c, false);
    }
    if (world_pick(3) == 0) {
        CHECK(world_unsubscribe(c, text), "unsubscribe");
        present.wishes[c][text] = world.wishes[c][text];
        return;
    }
    subscribe(c, text, world_pick(MAX_K + 1));
}

/* Another plugin denies a subscription. The broker removes it, but persist-sqlite does not notice. */
static void kick(int c, int text) {
    struct mosquitto *client = world_client(c);
    if (client == NULL) {
        return;
    }
    if (has_database) {
        remove_rows(c, world_texts[text]);
        present.wishes[c][text] = (struct wish){0};
    }
    world.denied = world_texts[text];
    world.wishes[c][text] = (struct wish){.is_denied = true};
    broker_kick(client, false);
    world.denied = NULL;
}

static void step(void) {
    int c = world_pick(N_CLIENTS);
    switch (world_pick(20)) {
    case 0:
        connect(c, world_pick(4) == 0);
        wait_rounds();
        break;
    case 1:
        expire(c);
        break;
    case 2:
        save();
        break;
    case 3:
        kick(c, world_pick(N_TEXTS));
        break;
    case 4:
        world_tick();
        break;
    case 5:
        crash();
        publish_all();
        break;
    default:
        change(c);
    }
}

static void remove_folder(void *user) {
    (void)user;
    char command[64];
    snprintf(command, sizeof command, "rm -r %s", folder);
    CHECK(system(command) == 0, "%s", command);
}

static void set_up(bool with_database) {
    has_database = with_database;
    memset(&present, 0, sizeof present);
    memset(used, 0, sizeof used);
    n_saves = 0;
    strcpy(folder, "/tmp/subfilter-crash-XXXXXX");
    REQUIRE(mkdtemp(folder) != NULL, "%s", folder);
    test_defer(remove_folder, NULL);
    snprintf(path, sizeof path, "%s/state", folder);
    save();
    broker.folder = folder;
    broker.persistence = with_database;
    world_load("state_file", path);
    watch();
}

static void run(bool with_database) {
    set_up(with_database);
    for (int i = 0; i < (test_long() ? 50000 : 2000) && !test_has_failed(); i++) {
        step();
    }
}

static void test_random_steps_with_database(void) {
    run(true);
}

static void test_random_steps_with_sqlite(void) {
    run(false);
}

/* The broker saves, and crashes before it calls the plugin again. */
static void test_a_filter_that_was_given_up(void) {
    set_up(true);
    connect(0, false);
    subscribe(0, A, 1);
    subscribe(0, A, 0);
    save();
    crash();
    publish_all();
}

/* A broker without WebSockets would sleep for seconds, and a power cut would lose the filter. */
static void test_an_idle_broker_is_woken_for_the_sync(void) {
    set_up(true);
    connect(0, false);
    subscribe(0, A, 1);
    struct mosquitto_evt_tick tick = {.now_s = world.now_s};
    (void)broker_call(MOSQ_EVT_TICK, &tick);
    CHECK(tick.next_ms > 0 && tick.next_ms <= 100, "%d ms", (int)tick.next_ms);
}

/* Before the broker has saved the subscription for the first time. */
static void test_a_subscription_that_a_plugin_removed(void) {
    set_up(false);
    connect(0, true);
    subscribe(0, A, 1);
    kick(0, A);
    world_tick();
    save();
    crash();
    publish_all();
}

/* A client leaves a group after another plugin has removed it there. The broker still saves an earlier subscription. */
static void test_a_group_that_was_left(void) {
    set_up(false);
    connect(0, true);
    subscribe(0, SHARED, 1);
    subscribe(0, SHARED, 2);
    kick(0, SHARED);
    connect(0, false);
    CHECK(world_unsubscribe(0, SHARED), "unsubscribe");
    present.wishes[0][SHARED] = world.wishes[0][SHARED];
    save();
    crash();
    publish_all();
}

/* While the broker may still have an earlier group without members, a new member gets a group with a number. */
static void test_groups_with_numbers(void) {
    set_up(false);
    connect(0, true);
    subscribe(0, SHARED, 1);
    connect(0, true);
    subscribe(0, SHARED, 1);
    save();
    crash();
    connect(1, true);
    subscribe(1, SHARED, 1);
    publish_all(); /* one of them gets each message */
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_filter_that_was_given_up),
        TEST(test_a_subscription_that_a_plugin_removed),
        TEST(test_an_idle_broker_is_woken_for_the_sync),
        TEST(test_a_group_that_was_left),
        TEST(test_groups_with_numbers),
        TEST(test_random_steps_with_database),
        TEST(test_random_steps_with_sqlite),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
