/* SPDX-License-Identifier: BSD-3-Clause
 *
 * state_file: keeps filters over a restart. The broker saves sessions and their subscriptions, but not our filters.
 * This file says which filter each subscription had last. It does not say which subscriptions exist: only the broker
 * knows that.
 *
 * The file has one JSON object per line. Each change adds a line, before the client gets its SUBACK. For each client
 * and topic the last line counts:
 *
 *     {"subscription-filter":1}
 *     {"client":"c1","topic":"a/+","filter":"kv:value>25","options":1,"identifier":7}
 *     {"client":"c1","topic":"a/+"}                               it has no filter
 *     {"client":"c1","topic":"$share/w<0x01>kv:x=1/a","replaced":true}
 *     {"client":"c2","topic":"a/+","filter":"kv:value>25","options":1,"identifier":0,"given":true}
 *
 *     {"client":"c1","topic":"a/+","waiting":{"topic":"a/b", … }}   after the line with its filter
 *
 * "waiting": a message that waited when the broker was stopped (deferred_state.h); there can be several such lines.
 * "given": the operator gave the filter to the client (defaults.h). The number in the first line is the format: 2 if the file has
 * or had such a line, because version 1.0.0 does not know them, and says so if it finds a 2. Otherwise it is 1.
 *
 * "topic" is as the client wrote it, without the filter. Only version 1.0.0 wrote the names that share groups have in the
 * broker, because persist-sqlite had saved them. If the broker brings back one that is "replaced", the client must leave
 * it. To keep the file small, it is rewritten now and then: a part at each
 * TICK goes to <path>.new, which then replaces it. Until then changes go to both files. So the file is never larger
 * than twice what it needs, plus 8 MB.
 *
 * If a write fails, the file is *failing*: filters must be refused until state_file_tick has rewritten it.
 */
#ifndef PLUGIN_STATE_FILE_H
#define PLUGIN_STATE_FILE_H

#include "plugin/store/subscriptions.h"
#include "util/table.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#define STATE_FILE_ERROR_BYTES 512

/* What the file says about one subscription. */
struct state_record {
    UT_hash_handle hh;
    bool in_table;
    bool replaced;
    struct terms terms; /* without the filter */
    json_t *waiting;    /* an array of messages (deferred_state.h); NULL: none */
    const char *client; /* these texts are in `text`, each NUL-terminated */
    const char *topic;
    const char *filter; /* NULL when `replaced` */
    char text[];
};

/* Read the file at `path`. *records_out is a uthash table in the order of the file, empty if there is no file; free it
 * with state_records_free. *torn_out: the last line was incomplete, as after a crash, and was ignored. false: there is
 * nothing to free, and `error` names the file and line, and says what is wrong and what to do. A file that cannot be
 * written, or is not a regular file, is an error too. Never blocks. */
bool state_file_read(const char *path, struct state_record **records_out, bool *torn_out,
                     char error[STATE_FILE_ERROR_BYTES]) __attribute__((warn_unused_result));

void state_records_free(struct state_record *records);

struct state_file; /* an open file. NULL: there is no state file, and all functions below succeed and do nothing */

/* Write all `subscriptions` to the file at `path`, and keep it open. `subscriptions` must outlive it. If the file
 * cannot be written, it is failing. NULL: out of memory. */
struct state_file *state_file_open(const char *path, struct subscriptions *subscriptions)
    __attribute__((warn_unused_result));

/* Close it; NULL is allowed. If it is failing, this tries to write it once more. */
void state_file_close(struct state_file *file);

/* Write the present state of a subscription, and set its record_bytes. false: it is not written, and the file is
 * failing. If the caller then undoes the change, it need not write again. While the file is failing, make only changes
 * that cannot be refused: they are lost if the broker crashes. */
bool state_file_write(struct state_file *file, struct subscription *subscription) __attribute__((warn_unused_result));

/* The same for a change that cannot be refused. If the file is failing, state_file_tick rewrites it from memory. */
void state_file_write_anyway(struct state_file *file, struct subscription *subscription);

/* A client moves to another group because of the rules: `to` has the same name in the file as `from`, and the same terms.
 * Usually there is nothing to write. Returns what state_file_write does. */
bool state_file_move(struct state_file *file, struct subscription *from, struct subscription *to)
    __attribute__((warn_unused_result));

/* Add a message that waits for a subscription (deferred_state.h). It is there until the file is written anew. */
void state_file_add_waiting(struct state_file *file, const struct subscription *subscription, const json_t *message);

/* Another subscription of the client in the same share group was written. It has the same name in the file, so this one is
 * no longer there. */
void state_file_replaced(struct state_file *file, struct subscription *subscription);

/* Remove a subscription from the file. Call this before subscription_free. Clients can leave thousands at once, so this
 * is only written with the next change, or at the next TICK. */
void state_file_forget(struct state_file *file, const struct subscription *subscription);

/* Write what state_file_forget has not written yet. Call this before a client gets a subscription without a filter, or
 * it could get the forgotten filter back after a crash. */
void state_file_flush(struct state_file *file);

/* Why filters must be refused now, as a value of errno; 0: they can be accepted. Ask this before you accept a filter.
 * EBUSY: clients make changes faster than the file can be rewritten. */
int state_file_error(const struct state_file *file);

enum state_file_news {
    STATE_FILE_NO_NEWS,
    STATE_FILE_FAILING, /* since the last call; state_file_error says why */
    STATE_FILE_MENDED,  /* it was failing, and is complete again */
};

/* Rewrite a part of the file if necessary, for at most a few milliseconds. After a failure this tries again every
 * second. Do not call it in the middle of a change to a subscription. */
enum state_file_news state_file_tick(struct state_file *file);

#endif
