/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/random/twin/script.h"

#include <string.h>

enum { SCRIPTED_CLIENTS = 3 };

void script_judge(void) {
    settle();
    run.step += !run.failed;
}

void script_connect(int client, const struct wishes *wishes) {
    struct move move = {.client = client, .wishes = *wishes};
    move.wishes.will = wishes->will_waits ? new_message(5) : 0;
    plan_connection(&move);
    make_move(&move);
}

void script_connect_all(void) {
    for (int client = 0; client < SCRIPTED_CLIENTS; client++) {
        if (!run.clients[client].online) {
            STEP(script_connect(client, &(struct wishes){.kept = true}));
        }
    }
}

void script_restart(bool crash, const char *state_file) {
    if (state_file != NULL) {
        change_state_file(state_file);
    }
    STEP(restart_brokers(crash));
    script_connect_all();
}

unsigned script_subscription(const struct subscription *like) {
    unsigned id = new_subscription();
    run.subscriptions[id] = *like;
    run.subscriptions[id].gone = 1; /* until it is made */
    return id;
}

unsigned script_subscribe(unsigned id) {
    struct move move = {.client = run.subscriptions[id].client};
    plan_subscription(&move, id, 0);
    STEP(make_move(&move));
    return id;
}

void script_unsubscribe(unsigned id) {
    struct move move = {.client = run.subscriptions[id].client};
    plan_unsubscription(&move, &run.subscriptions[id]);
    STEP(make_move(&move));
}

unsigned script_message(const struct twin_message *like) {
    unsigned number = new_message(5);
    struct twin_message *message = &run.messages[number];
    memcpy(message->topic, like->topic, sizeof message->topic);
    message->qos = like->qos;
    message->retain = like->retain;
    message->k = like->k;
    return number;
}

void script_hoard(const struct twin_message *like) {
    struct move move = {.is_in_turn = true, .n = 1, .messages = {script_message(like)}};
    plan_sending(&move);
    STEP(make_move(&move));
}

void script_publish(const struct twin_message *like) {
    script_hoard(like);
    if (like->qos == 2) {
        STEP(play(0, plan_release));
    }
}
