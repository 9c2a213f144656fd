/* SPDX-License-Identifier: BSD-3-Clause
 *
 * calendar: sorts schedules by the time at which their next message is due (a timing wheel). A TICK looks only at the
 * slots that have passed since the last one, however many schedules there are.
 */
#ifndef PLUGIN_CALENDAR_H
#define PLUGIN_CALENDAR_H

#include <stddef.h>
#include <stdint.h>

enum {
    CALENDAR_SLOT_MS = 10,
    N_CALENDAR_SLOTS = 2048, /* a schedule that is due beyond the last slot is filed again from there */
};

/* The part of a schedule that the calendar uses. Zeroed: the schedule is not in the calendar. */
struct calendar_entry {
    struct calendar_entry **list;       /* a slot, or calendar.due */
    struct calendar_entry *prev, *next; /* utlist, in that list */
    uint64_t filed_ms;                  /* no message is due earlier */
};

struct calendar {
    struct calendar_entry *due; /* schedules that may have a due message; they take turns */
    struct calendar_entry *slots[N_CALENDAR_SLOTS];
    uint64_t slot;  /* the last slot that has passed, as time / CALENDAR_SLOT_MS */
    size_t n_filed; /* schedules in all these lists */
};

/* File a schedule for `due_ms`; UINT64_MAX: never. One that is filed for an earlier time stays there. */
void calendar_file(struct calendar *calendar, struct calendar_entry *entry, uint64_t due_ms);

/* Put a schedule at the end of `due`. */
void calendar_set_due(struct calendar *calendar, struct calendar_entry *entry);

void calendar_remove(struct calendar *calendar, struct calendar_entry *entry);

/* Move the schedules whose time has come to `due`. */
void calendar_advance(struct calendar *calendar, uint64_t now_ms);

/* The time until the next slot with a schedule, or `max_ms` if that is less. */
int calendar_next_ms(const struct calendar *calendar, int max_ms);

#endif
