/* SPDX-License-Identifier: BSD-3-Clause
 *
 * disk_sync: brings a file to the disk in a thread of the C library, so that the broker does not wait. All functions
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

int disk_sync_begin(struct disk_sync *sync, int fd);

/* The result of a running sync. EINPROGRESS: it is not over. */
int disk_sync_end(struct disk_sync *sync);

/* Wait for the result, if it is running. */
int disk_sync_await(struct disk_sync *sync);

#endif
