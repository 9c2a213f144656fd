/* SPDX-License-Identifier: BSD-3-Clause
 *
 * disk_sync: flushes a file to disk in a thread of the C library, so that the broker does not wait. All functions
 * return 0 or a value of errno.
 */
#ifndef PLUGIN_DISK_SYNC_H
#define PLUGIN_DISK_SYNC_H

#include <aio.h>
#include <stdbool.h>

struct disk_sync {
    struct aiocb request;
    bool is_running;
};

/* EAGAIN: no thread can be started, for whatever reason. Errors of the disk come from disk_sync_end. */
int disk_sync_begin(struct disk_sync *sync, int fd);

/* The result of a sync that was begun, without waiting. EINPROGRESS: it is still running. */
int disk_sync_end(struct disk_sync *sync);

/* Wait for a running sync, and return its result. Returns 0 if none is running. */
int disk_sync_await(struct disk_sync *sync);

#endif
