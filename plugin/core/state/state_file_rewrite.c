/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Rewriting the file takes many ticks. Subscriptions are copied from memory to <path>.new, one after another. Then a
 * thread of the C library syncs it to disk, and it is renamed. Meanwhile each change goes to both files, even if its
 * subscription is not copied yet: the last line counts.
 */
#include "plugin/core/state/state_file.h"

#include "common/util/clock.h"
#include "common/util/write_file.h"
#include "plugin/core/state/state_file_internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { OLD_PART_BYTES = 8 << 20 }; /* freed at once, in a millisecond or two */

/* ---- the new file ---- */

void rewrite_add_lines(struct state_file *file) {
    if (file->new_error == 0) {
        file->new_error = write_lines(file, file->new_fd);
        file->new_bytes += file->lines.used;
    }
}

static bool has_line(const struct session *session) {
    const struct subscription *s = session == NULL ? NULL : session->subscriptions;
    while (s != NULL && subscription_is_unsaved(s)) {
        s = s->next_of_session;
    }
    return s != NULL;
}

void rewrite_begin(struct state_file *file) {
    (void)unlink(file->new_path); /* left by a crash; if this fails, open fails too */
    file->new_fd = open(file->new_path, O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, FILE_MODE);
    file->new_error = file->new_fd < 0 ? errno : 0;
    file->new_bytes = 0;
    file->is_new_outdated = file->needs_refresh = false;
    file->next = subscriptions_first(file->subscriptions->sessions);
    file->is_source_left = file->source != NULL;
    if (file->source != NULL) {
        file->source->begin_copy(file->source);
    }
    json_text_add_characters(&file->lines, file->first_line);
    if (file->mentioned[0] != '\0' && !has_line(session_find_by_id(file->subscriptions, file->mentioned))) {
        state_file_add_mention(&file->lines, file->mentioned);
    }
    if (file->lines.failed) {
        file->new_error = ENOMEM;
    }
    rewrite_add_lines(file);
    clear_lines(file);
}

static void copy_part(struct state_file *file) {
    while (file->next != NULL && file->lines.used < STATE_FILE_PART_BYTES && file->new_error == 0) {
        if (subscription_is_unsaved(file->next) || state_file_add_subscription(file, file->next)) {
            file->next = subscription_after(file->next);
        } else {
            file->new_error = ENOMEM;
        }
    }
    rewrite_add_lines(file);
    clear_lines(file);
    if (file->next == NULL && file->is_source_left && file->new_error == 0) {
        file->is_source_left = state_file_add_from_source(file, file->source->add_copy);
        file->new_error = file->lines.failed ? ENOMEM : 0;
        rewrite_add_lines(file);
        clear_lines(file);
    }
}

static bool is_copied(const struct state_file *file) {
    return file->next == NULL && !file->is_source_left;
}

/* The new file is complete: replace the old one. */
static void rename_new(struct state_file *file) {
    if (rename(file->new_path, file->path) != 0) {
        file->new_error = errno;
        return;
    }
    file->is_renamed = true;
    file->old_fd = file->fd;
    file->fd = file->new_fd;
    file->new_fd = -1;
    file->error = 0;
    file->last_new_error = 0;
    file->bytes = file->new_bytes;
    file->is_outdated = file->is_new_outdated;
    file->most_live_bytes = file->live_bytes;
    file->busy_bytes = 0;
    file->synced_bytes = 0; /* changes may have come while it was synced */
}

void rewrite_discard(struct state_file *file) {
    if (file->new_fd >= 0) {
        close(file->new_fd);
        (void)unlink(file->new_path);
    }
    file->new_fd = -1;
    file->next = NULL;
}

/* Copy one part; more if it is urgent. */
static void copy_at_tick(struct state_file *file) {
    bool hurry = is_urgent(file);
    int64_t end_ms = clock_ms() + MAX_COPY_MS;
    do {
        copy_part(file);
    } while (hurry && !is_copied(file) && file->new_error == 0 && clock_ms() < end_ms);
}

/* The new file is complete when this is over. */
static void end_new(struct state_file *file) {
    int error = disk_sync_end(&file->new_sync);
    if (error == EINPROGRESS) {
        return;
    }
    file->new_error = file->new_error == 0 ? error : file->new_error;
    if (file->new_error == 0) {
        rename_new(file);
    }
}

void rewrite_continue(struct state_file *file) {
    if (file->new_sync.is_running) {
        end_new(file);
    } else if (file->new_error == 0) {
        copy_at_tick(file);
        if (is_copied(file) && file->new_error == 0) {
            file->new_error = disk_sync_begin(&file->new_sync, file->new_fd);
        }
    }
    if (file->new_error != 0 && !file->new_sync.is_running) {
        rewrite_discard(file);
    }
}

void rewrite_at_once(struct state_file *file) {
    rewrite_begin(file);
    for (struct subscription *subscription = file->next; subscription != NULL;
         subscription = subscription_after(subscription)) {
        subscription->record_bytes = 0;
    }
    while (!is_copied(file) && file->new_error == 0) {
        copy_part(file);
    }
    if (file->new_error == 0 && fdatasync(file->new_fd) != 0) {
        file->new_error = errno;
    }
    if (file->new_error == 0) {
        rename_new(file);
        file->synced_bytes = file->bytes;
    }
    file->error = file->new_error;
    rewrite_discard(file);
}

/* ---- after the rename ---- */

/* Until the folder is synced, a power failure can undo a rename, and so lose all later changes. An empty file waits for
 * its first change, so that a broker without filters starts no thread. Errors are ignored, as in file_sync_folder. */
void rewrite_sync_folder(struct state_file *file) {
    if (file->folder_sync.is_running) {
        (void)disk_sync_end(&file->folder_sync);
    } else if (file->is_renamed && file->bytes > strlen(file->first_line)) {
        file->is_renamed = false;
        file->folder_fd = file_open_folder(file->path);
        if (file->folder_fd >= 0) {
            (void)disk_sync_begin(&file->folder_sync, file->folder_fd);
        }
    }
    if (file->folder_fd >= 0 && !file->folder_sync.is_running) {
        close(file->folder_fd);
        file->folder_fd = -1;
    }
}

/* Close the old file. Freeing a large file takes long, so free a part at each TICK. That waits for the
 * folder's sync, because a power failure could bring the file back. */
void rewrite_close_old(struct state_file *file) {
    struct stat status;
    bool is_freed = fstat(file->old_fd, &status) == 0 && status.st_nlink == 0; /* false: it has another name too */
    if (!is_freed || status.st_size <= OLD_PART_BYTES ||
        (!file->folder_sync.is_running && ftruncate(file->old_fd, status.st_size - OLD_PART_BYTES) != 0)) {
        close(file->old_fd);
        file->old_fd = -1;
    }
}
