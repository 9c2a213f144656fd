/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/store/disk_sync.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>

int disk_sync_begin(struct disk_sync *sync, int fd) {
    sync->request = (struct aiocb){.aio_fildes = fd, .aio_sigevent.sigev_notify = SIGEV_NONE};
    sync->is_running = aio_fsync(O_DSYNC, &sync->request) == 0;
    return sync->is_running ? 0 : errno;
}

int disk_sync_end(struct disk_sync *sync) {
    int error = aio_error(&sync->request);
    if (error != EINPROGRESS) {
        (void)aio_return(&sync->request);
        sync->is_running = false;
    }
    return error;
}

int disk_sync_await(struct disk_sync *sync) {
    const struct aiocb *const requests[] = {&sync->request};
    int error = 0;
    while (sync->is_running && (error = disk_sync_end(sync)) == EINPROGRESS) {
        (void)aio_suspend(requests, 1, NULL);
    }
    return error;
}
