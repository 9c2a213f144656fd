/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/calendar.h"

#include <utlist.h>

void calendar_remove(struct calendar *calendar, struct calendar_entry *entry) {
    if (entry->list != NULL) {
        DL_DELETE(*entry->list, entry);
        calendar->n_filed--;
        entry->list = NULL;
    }
}

static void move(struct calendar *calendar, struct calendar_entry *entry, struct calendar_entry **list,
                 uint64_t due_ms) {
    calendar_remove(calendar, entry);
    DL_APPEND(*list, entry);
    calendar->n_filed++;
    entry->list = list;
    entry->filed_ms = due_ms;
}

void calendar_set_due(struct calendar *calendar, struct calendar_entry *entry) {
    move(calendar, entry, &calendar->due, 0);
}

void calendar_file(struct calendar *calendar, struct calendar_entry *entry, uint64_t due_ms) {
    if (due_ms == UINT64_MAX || (entry->list != NULL && entry->filed_ms <= due_ms)) {
        return;
    }
    uint64_t slot = due_ms / CALENDAR_SLOT_MS + 1;
    if (slot <= calendar->slot) {
        calendar_set_due(calendar, entry);
        return;
    }
    slot = slot > calendar->slot + N_CALENDAR_SLOTS ? calendar->slot + N_CALENDAR_SLOTS : slot;
    move(calendar, entry, &calendar->slots[slot % N_CALENDAR_SLOTS], due_ms);
}

void calendar_advance(struct calendar *calendar, uint64_t now_ms) {
    uint64_t last = now_ms / CALENDAR_SLOT_MS;
    if (last > calendar->slot + N_CALENDAR_SLOTS) {
        calendar->slot = last - N_CALENDAR_SLOTS;
    }
    while (calendar->slot < last) {
        struct calendar_entry **slot = &calendar->slots[++calendar->slot % N_CALENDAR_SLOTS];
        while (*slot != NULL) {
            calendar_set_due(calendar, *slot);
        }
    }
}

int calendar_next_ms(const struct calendar *calendar, int max_ms) {
    int slots = 1;
    while (slots < max_ms / CALENDAR_SLOT_MS &&
           calendar->slots[(calendar->slot + (uint64_t)slots) % N_CALENDAR_SLOTS] == NULL) {
        slots++;
    }
    return slots * CALENDAR_SLOT_MS;
}
