/* SPDX-License-Identifier: BSD-3-Clause
 *
 * delivery_world: the whole plugin in a small broker, a few clients, and what each of them should get. Every READ is checked
 * when it is answered: a copy is delivered exactly if the filter of the subscription that it is for holds.
 *
 * Filters are k=1, k=2 …; each message has one k. */
#ifndef TESTS_PLUGIN_DELIVERY_WORLD_H
#define TESTS_PLUGIN_DELIVERY_WORLD_H

#include "tests/support/small_broker.h"

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

enum { N_CLIENTS = 6, N_TEXTS = 14, N_TOPICS = 6, MAX_K = 3 };

/* What a client has subscribed to. */
struct wish {
    bool held;
    int k;           /* its filter is k=<k>; 0: none */
    uint8_t options; /* of SUBSCRIBE */
    bool is_unsure;  /* a request was not answered: it may be as it was, gone, or … */
    int asked_k;     /* … as the request says */
    bool is_denied;  /* it is gone, but the broker may ask about it until the next event */
};

extern struct world {
    time_t now_s;
    long more_ms;        /* that have passed beside these */
    long ms_per_reading; /* each reading of the clock adds this to more_ms */
    char stop_log[512];  /* what the plugin has logged when it was unloaded last */
    struct wish wishes[N_CLIENTS][N_TEXTS];
    bool lacks_memory;  /* copies may be missing */
    bool has_moved;     /* another plugin has moved a subscription: see excuses */
    uint64_t random;    /* state of test_random */
    const char *denied; /* what another plugin denies to a client that is kicked; NULL: nothing */
    /* Called after each READ for a client, if set. */
    void (*restore_sessions)(
        void); /* by a persistence plugin, when it is loaded again; NULL: none */
    void (*in_the_middle)(int c);
} world;

extern const char *const world_texts[N_TEXTS];
extern const char *const world_topics[N_TOPICS];

/* Load the plugin until the case ends, with one option if `name` is not NULL. No state file is kept, unless that is it. */
void world_load(const char *name, const char *value);

/* Unload it now. */
void world_unload(void);

/* The broker ends, and starts again with what `restore` makes. */
void world_restart(void (*restore)(void));

/* Call the plugin's mosquitto_plugin_init. */
int world_init(struct mosquitto_opt *options, int n_options, void **user);

/* A random number below n. */
int world_pick(int n);

/* The client with this number, or NULL. */
struct mosquitto *world_client(int c);

void world_connect(int c, int flags);

/* Its session is over: it has no subscriptions any more. */
void world_forget(int c);

/* Its subscriptions change in the middle of a message: it may be asked about that one or not. */
void world_note_change(int c);

/* The client must be connected. k 0: without a filter. Returns whether it was granted. */
bool world_subscribe(int c, int text, int k, uint8_t options);
bool world_unsubscribe(int c, int text);

/* A new message with k=<k>. */
struct mosquitto_evt_acl_check world_new_message(int topic, int k);

/* Publish, and check who is asked. c < 0: a plugin publishes, and there is no event. */
void world_publish(int c, int topic, int k);

/* A plugin publishes two messages that differ in k only, at the same addresses. */
void world_publish_twice(int topic, int k, int next_k);

/* One second later. */
void world_tick(void);

#endif
