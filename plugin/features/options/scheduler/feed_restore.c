/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/feed_restore.h"

#include "common/throttle/alarm_memory.h"
#include "plugin/core/broker/broker.h"
#include "plugin/core/model/subscriptions.h"
#include "plugin/features/options/alarms/ended.h"
#include "plugin/features/options/alarms/labels.h"
#include "plugin/features/options/alarms/sent_alarms.h"
#include "plugin/features/options/outbox/confirm.h"
#include "plugin/features/options/outbox/ordering.h"
#include "plugin/features/options/outbox/turns.h"
#include "plugin/features/options/scheduler/scheduler_read.h"

#include <string.h>

static enum restore_outcome restore_due(struct feed *feed, const struct subscription *subscription,
                                        struct throttle_message *message, const struct saved_progress *progress) {
    struct scheduler *scheduler = feed_scheduler(feed);
    struct throttle_ticket ticket;
    throttle_restore_due(feed->throttle, message, scheduler->now_ms, &ticket);
    ticket.is_event |= progress->is_event;
    ticket.is_inherited = progress->is_inherited;
    ticket.is_detached = progress->is_detached;
    ticket.inherited_silent_s = progress->inherited_silent_s;
    /* The broker would have queued a message with QoS 1 or 2, so no newer one may replace it. */
    ticket.is_event |= outbox_qos(feed->outboxes, scheduler->live.check->qos, subscription) > 0;
    const bool was_sent = progress->stage == SAVED_SENT && feed->has_alarms;
    if (was_sent && feed->group == NULL) {
        return sent_alarms_restore(feed, &ticket, &scheduler->live) ? RESTORE_OK : RESTORE_NO_MEMORY;
    }
    struct deferred_message *deferred =
        was_sent ? live_message_pack(&scheduler->live) : live_message_defer(&scheduler->live);
    if (deferred == NULL) {
        return live_message_fits(&scheduler->live) ? RESTORE_NO_MEMORY : RESTORE_BEYOND_LIMIT;
    }
    struct pending *pending = ordering_add_due(feed, &ticket, deferred, message->may_exceed_limit);
    if (pending == NULL) {
        return RESTORE_NO_MEMORY;
    }
    if (was_sent) {
        pending_set_resent(pending);
    }
    pending->was_handed = !progress->is_never_handed;
    pending->had_crash = progress->deferral.is_outdated;
    if (progress->has_ended && feed->has_alarms) {
        ended_mark(pending);
    }
    if (progress->stage == SAVED_MAY_BE_QUEUED && feed->alarm_outbox != NULL) {
        confirm_restored(pending);
        turns_enlist(feed);
    }
    return RESTORE_OK;
}

/* A copy with a label is always sent: a queued message with the same payload may have another. A crash can leave lines
 * that newer ones have outdated, so nothing may follow an end, and no alarm may outlive it. false: out of memory. */
static bool restore_labelled(struct feed *feed, struct throttle_message *message,
                             const struct saved_progress *progress) {
    struct scheduler *scheduler = feed_scheduler(feed);
    const uint64_t id = progress->alarm.id;
    if (labels_has_end(feed, id)) {
        return true;
    }
    struct throttle_ticket raised = {0};
    if (label_is_end(progress->label) || progress->label == LABEL_FIRING_EDITED) {
        alarm_drop(alarm_with_id(feed, id));
        labels_resend_start(feed, id);
    } else if (!progress->alarm.is_edited) {
        throttle_restore_due(feed->throttle, message, scheduler->now_ms, &raised);
    }
    struct throttle_ticket ticket = labels_ticket(id, progress->label, raised.key);
    ticket.is_inherited = progress->is_inherited;
    ticket.inherited_silent_s = progress->inherited_silent_s;
    if (progress->stage == SAVED_SENT && pending_newest_own(feed, id) == NULL) {
        return sent_alarms_restore(feed, &ticket, &scheduler->live);
    }
    struct deferred_message *packed = live_message_pack(&scheduler->live);
    return packed != NULL && ordering_due(feed, &ticket, packed) != NULL;
}

/* After a crash, the next report decides about an alarm whose filter was edited. But the new filter may be of another kind,
 * and never get a report that it can judge. So if it cannot judge the saved one, the alarm ends. false: out of memory. */
static bool restore_active(struct feed *feed, struct throttle_message *message, struct saved_alarm saved) {
    if (saved.is_edited && sf_judge(feed->filter, message->content) == SF_UNKNOWN) {
        saved.is_outdated = false;
    }
    return edits_restore_alarm(feed, message, &saved);
}

/* Restore what only `resolve` and `while` write. */
static enum restore_outcome restore_resolving(struct feed *feed, struct throttle_message *message,
                                              const struct saved_progress *progress) {
    if (feed->alarm_outbox == NULL || (progress->stage != SAVED_ROLLBACK && progress->alarm.id == 0)) {
        return RESTORE_DAMAGED;
    }
    bool is_restored;
    if (progress->stage == SAVED_ROLLBACK) {
        is_restored = edits_restore_rollback(feed, message, progress->alarm.is_edited);
    } else if (progress->stage == SAVED_ACTIVE) {
        is_restored = restore_active(feed, message, progress->alarm);
    } else {
        is_restored = restore_labelled(feed, message, progress);
    }
    return is_restored ? RESTORE_OK : RESTORE_NO_MEMORY;
}

static enum restore_outcome restore_deferred(struct feed *feed, struct throttle_message *message,
                                             const struct throttle_saved *saved) {
    struct scheduler *scheduler = feed_scheduler(feed);
    struct throttle_ticket ticket;
    switch (throttle_restore(feed->throttle, message, scheduler->now_ms, saved, &ticket)) {
    case THROTTLE_NOT_DEFERRABLE:
        return RESTORE_UNREADABLE;
    case THROTTLE_BEYOND_LIMIT:
        return RESTORE_BEYOND_LIMIT;
    case THROTTLE_NO_MEMORY: /* live_message_defer also refuses a message that does not fit */
        return live_message_fits(&scheduler->live) ? RESTORE_NO_MEMORY : RESTORE_BEYOND_LIMIT;
    case THROTTLE_OK:
        break;
    }
    pending_report(feed, ticket.key, NULL);
    feed_refile(feed);
    return RESTORE_OK;
}

/* The state file has a line for a subscription whose filter remembers nothing. */
static enum restore_outcome why_no_options(const struct subscription *subscription) {
    return sf_filter_is_invalid(subscription->terms.filter) ? RESTORE_INVALID_FILTER : RESTORE_DAMAGED;
}

enum restore_outcome scheduler_restore(struct scheduler *scheduler, struct subscription *subscription,
                                       struct sf_message *content, const struct mosquitto_evt_acl_check *check,
                                       uint64_t number, struct saved_progress progress) {
    const bool is_edited = progress.alarm.is_edited;
    if (!subscription->remembers && !is_edited) {
        return why_no_options(subscription);
    }
    /* A topic that was apart may always have been hidden, so it must not join the readable ones. What was joined stays
     * even if its topic is hidden now, because the right can come back. */
    if (!progress.was_joined && scheduler_joins_by_rights(scheduler, subscription) &&
        acl_file_hides(mosquitto_client(subscription->session->id), check->topic)) {
        return RESTORE_OK;
    }
    struct feed *feed =
        is_edited ? scheduler_get_for_alarms(scheduler, subscription) : scheduler_get(scheduler, subscription);
    if (feed == NULL) {
        return RESTORE_NO_MEMORY;
    }
    struct throttle_message *message = feed_describe(feed, subscription, content, check, number, FROM_PUBLISHER);
    message->may_exceed_limit = feed->has_alarms;
    scheduler->live.budget = feed->has_alarms ? &scheduler->restored : &scheduler->outboxes.host.all;
    if (saved_progress_is_resolving(&progress)) {
        return restore_resolving(feed, message, &progress);
    }
    if (progress.stage == SAVED_NOT_DUE) {
        return restore_deferred(feed, message, &progress.deferral);
    }
    return restore_due(feed, subscription, message, &progress);
}

bool scheduler_set_seed(struct scheduler *scheduler, const uint64_t seed[2]) {
    if (scheduler->n_made > 0) {
        return false;
    }
    memcpy(scheduler->outboxes.host.key, seed, sizeof scheduler->outboxes.host.key);
    return true;
}

enum restore_outcome scheduler_restore_memory(struct scheduler *scheduler, struct subscription *subscription,
                                              const struct alarm_memory *memory) {
    static const enum restore_outcome outcomes[] = {
        [THROTTLE_OK] = RESTORE_OK,
        [THROTTLE_NOT_DEFERRABLE] = RESTORE_DAMAGED,
        [THROTTLE_BEYOND_LIMIT] = RESTORE_BEYOND_LIMIT,
        [THROTTLE_NO_MEMORY] = RESTORE_NO_MEMORY,
    };
    if (!subscription->remembers) {
        return why_no_options(subscription);
    }
    struct feed *feed = scheduler_get(scheduler, subscription);
    return feed == NULL ? RESTORE_NO_MEMORY : outcomes[alarm_memory_restore(feed->throttle, memory)];
}
