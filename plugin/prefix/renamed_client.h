/* SPDX-License-Identifier: BSD-3-Clause
 *
 * renamed_client: a client whose queue the plugin follows. renaming.c adds and removes them.
 */
#ifndef PLUGIN_RENAMED_CLIENT_H
#define PLUGIN_RENAMED_CLIENT_H

#include "plugin/prefix/dropped_copies.h"
#include "plugin/prefix/expected_copies.h"

#include <time.h>

/* See provisional.h. Copies are named by their `order` here. */
struct provisional {
    uint32_t awaited;   /* the last queued copy of a retained message from a SUBSCRIBE or a listing; 0: none */
    uint32_t last_sent; /* at the last sweep, … */
    time_t moved_at_s;  /* … and when that or `awaited` last changed */
    bool has_sent;      /* any copy, even one that the model does not have */
    struct renamed_client *prev, *next;
};

struct renamed_client {
    struct queue_model queue;
    struct unfiltered_turn unfiltered_turn;
    struct provisional provisional; /* if queue.is_provisional */
    struct leaving_copy last_left;  /* only while the model has a gap, … */
    uint32_t n_left_before;         /* … and how many copies of its message came directly before it */
    struct map doubts;              /* the notes of doubted_alarms.h, from a listing until CONNECT */
    UT_hash_handle hh;
    uint32_t offline_at;           /* the last event before it disconnected */
    struct earlier_copies earlier; /* while it is offline */
    bool is_offline;
    bool in_table;
    bool is_taken_over; /* a new connection has found the session, and CONNECT is yet to come */
    char id[];
};

static inline struct client_key renamed_client_key(const struct renamed_client *client) {
    return (struct client_key){client->id, client->hh.hashv};
}

#endif
