/* SPDX-License-Identifier: BSD-3-Clause
 *
 * state_log: tells the operator why the state file at `path` cannot be written, and what follows.
 */
#ifndef PLUGIN_STATE_LOG_H
#define PLUGIN_STATE_LOG_H

#include "plugin/state/state_file.h"

/* Log that the file cannot be written, and that new filters are refused. `error` is from state_file_error. */
void state_log_failure(const char *path, int error);

/* Log what was not saved when the broker stopped, if anything. `loss` and `error` are from state_file_close.
 * `n_deferred` is the number of deferred messages and watchdogs that should have been saved. */
void state_log_loss(const char *path, enum state_file_loss loss, int error, size_t n_deferred);

#endif
