/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What clients publish and subscribe to, and which step comes next (see twin.h).
 */
#include "tests/twin/twin.h"

#include <stdlib.h>
#include <string.h>

enum {
    BURST = 20,
    REFUSED = 0x80, /* and all reason codes above */
    NOT_AUTHORIZED = 0x87,
    MANY_SUBSCRIPTIONS = 6, /* of one client: then it subscribes only to what it has */
};

/* ---- publishing ------------------------------------------------------------------------------------------------ */

/* The reason code that both brokers give, or negative. */
static int await_both(const char *what, int client, enum raw_type type,
                      const uint16_t mids[SIDES]) {
    int codes[SIDES];
    for (int side = 0; side < SIDES; side++) {
        codes[side] = wire_await(&run.clients[client].wires[side], type, mids[side]);
    }
    return same_code(what, client, codes);
}

static void flush(int client) {
    for (int side = 0; side < SIDES; side++) {
        wire_flush(&run.clients[client].wires[side]);
    }
}

/* Send the PUBREL of a message that is held back: now the brokers pass it on. */
static void release(int client, size_t at) {
    struct pair *pair = &run.clients[client];
    unsigned number = pair->held[at].message;
    uint16_t mids[SIDES];
    memcpy(mids, pair->held[at].mids, sizeof mids);
    pair->held[at] = pair->held[--pair->n_held];
    note(" PUBREL #%u;", number);
    run.messages[number].time = ++run.time;
    for (int side = 0; side < SIDES; side++) {
        wire_put_ack(&pair->wires[side], RAW_PUBREL, mids[side]);
    }
    flush(client);
    await_both("PUBCOMP", client, RAW_PUBCOMP, mids);
}

static void hold(int client, unsigned number, const uint16_t mids[SIDES]) {
    struct pair *pair = &run.clients[client];
    pair->held[pair->n_held].message = number;
    memcpy(pair->held[pair->n_held].mids, mids, sizeof pair->held[0].mids);
    pair->n_held++;
    if (pair->n_held == MAX_HELD || often(75)) {
        release(client, pair->n_held - 1);
    }
}

/* Publish `n` messages in one write. */
static void publish(int client, size_t n) {
    struct pair *pair = &run.clients[client];
    unsigned numbers[BURST];
    uint16_t mids[BURST][SIDES];
    bool clears = n == 1 && often(5);
    note("c%d publishes", client);
    for (size_t i = 0; i < n; i++) {
        numbers[i] = clears ? new_clearing_message(pair->protocol) : new_message(pair->protocol);
        note_message(numbers[i]);
        run.messages[numbers[i]].time = ++run.time;
        for (int side = 0; side < SIDES; side++) {
            const struct publish publish = publish_of(numbers[i]);
            mids[i][side] = wire_put_publish(&pair->wires[side], &publish);
        }
    }
    flush(client);
    for (size_t i = 0; i < n && !run.failed; i++) {
        int qos = run.messages[numbers[i]].qos;
        if (qos == 1) {
            await_both("PUBACK", client, RAW_PUBACK, mids[i]);
        } else if (qos == 2) {
            int code = await_both("PUBREC", client, RAW_PUBREC, mids[i]);
            if (code >= 0 && code < REFUSED) {
                hold(client, numbers[i], mids[i]);
            }
        }
    }
    for (int side = 0; side < SIDES && !run.failed; side++) {
        wire_settle(&pair->wires[side]); /* QoS 0 has been passed on when this is answered */
    }
}

void do_burst(int client) {
    publish(client, BURST);
}

void do_publish(int client) {
    struct pair *pair = &run.clients[client];
    if (pair->n_held > 0 && often(50)) {
        note("c%d:", client);
        release(client, below((unsigned)pair->n_held));
    } else {
        publish(client, often(70) || run.victim != NOBODY ? 1 : 1 + below(3));
    }
}

/* ---- subscriptions --------------------------------------------------------------------------------------------- */

bool is_same_place(const struct subscription *left, const struct subscription *right) {
    return left->client == right->client && strcmp(left->topic, right->topic) == 0 &&
           strcmp(left->group, right->group) == 0;
}

unsigned find_subscription(const struct subscription *like) {
    for (size_t i = run.n_subscriptions; i-- > 1;) {
        if (!run.subscriptions[i].gone && is_same_place(&run.subscriptions[i], like)) {
            return (unsigned)i;
        }
    }
    return 0;
}

unsigned choose_subscription(int client, size_t *n_out) {
    unsigned chosen = 0;
    *n_out = 0;
    for (unsigned i = 1; i < run.n_subscriptions; i++) {
        if (run.subscriptions[i].client == client && !run.subscriptions[i].gone &&
            below((unsigned)++*n_out) == 0) {
            chosen = i;
        }
    }
    return chosen;
}

/* Without the plugin, members of a share group with different filters are in different groups: leave the others. All that the
 * client was ever in, because persist-sqlite can bring back what was gone. */
static void leave_other_groups(unsigned id) {
    const struct subscription *subscription = &run.subscriptions[id];
    struct wire *wires = run.clients[subscription->client].wires;
    unsigned left = 1U << subscription->filter;
    for (unsigned i = 1; i < id && subscription->group[0] != '\0'; i++) {
        const struct subscription *old = &run.subscriptions[i];
        if (!is_same_place(old, subscription) || (left >> old->filter & 1) != 0) {
            continue;
        }
        char text[TEXT_BYTES];
        left |= 1U << old->filter;
        write_subscription(PLAIN, old->group, old->topic, old->filter, text);
        int code = wire_unsubscribe(&wires[PLAIN], text);
        if (code < 0 || code >= REFUSED) {
            fail("the test", "c%d: cannot leave %s: %d", old->client, text, code);
        }
    }
    wires[FILTERING].last_mid = wires[PLAIN].last_mid;
}

/* After a crash a subscription may have old options (exception 3). So that this makes no difference, they are always the
 * same ones for one topic filter where there are crashes of that kind. */
static void choose_options(struct subscription *subscription) {
    bool five = run.clients[subscription->client].protocol == 5;
    unsigned chance = has(DATABASE) ? (unsigned)strlen(subscription->topic) : below(30);
    subscription->qos = (int)(chance % 3);
    subscription->as_published = five && chance % 10 < 3;
    subscription->no_local =
        five && subscription->group[0] == '\0' && chance % (has(EXPIRY) ? 2 : 5) == 0;
}

/* What to subscribe to: often something that the client has already. Returns its number; it is not made yet. */
static unsigned invent_subscription(int client) {
    bool five = run.clients[client].protocol == 5;
    size_t n = 0;
    unsigned again = choose_subscription(client, &n);
    unsigned id = new_subscription();
    struct subscription *subscription = &run.subscriptions[id];
    if (again != 0 && (n >= MANY_SUBSCRIPTIONS || often(30))) {
        strcpy(subscription->topic, run.subscriptions[again].topic);
        strcpy(subscription->group, run.subscriptions[again].group);
    } else {
        strcpy(subscription->topic, pool_topic_filter(run.clients[client].protocol));
        strcpy(subscription->group, five ? pool_group() : "");
    }
    subscription->client = client;
    subscription->filter = five && often(75) ? pool_filter() : NO_FILTER;
    subscription->gone = 1;
    choose_options(subscription);
    return id;
}

static void note_subscribe(unsigned id, const struct subscribe *subscribe) {
    static const char *const handling[] = {"", ", retained if new", ", retained never"};
    note("c%d subscribes to %s as s%u, qos %d%s%s%s", run.subscriptions[id].client,
         subscribe->topic, id, subscribe->qos, subscribe->no_local ? ", no local" : "",
         subscribe->retain_as_published ? ", retain as published" : "",
         handling[subscribe->retain_handling]);
}

static int subscribe_both(unsigned id) {
    const struct subscription *subscription = &run.subscriptions[id];
    struct pair *pair = &run.clients[subscription->client];
    struct subscribe subscribe = {
        .qos = subscription->qos,
        .id = pair->protocol == 5 ? id : 0,
        .no_local = subscription->no_local,
        .retain_as_published = subscription->as_published,
        .retain_handling = pair->protocol == 5 ? (int)below(3) : 0,
    };
    int codes[SIDES];
    for (int side = 0; side < SIDES; side++) {
        char text[TEXT_BYTES];
        int granted[WIRE_ENTRIES];
        write_subscription(side, subscription->group, subscription->topic, subscription->filter,
                           text);
        subscribe.topic = text;
        codes[side] = wire_subscribe(&pair->wires[side], &subscribe, 1, granted);
        codes[side] = codes[side] < 0 ? codes[side] : granted[0];
        if (side == FILTERING) {
            note_subscribe(id, &subscribe);
        }
    }
    return same_code("SUBACK", subscription->client, codes);
}

static void do_subscribe(int client) {
    unsigned id = invent_subscription(client);
    struct subscription *subscription = &run.subscriptions[id];
    unsigned old = find_subscription(subscription);
    int code = subscribe_both(id);
    if (code < 0 || code >= REFUSED) {
        note(" (refused)");
        subscription->client = NOBODY;
        return;
    }
    subscription->gone = 0;
    subscription->time = ++run.time;
    leave_other_groups(id);
    if (old != 0) {
        run.subscriptions[old].gone = run.time;
    }
}

/* Ask for a filter that is not valid, where the client may have a subscription already: that one stays as it is. */
static void do_subscribe_wrongly(int client) {
    struct wire *wires = run.clients[client].wires;
    size_t n = 0;
    unsigned chosen = choose_subscription(client, &n);
    if (run.clients[client].protocol != 5 || !run.has_plugin || chosen == 0) {
        do_publish(client);
        return;
    }
    const struct subscription *subscription = &run.subscriptions[chosen];
    char text[TEXT_BYTES];
    int granted[WIRE_ENTRIES];
    write_subscription(FILTERING, subscription->group, subscription->topic, n_filters, text);
    note("c%d subscribes to %s", client, text);
    int code = wire_subscribe(&wires[FILTERING], &(struct subscribe){.topic = text}, 1, granted);
    if (code != 0 || granted[0] != NOT_AUTHORIZED) {
        fail("refusal", "c%d: %d instead of a refusal", client, code != 0 ? code : granted[0]);
    }
    wires[PLAIN].last_mid = wires[FILTERING].last_mid;
}

static void do_unsubscribe(int client) {
    size_t n = 0;
    unsigned chosen = choose_subscription(client, &n);
    if (chosen == 0) {
        do_publish(client);
        return;
    }
    struct subscription *subscription = &run.subscriptions[chosen];
    int codes[SIDES];
    for (int side = 0; side < SIDES; side++) {
        char text[TEXT_BYTES];
        bool bare = side == FILTERING && often(50); /* the expression is not needed */
        write_subscription(side, subscription->group, subscription->topic,
                           bare ? NO_FILTER : subscription->filter, text);
        codes[side] = wire_unsubscribe(&run.clients[client].wires[side], text);
        if (side == FILTERING) {
            note("c%d unsubscribes from %s (s%u)", client, text, chosen);
        }
    }
    int code = same_code("UNSUBACK", client, codes);
    if (code >= 0 && code < REFUSED) {
        subscription->gone = ++run.time;
    }
}

/* ---- steps ----------------------------------------------------------------------------------------------------- */

static const struct {
    unsigned weight;
    unsigned features; /* one of them must be there; 0: always */
    void (*act)(int client);
} actions[] = {
    {40, 0, do_publish},
    {5, 0, do_burst},
    {60, VISITS, do_burst},
    {22, 0, do_subscribe},
    {7, 0, do_unsubscribe},
    {2, 0, do_subscribe_wrongly},
    {4, SESSIONS, do_connect},
    {4, SESSIONS, do_drop},
    {4, SESSIONS, do_disconnect},
    {3, SESSIONS, do_deafen},
    {2, DATABASE, do_save},
    {3, DATABASE | SQLITE, do_restart},
    {1, DATABASE | SQLITE | KICKS, do_reload},
    {2, EXPIRY, do_expire},
    {6, KICKS, do_kick},
    {5, KICKS, do_kick_in_delivery},
    {8, ROLES, do_change_role},
    {10, PUBLISHES, do_publish_by_plugin},
    {6, ADDS, do_subscribe_by_plugin},
};

static bool is_possible(size_t action) {
    return actions[action].features == 0 || has(actions[action].features);
}

static void do_online(int client) {
    unsigned total = 0;
    for (size_t i = 0; i < N_ROWS(actions); i++) {
        total += is_possible(i) ? actions[i].weight : 0;
    }
    unsigned chosen = below(total);
    for (size_t i = 0; i < N_ROWS(actions); i++) {
        unsigned weight = is_possible(i) ? actions[i].weight : 0;
        if (chosen < weight) {
            actions[i].act(client);
            return;
        }
        chosen -= weight;
    }
}

void act(void) {
    int client = (int)below(n_clients());
    run.victim = NOBODY;
    if (!run.clients[client].online) {
        do_connect(client);
    } else if (run.clients[client].deaf && often(50)) {
        do_wake(client);
    } else {
        do_online(client);
    }
}
