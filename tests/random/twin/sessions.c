/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How connections, sessions and brokers end and come back (see twin.h).
 */
#include "tests/random/twin/twin.h"

#include <stdio.h>
#include <string.h>

enum {
    LONG_S = 36000, /* longer than any run */
    WITH_WILL = 0x04,
};

/* ---- the end of a connection ----------------------------------------------------------------------------------- */

/* The session of a client is over. */
static void forget_session(int client) {
    run.clients[client].lost = ++run.time;
    run.clients[client].n_held = 0;
    for (size_t i = 1; i < run.n_subscriptions; i++) {
        struct subscription *subscription = &run.subscriptions[i];
        if (subscription->client == client) {
            subscription->ended_with_session |= subscription->gone == 0;
            subscription->gone = subscription->gone == 0 ? run.time : subscription->gone;
            subscription->is_unseen = false;
            if (subscription->may_be_back) {
                subscription->may_be_back = false;
                subscription->gone_again = run.time;
            }
        }
    }
}

/* The brokers pass on the will of a client now. */
static void pass_will_on(struct pair *pair) {
    if (pair->will != 0) {
        run.replaying = 0;
    }
    run.messages[pair->will].time = ++run.time;
    pair->will = 0;
    pair->will_waits = false;
}

/* The connection of a client has ended. */
static void leave(int client, bool with_will) {
    struct pair *pair = &run.clients[client];
    if (!with_will) {
        pair->will = 0;
    } else if (!pair->will_waits) {
        pass_will_on(pair);
    }
    pair->online = false;
    pair->deaf = false;
    pair->away = ++run.time;
    if (!pair->kept) {
        forget_session(client);
    }
}

void notice_kick(int client, bool with_will) {
    for (enum side side = 0; side < SIDES; side++) {
        struct wire *wire = &run.clients[client].wires[side];
        if (wire_await_closed(wire) != 0) {
            fail("kick", "c%d stays connected %s the plugin", client,
                 side == PLAIN ? "without" : "with");
        }
        wire->n_received = 0; /* what it had read at the end is a matter of chance */
    }
    note(" (c%d is disconnected)", client);
    leave(client, with_will);
}

static void finish_leaving(struct move *move) {
    for (enum side side = 0; side < SIDES; side++) {
        wire_await_closed(&run.clients[move->client].wires[side]);
    }
    leave(move->client, move->with_will);
}

void plan_disconnect(struct move *move) {
    struct pair *pair = &run.clients[move->client];
    move->with_will = pair->protocol == 5 && often(20);
    move->finish = finish_leaving;
    note("c%d disconnects%s", move->client, move->with_will ? ", with its will" : "");
    for (enum side side = 0; side < SIDES; side++) {
        wire_put_disconnect(&pair->wires[side], move->with_will ? WITH_WILL : 0, NULL);
    }
}

void plan_drop(struct move *move) {
    move->way = move->is_in_turn && often(40) ? BY_RESETTING : BY_CLOSING;
    move->with_will = true;
    move->finish = finish_leaving;
    note("c%d is lost%s", move->client, move->way == BY_RESETTING ? ", with a TCP reset" : "");
}

/* ---- the beginning --------------------------------------------------------------------------------------------- */

/* Invent a will, or none; returns its number. If *waits, it may be delayed; *waits is whether it is. */
static unsigned new_will(int protocol, bool *waits) {
    if (!has(WILLS) || often(50)) {
        *waits = false;
        return 0;
    }
    unsigned will = new_message(protocol);
    *waits = *waits && often(30);
    if (*waits || has(SQLITE)) {
        run.messages[will].retain = false; /* it is not known when exactly it is passed on */
    }
    run.messages[will].time = run.time;
    return will;
}

/* Wait for both CONNACKs, and close the old connections. Returns whether the session was kept. */
static bool await_connacks(struct move *move) {
    struct pair *pair = &run.clients[move->client];
    int codes[SIDES];
    bool present[SIDES];
    for (enum side side = 0; side < SIDES; side++) {
        struct wire *old = &pair->wires[side];
        codes[side] = wire_await(&move->fresh[side], RAW_CONNACK, 0);
        present[side] = move->fresh[side].session_present;
        if (pair->online && wire_await_closed(old) != 0) {
            fail("take-over", "c%d: the old connection stays open", move->client);
        }
        wire_deinit(old); /* what it had received has been compared */
        *old = move->fresh[side];
    }
    same_code("CONNACK", move->client, codes);
    if (present[PLAIN] != present[FILTERING]) {
        fail("session present", "c%d: %d without the plugin, %d with it", move->client,
             present[PLAIN], present[FILTERING]);
    }
    note(" (c%d: %s)", move->client, present[PLAIN] ? "session present" : "new session");
    return present[PLAIN];
}

static void finish_connect(struct move *move) {
    struct pair *pair = &run.clients[move->client];
    bool present = await_connacks(move);
    run.replaying = 0;
    if (pair->will != 0) {
        pass_will_on(pair); /* if at all, then now */
    }
    if (pair->online) {
        leave(move->client, false);
    }
    if (!present) {
        forget_session(move->client);
    }
    pair->resumed = present;
    pair->protocol = pair->wires[PLAIN].protocol;
    pair->clean = move->wishes.clean;
    pair->kept = move->wishes.kept;
    pair->will = move->wishes.will;
    run.messages[pair->will].is_will = pair->will != 0;
    pair->will_waits = move->wishes.will_waits;
    pair->had_delayed_will =
        move->wishes.will_waits || (pair->had_delayed_will && (present || !pair->kept));
    pair->has_keepalive = move->wishes.has_keepalive;
    pair->online = true;
    pair->away = ++run.time;
    end_unsure(move->client);
}

static int protocol_of(int client) {
    return client >= (int)n_clients() - (has(MQTT3) ? 3 : 1) ? 4 : 5;
}

void plan_connection(struct move *move) {
    const int client = move->client;
    const struct pair *pair = &run.clients[client];
    const struct wishes *wishes = &move->wishes;
    const int protocol = protocol_of(client);
    note("c%d connects%s: MQTT %s%s%s%s", client, pair->online ? ", taking over" : "",
         protocol == 5 ? "5" : "3.1.1", wishes->clean ? ", clean" : "",
         wishes->kept ? ", kept" : "", wishes->has_keepalive ? ", keepalive" : "");
    if (wishes->will != 0) {
        note(", %swill", wishes->will_waits ? "delayed " : "");
        note_message(wishes->will);
    }
    const struct publish will = publish_of(wishes->will);
    const struct mqtt_connect options = {
        .id = name_of(client),
        .username = has(ROLES) ? name_of(client) : NULL,
        .protocol = protocol,
        .clean = wishes->clean,
        .expiry_s = wishes->kept && protocol == 5 ? LONG_S : 0,
        .receive_maximum = wishes->receive_maximum,
        .will = wishes->will == 0 ? NULL : &will,
        .will_delay_s = wishes->will_waits ? LONG_S : 0,
        .keepalive_s = wishes->has_keepalive ? 1 : 0,
    };
    for (enum side side = 0; side < SIDES; side++) {
        wire_init(&move->fresh[side]);
        move->fresh[side].last_mid = pair->wires[side].last_mid;
        wire_open(&move->fresh[side], run.brokers[side], &options);
    }
    move->way = ON_A_NEW_CONNECTION;
    move->finish = finish_connect;
}

void plan_connect(struct move *move) {
    const int protocol = protocol_of(move->client);
    struct wishes *wishes = &move->wishes;
    wishes->clean = run.clients[move->client].protocol == 0 || often(20);
    wishes->kept = has(SESSIONS) && (protocol == 5 ? often(85) : !wishes->clean);
    wishes->has_keepalive = has(TURNS) && often(25);
    wishes->will_waits = protocol == 5 && wishes->kept;
    wishes->will = new_will(protocol, &wishes->will_waits);
    wishes->receive_maximum = (uint16_t)(often(50) ? 0 : 1 + below(3));
    plan_connection(move);
}

/* ---- reading --------------------------------------------------------------------------------------------------- */

void do_deafen(int client) {
    note("c%d goes deaf", client);
    for (enum side side = 0; side < SIDES; side++) {
        run.clients[client].wires[side].deaf = true;
    }
    run.clients[client].deaf = true;
    run.clients[client].away = ++run.time;
}

void do_wake(int client) {
    note("c%d wakes", client);
    for (enum side side = 0; side < SIDES; side++) {
        wire_wake(&run.clients[client].wires[side]);
    }
    run.clients[client].deaf = false;
    run.clients[client].away = ++run.time;
}

/* ---- brokers --------------------------------------------------------------------------------------------------- */

void do_save(int unused) {
    (void)unused;
    note("the brokers save");
    run.saved = run.time;
    for (enum side side = 0; side < SIDES; side++) {
        broker_save(run.brokers[side]);
    }
}

void do_reload(int unused) {
    (void)unused;
    note("the brokers reload their configuration");
    for (enum side side = 0; side < SIDES; side++) {
        broker_reload(run.brokers[side]);
    }
}

void change_state_file(const char *name) {
    if (name == run.state_file && strcmp(name, "none") != 0) {
        return;
    }
    note(", with the state file %s", name);
    run.state_file = name;
    for (size_t i = 1; i < run.n_subscriptions; i++) {
        run.subscriptions[i].forgotten = true;
    }
}

/* Without the plugin, mosquitto.db ends all shared subscriptions. So take their marks out of the state file. */
static void end_groups(void) {
    static const char mark[] = ",\"replaced\":false";
    static char text[1 << 20];
    char path[4096];
    snprintf(path, sizeof path, "%s/filters", broker_dir(run.brokers[FILTERING]));
    FILE *file = has(DATABASE) ? fopen(path, "re") : NULL;
    if (file != NULL) {
        text[fread(text, 1, sizeof text - 1, file)] = '\0';
        fclose(file);
        for (char *at = text; (at = strstr(at, mark)) != NULL;) {
            memset(at, ' ', strlen(mark));
        }
        broker_write_file(run.brokers[FILTERING], "filters", text);
    }
}

void restart_brokers(bool crash) {
    note("the brokers are %s and started again", crash ? "killed" : "stopped");
    end_visits();
    for (enum side side = 0; side < SIDES; side++) {
        int status = 0;
        if (crash) {
            wire_settle(
                &run.admins
                     [side]); /* persist-sqlite writes at the beginning of each turn of the broker's loop */
            broker_kill(run.brokers[side]);
        } else {
            status = broker_stop(run.brokers[side]);
        }
        if (status != 0) {
            fail("end of the broker", "the broker %s the plugin ended with status %d",
                 side == PLAIN ? "without" : "with", status);
        }
    }
    end_groups();
    forget_connections();
    mark_unsure_prefixes(crash);
    run.started = ++run.time;
    run.saved = crash ? run.saved : run.time;
    for (int i = 0; i < CLIENTS; i++) {
        struct pair *pair = &run.clients[i];
        pair->will_waits = pair->will_waits && crash; /* all wills are passed on before the end */
        pair->kept = pair->kept || has(SQLITE);       /* it brings back all sessions */
        if (pair->online) {
            leave(i, !crash || has(SQLITE));
        } else if (pair->will != 0 && !crash) {
            pass_will_on(pair);
        }
        if (has(DATABASE)) {
            pair->lost =
                ++run.time; /* in part: what came after the last save, and sessions with Clean Start */
        }
    }
    if (crash) {
        run.crashed = ++run.time; /* after the wills, which persist-sqlite queues while it starts */
        mark_restored();
    }
    if (has(FORGETS)) {
        static const char *const names[] = {"@DIR@/filters", "@DIR@/filters", "@DIR@/others",
                                            "none"};
        change_state_file(ONE_OF(names));
    }
    start_brokers(false);
}

void do_restart(int unused) {
    (void)unused;
    restart_brokers(often(50));
}

/* A session ends by itself. Its client leaves it for a second, and then nothing happens until both brokers say that it is
 * over. */
void do_expire(int client) {
    struct pair *pair = &run.clients[client];
    if (pair->protocol != 5 || !pair->kept) {
        do_publish(client);
        return;
    }
    bool with_will = often(50);
    bool restarts = (has(SQLITE) || (has(DATABASE) && !pair->clean)) && often(50);
    uint32_t one_s = 1;
    note("c%d disconnects%s, and its session expires", client, with_will ? ", with its will" : "");
    for (enum side side = 0; side < SIDES; side++) {
        wire_disconnect(&pair->wires[side], with_will ? WITH_WILL : 0, &one_s);
    }
    leave(client, with_will);
    if (restarts) {
        note("; meanwhile ");
        restart_brokers(false);
    }
    if (has(TURNS) && !restarts) {
        note("; ");
        do_turn_with_timeouts(client);
    } else {
        pass_time(TIMEOUT_MS);
    }
    for (enum side side = 0; side < SIDES && !run.failed; side++) {
        char line[64];
        snprintf(line, sizeof line, "Expiring client %s due to timeout", name_of(client));
        if (!broker_await_log(run.brokers[side], line)) {
            fail("expiry", "c%d: the session stays %s the plugin", client,
                 side == PLAIN ? "without" : "with");
        }
    }
    if (pair->will != 0) {
        pass_will_on(pair);
    }
    forget_session(client);
    int other = (int)below(n_clients());
    if (run.failed || !run.clients[other].online) {
        return;
    }
    note("; ");
    if (has(TURNS)) {
        play(other, plan_hoard);
        settle();
        release_all();
    } else {
        do_burst(other); /* before anything else happens */
    }
}
