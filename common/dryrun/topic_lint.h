/* SPDX-License-Identifier: BSD-3-Clause
 *
 * topic_lint: topics that are valid in a subscription with a filter, but probably mistakes. No message comes, and
 * nothing else says why.
 */
#ifndef DRYRUN_TOPIC_LINT_H
#define DRYRUN_TOPIC_LINT_H

#include "filter/base/note.h"
#include "filter/subfilter.h"

#include <stdbool.h>

/* Write a sentence for each probable mistake. `entry`: the subscription as a client sends it. `all`: also those that may well be right,
 * because some publishers use topics that begin or end with a slash. */
void topic_lint(const char *entry, bool all, sf_note_fn *write, void *user);

#endif
