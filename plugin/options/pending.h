/* SPDX-License-Identifier: BSD-3-Clause
 *
 * pending: the copies that delivery options have let through, until they have left the broker. This module keeps their
 * lists and counts their memory; outbox.h sends them, and confirm.h finds out what became of them.
 *
 *     due --> unsent ---- sent late ----> handed ---- MESSAGE_OUT ----> gone
 *               ^                          ^  |
 *               |         READ allows it --+  +-- denied, or lost and not owed --> gone, and the throttle forgets it
 *               +------- lost and owed -------+
 *
 * A copy is *owed* if the plugin keeps its message, to send it again.
 */
#ifndef PLUGIN_PENDING_H
#define PLUGIN_PENDING_H

#include "plugin/options/deferred_message.h"
#include "plugin/options/landmarks.h"
#include "throttle/throttle.h"
#include "util/map.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MAX_OF_KEY = 128 }; /* older copies that a new one is compared with */

struct pending {
    struct schedule *schedule;
    struct pending *prev, *next;   /* utlist: schedule->unsent or schedule->handed */
    struct pending *older, *newer; /* with the same key */
    uint64_t key;                  /* these four are from its ticket (throttle.h) */
    uint64_t fields;
    bool is_event;
    bool is_mirrored;
    bool is_keyless;                  /* its key is throttle_ticket.topic_key */
    bool has_stand_in;                /* its message is a repeat … */
    bool is_inexact;                  /* … that may differ from what the throttle remembers */
    struct deferred_message *message; /* a reference; NULL: it is not owed */
    struct pending **publication;     /* where deferred_send.c refers to it; NULL: nowhere */

    /* while it is handed to the broker */
    struct outbox *outbox;                       /* NULL: it is unsent */
    struct pending *prev_handed, *next_handed;   /* utlist: outbox->handed */
    struct pending *prev_probe, *next_probe;     /* utlist: outbox->to_probe; prev_probe NULL: not in it */
    struct pending *earlier_equal, *later_equal; /* with the same identity */
    uintptr_t identity;                          /* by which MESSAGE_OUT recognizes it */
    uint64_t order;                              /* original.number */
    uint32_t n_left;                             /* of the outbox at that time */
    uint8_t qos;                                 /* with which it will leave */
    uint8_t max_qos;                             /* of the subscription */
    bool is_replay;                              /* a retained message for a SUBSCRIBE */
    bool may_be_queued;                          /* otherwise it leaves at once or never */
    bool was_probed;
    bool is_last_try; /* it is not owed, and keeps its message only for a probe */
    bool is_in_window;
    bool needs_retain; /* set the flag when it leaves */
};

/* What a subscription with delivery options remembers, or a share group. */
struct schedule {
    struct throttle *throttle;
    struct outboxes *outboxes;
    struct throttle_budget *budget;    /* of the client, or of the group's first member */
    struct sf_filter *filter;          /* a reference */
    struct subscription *subscription; /* NULL: it belongs to … */
    struct section *group;             /* … a share group */
    uint32_t turn;                     /* of its members */
    bool has_alarms;                   /* becomes or silent: */
    bool has_watchdogs;                /* becomes:<time> or silent: */
    bool has_partial;
    bool joins_topics; /* with per: */

    struct pending *unsent; /* in their order */
    struct pending *handed;
    size_t pending_bytes;
    size_t name_bytes;       /* that count with each message: the state file repeats the names of its subscriber */
    struct outbox *ready_in; /* NULL: it is not waiting for a turn to send */
    struct schedule *prev_ready, *next_ready; /* utlist: ready_in->ready */

    struct journal_entry *journal_entries; /* for alarm_journal.c */

    /* for scheduler.c and calendar.c */
    struct scheduler *scheduler;
    struct schedule **list;       /* a slot, or calendar.due; NULL: no message is due at a time */
    struct schedule *prev, *next; /* utlist, in that list */
    uint64_t filed_ms;            /* no message is due earlier */
    uint64_t number;              /* unique */
    uint64_t merged;              /* the number of the schedule whose keys it has copied last … */
    uint64_t merged_at;           /* … and scheduler.n_ticks then: other members bring the same */
    bool is_moving;               /* with the last member of its group */
    bool is_ending;               /* scheduler_end_every */
};

/* What is on its way to one client. */
struct outbox {
    struct outboxes *outboxes;
    struct session *session;
    struct throttle_budget budget;
    struct schedule *ready;            /* those with unsent copies */
    struct pending *handed;            /* in the order of the broker's queue */
    struct pending *to_probe;          /* owed ones that access control may have denied */
    uint32_t n_in_window;              /* late copies that were handed over while the client was online */
    uint32_t window;                   /* how many there may be */
    uint32_t n_left;                   /* counts signs that the broker's queue moves */
    uint32_t n_left_seen;              /* at the last review, or when the client went offline */
    struct retain_flags *retain_flags; /* NULL: none */
    uint64_t quiet_since_ms;
    uint32_t n_doublings;                     /* of the time after which a copy is sent again */
    bool is_congested;                        /* its socket took nothing: wait for the next review */
    struct outbox *prev_active, *next_active; /* utlist: outboxes.active; prev_active NULL: not in it */
    struct outbox *prev_review, *next_review; /* the same for outboxes.to_review */
};

/* Follows the schedules with alarms, also during a delivery. Zeroed: nobody does. */
struct alarm_observer {
    /* An alarm has got or lost its message. NULL: the key was armed or disarmed; replacing its message does not count. */
    void (*on_change)(void *user, struct schedule *schedule, uint64_t key, const struct pending *alarm);
    void (*on_end)(void *user, struct schedule *schedule);
    void *user;
};

struct outboxes {
    struct map by_key;        /* (schedule, key) -> the newest copy */
    struct map by_identity;   /* (outbox, identity) -> the copy that was handed over last */
    struct pending *last;     /* was handed over just now, and may leave at once; NULL: none */
    struct pending *spare;    /* memory for the next one; NULL: none */
    struct outbox *active;    /* those that may have something to send, in turns */
    struct outbox *to_review; /* those with owed copies that did not leave at once */
    uint32_t n_in_turn;       /* what the first active one has sent */
    uint64_t reviewed_ms;
    bool knows_qos;    /* a copy has shown whether … */
    bool upgrades_qos; /* … upgrade_outgoing_qos is set */
    struct throttle_host host;
    struct throttle_budget client_limits;
    struct alarm_observer observer;
    struct landmarks landmarks; /* noted only while an outbox is to be reviewed */
};

/* The pair that stands for a key in a map. Where pointers have 32 bits, the first takes the key's upper half. */
struct pair {
    const void *a, *b;
};

static inline struct pair pending_pair(const struct schedule *schedule, uint64_t key) {
    uintptr_t upper = (uintptr_t)(key >> 32);
    return (struct pair){(const void *)(((uintptr_t)schedule ^ upper) | 1), (const void *)(uintptr_t)key};
}

static inline bool pending_is_owed(const struct pending *pending) {
    return pending->message != NULL && !pending->is_last_try;
}

/* Make sure that the next pending_new succeeds. false: out of memory. */
bool pending_reserve(struct outboxes *outboxes) __attribute__((warn_unused_result));

/* Add an unsent copy, the newest of its key, without a message. NULL: out of memory. */
struct pending *pending_new(struct schedule *schedule, const struct throttle_ticket *ticket)
    __attribute__((warn_unused_result));
void pending_free(struct pending *pending);

/* The newest copy with this key. NULL: there is none. */
struct pending *pending_newest(const struct schedule *schedule, uint64_t key);

/* Whether a copy tells all that an older one of its key does. */
bool pending_covers(const struct pending *newer, const struct pending *older);

/* Whether an unsent copy must wait until an older one has left. That one could not be sent again after it, and no later
 * message would make up for it: it is an alarm, a partial update or retained state. */
bool pending_is_blocked(const struct pending *pending);

/* Replace the message (NULL: it is not owed any more). The copy takes over the reference. */
void pending_set_message(struct pending *pending, struct deferred_message *message);

/* The broker has an unsent copy now. Call map_reserve for by_identity first. */
void pending_hand_over(struct pending *pending, struct outbox *outbox, uintptr_t identity);

/* A handed copy is unsent again, and comes first. */
void pending_take_back(struct pending *pending);

/* Add a handed copy to outbox->to_probe, or remove it. */
void pending_set_probe(struct pending *pending, bool needs_probe);

/* Whether pending copies may use so much more memory. They leave a quarter of each limit to messages that must wait. */
bool pending_may_use(const struct schedule *schedule, size_t bytes);

/* Tell the observer of a change. */
void pending_report(struct schedule *schedule, uint64_t key, const struct pending *alarm);

#endif
