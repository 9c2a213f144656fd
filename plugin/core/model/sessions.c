/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The part of subscriptions.h that finds, adds and frees sessions.
 */
#include "plugin/core/model/subscriptions.h"

#include "common/util/text_hash.h"
#include "plugin/core/upcalls.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

uint32_t user_of(const char *username) {
    if (username == NULL) {
        return USER_ANONYMOUS;
    }
    uint32_t hash = text_hash_name(username);
    return hash > USER_ANONYMOUS ? hash : ~hash;
}

struct session *session_find(const struct subscriptions *subscriptions, const char *id, uint32_t hash) {
    struct session *session = NULL;
    if (client_set_may_have(subscriptions->clients, hash)) {
        HASH_FIND_BYHASHVALUE(hh, subscriptions->sessions, id, strlen(id), hash, session);
    }
    return session;
}

struct session *session_find_by_id(const struct subscriptions *subscriptions, const char *id) {
    struct session *session = NULL;
    HASH_FIND(by_id, subscriptions->by_id, id, strlen(id), session);
    return session;
}

/* Add a session to both tables. false: out of memory, it is in neither. */
static bool add_to_tables(struct subscriptions *subscriptions, struct session *session, size_t id_bytes) {
    session->in_table = true;
    HASH_ADD_KEYPTR_BYHASHVALUE(hh, subscriptions->sessions, session->id, id_bytes, session->hash, session);
    if (!session->in_table) {
        return false;
    }
    HASH_ADD_KEYPTR(by_id, subscriptions->by_id, session->id, id_bytes, session);
    if (!session->in_table) {
        HASH_DEL(subscriptions->sessions, session);
    }
    return session->in_table;
}

struct session *session_get(struct subscriptions *subscriptions, const char *id, uint32_t hash) {
    struct session *session = session_find(subscriptions, id, hash);
    if (session != NULL) {
        return session;
    }
    size_t bytes = strlen(id);
    session = calloc(1, sizeof *session + bytes + 1);
    if (session == NULL) {
        return NULL;
    }
    memcpy(session->id, id, bytes);
    session->hash = hash;
    session->owner = subscriptions;
    session->number = ++subscriptions->n_sessions_made;
    if (!add_to_tables(subscriptions, session, bytes)) {
        free(session);
        return NULL;
    }
    client_set_add(subscriptions->clients, hash);
    return session;
}

void session_set_unsure(struct subscriptions *subscriptions, struct session *session) {
    if (!session->unsure) {
        session->unsure = true;
        subscriptions->needs_tick = true;
        LL_PREPEND2(subscriptions->unsure, session, next_unsure);
    }
}

void session_free(struct subscriptions *subscriptions, struct session *session) {
    client_set_remove(subscriptions->clients, session->hash);
    filter_costs_forget(&subscriptions->costs, session);
    HASH_DEL(subscriptions->sessions, session);
    HASH_DELETE(by_id, subscriptions->by_id, session);
    topic_tree_free(session->by_topic);
    if (session->outbox != NULL) {
        upcall_end_outbox(session->outbox);
    }
    free(session);
}
