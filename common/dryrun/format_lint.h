/* SPDX-License-Identifier: BSD-3-Clause
 *
 * format_lint: filters on Sparkplug topics that are valid, but can do harm, or need a format that is missing. */
#ifndef DRYRUN_FORMAT_LINT_H
#define DRYRUN_FORMAT_LINT_H

#include "common/formats/formats.h"
#include "filter/base/note.h"

/* Write a sentence for each danger of `filter` on `topic_filter`. `topics` can be NULL. */
void format_lint(const struct format_topics *topics, const char *topic_filter, const struct sf_filter *filter,
                 sf_note_fn *write, void *user);

/* The part of format_lint that is about missed alarms, for a caller that knows that the messages are Sparkplug. */
void format_lint_alarm(const char *topic_filter, const struct sf_filter *filter, sf_note_fn *write, void *user);

/* Like format_lint, for a filter that remembers messages, if the broker has plugin_opt_per_topic. */
void format_lint_per_topic(const char *topic_filter, const struct sf_filter *filter, sf_note_fn *write, void *user);

#endif
