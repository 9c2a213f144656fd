/* SPDX-License-Identifier: BSD-3-Clause
 *
 * scheduler_parts: what this directory keeps for each feed and each client. Read scheduler.h first; feed.h
 * explains the parts. Comments in the structs name the files that write each member.
 */
#ifndef PLUGIN_SCHEDULER_PARTS_H
#define PLUGIN_SCHEDULER_PARTS_H

#include "plugin/features/options/alarms/alarm_parts.h"
#include "plugin/features/options/scheduler/calendar.h"

/* ---- one feed ---- */

/* When a SUBSCRIBE has last repeated the active alarms of a feed. */
struct feed_repeat {
    uint64_t n_ticks;      /* of the scheduler */
    uint32_t n_departures; /* of the client's flow */
};

/* A *default filter* is one that the operator sets for a client's subscription (docs/how-to/subscriptions.md). After a
 * change, the old one stays until its deferred messages have left. Meanwhile the feed is in a list, which
 * defaults.c checks at TICK. */
struct feed_ending {
    struct feed_scheduling *prev, *next; /* utlist: scheduler->ending; `prev` is NULL if it is not listed */
    unsigned n_checks;                   /* since it was listed */
};

/* A share group that may get watchdogs from a feed (group_split.h). */
struct heir {
    struct section *group;
    struct heir *next;
};

/* What a feed notes of edits (filter_change.h). */
struct feed_edits {
    uint64_t changed_at; /* scheduler.n_ticks at the last one */
    /* The feed of a successor or a new prefix has judged the messages with higher numbers itself. 0: it is neither. */
    uint64_t since_message;
    uint64_t since_ms;  /* when the client subscribed to the new prefix */
    uint64_t successor; /* feed_scheduling.number of the group that takes this group's alarms; 0: none */
    uint64_t n_intakes; /* how often it has taken timers from another feed */
    /* The group whose timers it has read. It has seen that group's later messages itself. Zeroed when the acl_file
     * hides a message from it, because the next member may be allowed to read that. */
    struct timer_source {
        uint64_t number;    /* of the feed */
        uint64_t n_intakes; /* of that feed, at the time */
    } source;
};

struct feed_scheduling {
    struct feed_alarms below;
    uint64_t number;                /* scheduler.c; unique */
    struct calendar_entry calendar; /* calendar.c */
    struct feed_repeat repeat;      /* scheduler_changes.c */

    /* filter_change.c */
    struct feed *predecessor; /* it sends the alarms of an earlier filter; NULL: none */
    struct feed_edits edits;

    /* group_merge.c and group_split.c */
    struct heir *heirs;   /* only during a reload */
    uint64_t merged_from; /* `number` of the feed that was last merged into this one */
    uint64_t merged_at;   /* scheduler.n_ticks at that time: a group is merged once, not once for each member */
    bool has_unreadable;  /* it keeps watchdogs that no group may read */
    bool is_moving;       /* the last member of its group is taking it to another group */

    /* defaults.c, and scheduler_list_ending for it */
    bool keeps_entry; /* with is_ending: terms.default_number still names the same default filter */
    struct feed_ending ending;
};

static inline struct feed_scheduling *scheduling(const struct feed *feed) {
    return (struct feed_scheduling *)(uintptr_t)feed; /* feed.h says why this drops const */
}

/* The feed of a part. NULL gives NULL. */
static inline struct feed *scheduling_feed(struct feed_scheduling *part) {
    return (struct feed *)part;
}

/* ---- one client ---- */

/* The last message that READ has allowed for a client. The broker calls READ for each subscription, but may give an
 * MQTT 3 client only one copy for all. So if the message has left already, its further READs count as delivered.
 *
 * We recognize the message by the address of its topic, and by the event before it. A will can reuse the address
 * without an event; then a dropped copy counts as delivered (tests/rare-cases.md). */
struct last_read {
    const char *topic; /* only compared */
    uint64_t event;    /* queue_entry.event */
    bool has_left;
};

/* The work that one client has caused since the last TICK by changing filters. */
struct filter_changes {
    uint64_t counted_at; /* scheduler.n_ticks */
    size_t n_visits;     /* to keys and alarms */
    size_t read_bytes;   /* of the messages that new filters have been offered */
    bool were_too_many;  /* n_visits was at its limit before the present edit, whose own visits do not count */
};

/* The client's last new prefix without alarms. It has no feed in which to note that it may be an edit. */
struct plain_prefix {
    uint32_t tag;                     /* prefix.h; 0: there is none */
    uint64_t since_message, since_ms; /* as in struct feed_edits */
};

struct client_scheduling {
    struct client_alarms below;
    struct last_read last_read;       /* traffic.c */
    struct filter_changes changes;    /* filter_change.c */
    struct plain_prefix plain_prefix; /* filter_change.c */
};

static inline struct client_scheduling *client_scheduling(const struct outbox *outbox) {
    return (struct client_scheduling *)(uintptr_t)outbox; /* feed.h says why this drops const */
}

#endif
