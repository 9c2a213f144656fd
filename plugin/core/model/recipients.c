/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The part of subscriptions.h that keeps a section's array of `struct recipient` in step with its members.
 *
 * READ counts a copy that it holds back in the recipient, and an index counts it once for all its subscriptions. So the
 * counters of a subscription are spread over several places, and this file adds them up.
 */
#include "plugin/core/model/subscriptions.h"

#include "plugin/core/model/subscriptions_internal.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

/* ---- the array ---- */

/* Move what a recipient has counted to its subscription. */
static void collect_counts(struct subscription *member, struct recipient *recipient) {
    member->dropped += (uint64_t)recipient->dropped + recipient->unknown;
    member->unknown += recipient->unknown;
    recipient->dropped = 0;
    recipient->unknown = 0;
}

static void collect_dropped(struct section *section) {
    for (uint32_t i = 0; i < section->n_listed; i++) {
        collect_counts(section->listed[i], &section->recipients[i]);
    }
    section->n_messages = 0;
}

/* What READ can ask first. Some options must know of each message for which the filter is false. */
static struct sf_guard guard_of(const struct sf_filter *filter) {
    const struct sf_delivery *delivery = filter == NULL ? NULL : sf_filter_delivery(filter);
    const bool sees_all = delivery != NULL && (delivery->has_becomes || delivery->disarms || delivery->tested != 0 ||
                                               sf_delivery_has_spike(delivery));
    return sf_filter_guard(sees_all ? NULL : filter, 0);
}

/* List the members that have come since the last message. false: out of memory. */
static bool list_newcomers(struct section *section) {
    struct recipient *recipients = realloc(section->recipients, section->n_members * sizeof *recipients);
    if (recipients == NULL) {
        return false;
    }
    section->recipients = recipients;
    struct subscription **listed = realloc(section->listed, section->n_members * sizeof *listed);
    if (listed == NULL) {
        return false;
    }
    section->listed = listed;
    struct subscription *member = section->n_listed == 0 ? section->members : listed[section->n_listed - 1]->next;
    for (; member != NULL; member = member->next) {
        const struct session *session = member->session;
        member->place = section->n_listed++;
        listed[member->place] = member;
        recipients[member->place] = (struct recipient){
            .client = session->client, .hash = session->hash, .guard = guard_of(member->terms.filter)};
    }
    return true;
}

bool section_list_recipients(struct section *section) {
    section->n_removed = 0;
    if (++section->n_messages == UINT16_MAX / 4) {
        collect_dropped(section);
    }
    return section->n_members > 0 && (section->n_listed == section->n_members || list_newcomers(section));
}

/* Its recipient in the array. NULL: there is none. */
static struct recipient *find_recipient(const struct subscription *subscription) {
    const struct section *section = subscription->section;
    if (subscription->place == NOT_LISTED || section->n_listed == 0) {
        return NULL;
    }
    uint32_t place = subscription->place < section->n_listed ? subscription->place : section->n_listed - 1;
    while (section->listed[place] != subscription) {
        place--;
    }
    return &section->recipients[place];
}

struct recipient *subscription_recipient(struct subscription *member) {
    struct recipient *recipient = find_recipient(member);
    if (recipient != NULL) {
        member->place = (uint32_t)(recipient - member->section->recipients);
    }
    return recipient;
}

void subscription_update_recipient(const struct subscription *member) {
    struct recipient *recipient = find_recipient(member);
    if (recipient != NULL) {
        recipient->guard = guard_of(member->terms.filter);
        recipient->skips_unknown = 0;
    }
}

static void free_recipients(struct section *section) {
    collect_dropped(section);
    free(section->recipients);
    free(section->listed);
    section->recipients = NULL;
    section->listed = NULL;
    section->n_listed = 0;
}

/* The others move down. If many go between two messages, it is cheaper to list the rest again. */
void subscription_remove_recipient(struct subscription *member) {
    enum { MAX_REMOVED = 16 };
    struct section *section = member->section;
    struct recipient *recipient = subscription_recipient(member);
    if (section->n_members == 1 || (recipient != NULL && ++section->n_removed > MAX_REMOVED)) {
        free_recipients(section);
    } else if (recipient != NULL) {
        struct subscription **listed = &section->listed[member->place];
        size_t n_after = --section->n_listed - member->place;
        collect_counts(member, recipient);
        memmove(recipient, recipient + 1, n_after * sizeof *recipient);
        memmove(listed, listed + 1, n_after * sizeof *listed);
    }
    member->place = NOT_LISTED;
}

/* ---- counters ---- */

/* An indexed subscription adds this to its own `dropped`, which may wrap around. */
static uint64_t n_searches(const struct subscription *subscription) {
    return subscription->stand_in == NULL ? 0 : subscription->section->index->n_searches;
}

/* The same for `unknown`. */
static uint64_t n_unknown_searches(const struct subscription *subscription) {
    const struct stand_in *stand_in = subscription->stand_in;
    return stand_in == NULL ? 0 : stand_in->unknown->own + *stand_in->unknown->of_field;
}

void subscription_set_stand_in(struct subscriptions *subscriptions, struct subscription *subscription,
                               struct stand_in *stand_in) {
    struct section *section = subscription->section;
    subscriptions->changes++;
    if (stand_in != NULL) {
        subscription_remove_recipient(subscription);
        DL_DELETE(section->members, subscription);
        section->n_members--;
        subscription->is_unknown_inexact |= stand_in->unknown->is_inexact;
    } else {
        DL_APPEND(section->members, subscription);
        section->n_members++;
    }
    subscription->dropped += n_searches(subscription);
    subscription->unknown += n_unknown_searches(subscription);
    subscription->stand_in = stand_in;
    subscription->dropped -= n_searches(subscription);
    subscription->unknown -= n_unknown_searches(subscription);
}

uint64_t subscription_dropped(const struct subscription *subscription) {
    const struct recipient *recipient = find_recipient(subscription);
    const uint64_t n = subscription->dropped + n_searches(subscription);
    return recipient == NULL ? n : n + recipient->dropped + recipient->unknown;
}

uint64_t subscription_unknown(const struct subscription *subscription) {
    const struct recipient *recipient = find_recipient(subscription);
    return subscription->unknown + n_unknown_searches(subscription) + (recipient == NULL ? 0 : recipient->unknown);
}

void subscription_reset_counters(struct subscription *subscription) {
    struct recipient *recipient = find_recipient(subscription);
    if (subscription_has_matched(subscription) || subscription_dropped(subscription) > 0) {
        subscription->watch.pending |= WATCH_LOST_COUNTERS;
    }
    subscription->passed = 0;
    subscription->bypassed = 0;
    subscription->share.taken_by_others = 0;
    subscription->dropped = -n_searches(subscription);
    subscription->unknown = -n_unknown_searches(subscription);
    subscription->is_unknown_inexact = subscription->stand_in != NULL && subscription->stand_in->unknown->is_inexact;
    if (recipient != NULL) {
        recipient->dropped = 0;
        recipient->unknown = 0;
    }
}
