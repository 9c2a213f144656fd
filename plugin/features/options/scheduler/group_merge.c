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

struct schedule *group_merge_leave(const struct subscription *member) {
    struct section *group = member->section;
    struct schedule *schedule = group->share.schedule;
    if (schedule != NULL && group->n_members == 1) { /* the group ends with this member, so detach its schedule */
        scheduling(schedule)->is_moving = true;
        group->share.schedule = NULL;
    }
    return schedule;
}

/* Whether `schedule` already owes this copy of another group. The parts of a divided group have the same copies. */
static bool owes_too(const struct schedule *schedule, const struct pending *copy) {
    const struct pending *own = pending_newest(schedule, copy->ticket.key);
    for (size_t i = 0; own != NULL && i < MAX_OF_KEY; i++, own = own->older) {
        if (own->duty == PENDING_OWED && own->message->number == copy->message->number) {
            return true;
        }
    }
    return false;
}

static void copy_owed(struct schedule *schedule, const struct pending *list) {
    for (const struct pending *p = list; p != NULL; p = p->next) {
        /* Leave out results of mean:, min: and max:, because rules cannot check the messages that they come from. */
        if (p->duty == PENDING_OWED && !p->message->is_rewritten && !owes_too(schedule, p)) {
            denied_alarms_replace(schedule, p->ticket.key);
            ordering_due(schedule, &p->ticket, deferred_message_ref(p->message));
        }
    }
}

bool schedule_add_heir(struct schedule *schedule, struct section *group) {
    struct heir *heir = malloc(sizeof *heir);
    if (heir != NULL) {
        heir->group = group;
        LL_PREPEND(scheduling(schedule)->heirs, heir);
    }
    return heir != NULL;
}

static uint64_t n_beyond_limit(const struct schedule *schedule) {
    return throttle_counts(schedule->throttle)->beyond_limit;
}

static void warn_not_merged(struct schedule *schedule, uint64_t n) {
    struct outboxes *outboxes = schedule->outboxes;
    limit_warning_not_merged(&outboxes->warnings, schedule_payer(schedule)->id, schedule->budget, &outboxes->host.all,
                             n);
}

/* The last member of `from` has joined `schedule`, which now has the watchdogs to hand out. */
static void take_over_heirs(struct schedule *schedule, struct schedule *from) {
    scheduling(schedule)->has_unreadable |= scheduling(from)->has_unreadable;
    LL_CONCAT(scheduling(from)->heirs, scheduling(schedule)->heirs);
    scheduling(schedule)->heirs = scheduling(from)->heirs;
    scheduling(from)->heirs = NULL;
}

static void merge_keys(struct schedule *schedule, struct schedule *from, enum move_cause cause) {
    const bool may_divide = cause == MOVE_NEW_RULES && !scheduling(from)->is_moving && has_watchdogs(from->options);
    if (cause == MOVE_NEW_USER && alarm_memory_is_used(schedule->throttle)) {
        alarm_memory_merge_forgetting(schedule->throttle, from->throttle, deferred_message_ref, (uint64_t)clock_ms());
    } else if (may_divide && schedule_add_heir(from, schedule->group)) {
        throttle_merge_idle(schedule->throttle, from->throttle);
    } else {
        throttle_merge(schedule->throttle, from->throttle, deferred_message_ref);
    }
    if (scheduling(from)->is_moving) {
        take_over_heirs(schedule, from);
    }
}

/* Copy the keys and owed messages of another group's schedule, once for all members that move between two TICKs. The
 * members may not be allowed to read them all. That is harmless, because rules check each copy. */
static void merge(struct schedule *schedule, struct schedule *from, enum move_cause cause) {
    const bool is_repeated = scheduling(schedule)->merged_from == scheduling(from)->number &&
                             scheduling(schedule)->merged_at == schedule_scheduler(from)->n_ticks;
    const bool brings_watchdogs = scheduling(from)->is_moving && scheduling(from)->heirs != NULL;
    if (is_repeated && !brings_watchdogs) {
        return;
    }
    scheduling(schedule)->edits.n_intakes++;
    scheduling(schedule)->merged_from = scheduling(from)->number;
    scheduling(schedule)->merged_at = schedule_scheduler(from)->n_ticks;
    /* A moving schedule ends after the merge. Leave its keys out of the count, so that their copies fit the limit. */
    const size_t n_ending = scheduling(from)->is_moving ? throttle_n_keys(from->throttle) : 0;
    const uint64_t n_before = n_beyond_limit(schedule);
    schedule->outboxes->host.all.n_topics -= n_ending;
    merge_keys(schedule, from, cause);
    warn_not_merged(schedule, n_beyond_limit(schedule) - n_before);
    schedule->outboxes->host.all.n_topics += n_ending;
    if (!is_repeated) {
        copy_owed(schedule, from->copies.handed);
        copy_owed(schedule, from->copies.unsent);
        denied_alarms_merge(schedule, from, (uint64_t)clock_ms());
    }
    schedule_refile(schedule);
    schedule_report_all(schedule);
}

/* At max_topics, take a place from the healthy topics that the new groups have just copied. */
static void make_room(struct outboxes *outboxes, const struct section **donor) {
    const struct throttle_budget *all = &outboxes->host.all;
    while (*donor != NULL && all->n_topics >= all->max_topics) {
        struct schedule *schedule = (*donor)->share.is_new ? (*donor)->share.schedule : NULL;
        if (schedule != NULL && throttle_give_up_topic(schedule->throttle)) {
            limit_warning_count(&outboxes->warnings.of[LIMIT_NOT_MERGED], schedule_payer(schedule)->id, "max_topics",
                                all->max_topics);
        } else {
            *donor = (*donor)->next_of_all;
        }
    }
}

bool group_merge_watchdog(const struct schedule *from, uint64_t key, struct section *group,
                          const struct section **donor) {
    struct schedule *schedule = scheduler_get(schedule_scheduler(from), group->members);
    if (schedule == NULL) {
        return false;
    }
    make_room(schedule->outboxes, donor);
    scheduling(schedule)->edits.n_intakes++;
    const uint64_t n_before = n_beyond_limit(schedule);
    const bool is_copied = throttle_merge_key(schedule->throttle, from->throttle, key, deferred_message_ref);
    warn_not_merged(schedule, n_beyond_limit(schedule) - n_before);
    pending_report(schedule, key, NULL);
    schedule_refile(schedule);
    return is_copied;
}

void group_merge_join(struct schedule *schedule, struct section *group, enum move_cause cause) {
    if (schedule == NULL || group->share.schedule == schedule) {
        return;
    }
    if (group->members == NULL || !scheduling(schedule)->is_moving || group->share.schedule != NULL) {
        struct schedule *joined =
            group->members == NULL ? NULL : scheduler_get(schedule_scheduler(schedule), group->members);
        if (joined != NULL) {
            merge(joined, schedule, cause);
        }
        if (joined != NULL && scheduling(schedule)->is_moving) {
            sent_alarms_merge(joined, schedule);
        }
        if (scheduling(schedule)->is_moving) {
            schedule_end(schedule);
        }
        return;
    }
    if (schedule->group != group) {
        schedule->group = group;
        if (cause == MOVE_NEW_USER) {
            scheduler_change_user(schedule);
        }
        schedule_report_all(schedule);
    }
    scheduling(schedule)->is_moving = false;
    group->share.schedule = schedule;
    schedule_charge(schedule, schedule_payer(schedule));
    turns_enlist(schedule);
}
