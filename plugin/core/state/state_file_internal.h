/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The open state file, which state_file.c appends to and state_file_rewrite.c replaces.
 */
#ifndef PLUGIN_STATE_FILE_INTERNAL_H
#define PLUGIN_STATE_FILE_INTERNAL_H

#include "common/util/json_text.h"
#include "plugin/core/model/subscriptions.h"
#include "plugin/core/state/disk_sync.h"

#include <errno.h>
#include <time.h>
#include <unistd.h>

struct state_ending;
struct state_source;

enum {
    FILE_MODE = 0600,         /* it names clients and topics */
    MAX_COPY_MS = 10,         /* in one TICK, if it is urgent */
    MIN_DEAD_BYTES = 2 << 20, /* a small file need not be rewritten */
    WRITERS = 1024,           /* counters of written bytes; users that share one are stopped together */
};

struct state_file {
    char *path; /* without symbolic links */
    char *new_path;
    struct subscriptions *subscriptions;
    int fd;
    int error;              /* why a change is missing in the file; 0: it is complete */
    size_t bytes;           /* its size */
    size_t live_bytes;      /* the size that it would have after rewriting */
    size_t most_live_bytes; /* the largest live_bytes since it was written */
    bool is_started;
    bool is_outdated;        /* it lacks a change of a writer that was stopped */
    size_t written[WRITERS]; /* by writer, in about a second; longer while the file is crowded */
    size_t busy_bytes;       /* what busy writers have added while the file was crowded */

    char first_line[64];
    char mentioned[LONG_ID_BYTES + 1]; /* see state_file_mention_client; empty: none */
    bool was_interim;                  /* it has mentioned STATE_FILE_INTERIM, and that has ended */

    struct state_ending *ending; /* NULL: none */
    struct state_source *source; /* NULL: none */
    bool is_source_new;          /* the file has the lines of another one */
    bool is_source_left;         /* the new file lacks some of its lines */
    int64_t source_second;       /* in which … */
    size_t source_bytes;         /* … its changes have taken so much */
    size_t small_bytes;          /* the part of that from small changes */
    int64_t refreshed_at_ms;     /* when the source was last asked whether it is stale */
    bool needs_refresh;          /* unlike is_outdated, this causes only one attempt */

    int new_fd;         /* of <path>.new; -1: the file is not being rewritten */
    int new_error;      /* why the last rewriting failed; 0: it has not */
    int last_new_error; /* the same, but it stays during the next attempt */
    size_t new_bytes;
    bool is_new_outdated;
    struct subscription *next; /* the next one to copy; NULL: all are copied */
    struct disk_sync new_sync;
    int old_fd;      /* of the replaced file, until it is freed; -1: none */
    bool is_renamed; /* and no sync of its folder has begun since */
    int folder_fd;   /* while folder_sync is running; -1: none */
    struct disk_sync folder_sync;

    struct disk_sync sync; /* of the changes */
    size_t synced_bytes;   /* so much of the file was there when it began */
    int64_t sync_at_ms;    /* not before this time */
    time_t last_check_s;
    bool was_failing;       /* at the last TICK */
    bool lacked_memory;     /* for rewriting, and that is reported */
    struct json_text lines; /* to write; between two calls it has only lines of forgotten subscriptions */
};

/* Filters are refused, or will be soon. */
static inline bool is_urgent(const struct state_file *file) {
    return file->error != 0 || file->bytes > file->most_live_bytes * 3 / 2 + 2 * MIN_DEAD_BYTES;
}

/* ---- lines ---- */

/* These two add to file->lines, and keep file->live_bytes up to date (state_file_lines.c). */

/* Call a function of the source. Returns what it does. */
bool state_file_add_from_source(struct state_file *file, bool (*add)(struct state_source *, struct json_text *));

/* false: out of memory. */
bool state_file_add_subscription(struct state_file *file, struct subscription *subscription);

/* Write the lines with one call, so that after a crash at most the last one is incomplete. Returns 0 or errno. */
static inline int write_lines(const struct state_file *file, int fd) {
    ssize_t written = write(fd, file->lines.bytes, file->lines.used);
    return written < 0 ? errno : (size_t)written < file->lines.used ? ENOSPC : 0;
}

static inline void clear_lines(struct state_file *file) {
    file->lines.used = 0;
    file->lines.failed = false;
}

/* ---- state_file_rewrite.c. A failure sets file->new_error ---- */

/* Open <path>.new, and write its first line. */
void rewrite_begin(struct state_file *file);

/* Do one TICK's part of the work. The last one replaces the file, or discards the new one after a failure. */
void rewrite_continue(struct state_file *file);

/* Write file->lines to the new file, and keep them. */
void rewrite_add_lines(struct state_file *file);

/* Remove the new file, if there is one. No sync of it may be running. */
void rewrite_discard(struct state_file *file);

/* Write the whole file and sync it to disk. If that fails, state_file_tick tries again. */
void rewrite_at_once(struct state_file *file);

/* Finish a rewriting over the next TICKs: sync the rename to disk, and free the replaced file. */
void rewrite_sync_folder(struct state_file *file);
void rewrite_close_old(struct state_file *file);

#endif
