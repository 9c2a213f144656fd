/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The records of a throttle: one for each key, in a hash table, each with at most one message that waits. This module alone
 * knows the limits: it counts what is used for the client and for all clients. Each record is in one of three places:
 *
 *     timed    its message is due at a time; the first is found at once (a heap)
 *     parked   its message waits until the client is back
 *     idle     no message waits; the one used longest ago comes first */
#ifndef THROTTLE_RECORDS_H
#define THROTTLE_RECORDS_H

#include "throttle/throttle.h"

/* Values of fields, one bit for each. */
struct marks {
    uint32_t present;
    uint32_t numbers; /* the word is a double, not a hash */
};

/* A message that waits. */
struct waiting {
    void *copy;
    size_t bytes;
    uint64_t due_ms;
    uint64_t order; /* of those that are due at the same time, the smallest comes first */
    bool needs_client;
    struct marks marks;
    uint64_t words[]; /* of the message, as in struct record */
};

/* There may be a million of these. 72 bytes, and 8 for each value. */
struct record {
    uint64_t key;
    struct record *next_in_slot;
    struct record *older; /* idle or parked */
    struct record *newer;
    struct waiting *waiting; /* NULL: none */
    uint64_t until_ms;       /* every: the interval ends */
    uint64_t delivered_ms;   /* the last one */
    uint32_t number;         /* of the connection in which that was; 0: forgotten */
    uint32_t place;          /* enum place, or PLACE_TIMED + the index in the heap */
    struct marks marks;      /* of what was delivered last */
    uint64_t words[];
};

enum place { PLACE_IDLE, PLACE_PARKED, PLACE_TIMED };

struct record_list {
    struct record *oldest;
    struct record *newest;
};

struct records {
    struct throttle_host *host;
    struct throttle_budget *budget; /* of the client */
    struct throttle_counts counts;  /* of this subscription */
    size_t n_words;                 /* in each record */
    size_t n;
    size_t n_slots; /* a power of two, or 0 */
    struct record **slots;
    struct record **heap; /* with room for all messages that wait, also parked ones */
    uint32_t n_timed;
    uint32_t heap_size;
    uint64_t n_held;                       /* messages that have waited so far */
    struct record_list lists[PLACE_TIMED]; /* idle and parked */
};

/* Forget all records, and free what waits. */
void records_deinit(struct records *records);

/* NULL: there is none. */
struct record *records_find(const struct records *records, uint64_t key);

/* Add an idle record, all zeros. NULL: a limit is reached. */
SF_MUST_CHECK struct record *records_add(struct records *records, uint64_t key);

/* Forget a record, and free its message. */
void records_remove(struct records *records, struct record *record);

/* Let a message with these values wait until `due_ms`, instead of an older one. False: a limit is reached, and nothing has
 * changed. */
SF_MUST_CHECK bool records_hold(struct records *records, struct record *record,
                                const struct throttle_message *message, struct marks marks,
                                const uint64_t *words, uint64_t due_ms);

/* Take out the message that waits. The record is idle then. */
SF_MUST_CHECK void *records_take(struct records *records, struct record *record);

/* Free the message that waits, if there is one. */
void records_drop(struct records *records, struct record *record);

/* Move a record. PLACE_TIMED goes by waiting->due_ms; PLACE_IDLE: it was used just now. */
void records_move(struct records *records, struct record *record, enum place place);

/* The record that is due first. NULL: none is timed. */
static inline struct record *records_first(const struct records *records) {
    return records->n_timed == 0 ? NULL : records->heap[0];
}

#endif
