/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/group_merge.h"

#include "common/throttle/alarm_memory.h"
#include "common/util/clock.h"
#include "plugin/features/options/alarms/denied_alarms.h"
#include "plugin/features/options/alarms/sent_alarms.h"
#include "plugin/features/options/outbox/ordering.h"
#include "plugin/features/options/outbox/turns.h"
#include "plugin/features/options/scheduler/scheduler.h"
#include "plugin/features/options/scheduler/scheduler_changes.h"

#include <stdlib.h>

#include <utlist.h>

struct feed *group_merge_leave(const struct subscription *member) {
    struct section *group = member->section;
    struct feed *feed = group->share.feed;
    if (feed != NULL && group->n_members == 1) { /* the group ends with this member, so detach its feed */
        scheduling(feed)->is_moving = true;
        group->share.feed = NULL;
    }
    return feed;
}

/* Whether `feed` already owes this copy of another group. The parts of a divided group have the same copies. */
static bool owes_too(const struct feed *feed, const struct pending *copy) {
    const struct pending *own = pending_newest(feed, copy->ticket.key);
    for (size_t i = 0; own != NULL && i < MAX_OF_KEY; i++, own = own->older) {
        if (own->duty == PENDING_OWED && own->message->number == copy->message->number) {
            return true;
        }
    }
    return false;
}

static void copy_owed(struct feed *feed, const struct pending *list) {
    for (const struct pending *p = list; p != NULL; p = p->next) {
        /* Leave out results of mean:, min: and max:, because rules cannot check the messages that they come from. */
        if (p->duty == PENDING_OWED && !p->message->is_rewritten && !owes_too(feed, p)) {
            denied_alarms_replace(feed, p->ticket.key);
            ordering_due(feed, &p->ticket, deferred_message_ref(p->message));
        }
    }
}

bool feed_add_heir(struct feed *feed, struct section *group) {
    struct heir *heir = malloc(sizeof *heir);
    if (heir != NULL) {
        heir->group = group;
        LL_PREPEND(scheduling(feed)->heirs, heir);
    }
    return heir != NULL;
}

static uint64_t n_beyond_limit(const struct feed *feed) {
    return throttle_counts(feed->throttle)->beyond_limit;
}

static void warn_not_merged(struct feed *feed, uint64_t n) {
    struct outboxes *outboxes = feed->outboxes;
    limit_warning_not_merged(&outboxes->warnings, feed_payer(feed)->id, feed->budget, &outboxes->host.all, n);
}

/* The last member of `from` has joined `feed`, which now has the watchdogs to hand out. */
static void take_over_heirs(struct feed *feed, struct feed *from) {
    scheduling(feed)->has_unreadable |= scheduling(from)->has_unreadable;
    LL_CONCAT(scheduling(from)->heirs, scheduling(feed)->heirs);
    scheduling(feed)->heirs = scheduling(from)->heirs;
    scheduling(from)->heirs = NULL;
}

static void merge_keys(struct feed *feed, struct feed *from, enum move_cause cause) {
    const bool may_divide = cause == MOVE_NEW_RULES && !scheduling(from)->is_moving && has_watchdogs(from->options);
    if (cause == MOVE_NEW_USER && alarm_memory_is_used(feed->throttle)) {
        alarm_memory_merge_forgetting(feed->throttle, from->throttle, deferred_message_ref, (uint64_t)clock_ms());
    } else if (may_divide && feed_add_heir(from, feed->group)) {
        throttle_merge_idle(feed->throttle, from->throttle);
    } else {
        throttle_merge(feed->throttle, from->throttle, deferred_message_ref);
    }
    if (scheduling(from)->is_moving) {
        take_over_heirs(feed, from);
    }
}

/* Copy the keys and owed messages of another group's feed, once for all members that move between two TICKs. The
 * members may not be allowed to read them all. That is harmless, because rules check each copy. */
static void merge(struct feed *feed, struct feed *from, enum move_cause cause) {
    const bool is_repeated = scheduling(feed)->merged_from == scheduling(from)->number &&
                             scheduling(feed)->merged_at == feed_scheduler(from)->n_ticks;
    const bool brings_watchdogs = scheduling(from)->is_moving && scheduling(from)->heirs != NULL;
    if (is_repeated && !brings_watchdogs) {
        return;
    }
    scheduling(feed)->edits.n_intakes++;
    scheduling(feed)->merged_from = scheduling(from)->number;
    scheduling(feed)->merged_at = feed_scheduler(from)->n_ticks;
    /* A moving feed ends after the merge. Leave its keys out of the count, so that their copies fit the limit. */
    const size_t n_ending = scheduling(from)->is_moving ? throttle_n_keys(from->throttle) : 0;
    const uint64_t n_before = n_beyond_limit(feed);
    feed->outboxes->host.all.n_topics -= n_ending;
    merge_keys(feed, from, cause);
    warn_not_merged(feed, n_beyond_limit(feed) - n_before);
    feed->outboxes->host.all.n_topics += n_ending;
    if (!is_repeated) {
        copy_owed(feed, from->copies.handed);
        copy_owed(feed, from->copies.unsent);
        denied_alarms_merge(feed, from, (uint64_t)clock_ms());
    }
    feed_refile(feed);
    feed_report_all(feed);
}

/* At max_topics, take a place from the healthy topics that the new groups have just copied. */
static void make_room(struct outboxes *outboxes, const struct section **donor) {
    const struct throttle_budget *all = &outboxes->host.all;
    while (*donor != NULL && all->n_topics >= all->max_topics) {
        struct feed *feed = (*donor)->share.is_new ? (*donor)->share.feed : NULL;
        if (feed != NULL && throttle_give_up_topic(feed->throttle)) {
            limit_warning_count(&outboxes->warnings.of[LIMIT_NOT_MERGED], feed_payer(feed)->id, "max_topics",
                                all->max_topics);
        } else {
            *donor = (*donor)->next_of_all;
        }
    }
}

bool group_merge_watchdog(const struct feed *from, uint64_t key, struct section *group, const struct section **donor) {
    struct feed *feed = scheduler_get(feed_scheduler(from), group->members);
    if (feed == NULL) {
        return false;
    }
    make_room(feed->outboxes, donor);
    scheduling(feed)->edits.n_intakes++;
    const uint64_t n_before = n_beyond_limit(feed);
    const bool is_copied = throttle_merge_key(feed->throttle, from->throttle, key, deferred_message_ref);
    warn_not_merged(feed, n_beyond_limit(feed) - n_before);
    pending_report(feed, key, NULL);
    feed_refile(feed);
    return is_copied;
}

void group_merge_join(struct feed *feed, struct section *group, enum move_cause cause) {
    if (feed == NULL || group->share.feed == feed) {
        return;
    }
    if (group->members == NULL || !scheduling(feed)->is_moving || group->share.feed != NULL) {
        struct feed *joined = group->members == NULL ? NULL : scheduler_get(feed_scheduler(feed), group->members);
        if (joined != NULL) {
            merge(joined, feed, cause);
        }
        if (joined != NULL && scheduling(feed)->is_moving) {
            sent_alarms_merge(joined, feed);
        }
        if (scheduling(feed)->is_moving) {
            feed_end(feed);
        }
        return;
    }
    if (feed->group != group) {
        feed->group = group;
        if (cause == MOVE_NEW_USER) {
            scheduler_change_user(feed);
        }
        feed_report_all(feed);
    }
    scheduling(feed)->is_moving = false;
    group->share.feed = feed;
    feed_charge(feed, feed_payer(feed));
    turns_enlist(feed);
}
