/* SPDX-License-Identifier: BSD-3-Clause
 *
 * idle_entries: finds the rules, default filters and formats whose topic lacks a listener's mount_point. Plugins cannot ask
 * for mount points, so this looks at a sample of the published topics.
 *
 * An entry is a suspect if it matches the end of a topic, and has not matched a whole one. If that is still so 30 seconds
 * later, the log names it, once. That is only a notice: the entry may be right, and its publishers quiet.
 */
#ifndef PLUGIN_IDLE_ENTRIES_H
#define PLUGIN_IDLE_ENTRIES_H

#include "config/default_filters.h"
#include "config/format_list.h"
#include "plugin/access/permissions.h"

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

enum {
    IDLE_SUSPECTS = 64,     /* at a time; further ones are found when these are done */
    IDLE_TOPIC_BYTES = 256, /* longer topics are not sampled */
};

struct idle_suspect {
    size_t number; /* of the entry */
    int64_t due_ms;
    char topic[IDLE_TOPIC_BYTES];
    size_t mount_bytes; /* the entry matches the topic after this many bytes */
};

/* Entries are numbered: rules first, then default filters, then formats. Has none when zeroed. */
struct idle_entries {
    uint64_t countdown; /* messages until the next sample; 0: there is none */
    uint64_t max_gap;   /* the most messages between two samples; adapts to give some dozen samples a second */
    uint64_t random;
    unsigned n_samples; /* since max_gap was doubled */
    time_t ticked_s;

    const struct permissions *permissions; /* has the rules and formats */
    const struct default_filters *default_filters;
    size_t n_suspects;
    struct idle_suspect suspects[IDLE_SUSPECTS];                   /* the oldest first */
    uint8_t states[RULES_MAX + DEFAULT_FILTERS_MAX + FORMATS_MAX]; /* by number */
};

/* Begin again with the entries of a new config_file. Both are borrowed until the next call. */
void idle_entries_set(struct idle_entries *idle, const struct permissions *permissions,
                      const struct default_filters *default_filters);

/* The slow part of idle_entries_published. */
void idle_entries_sample(struct idle_entries *idle, const char *topic);

/* Call this for each message that the broker accepts. */
static inline void idle_entries_published(struct idle_entries *idle, const char *topic) {
    if (--idle->countdown == 0) {
        idle_entries_sample(idle, topic);
    }
}

/* Log the suspects that are due. Call this at each TICK. */
void idle_entries_tick(struct idle_entries *idle, time_t now_s);

#endif
