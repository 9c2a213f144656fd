/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/subscribe/share_groups.h"

#include "config/rule_readers.h"
#include "plugin/broker/broker.h"
#include "plugin/options/scheduler.h"
#include "plugin/store/subscription_text.h"

#include <stdlib.h>
#include <string.h>

char *share_groups_describe_member(const struct permissions *permissions, const struct mosquitto *client,
                                   const char *plain, const char *filter, const struct rule **rule_out) {
    const struct rule *ignored = NULL;
    return permissions->rules == NULL
               ? strdup(filter)
               : rules_describe_member(permissions->rules, plain + share_topic_offset(plain), filter,
                                       mosquitto_client_username(client), mosquitto_client_id(client),
                                       rule_out == NULL ? &ignored : rule_out);
}

/* The first membership in a share group from `s` on. */
static struct subscription *find_membership(struct subscription *s) {
    while (s != NULL && (s->state != SUBSCRIPTION_HELD || s->section->shared == NULL)) {
        s = s->next_of_session;
    }
    return s;
}

/* Move a member to the group that it belongs to now. */
static void regroup(struct store *store, const struct permissions *permissions, const struct mosquitto *client,
                    struct subscription *member) {
    if (permissions->rules == NULL && member->takes_all && store_may_release(store, member)) {
        store_release(store, member); /* the member had a filter only because of rules, and there are none now */
        return;
    }
    char *group_filter = share_groups_describe_member(permissions, client, member->section->text,
                                                      sf_filter_text(member->terms.filter, NULL), NULL);
    if (group_filter != NULL) {
        const uintptr_t old_group = (uintptr_t)member->section; /* it may be freed */
        struct schedule *schedule = scheduler_leave_group(member);
        struct section *group = store_regroup(store, member, group_filter);
        scheduler_join_group(schedule, group);
        if ((uintptr_t)group != old_group && group->schedule != NULL) {
            throttle_forget_numbers(group->schedule->throttle); /* rules may have hidden them from some members */
        }
    }
    free(group_filter);
}

void share_groups_regroup(struct store *store, const struct permissions *permissions, const struct session *session) {
    const struct mosquitto *client = mosquitto_client(session->id);
    struct subscription *member = client == NULL ? NULL : find_membership(session->subscriptions);
    while (member != NULL) {
        struct subscription *next = find_membership(member->next_of_session); /* `member` may be freed */
        regroup(store, permissions, client, member);
        member = next;
    }
}

void share_groups_regroup_all(struct store *store, const struct permissions *permissions) {
    struct session *session, *next;
    HASH_ITER(hh, store->subscriptions.sessions, session, next) {
        share_groups_regroup(store, permissions, session);
    }
}
