/* SPDX-License-Identifier: BSD-3-Clause
 *
 * scheduler: what subscriptions with options remember (docs/options.md). throttle/ decides; this module says whose schedule it
 * is, and finds those in which a message is due.
 *
 * A *schedule* belongs to one subscription, or to a share group. It begins with the first message, and ends with the filter,
 * the subscription, or the last member of the group.
 */
#ifndef PLUGIN_SCHEDULER_H
#define PLUGIN_SCHEDULER_H

#include "plugin/broker/log.h"
#include "plugin/deliver/deferred_message.h"
#include "throttle/throttle.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mosquitto_evt_acl_check;
struct section;
struct session;
struct subscription;

enum {
    SCHEDULER_SLOT_MS = 10,
    N_SCHEDULER_SLOTS = 2048, /* what is due later than they reach comes round again */
};

struct schedule {
    struct scheduler *scheduler;
    struct throttle *throttle;
    struct sf_filter *filter;          /* a reference */
    struct subscription *subscription; /* NULL: it belongs to … */
    struct section *group;             /* … a share group */
    uint32_t turn;                     /* of its members */
    struct throttle_budget *own;       /* of a share group; NULL: the budget of the client */
    struct schedule **list;            /* a slot, or scheduler.due; NULL: no message is due at a time */
    struct schedule *prev;             /* utlist, in that list */
    struct schedule *next;
    uint64_t filed_ms; /* the time of its slot; 0: it is in scheduler.due */
    size_t n_sent;     /* deferred messages in scheduler.sent */
    bool is_ending;    /* scheduler_end_every */
};

struct scheduler {
    struct throttle_host host;
    struct throttle_budget client; /* the limits for each */
    struct schedule *due;          /* a message may be due now; in turns */
    struct schedule *slots[N_SCHEDULER_SLOTS];
    uint64_t slot;                 /* the one that was looked at last */
    size_t n_filed;                /* schedules in slots */
    struct deferred_message *sent; /* deferred messages that the broker has not asked about yet, in their order */

    /* the message that was offered last, for its next subscriber */
    uint64_t message_number;
    struct throttle_message message;

    char beyond_client[LOG_TEXT_BYTES]; /* the first one beyond a limit; "": none */
    const char *beyond_limit;           /* the option that sets it */
    size_t beyond_value;
    bool is_beyond_logged;
};

/* `scheduler` must be zeroed. It does not know how to copy a message of the broker: see deferred_message.h. */
void scheduler_init(struct scheduler *scheduler, void *(*copy)(const void *check), void (*free)(void *deferred));

/* READ: whether a message goes out now. `truth` is what the filter of the subscription says, and `content` has the whole
 * message. `number` is the same for all copies of a message. */
bool scheduler_take(struct scheduler *scheduler, struct subscription *subscription, enum sf_truth truth,
                    struct sf_message *content, const struct mosquitto_evt_acl_check *check, uint64_t number);

/* A message waited when the broker was stopped: let it wait again, for the time that was left. */
void scheduler_restore(struct scheduler *scheduler, struct subscription *subscription, struct sf_message *content,
                       const struct mosquitto_evt_acl_check *check, uint64_t left_ms);

/* The next deferred message that is due. The caller owns it. NULL: none is. Clients take turns. */
struct deferred_message *scheduler_due(struct scheduler *scheduler);

/* The subscription that a deferred message goes to now. Members of a share group take turns, those that are online first. NULL: it is
 * gone. */
struct subscription *schedule_receiver(struct schedule *schedule);

/* In how many milliseconds a deferred message can be due: at most 100, because then it is time to look again. -1: none waits for a time. */
int scheduler_next_ms(const struct scheduler *scheduler);

/* Note that a deferred message is on its way, and that this is over. */
void scheduler_sent(struct scheduler *scheduler, struct deferred_message *deferred);
void scheduler_not_sent(struct scheduler *scheduler, struct deferred_message *deferred);

/* ---- for operators ---- */

/* Set the limits, for each client and for all. 0: no limit. */
struct scheduler_limits {
    size_t topics, waiting_bytes;
};
void scheduler_limit(struct scheduler *scheduler, struct scheduler_limits client, struct scheduler_limits all);

/* The counters of a subscription, or of its share group. NULL: it does not remember anything. */
const struct throttle_counts *scheduler_counts(const struct subscription *subscription);

void scheduler_reset_counters(struct scheduler *scheduler, const struct session *sessions);

/* ---- when the state ends ---- */

/* Forget everything, and free the schedule; NULL is allowed. */
void schedule_end(struct schedule *schedule);

/* A member moves to another share group: the schedule goes with the last one. */
struct schedule *scheduler_leave_group(const struct subscription *member);
void scheduler_join_group(struct schedule *schedule, struct section *group);

/* The client has subscribed, perhaps again with the same text. */
void scheduler_subscribed(struct subscription *subscription);

/* The operator changes or takes away a filter (`is_ending` false: not after all). true: messages that have waited for
 * `every` are on their way, so call it again at the next TICK. */
bool scheduler_end_every(struct subscription *subscription, bool is_ending) __attribute__((warn_unused_result));

/* The client is online, or not. */
void scheduler_set_online(struct session *session, bool is_online);

/* The broker reads its configuration again. */
void scheduler_reload(struct session *sessions);

#endif
