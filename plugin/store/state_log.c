/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/store/state_log.h"

#include "plugin/broker/log.h"

#include <errno.h>
#include <string.h>

void state_log_failure(const char *path, int error) {
    if (error == EBUSY) {
        log_error("the state file '%s' cannot be written as fast as clients change their filters. New filters are "
                  "refused until it has been rewritten.",
                  path);
    } else if (error == ESTALE) {
        log_error("the state file '%s' was changed by another program. New filters are refused until it has been "
                  "rewritten.",
                  path);
    } else if (error == ENOMEM) {
        log_error("the state file '%s' cannot be written: out of memory. Raise memory_limit, or give the broker more "
                  "memory; new filters are refused until then.",
                  path);
    } else {
        log_error("the state file '%s' cannot be written: %s. Make room, or give the broker's user access to its "
                  "folder; new filters are refused until then.",
                  path, strerror(error));
    }
}

void state_log_loss(const char *path, enum state_file_loss loss, int error, size_t n_deferred) {
    if (loss == STATE_FILE_LACKS_SOURCE) {
        log_error("the state file '%s' could not be written at this stop: %s. Of %zu deferred messages and watchdogs, "
                  "only watchdogs and alarms are saved, as in a crash.",
                  path, strerror(error), n_deferred);
    } else if (loss == STATE_FILE_LACKS_CHANGES) {
        log_error(
            "the state file '%s' could not be written at this stop: %s. Up to %zu deferred messages and watchdogs "
            "are lost. Filters that were removed since the file began to fail come back at the next start.",
            path, strerror(error), n_deferred);
    }
}
