/* SPDX-License-Identifier: BSD-3-Clause
 *
 * map: a hash table with pairs of pointers as keys and pointers as values. It uses open addressing, and usually reads
 * one cache line to find a pair.
 */
#ifndef UTIL_MAP_H
#define UTIL_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map_slot {
    const void *a; /* NULL: free */
    const void *b;
    void *value;
};

struct map_table {
    struct map_slot *slots; /* NULL while capacity is 0 */
    size_t capacity;        /* 0 or a power of two */
};

/* When a map grows, its pairs move to the new table a few at a time. Moving hundreds of thousands at once would stop
 * the broker for 15 ms. */
struct map {
    struct map_table table; /* new pairs go here */
    struct map_table old;   /* pairs that have yet to move */
    size_t old_next;        /* the old slot to empty next */
    size_t old_left;        /* old slots that are not emptied yet */
    size_t count;           /* of pairs, in both */
};

/* The slot where the search for (a, b) starts. Addresses differ in their middle bits: multiply, take the high ones. */
static inline size_t map_start(const struct map_table *table, const void *a, const void *b) {
    uint64_t hash = (uint64_t)(uintptr_t)a * UINT64_C(0x9E3779B97F4A7C15);
    hash = (hash ^ (hash >> 29) ^ (uint64_t)(uintptr_t)b) * UINT64_C(0xBF58476D1CE4E5B9);
    return (size_t)(hash >> 32) & (table->capacity - 1);
}

/* The slot of (a, b), or NULL. */
static inline struct map_slot *map_find(const struct map_table *table, const void *a, const void *b) {
    if (table->capacity == 0) {
        return NULL;
    }
    for (size_t i = map_start(table, a, b);; i = (i + 1) & (table->capacity - 1)) {
        struct map_slot *slot = &table->slots[i];
        if (slot->a == a && slot->b == b) {
            return slot;
        }
        if (slot->a == NULL) {
            return NULL;
        }
    }
}

/* The value of (a, b), or NULL. `a` is not NULL. */
static inline void *map_get(const struct map *map, const void *a, const void *b) {
    const struct map_slot *slot = map_find(&map->table, a, b);
    slot = slot == NULL ? map_find(&map->old, a, b) : slot;
    return slot == NULL ? NULL : slot->value;
}

/* Add (a, b), or change its value. `a` and `value` must not be NULL. false: out of memory, nothing has changed. This
 * cannot fail if (a, b) is in the map, or after map_reserve. */
bool map_put(struct map *map, const void *a, const void *b, void *value) __attribute__((warn_unused_result));

/* Whether one more pair needs no memory. */
static inline bool map_has_room(const struct map *map) {
    return (map->count + 1) * 3 <= map->table.capacity * 2;
}

/* Make room for one more pair, so that the next map_put of a new pair cannot fail. false: out of memory. */
bool map_reserve(struct map *map) __attribute__((warn_unused_result));

/* Remove (a, b) if it is there. The table shrinks when it is mostly empty. */
void map_remove(struct map *map, const void *a, const void *b);

/* Free the tables, but not what the values point to. The map is then empty and can be used again. */
void map_deinit(struct map *map);

#endif
