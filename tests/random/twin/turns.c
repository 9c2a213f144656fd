/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Steps in which several clients act in one turn of the brokers' loops (see twin.h). Both brokers pause at the same place of
 * their loop, while the clients send. Then they serve the sockets in the order in which something was sent on them. Timeouts
 * follow directly, and sessions expire after the next TICK.
 */
#include "tests/random/twin/twin.h"

#include <signal.h>
#include <string.h>
#include <sys/socket.h>

/* ---- moves ----------------------------------------------------------------------------------------------------- */

static void send_move(struct move *move) {
    for (enum side side = 0; side < SIDES; side++) {
        struct wire *wire = &run.clients[move->client].wires[side];
        switch (move->way) {
        case ON_ITS_CONNECTION:
            wire_flush(wire);
            break;
        case ON_A_NEW_CONNECTION:
            wire_flush(&move->fresh[side]);
            break;
        case BY_CLOSING:
            shutdown(wire->fd, SHUT_WR);
            break;
        case BY_RESETTING:
            packet_reset(wire->fd);
            wire->fd = -1;
            break;
        }
    }
}

void make_move(struct move *move) {
    send_move(move);
    move->finish(move);
}

void play(int client, plan_fn *plan) {
    struct move move = {.client = client};
    plan(&move);
    make_move(&move);
}

/* ---- turns ----------------------------------------------------------------------------------------------------- */

struct turn {
    struct move moves[CLIENTS];
    size_t n;
    bool time_passes;
    bool is_silent[CLIENTS]; /* it makes no move */
    bool times_out[CLIENTS];
};

static void add_move(struct turn *turn, int client, plan_fn *plan) {
    struct move *move = &turn->moves[turn->n++];
    *move = (struct move){.client = client, .is_in_turn = true};
    note(" | ");
    plan(move);
    turn->is_silent[client] = true;
}

/* Of those who have not moved, so many in a hundred send their PUBRELs, and some are lost. Neither has an event before its
 * deliveries. */
static void add_quiet_moves(struct turn *turn, unsigned percent) {
    for (int client = 0; client < CLIENTS; client++) {
        const struct pair *pair = &run.clients[client];
        if (turn->is_silent[client] || !pair->online) {
            continue;
        }
        if (pair->n_held > 0 && often(percent)) {
            add_move(turn, client, plan_release);
        } else if (pair->will != 0 && often(15)) {
            add_move(turn, client, plan_drop);
        }
    }
}

static void add_random_move(struct turn *turn, plan_fn *plan) {
    int client = (int)below(n_clients());
    if (!turn->is_silent[client]) {
        add_move(turn, client, run.clients[client].online ? plan : plan_connect);
    }
}

static void add_random_moves(struct turn *turn) {
    static plan_fn *const plans[] = {
        plan_subscribe, plan_subscribe,   plan_release, plan_release, plan_publish,    plan_publish,
        plan_hoard,     plan_unsubscribe, plan_connect, plan_drop,    plan_disconnect,
    };
    for (unsigned n = below(often(30) ? 2 * n_clients() : 2); n > 0; n--) {
        add_random_move(turn, ONE_OF(plans));
    }
    if (often(70)) {
        add_random_move(turn, plan_subscribe);
    }
    add_quiet_moves(turn, 60);
}

/* The round trips let the broker accept new sockets, and take those of earlier turns off its list of ready ones. */
static void pause_broker(enum side side) {
    struct wire *admin = &run.admins[side];
    REQUIRE(wire_settle(admin) == 0 && wire_settle(admin) == 0, "the admin gets no answer");
    wire_put_publish(admin, &(struct publish){.topic = "$CONTROL/test/v1", .payload = "freeze"});
    wire_flush(admin);
    broker_await_frozen(run.brokers[side]);
}

void pass_time(int64_t ms) {
    for (enum side side = 0; side < SIDES && !run.failed; side++) {
        struct wire *admin = &run.admins[side];
        broker_pass_time(run.brokers[side], ms);
        REQUIRE(wire_settle(admin) == 0 && wire_settle(admin) == 0, "the admin gets no answer");
    }
}

static void play_turn(struct turn *turn) {
    for (enum side side = 0; side < SIDES; side++) {
        pause_broker(side);
    }
    for (size_t i = 0; i < turn->n; i++) {
        send_move(&turn->moves[i]);
    }
    for (enum side side = 0; side < SIDES; side++) {
        broker_pass_time(run.brokers[side], turn->time_passes ? TIMEOUT_MS : 0);
        kill((pid_t)broker_pid(run.brokers[side]), SIGCONT);
    }
    run.replaying = 0;
    const unsigned begin = run.time;
    for (size_t i = 0; i < turn->n; i++) {
        turn->moves[i].finish(&turn->moves[i]);
    }
    for (int client = 0; client < CLIENTS; client++) {
        if (turn->times_out[client]) {
            notice_kick(client, true);
        }
    }
    for (size_t i = 1; i < run.n_subscriptions; i++) {
        if (run.subscriptions[i].ended_with_session && run.subscriptions[i].gone > begin) {
            run.subscriptions[i].lingers_until = run.time;
        }
    }
}

void play_together(const struct move *moves, size_t n) {
    struct turn turn = {.n = n};
    memcpy(turn.moves, moves, n * sizeof *moves);
    play_turn(&turn);
}

void do_turn(int unused) {
    (void)unused;
    struct turn turn = {.n = 0};
    note("in one turn:");
    add_random_moves(&turn);
    play_turn(&turn);
}

void do_turn_with_timeouts(int absent) {
    struct turn turn = {.time_passes = true};
    for (int client = 0; client < CLIENTS; client++) {
        turn.times_out[client] = run.clients[client].online && run.clients[client].has_keepalive;
        turn.is_silent[client] = turn.times_out[client] || client == absent;
    }
    note("in one turn, before timeouts:");
    add_random_moves(&turn);
    play_turn(&turn);
}

void release_all(void) {
    struct turn turn = {.n = 0};
    note(" in one turn:");
    add_quiet_moves(&turn, 100);
    play_turn(&turn);
}
