/* SPDX-License-Identifier: BSD-3-Clause
 *
 * small_broker: the broker as a plugin sees it, without a network: sessions, subscriptions, the order in which READ is
 * called, events. docs/internals/broker.md has the facts that it follows; the numbers below are those there.
 *
 * Clients are known by their identifier: like the broker's own, a `struct mosquitto` is freed when the client is gone, and
 * its address is used again. What a client does may close its connection, if a plugin says so.
 */
#ifndef TESTS_SUPPORT_SMALL_BROKER_H
#define TESTS_SUPPORT_SMALL_BROKER_H

#include "tests/support/broker_message.h"
#include "tests/support/broker_tree.h"

#include <stdbool.h>
#include <stddef.h>
#include <time.h>

struct mosquitto {
    struct mosquitto *prev, *next; /* utlist: in broker.clients while hash is not 0 */
    char *id;
    unsigned hash; /* 0: it is connecting, or gone (F13, F16) */
    int protocol_version;
    bool clean_start;
    bool is_kept; /* the session outlives the connection */
    bool is_connected;
    const char *username;       /* borrowed, to be set by the test; NULL: anonymous */
    char updated_username[512]; /* from mosquitto_persist_client_update */
    const struct mosquitto_evt_acl_check *will; /* borrowed, to be set by the test; NULL: none */
    struct leaf **leaves;                       /* n_places; NULL where one was removed */
    int n_places;
    int n_leaves;
    char rest[800]; /* a client is as large as the broker's */
};

extern struct small_broker {
    struct mosquitto *clients;
    bool will_first;    /* before the client's DISCONNECT, as from 2.1.3 on (F31) */
    const char *folder; /* mosquitto_persistence_location() */
    bool
        persistence; /* it saves its sessions itself, and refuses callbacks for persistence plugins (F18) */
    char log[16384]; /* line by line; what does not fit is missing */

    /* A message that is sent to new subscriptions which match it, and to a session that is resumed; topic NULL: none. */
    struct mosquitto_evt_acl_check retained;
    struct mosquitto_evt_acl_check queued;

    /* Called after each READ, if set. `leaf` is NULL for a queued message. */
    void (*after_read)(const struct leaf *leaf, const struct mosquitto_evt_acl_check *message,
                       bool delivered);
    /* Gets what plugins publish, if set. */
    void (*on_publish)(const char *topic, const void *payload, size_t bytes);
    int n_refused;       /* how many of their next messages with a payload find no memory */
    char self_check[16]; /* the topic of the plugin's message to itself, until the next round */
} broker;

/* Free everything, callbacks too. */
void broker_reset(void);

/* Call the callbacks for an event, in the order in which they were registered. Returns the last result. */
int broker_call(int event, void *event_data);

/* ---- clients ---- */

enum { CLEAN_START = 1, KEEP_SESSION = 2 };

/* A client connects, in place of the one with this identifier. `flags`: sum of the above. */
struct mosquitto *broker_connect(const char *id, int protocol_version, int flags);

/* The connection is lost. */
void broker_disconnect(struct mosquitto *client);

/* Another plugin disconnects the client (F7). If it is not connected there is an event all the same, unless `with_will`. */
void broker_kick(struct mosquitto *client, bool with_will);

/* Its session ends without an event, as when it expires (F17). */
void broker_expire(struct mosquitto *client);

/* MOSQ_ERR_SUCCESS; MOSQ_ERR_ACL_DENIED: refused; MOSQ_ERR_CONN_LOST: the connection has been closed. */
int broker_subscribe(struct mosquitto *client, const char *text, uint8_t options,
                     uint32_t identifier);
int broker_unsubscribe(struct mosquitto *client, const char *text);

/* ---- messages: none is freed ---- */

/* A client publishes; NULL: a plugin does, and there is no event (F12). */
void broker_publish(struct mosquitto *client, const struct mosquitto_evt_acl_check *message);

/* One round of the broker's loop: frees the clients that are gone, and calls TICK. */
void broker_tick(time_t now_s);

#endif
