/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A backlog belongs to one struct mosquitto. A resumed session gets a new one, and the broker then calls READ for its
 * whole queue (F13). So a backlog is over as soon as its identifier leads to another struct, or to none. */
#include "plugin/broker/backlogs.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

/* The numbers of a client's copies are in here. Empty: `last` is 0. */
struct range {
    uint64_t first, last;
};

struct backlog {
    const struct mosquitto *client; /* may have been freed */
    struct range copies;
    struct range before_read; /* `copies` without the last READ */
    uint64_t written;         /* the newest copy that has left the queue */
    uint64_t marked;          /* `written` at marked_at_ms */
    uint64_t acknowledged;    /* `marked` one period earlier */
    int64_t marked_at_ms;
    bool is_online; /* false: not known */
    struct backlog *prev, *next;
    char id[];
};

static uint64_t lower(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

static uint64_t higher(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

static void remove_backlog(struct backlogs *backlogs, struct backlog *backlog) {
    map_remove(&backlogs->by_client, backlog->client, NULL);
    DL_DELETE(backlogs->list, backlog);
    free(backlog);
}

void backlogs_deinit(struct backlogs *backlogs) {
    while (backlogs->list != NULL) {
        remove_backlog(backlogs, backlogs->list);
    }
    map_deinit(&backlogs->by_client);
}

static struct backlog *add_backlog(struct backlogs *backlogs, const struct mosquitto *client, const char *id) {
    const size_t id_bytes = strlen(id) + 1;
    struct backlog *backlog = calloc(1, sizeof *backlog + id_bytes);
    if (backlog == NULL || !map_put(&backlogs->by_client, client, NULL, backlog)) {
        backlogs->has_failed = true;
        free(backlog);
        return NULL;
    }
    backlog->client = client;
    memcpy(backlog->id, id, id_bytes);
    DL_APPEND(backlogs->list, backlog);
    return backlog;
}

/* NULL: the client has no session, or out of memory. */
static struct backlog *get_backlog(struct backlogs *backlogs, const struct mosquitto *client) {
    struct backlog *backlog = map_get(&backlogs->by_client, client, NULL);
    const char *id = mosquitto_client_id(client);
    if (id == NULL) {
        return NULL;
    }
    if (backlog != NULL && strcmp(backlog->id, id) != 0) { /* another client has got its address */
        remove_backlog(backlogs, backlog);
        backlog = NULL;
    }
    return backlog != NULL ? backlog : add_backlog(backlogs, client, id);
}

/* ---- events ---- */

static void add_copy(struct backlog *backlog, uint64_t number) {
    struct range *copies = &backlog->copies;
    copies->first = copies->last == 0 ? number : lower(copies->first, number);
    copies->last = higher(copies->last, number);
    backlog->written = lower(backlog->written, number - 1);
    backlog->marked = lower(backlog->marked, number - 1);
    backlog->acknowledged = lower(backlog->acknowledged, number - 1);
}

void backlogs_read(struct backlogs *backlogs, const struct mosquitto *client, uint64_t number, uint8_t qos) {
    struct backlog *backlog = get_backlog(backlogs, client);
    if (backlog == NULL) {
        return;
    }
    backlog->before_read = backlog->copies;
    if (qos > 0 || !backlog->is_online || backlogs->upgrades_qos) { /* otherwise it is written at once, or never */
        add_copy(backlog, number);
    }
}

void backlogs_written(struct backlogs *backlogs, const struct mosquitto *client, uint64_t number, uint8_t qos,
                      uint8_t copy_qos) {
    struct backlog *backlog = get_backlog(backlogs, client);
    if (backlog == NULL) {
        return;
    }
    backlog->is_online = true;
    backlogs->upgrades_qos |= copy_qos > qos;
    if (copy_qos > 0) {
        add_copy(backlog, number);
        backlog->written = number;
    } else if (number == backlog->copies.last) { /* it may have overtaken the queue, and is never sent again */
        backlog->copies = backlog->before_read;
    }
}

void backlogs_offline(struct backlogs *backlogs, const struct mosquitto *client) {
    struct backlog *backlog = map_get(&backlogs->by_client, client, NULL);
    if (backlog != NULL) {
        backlog->is_online = false;
    }
}

/* ---- what is gone ---- */

/* Plugins see no acknowledgement. But the broker closes a dead connection after one and a half keepalives. */
static void presume_acknowledgements(struct backlog *backlog, int64_t now_ms) {
    const int64_t period_ms = 2000 * (int64_t)mosquitto_client_keepalive(backlog->client);
    const bool is_behind = backlog->copies.last > backlog->written; /* it may have stopped acknowledging */
    if (backlog->is_online && !is_behind && period_ms > 0 && now_ms >= backlog->marked_at_ms + period_ms) {
        backlog->acknowledged = backlog->marked;
        backlog->marked = backlog->written;
        backlog->marked_at_ms = now_ms;
    }
}

struct backlog_bounds backlogs_review(struct backlogs *backlogs, int64_t now_ms) {
    struct backlog_bounds bounds = {UINT64_MAX, UINT64_MAX};
    struct backlog *backlog, *next;
    DL_FOREACH_SAFE(backlogs->list, backlog, next) {
        if (mosquitto_client(backlog->id) != backlog->client) {
            remove_backlog(backlogs, backlog);
            continue;
        }
        presume_acknowledgements(backlog, now_ms);
        if (backlog->copies.last != 0) {
            bounds.certainly = lower(bounds.certainly, backlog->copies.first);
        }
        if (backlog->copies.last > backlog->acknowledged) {
            bounds.probably = lower(bounds.probably, higher(backlog->copies.first, backlog->acknowledged + 1));
        }
    }
    return backlogs->has_failed ? (struct backlog_bounds){0} : bounds;
}
