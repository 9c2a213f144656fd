/* SPDX-License-Identifier: BSD-3-Clause
 *
 * state_lock: keeps a second broker away from a state file, where each would overwrite the other's filters.
 *
 * The lock is on <path>.lock, because the state file itself is replaced now and then. Symbolic links in the path are
 * resolved first. A crash leaves the lock's file behind, but that blocks nobody: the lock ends with the process.
 *
 * The second broker does not start, but it still overwrites mosquitto.db as it exits.
 */
#ifndef PLUGIN_STATE_LOCK_H
#define PLUGIN_STATE_LOCK_H

#include <limits.h>
#include <stdbool.h>

struct state_lock {
    bool is_held;
    int fd;
    char path[PATH_MAX];
};

/* Lock the state file at `path`, which need not exist. This never waits. Returns 0, EAGAIN if another process has the
 * lock, EINVAL if `path` is not a regular file, or another value of errno. */
int state_lock_take(struct state_lock *lock, const char *path) __attribute__((warn_unused_result));

/* Take the lock and release it again. Returns what state_lock_take does. Never pass a file that this process has
 * locked: that would end its lock. */
int state_lock_try(const char *path) __attribute__((warn_unused_result));

/* Release the lock and remove its file. A zeroed lock is allowed. */
void state_lock_release(struct state_lock *lock);

#endif
