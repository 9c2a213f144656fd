/* SPDX-License-Identifier: BSD-3-Clause
 *
 * map: linear probing with a load of at most two thirds. Removing a pair moves later ones back instead of leaving a
 * mark, so a table stays fast however often clients come and go.
 */
#include "common/util/map.h"

#include <stdlib.h>

enum {
    MIN_CAPACITY = 16,
    EMPTIED_AT_ONCE =
        32, /* old slots for each pair that is added or removed: the move ends before the next table is needed */
};

/* ---- tables ---- */

static void insert(struct map_table *table, const struct map_slot *pair) {
    size_t i = map_start(table, pair->a, pair->b);
    while (table->slots[i].a != NULL) {
        i = (i + 1) & (table->capacity - 1);
    }
    table->slots[i] = *pair;
}

static void clear(struct map_table *table, const struct map_slot *slot) {
    size_t mask = table->capacity - 1;
    size_t hole = (size_t)(slot - table->slots);
    for (size_t i = (hole + 1) & mask; table->slots[i].a != NULL; i = (i + 1) & mask) {
        size_t home = map_start(table, table->slots[i].a, table->slots[i].b);
        /* an entry may move back into the hole unless its search starts after the hole */
        if (((i - home) & mask) >= ((i - hole) & mask)) {
            table->slots[hole] = table->slots[i];
            hole = i;
        }
    }
    table->slots[hole] = (struct map_slot){0};
}

/* ---- growing and shrinking ---- */

/* Empty `n` old slots, and continue until a free one. A new hole in the middle of a run would hide the pairs after
 * it. */
static void empty_old(struct map *map, size_t n) {
    if (map->old_left == 0) {
        return;
    }
    for (size_t i = 0; map->old_left > 0 && (i < n || map->old.slots[map->old_next].a != NULL); i++) {
        struct map_slot *slot = &map->old.slots[map->old_next];
        if (slot->a != NULL) {
            insert(&map->table, slot);
            *slot = (struct map_slot){0};
        }
        map->old_next = (map->old_next + 1) & (map->old.capacity - 1);
        map->old_left--;
    }
    if (map->old_left == 0) {
        free(map->old.slots);
        map->old = (struct map_table){0};
    }
}

static bool resize(struct map *map, size_t capacity) {
    struct map_slot *slots = calloc(capacity, sizeof *slots);
    if (slots == NULL) {
        return false;
    }
    empty_old(map, map->old_left);
    map->old = map->table;
    map->table = (struct map_table){slots, capacity};
    map->old_left = map->old.capacity;
    map->old_next = 0;
    while (map->old_left > 0 && map->old.slots[map->old_next].a != NULL) {
        map->old_next++; /* begin at a free slot, because empty_old ends at one */
    }
    return true;
}

bool map_reserve(struct map *map) {
    if (map_has_room(map)) {
        return true;
    }
    return resize(map, map->table.capacity == 0 ? MIN_CAPACITY : map->table.capacity * 2);
}

/* ---- pairs ---- */

bool map_put(struct map *map, const void *a, const void *b, void *value) {
    struct map_slot *slot = map_find(&map->table, a, b);
    slot = slot == NULL ? map_find(&map->old, a, b) : slot;
    if (slot != NULL) {
        slot->value = value;
        return true;
    }
    if (!map_reserve(map)) {
        return false;
    }
    insert(&map->table, &(struct map_slot){a, b, value});
    map->count++;
    empty_old(map, EMPTIED_AT_ONCE);
    return true;
}

void map_remove(struct map *map, const void *a, const void *b) {
    struct map_table *table = &map->table;
    const struct map_slot *slot = map_find(table, a, b);
    if (slot == NULL) {
        table = &map->old;
        slot = map_find(table, a, b);
    }
    if (slot == NULL) {
        return;
    }
    clear(table, slot);
    map->count--;
    empty_old(map, EMPTIED_AT_ONCE);
    size_t smaller = map->table.capacity / 4 > MIN_CAPACITY ? map->table.capacity / 4 : MIN_CAPACITY;
    if (map->count * 16 < map->table.capacity && smaller < map->table.capacity) {
        (void)resize(map, smaller); /* a failure leaves it large */
    }
}

void map_deinit(struct map *map) {
    free(map->table.slots);
    free(map->old.slots);
    *map = (struct map){0};
}
