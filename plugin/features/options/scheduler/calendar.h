/* SPDX-License-Identifier: BSD-3-Clause
 *
 * calendar: sorts feeds (outbox.h) by the time at which their next deferred message is due.
 *
 * Asking each subscription at each TICK would be slow with thousands of them. So this is a timing wheel: a TICK looks
 * only at the slots of 10 ms that have passed since the last one. A feed can come up too early, because its message
 * was postponed or removed. The caller then files it again.
 */
#ifndef PLUGIN_CALENDAR_H
#define PLUGIN_CALENDAR_H

#include <stddef.h>
#include <stdint.h>

enum {
    CALENDAR_SLOT_MS = 10,
    N_CALENDAR_SLOTS = 2048, /* a feed that is due beyond the last slot is filed again from there */
};

/* The part of a feed that the calendar uses. Zeroed: the feed is not in the calendar. */
struct calendar_entry {
    struct calendar_entry **list;       /* a slot, or calendar.due */
    struct calendar_entry *prev, *next; /* utlist, in that list */
    uint64_t filed_ms;                  /* no message is due earlier */
};

struct calendar {
    struct calendar_entry *due; /* feeds that may have a due message; they take turns */
    struct calendar_entry *slots[N_CALENDAR_SLOTS];
    uint64_t slot;  /* the last slot that has passed, as time / CALENDAR_SLOT_MS */
    size_t n_filed; /* feeds in all these lists */
};

/* File a feed for `due_ms`. This does nothing if that is UINT64_MAX, or the feed is filed for an earlier
 * time. */
void calendar_file(struct calendar *calendar, struct calendar_entry *entry, uint64_t due_ms);

/* Put a feed at the end of `due`. */
void calendar_set_due(struct calendar *calendar, struct calendar_entry *entry);

void calendar_remove(struct calendar *calendar, struct calendar_entry *entry);

/* Move the feeds whose time has come to `due`. */
void calendar_advance(struct calendar *calendar, uint64_t now_ms);

/* The milliseconds until the next slot with a feed, or `max_ms` if that is less. It does not look at `due`. */
int calendar_next_ms(const struct calendar *calendar, int max_ms);

#endif
