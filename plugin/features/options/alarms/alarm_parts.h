/* SPDX-License-Identifier: BSD-3-Clause
 *
 * alarm_parts: what this directory keeps for each feed, for each client, and for all clients. Read outbox.h first;
 * feed.h explains the parts. Comments in the structs name the files that write each member.
 */
#ifndef PLUGIN_ALARM_PARTS_H
#define PLUGIN_ALARM_PARTS_H

#include "plugin/features/options/outbox/pending.h"

struct alarm;
struct rollback;
struct sent_alarm;

/* ---- all clients ---- */

/* The alarms that have left, and are kept in case of a crash or a broken connection (sent_alarms.h). */
struct sent_alarms {
    struct broker_saves *saves; /* NULL: there is no journal */
    uint64_t looked_at;         /* handover.order of the last copy that caused a look */
    struct map by_key;          /* (feed, key) -> its alarm */
    struct map by_topic;        /* (feed, topic hash) -> a list of alarms; only if its key is not that hash */
    struct sent_alarm *unsaved; /* the oldest first */
    size_t n_unsaved;
    struct account account; /* of the unsaved ones; their pinned messages add themselves */
};

/* The active alarms of all clients (active.h). */
struct active_alarms {
    struct map by_key;   /* (feed, key) -> its alarm */
    struct map by_id;    /* (feed, ID) -> its alarm */
    struct map by_topic; /* (feed, topic hash) -> a list of alarms; only with `per:` */
    struct alarm *list;  /* the oldest first */
    struct alarm *walk;  /* the next one for listAlarms. It moves on if that alarm ends */
    size_t n;
    size_t bytes;                    /* the sum of client_alarms.active */
    struct throttle_budget messages; /* counts their messages in place of the common budget, without a limit */
    struct live_message live;        /* the last of those messages, so that subscribers share it */
    uint64_t seed[2];                /* for IDs; each start of the broker has another */
    uint64_t n_untracked, n_forgotten;
    int64_t known_since_s; /* by the wall clock: the last start of the broker, or of a filter with `resolve` */
};

/* The rollbacks of all clients (rollbacks.h). */
struct rollbacks {
    struct map by_topic;       /* (feed, topic hash) -> its rollback */
    struct rollback *possible; /* those with ROLLBACK_POSSIBLE, the oldest first */
    size_t bytes;              /* the sum of client_alarms.rollbacks */
};

enum { DENIED_RETRIES = 6 };
_Static_assert((int)DENIED_RETRIES <= MAX_DENIALS, "pending.n_denials is too narrow");

/* The alarms that access control has denied, until their next try (denied_alarms.h). */
struct denied_alarms {
    struct sent_alarm *lists[DENIED_RETRIES]; /* by n_denials - 1, so each is in the order of due_ms */
    size_t bytes;                             /* the sum of their sent_alarms_bytes */
    struct throttle_budget messages;          /* counts their messages in place of the common budget */
    uint64_t n_given_up;
};

/* Tells the alarm journal what a crash must not lose, beyond what struct pending_observer tells it. The callbacks can be
 * called during a delivery. Zeroed: there is no journal. */
struct alarm_observer {
    /* A watchdog or wait that stays armed, or an active alarm, has got another message. */
    void (*on_newer_message)(void *user);
    /* `alarm` is new or has changed. If its message is NULL, it is about to be freed. */
    void (*on_sent)(void *user, const struct sent_alarm *alarm);
    void (*on_active)(void *user, const struct alarm *alarm);         /* likewise */
    void (*on_rollback)(void *user, const struct rollback *rollback); /* likewise */
    /* Forget the feed's watchdogs, and its alarms without `resolve`. The others are reported one by one. */
    void (*on_end)(void *user, struct feed *feed);
    void *user;
};

struct all_alarms {
    struct outboxes *outboxes;
    struct sent_alarms sent;        /* sent_alarms.c; options_keep_alarms sets it up */
    struct denied_alarms denied;    /* sent_alarms.c and denied_alarms.c */
    struct active_alarms active;    /* active.c; resolve.c counts */
    struct rollbacks rollbacks;     /* rollbacks.c */
    struct alarm_observer observer; /* alarm_journal_init sets it */
};

/* `alarms` must be zeroed. */
void all_alarms_init(struct all_alarms *alarms, struct outboxes *outboxes);

/* Call this when a subscription gets a filter that it did not have. With `resolve`, that filter has missed the faults
 * that were reported until now. */
void all_alarms_note_filter(struct all_alarms *alarms, const struct sf_filter *filter);

/* Call this after all feeds have ended. A zeroed struct is allowed. */
void all_alarms_deinit(struct all_alarms *alarms);

void all_alarms_reset_counters(struct all_alarms *alarms);

/* ---- one client ---- */

/* The accounts do not count against the limits of watchdogs. */
struct client_alarms {
    struct outbox below;
    struct account active;       /* active.c */
    struct alarm *with_per;      /* active.c: the active alarms that can be forgotten, the oldest first */
    struct account rollbacks;    /* rollbacks.c */
    struct sent_alarm *restored; /* sent_alarms.c: to send again when the client returns, in their order */
};

static inline struct client_alarms *client_alarms(const struct outbox *outbox) {
    return (struct client_alarms *)(uintptr_t)outbox; /* feed.h says why this drops const */
}

/* ---- one feed ---- */

struct feed_alarms {
    struct feed below;
    struct all_alarms *all;
    struct alarm *active;       /* active.c */
    struct rollback *rollbacks; /* rollbacks.c */
    struct sent_alarm *sent;    /* sent_alarms.c */
    struct account denied;      /* sent_alarms.c: its share of denied_alarms.bytes */
    size_t n_denied;            /* sent_alarms.c: its alarms with SENT_DENIED */
    uint64_t quiet_until_ms;    /* denied_alarms.c: when the log may name it again */
    uint32_t mark_epoch;        /* ended.c: see pending.mark_epoch; never 0 */
    /* feed_connect_throttle: it has `resolve` or `while`, and no share group, which gets neither ends nor replays */
    bool needs_evidence;
};

static inline struct feed_alarms *feed_alarms(const struct feed *feed) {
    return (struct feed_alarms *)(uintptr_t)feed; /* feed.h says why this drops const */
}

static inline struct all_alarms *all_alarms(const struct feed *feed) {
    return feed_alarms(feed)->all;
}

/* Set up the zeroed part of a new feed, and the part of its alarm_outbox. */
void feed_alarms_init(struct feed *feed, struct all_alarms *alarms);

#endif
