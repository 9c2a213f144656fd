/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/alarms/ended.h"

#include "common/throttle/recovery.h"
#include "plugin/core/broker/property_size.h"
#include "plugin/core/broker/user_property.h"
#include "plugin/features/options/alarms/denied_alarms.h"
#include "plugin/features/options/alarms/sent_alarms.h"
#include "plugin/features/options/outbox/confirm.h"
#include "plugin/features/rules/permissions.h"

#include <string.h>

static bool may_have_marks(const struct feed *feed) {
    const struct permissions *permissions = feed->outboxes->permissions;
    const struct section *section = feed->group == NULL ? feed->subscription->section : feed->group;
    return permissions == NULL || !permissions_restrict_reading(permissions, section_topic(section));
}

void ended_mark(struct pending *alarm) {
    alarm->has_ended = true;
    if (may_have_marks(alarm->feed)) {
        alarm->mark_epoch = feed_alarms(alarm->feed)->mark_epoch;
    }
}

void ended_unmark_all(struct feed *feed) {
    feed_alarms(feed)->mark_epoch = feed_alarms(feed)->mark_epoch % UINT32_MAX + 1;
}

static bool may_be_old(const struct feed *feed, const struct deferred_message *alarm,
                       const struct throttle_message *message) {
    const struct recovery_alarm own = {{alarm->text, alarm->topic_bytes}, deferred_message_payload(alarm)};
    return recovery_may_be_old(feed->options, own, message);
}

/* Apply the news of a message to the feed's alarms of one key, from the newest to the oldest. NEWS_MAY_BE_BACK
 * concerns only the newest, because that one arrives last. */
static void update_key(struct feed *feed, struct pending *alarm, const struct throttle_message *message,
                       enum recovery_news news) {
    for (size_t i = 0; alarm != NULL && i < MAX_OF_KEY; i++, alarm = alarm->older) {
        if (alarm->feed != feed || alarm->message == NULL || alarm->ticket.is_inherited) {
            continue;
        }
        if (strcmp(alarm->message->text, message->topic) != 0) {
            alarm->mark_epoch = 0; /* access control may deny the key's next alarm on that other topic */
        } else if (news == NEWS_RECOVERED && !ended_is_marked(alarm) && !may_be_old(feed, alarm->message, message)) {
            alarm->mark_epoch = feed_alarms(feed)->mark_epoch;
        } else {
            if (news == NEWS_MAY_BE_BACK) {
                alarm->mark_epoch = 0;
            }
            return;
        }
    }
    /* The search has stopped early, and may have missed the key's newest alarm. */
    if (alarm != NULL && news == NEWS_MAY_BE_BACK) {
        ended_unmark_all(feed);
    }
}

/* The key's alarm has ended: neither a crash nor the retry of a denied alarm may bring it again. */
static void prevent_repeat(struct feed *feed, uint64_t key, const struct throttle_message *message) {
    struct sent_alarm *sent = sent_alarms_find(feed, key);
    if (sent != NULL && !may_be_old(feed, sent->message, message)) {
        if (sent->state == SENT_DENIED) {
            denied_alarms_give_up(feed, key, GIVE_UP_ENDED);
        }
        sent_alarms_drop(sent);
    }
    struct pending *copy = pending_newest_own(feed, key);
    if (copy == NULL || copy->message == NULL || copy->ticket.is_detached || may_be_old(feed, copy->message, message)) {
        return;
    }
    copy->has_ended = true;
    if (pending_is_unsent_retry(copy)) {
        denied_alarms_give_up(feed, key, GIVE_UP_ENDED);
        confirm_finish(copy);
    } else if (copy->is_resent) {
        confirm_finish(copy);
    }
}

void ended_take(struct feed *feed, struct throttle_message *message, enum sf_truth truth, enum throttle_answer answer,
                const struct throttle_ticket *ticket) {
    /* A replayed message may be older than the alarms. */
    if (message->is_replay) {
        return;
    }
    uint64_t key;
    if (!throttle_key(feed->throttle, message, &key)) {
        ended_unmark_all(feed); /* the fields of per: are unreadable, so any key may have relapsed */
        return;
    }
    struct pending *newest = pending_newest(feed, key);
    if (newest == NULL && sent_alarms_find(feed, key) == NULL) {
        return;
    }
    const enum recovery_news news = recovery_news_of(feed->throttle, message, truth, answer);
    if (newest != NULL && may_have_marks(feed)) {
        update_key(feed, newest, message, news);
    }
    if (news == NEWS_RECOVERED || recovery_is_on_record(feed->throttle, message, answer, ticket)) {
        prevent_repeat(feed, key, message);
    }
}

bool ended_needs_property(const struct pending *pending, const mosquitto_property *own) {
    static const char *const name = ENDED_PROPERTY;
    /* Leave room for this property and for "silent": get: cannot read a message with too many. */
    return ended_is_marked(pending) && user_property_find(own, &name, 1) == NULL &&
           property_size(own).n + 2 <= SF_MAX_PROPERTIES;
}
