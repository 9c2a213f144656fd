/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/retry.h"

#include "plugin/features/options/alarms/denied_alarms.h"
#include "plugin/features/options/outbox/confirm.h"
#include "plugin/features/options/outbox/turns.h"

#include <utlist.h>

/* Whether it matters if a handed copy is lost: it keeps a message, or has a place in the window (flow.h). */
static bool needs_answer(const struct pending *pending) {
    return pending->message != NULL || pending->state == PENDING_HANDED_IN_WINDOW;
}

/* Whether a handed copy may be lost, and that matters. A copy without a message cannot be probed, so it is in doubt
 * even if the queue had room. */
static bool is_in_doubt(const struct pending *pending) {
    return needs_answer(pending) && (pending->message == NULL || !pending_has_found_room(pending));
}

/* Treat the copies in doubt as lost, so that owed ones are sent again. With QoS 1 or 2, send only the newest: when it
 * leaves the queue, the older ones are settled too. QoS 0 bypasses the queue, so send all such copies. A copy that may
 * have expired is sent again only if a later repeat has replaced its message. */
static void try_again(struct outbox *outbox, uint64_t now_ms) {
    bool has_tried = false, has_queued = false;
    for (struct pending *pending = pending_last_handed(outbox), *before; pending != NULL; pending = before) {
        before = pending_handed_before(pending);
        bool has_repeat = pending->duty == PENDING_OWED && pending->content != PENDING_OWN_MESSAGE;
        bool is_queued_again = pending->duty == PENDING_OWED && pending->handover.max_qos > 0 &&
                               (pending_publish_qos(pending) > 0 || outbox->outboxes->upgrade == QOS_UPGRADE_ON);
        if ((is_in_doubt(pending) || (has_repeat && confirm_may_have_expired(pending))) &&
            !(is_queued_again && has_queued)) {
            has_tried = true;
            has_queued |= is_queued_again;
            confirm_lose(pending);
        }
    }
    flow_retried(&outbox->flow, now_ms, outbox->copies.n_in_window, has_tried);
}

/* The newest handed copy that passes a test. NULL: there is none. */
static const struct pending *find_newest(const struct outbox *outbox, bool (*test)(const struct pending *)) {
    const struct pending *pending = pending_last_handed(outbox);
    while (pending != NULL && !test(pending)) {
        pending = pending_handed_before(pending);
    }
    return pending;
}

static void examine_quiet(struct outbox *outbox, uint64_t now_ms, bool is_stalled) {
    const struct pending *doubted = find_newest(outbox, is_in_doubt);
    bool is_overdue = doubted != NULL &&
                      (doubted->handover.retries_soon || doubted->handover.n_departures != outbox->flow.n_departures);
    bool awaits_probe = doubted != NULL && doubted->handover.prev_probe != NULL;
    if (find_newest(outbox, needs_answer) == NULL) {
        outbox_set_review(outbox, false);
    } else if ((is_overdue || is_stalled) && !awaits_probe) {
        try_again(outbox, now_ms);
    }
}

static void review(struct outbox *outbox, uint64_t now_ms) {
    enum flow_state state = flow_review(&outbox->flow, now_ms);
    if (state != FLOW_WAIT) {
        examine_quiet(outbox, now_ms, state == FLOW_STALLED);
    }
    struct feed *feed, *next;
    DL_FOREACH_SAFE2(outbox->ready, feed, next, turn.next) {
        if (feed->group != NULL) {
            turns_enlist(feed); /* another member of the group may be able to take the copy */
        }
    }
    outbox_wake(outbox);
}

void retry_review(struct scheduler *scheduler, uint64_t now_ms) {
    if (now_ms < scheduler->reviewed_ms + RETRY_REVIEW_MS) {
        return;
    }
    scheduler->reviewed_ms = now_ms;
    denied_alarms_retry(&scheduler->alarms, now_ms);
    struct outbox *outbox, *next;
    DL_FOREACH_SAFE2(scheduler->outboxes.to_review, outbox, next, next_review) {
        review(outbox, now_ms);
    }
}
