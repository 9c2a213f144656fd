/* SPDX-License-Identifier: BSD-3-Clause
 *
 * alarm_lint: notices an alarm that goes on only because a message lacks a list. Some devices, such as Shelly's, leave
 * out their list of errors when they are healthy. A missing field ends no alarm, so the next fault would be missed.
 */
#ifndef DRYRUN_ALARM_LINT_H
#define DRYRUN_ALARM_LINT_H

#include "common/dryrun/simulator.h"
#include "filter/base/note.h"

/* Call this right after simulator_publish, with the content of that message. Returns whether it has found such an
 * alarm. Then it writes at most one sentence. */
bool alarm_lint(const struct simulator *simulator, struct sf_message *message, sf_note_fn *write, void *user);

#endif
