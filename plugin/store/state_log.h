/* SPDX-License-Identifier: BSD-3-Clause
 *
 * state_log: tells the operator why the state file at `path` cannot be written, and what follows.
 */
#ifndef PLUGIN_STATE_LOG_H
#define PLUGIN_STATE_LOG_H

#include "plugin/store/state_file.h"

/* `error` is from state_file_error. */
void state_log_failure(const char *path, int error);

/* `loss` and `error` are from state_file_close. The file should have had `n_deferred` messages and watchdogs. */
void state_log_loss(const char *path, enum state_file_loss loss, int error, size_t n_deferred);

#endif
