/* SPDX-License-Identifier: BSD-3-Clause
 *
 * per_levels: finds a per:$topic[n] that does not give each device one state. Only the broker can tell, because it knows
 * the mount point and plugin_opt_per_topic.
 */
#ifndef PLUGIN_PER_LEVELS_H
#define PLUGIN_PER_LEVELS_H

#include "filter/base/note.h"
#include "filter/subfilter.h"

#include <stdbool.h>

/* Write at most one sentence about `filter`, which has delivery options. `topic_filter` includes the mount point.
 * `is_per_topic`: plugin_opt_per_topic is not false. */
void per_levels_write_notes(const char *topic_filter, const struct sf_filter *filter, bool is_per_topic,
                            sf_note_fn *write, void *user);

#endif
