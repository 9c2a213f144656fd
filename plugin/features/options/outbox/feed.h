/* SPDX-License-Identifier: BSD-3-Clause
 *
 * feed: supplies one subscription that has delivery options. It holds the throttle that selects the messages, and the
 * pending copies that are on their way. The words are explained in outbox.h.
 *
 * The members of a share group have one feed together. Otherwise `every:1m` would let a message through for each
 * member. scheduler.c makes and ends feeds. Comments in the struct name the files that write it.
 *
 * Each higher directory keeps its own *part* of a feed, and of an outbox. A part begins with the part below it, so
 * all share one allocation and one address, and a cast finds each of them:
 *
 *     outbox/         struct feed              struct outbox
 *     alarms/         struct feed_alarms       struct client_alarms       alarm_parts.h
 *     scheduler/      struct feed_scheduling   struct client_scheduling   scheduler_parts.h
 *     outbox_state/   struct feed_journal      struct client_journal      alarm_journal.c
 *
 * Only scheduler.c and outbox_get know the full sizes, so never copy or allocate either struct elsewhere. The casts drop
 * `const`: as with a pointer member, it does not extend to the other parts.
 */
#ifndef PLUGIN_FEED_H
#define PLUGIN_FEED_H

#include "common/throttle/throttle.h"
#include "filter/host.h"
#include "plugin/core/model/subscriptions.h"
#include "plugin/features/options/outbox/charge.h"

#include <stdbool.h>

/* The pending copies of a feed, and the memory that they take with their messages. */
struct pending_lists {
    struct pending *unsent; /* in their order */
    struct pending *handed;
    struct account account; /* counts against the limits of delivery options */
    struct account resent;  /* does not: see pending_set_resent */
};

/* The place of a feed among those that want to send. */
struct feed_turn {
    struct outbox *outbox;                      /* NULL: the feed has nothing that it can send */
    struct feed *prev, *next;                   /* utlist: outbox->ready */
    struct feed *prev_awaiting, *next_awaiting; /* utlist: outboxes->awaiting_journal; prev NULL: not in it */
};

struct feed {
    struct pending_lists copies; /* pending.c */
    struct feed_turn turn;       /* turns.c */
    uint64_t replays_read_ms;    /* replays.c: as in queue_watch, for its own alarms, sent or not */

    /* The files of scheduler/ set the rest, which says what the feed is for */
    struct outboxes *outboxes;
    struct throttle *throttle;
    struct throttle_budget *budget;    /* that of feed_payer */
    struct sf_filter *filter;          /* a reference */
    const struct sf_delivery *options; /* of the filter */
    struct subscription *subscription; /* NULL: the feed belongs to `group` */
    struct section *group;
    /* The client's outbox, if the feed has alarms. The alarms of a topic keep their order across all the client's
     * subscriptions, so that outbox lists them. NULL: the feed has no alarms, or belongs to a share group. */
    struct outbox *alarm_outbox;
    size_t name_bytes; /* extra charge per message for a very long client ID and topic filter */
    bool has_alarms;   /* sf_delivery_has_alarms */
    bool is_ending;    /* the filter is about to end, so `every` defers nothing (scheduler_end_every) */
};

/* The subscription that stands for the feed: its own, or that of a share group's first member. */
static inline struct subscription *feed_subscriber(const struct feed *feed) {
    return feed->group == NULL ? feed->subscription : feed->group->members;
}

/* The *payer* is the client against whose limits the feed counts: the subscriber, or a group's first member. */
static inline struct session *feed_payer(const struct feed *feed) {
    return feed_subscriber(feed)->session;
}

/* A member's number for throttle_set_receiver. It stays the same if the member moves to another group. */
static inline uint16_t feed_receiver(const struct session *session) {
    return (uint16_t)(session->hash % THROTTLE_MAX_RECEIVER + 1);
}

static inline bool feed_has_copies(const struct feed *feed) {
    return feed->copies.unsent != NULL || feed->copies.handed != NULL;
}

/* The memory of a feed's pending copies, with their messages. */
static inline size_t feed_copy_bytes(const struct feed *feed) {
    return feed->copies.account.bytes + feed->copies.resent.bytes;
}

/* The prefix of a subscription such as ?every:1m/home/t. In a share group, that of the first member. NULL: none. */
static inline const struct prefix *feed_prefix(const struct feed *feed) {
    return feed_subscriber(feed)->terms.prefix;
}

/* Whether the options raise alarms by a timer: `silent:` or `becomes:<time>`. */
static inline bool has_watchdogs(const struct sf_delivery *options) {
    return options->becomes_s > 0 || options->silent_s > 0;
}

/* The time of the `silent:` that has raised the alarm with this ticket. 0: `silent:` has not raised it. */
static inline uint32_t feed_silent_s(const struct feed *feed, const struct throttle_ticket *ticket) {
    return ticket->is_inherited ? ticket->inherited_silent_s : feed->options->silent_s;
}

/* Whether the alarms of a feed have ends. Only a default filter can bring `resolve` to a share group, which then gets
 * its alarms as without it. */
static inline bool feed_resolves(const struct feed *feed) {
    return feed->options->resolves && feed->group == NULL;
}

static inline bool feed_has_per(const struct feed *feed) {
    return sf_delivery_n(feed->options, SF_LIST_PER) > 0;
}

#endif
