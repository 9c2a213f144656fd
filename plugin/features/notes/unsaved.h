/* SPDX-License-Identifier: BSD-3-Clause
 *
 * unsaved: tells which subscriptions a restart will end. mosquitto.db holds no sessions with Clean Start;
 * a persistence plugin saves all sessions that have an expiry.
 *
 * Plugins cannot ask for a session's expiry. So a client with neither Clean Start nor an expiry is taken for saved.
 */
#ifndef PLUGIN_UNSAVED_H
#define PLUGIN_UNSAVED_H

#include <stdbool.h>
#include <stdint.h>

enum { UNSAVED_CLIENTS = 4096 };

struct mosquitto;

enum session_store { SAVED_NOWHERE /* the sessions or their filters */, SAVED_IN_DATABASE, SAVED_BY_PLUGIN };

struct unsaved {
    enum session_store store;
    /* Hashes of clients with Clean Start that no persistence plugin was told to save. New ones replace old ones. */
    uint32_t clients[UNSAVED_CLIENTS];
};

/* CONNECT, and the PERSIST_CLIENT_ADD that follows it if the session has an expiry. */
void unsaved_connected(struct unsaved *unsaved, const struct mosquitto *client);
void unsaved_client_added(struct unsaved *unsaved, const struct mosquitto *client);

/* The note for a client whose watchdogs would not survive a restart. NULL: they would. */
const char *unsaved_note(const struct unsaved *unsaved, const struct mosquitto *client);

#endif
