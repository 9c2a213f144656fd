/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/group_split.h"

#include "filter/host.h"
#include "plugin/core/broker/broker.h"
#include "plugin/core/model/subscription_text.h"
#include "plugin/features/options/scheduler/group_merge.h"
#include "plugin/features/options/scheduler/scheduler.h"

bool group_may_read(const struct section *group, struct permissions *permissions,
                    const struct mosquitto_evt_acl_check *check) {
    struct mosquitto_evt_acl_check own = *check;
    own.client = mosquitto_client(group->members->session->id);
    return own.client != NULL && permissions_would_allow(permissions, &own);
}

/* Whether only the rules keep two groups apart. */
static bool is_sibling(const struct section *group, const struct section *other) {
    return other != group && other->members != NULL && other->share.share_hash == group->share.share_hash &&
           other->members->terms.filter == group->members->terms.filter && share_is_same(other->text, group->text);
}

/* Make all siblings the heirs. false: out of memory; some are missing. */
static bool add_siblings(struct feed *feed) {
    feed_clear_heirs(feed);
    for (struct section *other = feed->group->shared->groups; other != NULL; other = other->share.next) {
        if (is_sibling(feed->group, other) && !feed_add_heir(feed, other)) {
            return false;
        }
    }
    return true;
}

struct split {
    struct feed *feed;
    struct permissions *permissions;
    const struct section *donor; /* for group_merge_watchdog */
};

/* Copy a watchdog to the heirs that may read it. Returns whether the feed has no further use for it. The rules read
 * the message only once for all heirs. */
static bool hand_out(void *user, uint64_t key, const void *message) {
    struct split *split = user;
    struct feed *feed = split->feed;
    const struct mosquitto_evt_acl_check check = deferred_message_check(message, deferred_message_payload(message));
    bool is_taken = false;
    for (const struct heir *heir = scheduling(feed)->heirs; heir != NULL; heir = heir->next) {
        if (heir->group != feed->group && group_may_read(heir->group, split->permissions, &check)) {
            is_taken |= group_merge_watchdog(feed, key, heir->group, &split->donor);
        }
    }
    if (group_may_read(feed->group, split->permissions, &check)) {
        return false;
    }
    scheduling(feed)->has_unreadable |= !is_taken;
    return is_taken;
}

static void report_dropped(void *user, uint64_t key) {
    const struct split *split = user;
    pending_report(split->feed, key, NULL);
}

/* If all members have moved to the same group, that is the only heir. */
static bool is_divided(const struct feed *feed) {
    const struct heir *heir = scheduling(feed)->heirs;
    while (heir != NULL && heir->group == feed->group) {
        heir = heir->next;
    }
    return heir != NULL;
}

static void hand_out_all(struct feed *feed, struct split *split) {
    if (is_divided(feed)) {
        split->feed = feed;
        throttle_drop_deferred(feed->throttle, hand_out, report_dropped, split);
    }
    feed_clear_heirs(feed);
}

static void finish(struct feed *feed, struct split *split) {
    const bool has_all_heirs = !scheduling(feed)->has_unreadable || add_siblings(feed);
    if (is_divided(feed)) {
        scheduling(feed)->has_unreadable = !has_all_heirs;
    }
    hand_out_all(feed, split);
}

static bool lacks_watchdogs(const struct section *group) {
    return group->members != NULL && sf_filter_has_alarms(group->members->terms.filter) &&
           (group->share.feed == NULL || throttle_counts(group->share.feed->throttle)->waiting == 0);
}

/* Make a group the heir of its older siblings. If memory runs out, its watchdogs begin with the next messages. */
static void inherit_from_siblings(struct section *group) {
    for (const struct section *other = group->shared->groups; other != NULL; other = other->share.next) {
        if (!other->share.is_new && other->share.feed != NULL && is_sibling(group, other)) {
            (void)!feed_add_heir(other->share.feed, group);
        }
    }
}

void group_split_finish(const struct sections *sections, struct permissions *permissions) {
    struct split split = {.permissions = permissions, .donor = sections->all};
    for (const struct section *group = sections->all; group != NULL; group = group->next_of_all) {
        if (group->share.feed != NULL) {
            finish(group->share.feed, &split);
        }
    }
    for (struct section *group = sections->all; group != NULL; group = group->next_of_all) {
        if (group->share.is_new && lacks_watchdogs(group)) {
            inherit_from_siblings(group);
        }
    }
    for (const struct section *group = sections->all; group != NULL; group = group->next_of_all) {
        if (group->share.feed != NULL) {
            hand_out_all(group->share.feed, &split);
        }
    }
    for (struct section *group = sections->all; group != NULL; group = group->next_of_all) {
        group->share.is_new = false;
    }
}

void group_split_restored(const struct section *section, struct permissions *permissions,
                          const struct mosquitto_evt_acl_check *check) {
    struct feed *feed = section->share.feed;
    if (feed != NULL && feed->has_alarms && !group_may_read(section, permissions, check)) {
        scheduling(feed)->has_unreadable = true;
    }
}
