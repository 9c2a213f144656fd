/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/backlog.h"

#include <stddef.h>

static void grow(struct queue_size *size, uint32_t bytes) {
    size->messages++;
    size->bytes += bytes;
}

static void shrink(struct queue_size *size, uint32_t bytes) {
    size->messages -= size->messages > 0;
    size->bytes -= bytes < size->bytes ? bytes : size->bytes;
}

/* Whether the queue may have an earlier copy of the same message. MESSAGE_OUT could not tell the two apart. */
static bool may_be_second_copy(const struct backlog *backlog, const struct backlog_entry *entry) {
    if (entry->is_old) {
        return backlog_bound(backlog).messages > 0;
    }
    return entry->landmark.topic == backlog->newest.topic && entry->event == backlog->newest_at;
}

void backlog_add(struct backlog *backlog, const struct backlog_entry *entry) {
    if (may_be_second_copy(backlog, entry)) {
        grow(&backlog->after_newest, entry->bytes);
    } else {
        backlog->newest = entry->landmark;
        backlog->newest_at = entry->event;
        backlog->after_newest = (struct queue_size){0};
    }
    grow(&backlog->size, entry->bytes);
    backlog->last_added = entry->landmark.topic;
}

bool backlog_remove(struct backlog *backlog, const char *topic, uint32_t bytes) {
    if (topic == backlog->newest.topic) {
        *backlog = (struct backlog){.state = BACKLOG_KNOWN, .size = backlog->after_newest};
        return true;
    }
    shrink(&backlog->size, bytes);
    if (backlog->state == BACKLOG_ASSUMED) {
        backlog->state = topic == backlog->last_added ? BACKLOG_KNOWN : BACKLOG_UNKNOWN;
        return backlog->state == BACKLOG_KNOWN;
    }
    return true;
}

void backlog_bypass(struct backlog *backlog, const char *topic, uint32_t bytes) {
    if (topic == backlog->last_added) {
        shrink(&backlog->size, bytes);
        backlog->last_added = NULL;
    }
    if (topic == backlog->newest.topic) {
        backlog->newest.topic = NULL;
    }
}
