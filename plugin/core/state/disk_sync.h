/* SPDX-License-Identifier: BSD-3-Clause
 *
 * disk_sync: flushes a file to disk without making the broker wait.
 *
 * What we write to the state file survives a crash of the broker at once, but a power cut only after a sync. That can
 * take long, and the broker serves all clients in one thread. So a thread of the C library does it (aio_fsync), and we
 * ask for the result at later TICKs. All functions return 0 or a value of errno.
 */
#ifndef PLUGIN_DISK_SYNC_H
#define PLUGIN_DISK_SYNC_H

#include <aio.h>
#include <stdbool.h>

/* One sync at a time. Begin with a zeroed struct. While it is running, do not move the struct or close the file. */
struct disk_sync {
    struct aiocb request;
    bool is_running;
};

/* Begin to flush what has been written to `fd`. No sync may be running. EAGAIN: no thread can be started, for whatever
 * reason. Errors of the disk come from disk_sync_end. */
int disk_sync_begin(struct disk_sync *sync, int fd);

/* The result of the running sync, without waiting. EINPROGRESS: ask again later. Any other result ends it. */
int disk_sync_end(struct disk_sync *sync);

/* Wait for a running sync, and return its result. Returns 0 if none is running. This blocks, so it is for the broker's
 * stop. */
int disk_sync_await(struct disk_sync *sync);

#endif
