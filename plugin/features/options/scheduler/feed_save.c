/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/feed_save.h"

#include "plugin/features/options/alarms/active.h"
#include "plugin/features/options/alarms/rollbacks.h"
#include "plugin/features/options/alarms/sent_alarms.h"

struct saving {
    feed_save_fn *save;
    void *user;
};

static void save_deferred(void *user, uint64_t key, const void *message, uint64_t left_ms) {
    const struct saving *saving = user;
    saving->save(saving->user, &(struct saved_deferral){.message = message, .key = key, .left_ms = left_ms});
}

/* Whether an orderly stop must save a pending copy. The broker saves its queues itself, so a handed copy is saved only
 * in two cases. It may have been dropped, and has QoS 0, is an alarm or is retained state. Or it is an alarm of a share
 * group, whose member may not come back. A copy with a label is always saved, because others may have to follow it. */
static bool must_be_saved(const struct pending *pending) {
    const struct feed *feed = pending->feed;
    if (pending->duty != PENDING_OWED) {
        return false;
    }
    if (!pending_is_handed(pending) || pending->ticket.label != LABEL_NONE ||
        (feed->has_alarms && feed->group != NULL)) {
        return true;
    }
    return (pending->handover.qos == 0 || feed->has_alarms || pending->ticket.is_mirrored) &&
           !pending_has_found_room(pending);
}

static void save_pending(const struct pending *list, const struct saving *saving) {
    for (const struct pending *p = list; p != NULL; p = p->next) {
        if (must_be_saved(p)) {
            saving->save(saving->user,
                         &(struct saved_deferral){.message = p->message, .key = p->ticket.key, .pending = p});
        }
    }
}

void feed_save(const struct feed *feed, uint64_t now_ms, feed_save_fn *save, void *user) {
    struct saving saving = {save, user};
    for (const struct sent_alarm *s = feed_alarms(feed)->sent; s != NULL; s = s->next_sibling) {
        /* Skip a restored alarm whose key has a newer pending alarm. A restart could reverse their order. */
        if (s->state == SENT_DENIED || (s->state == SENT_RESTORED && pending_newest_own(feed, s->ticket.key) == NULL)) {
            save(user, &(struct saved_deferral){.message = s->message, .key = s->ticket.key, .sent = s});
        }
    }
    save_pending(feed->copies.handed, &saving);
    save_pending(feed->copies.unsent, &saving);
    throttle_save(feed->throttle, now_ms, save_deferred, &saving);
    for (const struct alarm *alarm = feed_alarms(feed)->active; alarm != NULL; alarm = alarm->next_sibling) {
        save(user, &(struct saved_deferral){.message = alarm->message, .alarm = alarm});
    }
    for (const struct rollback *each = feed_alarms(feed)->rollbacks; each != NULL; each = each->next_sibling) {
        if (each->phase == ROLLBACK_HAPPENED) { /* the broker saves the retained messages of the others now */
            save(user, &(struct saved_deferral){.message = each->message, .rollback = each});
        }
    }
}
