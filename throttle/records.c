/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/records.h"

#include <stdlib.h>
#include <string.h>

enum { FIRST_SLOTS = 8 };

/* ---- limits ---------------------------------------------------------------------------------------------------- */

static bool has_room(const struct throttle_budget *budget, size_t n_topics, size_t bytes) {
    return budget->n_topics + n_topics <= budget->max_topics &&
           budget->waiting_bytes + bytes <= budget->max_waiting_bytes;
}

/* Whether the limits allow more topics, or more memory for messages that wait. */
static bool may_use(const struct records *records, size_t n_topics, size_t bytes) {
    return has_room(records->budget, n_topics, bytes) &&
           has_room(&records->host->all, n_topics, bytes);
}

static void use_topics(struct records *records, size_t more, size_t less) {
    records->budget->n_topics += more - less;
    records->host->all.n_topics += more - less;
}

static void use_bytes(struct records *records, size_t more, size_t less) {
    records->budget->waiting_bytes += more - less;
    records->host->all.waiting_bytes += more - less;
}

static void count_waiting(struct records *records, uint64_t more, uint64_t less) {
    records->counts.waiting += more - less;
    records->budget->counts.waiting += more - less;
    records->host->all.counts.waiting += more - less;
}

/* ---- the table ------------------------------------------------------------------------------------------------- */

static struct record **slot_of(const struct records *records, uint64_t key) {
    return &records->slots[key & (records->n_slots - 1)];
}

struct record *records_find(const struct records *records, uint64_t key) {
    struct record *record = records->n_slots == 0 ? NULL : *slot_of(records, key);
    while (record != NULL && record->key != key) {
        record = record->next_in_slot;
    }
    return record;
}

static void link_record(struct records *records, struct record *record) {
    struct record **slot = slot_of(records, record->key);
    record->next_in_slot = *slot;
    *slot = record;
}

/* Keep at least one slot for each record. If there is no memory, the table stays as it is, and is only slower. */
static bool grow(struct records *records) {
    size_t n_before = records->n_slots;
    struct record **before = records->slots;
    size_t n_slots = n_before == 0 ? FIRST_SLOTS : 2 * n_before;
    struct record **slots = calloc(n_slots, sizeof(struct record *));
    if (slots == NULL) {
        return n_before > 0;
    }
    records->slots = slots;
    records->n_slots = n_slots;
    for (size_t i = 0; i < n_before; i++) {
        for (struct record *record = before[i], *next; record != NULL; record = next) {
            next = record->next_in_slot;
            link_record(records, record);
        }
    }
    free(before);
    return true;
}

/* ---- lists ----------------------------------------------------------------------------------------------------- */

static void append(struct record_list *list, struct record *record) {
    record->older = list->newest;
    record->newer = NULL;
    *(list->newest == NULL ? &list->oldest : &list->newest->newer) = record;
    list->newest = record;
}

static void unlist(struct record_list *list, struct record *record) {
    *(record->older == NULL ? &list->oldest : &record->older->newer) = record->newer;
    *(record->newer == NULL ? &list->newest : &record->newer->older) = record->older;
}

/* ---- the heap -------------------------------------------------------------------------------------------------- */

static bool is_before(const struct record *a, const struct record *b) {
    return a->waiting->due_ms != b->waiting->due_ms ? a->waiting->due_ms < b->waiting->due_ms
                                                    : a->waiting->order < b->waiting->order;
}

static void put(struct records *records, uint32_t at, struct record *record) {
    records->heap[at] = record;
    record->place = PLACE_TIMED + at;
}

/* Put a record at `at` or above it. */
static void rise(struct records *records, uint32_t at, struct record *record) {
    while (at > 0 && is_before(record, records->heap[(at - 1) / 2])) {
        put(records, at, records->heap[(at - 1) / 2]);
        at = (at - 1) / 2;
    }
    put(records, at, record);
}

/* Put a record at `at` or below it. */
static void sink(struct records *records, uint32_t at, struct record *record) {
    for (uint32_t child; (child = 2 * at + 1) < records->n_timed; at = child) {
        if (child + 1 < records->n_timed &&
            is_before(records->heap[child + 1], records->heap[child])) {
            child++;
        }
        if (!is_before(records->heap[child], record)) {
            break;
        }
        put(records, at, records->heap[child]);
    }
    put(records, at, record);
}

static void untime(struct records *records, uint32_t at) {
    struct record *last = records->heap[--records->n_timed];
    if (at < records->n_timed) {
        rise(records, at, last);
        sink(records, last->place - PLACE_TIMED, last);
    }
}

/* Make room for one more message that waits, wherever it is. False: out of memory. */
static bool reserve(struct records *records) {
    if (records->counts.waiting < records->heap_size) {
        return true;
    }
    uint32_t size = records->heap_size == 0 ? FIRST_SLOTS : 2 * records->heap_size;
    struct record **heap = realloc(records->heap, size * sizeof(struct record *));
    if (heap == NULL) {
        return false;
    }
    records->heap = heap;
    records->heap_size = size;
    return true;
}

/* ---- records --------------------------------------------------------------------------------------------------- */

static void take_out(struct records *records, struct record *record) {
    if (record->place >= PLACE_TIMED) {
        untime(records, record->place - PLACE_TIMED);
    } else {
        unlist(&records->lists[record->place], record);
    }
}

void records_move(struct records *records, struct record *record, enum place place) {
    take_out(records, record);
    if (place == PLACE_TIMED) {
        rise(records, records->n_timed++, record);
    } else {
        record->place = place;
        append(&records->lists[place], record);
    }
}

struct record *records_add(struct records *records, uint64_t key) {
    if (!may_use(records, 1, 0) || (records->n >= records->n_slots && !grow(records))) {
        return NULL;
    }
    struct record *record = calloc(1, sizeof *record + records->n_words * sizeof *record->words);
    if (record != NULL) {
        record->key = key;
        link_record(records, record);
        append(&records->lists[PLACE_IDLE], record);
        records->n++;
        use_topics(records, 1, 0);
    }
    return record;
}

void records_remove(struct records *records, struct record *record) {
    records_drop(records, record);
    struct record **link = slot_of(records, record->key);
    while (*link != record) {
        link = &(*link)->next_in_slot;
    }
    *link = record->next_in_slot;
    take_out(records, record);
    records->n--;
    use_topics(records, 0, 1);
    free(record);
}

void records_deinit(struct records *records) {
    for (size_t i = 0; i < records->n_slots; i++) {
        while (records->slots[i] != NULL) {
            records_remove(records, records->slots[i]);
        }
    }
    free(records->slots);
    free(records->heap);
}

/* ---- messages that wait ---------------------------------------------------------------------------------------- */

/* Keep a copy of a message in `waiting`, instead of the one that is there. False: a limit is reached. */
static bool keep_copy(struct records *records, const struct throttle_message *message,
                      struct waiting *waiting) {
    size_t more = message->copy_bytes > waiting->bytes ? message->copy_bytes - waiting->bytes : 0;
    void *copy = may_use(records, 0, more) ? records->host->copy(message->own) : NULL;
    if (copy == NULL) {
        return false;
    }
    if (waiting->copy != NULL) {
        records->host->free(waiting->copy);
    }
    use_bytes(records, message->copy_bytes, waiting->bytes);
    waiting->copy = copy;
    waiting->bytes = message->copy_bytes;
    waiting->needs_client = message->needs_client;
    return true;
}

bool records_hold(struct records *records, struct record *record,
                  const struct throttle_message *message, struct marks marks, const uint64_t *words,
                  uint64_t due_ms) {
    size_t words_bytes = records->n_words * sizeof *words;
    struct waiting *waiting = record->waiting;
    bool is_new = waiting == NULL;
    if (is_new) {
        waiting = reserve(records) ? calloc(1, sizeof *waiting + words_bytes) : NULL;
    }
    if (waiting == NULL || !keep_copy(records, message, waiting)) {
        free(is_new ? waiting : NULL);
        return false;
    }
    count_waiting(records, is_new ? 1 : 0, 0);
    record->waiting = waiting;
    waiting->marks = marks;
    memcpy(waiting->words, words, words_bytes);
    waiting->due_ms = due_ms;
    waiting->order = ++records->n_held;
    records_move(records, record, PLACE_TIMED);
    return true;
}

void *records_take(struct records *records, struct record *record) {
    void *copy = record->waiting->copy;
    use_bytes(records, 0, record->waiting->bytes);
    count_waiting(records, 0, 1);
    records_move(records, record, PLACE_IDLE);
    free(record->waiting);
    record->waiting = NULL;
    return copy;
}

void records_drop(struct records *records, struct record *record) {
    if (record->waiting != NULL) {
        records->host->free(records_take(records, record));
    }
}
