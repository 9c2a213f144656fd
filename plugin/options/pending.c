/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/pending.h"

#include "plugin/broker/invariant.h"

#include <stdlib.h>

#include <utlist.h>

/* ---- memory ---- */

static void charge(struct schedule *schedule, size_t more, size_t less) {
    schedule->pending_bytes += more - less;
    schedule->budget->waiting_bytes += more - less;
}

static bool has_room(const struct throttle_budget *budget, size_t bytes) {
    return budget->waiting_bytes + bytes <= budget->max_waiting_bytes / 4 * 3;
}

bool pending_may_use(const struct schedule *schedule, size_t bytes) {
    return has_room(schedule->budget, bytes) && has_room(&schedule->outboxes->host.all, bytes);
}

/* ---- by key ---- */

struct pending *pending_newest(const struct schedule *schedule, uint64_t key) {
    if (schedule->pending_bytes == 0) {
        return NULL;
    }
    const struct pair pair = pending_pair(schedule, key);
    return map_get(&schedule->outboxes->by_key, pair.a, pair.b);
}

/* Set a pair that the map has or has room for. NULL removes it. */
static void set(struct map *map, struct pair pair, struct pending *value) {
    if (value == NULL) {
        map_remove(map, pair.a, pair.b);
    } else if (!map_put(map, pair.a, pair.b, value)) {
        INVARIANT(false);
    }
}

static void unlink_key(struct pending *pending) {
    if (pending->older != NULL) {
        pending->older->newer = pending->newer;
    }
    if (pending->newer != NULL) {
        pending->newer->older = pending->older;
    } else {
        set(&pending->schedule->outboxes->by_key, pending_pair(pending->schedule, pending->key), pending->older);
    }
}

bool pending_covers(const struct pending *newer, const struct pending *older) {
    return (older->fields & ~newer->fields) == 0 && (newer->is_mirrored || !older->is_mirrored);
}

static bool blocks(const struct pending *older, const struct pending *newer) {
    const struct schedule *schedule = older->schedule;
    if (older->outbox == NULL || older->message == NULL) {
        return false;
    }
    return schedule->has_alarms || (older->is_mirrored && !newer->is_mirrored) ||
           (schedule->has_partial && !pending_covers(newer, older));
}

bool pending_is_blocked(const struct pending *pending) {
    if (pending->schedule->group != NULL) {
        return false; /* one member must not stop the others */
    }
    const struct pending *older = pending->older;
    for (size_t i = 0; older != NULL && i < MAX_OF_KEY; i++, older = older->older) {
        if (blocks(older, pending)) {
            return true;
        }
    }
    return false;
}

void pending_report(struct schedule *schedule, uint64_t key, const struct pending *alarm) {
    const struct alarm_observer *observer = &schedule->outboxes->observer;
    if (schedule->has_alarms && observer->on_change != NULL) {
        observer->on_change(observer->user, schedule, key, alarm);
    }
}

/* ---- handed copies ---- */

/* What deferred_send.c has published for it is out of date. */
static void withdraw(struct pending *pending) {
    if (pending->publication != NULL) {
        *pending->publication = NULL;
        pending->publication = NULL;
    }
}

void pending_set_probe(struct pending *pending, bool needs_probe) {
    if (needs_probe && pending->prev_probe == NULL) {
        DL_APPEND2(pending->outbox->to_probe, pending, prev_probe, next_probe);
    } else if (!needs_probe && pending->prev_probe != NULL) {
        DL_DELETE2(pending->outbox->to_probe, pending, prev_probe, next_probe);
        pending->prev_probe = NULL;
    }
}

void pending_hand_over(struct pending *pending, struct outbox *outbox, uintptr_t identity) {
    INVARIANT(pending->outbox == NULL);
    withdraw(pending);
    DL_DELETE(pending->schedule->unsent, pending);
    DL_APPEND(pending->schedule->handed, pending);
    DL_APPEND2(outbox->handed, pending, prev_handed, next_handed);
    const struct pair pair = {outbox, (const void *)identity};
    pending->outbox = outbox;
    pending->identity = identity;
    pending->earlier_equal = map_get(&outbox->outboxes->by_identity, pair.a, pair.b);
    pending->later_equal = NULL;
    if (pending->earlier_equal != NULL) {
        pending->earlier_equal->later_equal = pending;
    }
    set(&outbox->outboxes->by_identity, pair, pending);
    pending->n_left = outbox->n_left;
    outbox->n_in_window += pending->is_in_window;
    outbox->outboxes->last = pending;
}

static void unlink_identity(struct pending *pending) {
    if (pending->earlier_equal != NULL) {
        pending->earlier_equal->later_equal = pending->later_equal;
    }
    if (pending->later_equal != NULL) {
        pending->later_equal->earlier_equal = pending->earlier_equal;
    } else {
        const struct pair pair = {pending->outbox, (const void *)pending->identity};
        set(&pending->outbox->outboxes->by_identity, pair, pending->earlier_equal);
    }
}

void pending_take_back(struct pending *pending) {
    struct outbox *outbox = pending->outbox;
    withdraw(pending);
    pending_set_probe(pending, false);
    unlink_identity(pending);
    DL_DELETE2(outbox->handed, pending, prev_handed, next_handed);
    DL_DELETE(pending->schedule->handed, pending);
    DL_PREPEND(pending->schedule->unsent, pending);
    outbox->n_in_window -= pending->is_in_window;
    if (outbox->outboxes->last == pending) {
        outbox->outboxes->last = NULL;
    }
    pending->outbox = NULL;
}

/* ---- the whole ---- */

bool pending_reserve(struct outboxes *outboxes) {
    if (outboxes->spare == NULL) {
        outboxes->spare = malloc(sizeof *outboxes->spare);
    }
    return outboxes->spare != NULL && map_reserve(&outboxes->by_key);
}

struct pending *pending_new(struct schedule *schedule, const struct throttle_ticket *ticket) {
    struct outboxes *outboxes = schedule->outboxes;
    if (!pending_reserve(outboxes)) {
        return NULL;
    }
    struct pending *pending = outboxes->spare;
    outboxes->spare = NULL;
    *pending = (struct pending){
        .schedule = schedule,
        .older = pending_newest(schedule, ticket->key),
        .key = ticket->key,
        .fields = ticket->fields,
        .is_event = ticket->is_event,
        .is_mirrored = ticket->is_mirrored,
        .is_keyless = throttle_is_keyless(ticket),
    };
    if (pending->older != NULL) {
        pending->older->newer = pending;
    }
    set(&outboxes->by_key, pending_pair(schedule, ticket->key), pending);
    DL_APPEND(schedule->unsent, pending);
    charge(schedule, sizeof *pending, 0);
    outboxes->host.all.waiting_bytes += sizeof *pending;
    return pending;
}

static size_t bytes_of(const struct pending *pending, const struct deferred_message *message) {
    return message == NULL ? 0 : message->bytes + pending->schedule->name_bytes;
}

void pending_set_message(struct pending *pending, struct deferred_message *message) {
    if (message == NULL) {
        withdraw(pending);
        pending_set_probe(pending, false);
    }
    charge(pending->schedule, bytes_of(pending, message), bytes_of(pending, pending->message));
    deferred_message_unref(pending->message);
    pending->message = message;
    pending_report(pending->schedule, pending->key, pending);
}

void pending_free(struct pending *pending) {
    struct schedule *schedule = pending->schedule;
    if (pending->outbox != NULL) {
        pending_take_back(pending);
    }
    pending_set_message(pending, NULL);
    DL_DELETE(schedule->unsent, pending);
    unlink_key(pending);
    charge(schedule, 0, sizeof *pending);
    schedule->outboxes->host.all.waiting_bytes -= sizeof *pending;
    free(pending);
}
