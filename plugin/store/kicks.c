/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/store/kicks.h"

#include "plugin/broker/broker.h"
#include "plugin/broker/quirks.h"
#include "plugin/store/broker_tree.h"
#include "plugin/store/subscription_text.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

struct kicked_group {
    struct kicked_group *next;
    const struct mosquitto *client; /* compared only */
    struct subscription *subscription;
    char *tree_text; /* the broker's; NULL: not changed */
    char plain[];    /* as the client wrote it, NUL-terminated */
};

/* Show other plugins the group with the client's name for it. This overwrites `tree_text` in the broker; NULL: it was
 * overwritten before. */
static void show_plain(struct kicks *kicks, struct subscription *subscription, const struct mosquitto *client,
                       char *tree_text) {
    const struct section *section = subscription->section;
    struct kicked_group *group = malloc(sizeof *group + section->text_bytes + 1);
    if (group == NULL) {
        return; /* other plugins see the name in the broker, and may deny it */
    }
    *group = (struct kicked_group){.client = client, .subscription = subscription, .tree_text = tree_text};
    subscription_write_plain(section->text, group->plain);
    const struct mosquitto_subscription member = {
        .clientid = subscription->session->id,
        .topic_filter = group->plain,
        .options = subscription->terms.options,
    };
    if (mosquitto_subscription_add(&member) > 0) {
        free(group);
        return;
    }
    if (tree_text != NULL) {
        memcpy(tree_text, group->plain, strlen(group->plain) + 1); /* it is shorter */
    }
    LL_PREPEND(kicks->groups, group);
}

static bool is_shown(const struct kicks *kicks, const struct subscription *subscription) {
    const struct kicked_group *group = kicks->groups;
    while (group != NULL && group->subscription != subscription) {
        group = group->next;
    }
    return group != NULL;
}

/* The held subscription of a share group in the tree. `text` may have been overwritten by the client's form at an
 * earlier kick. NULL: there is none. */
static struct subscription *find_group(const struct store *store, const struct session *session,
                                       const struct mosquitto *client, const char *text) {
    if (!share_has_filter(text)) {
        return store_find(store, client, text);
    }
    const struct section *section = section_find(&store->sections, text);
    struct subscription *subscription =
        section == NULL ? NULL : subscription_find(&store->subscriptions, session, section);
    return subscription == NULL || subscription->state != SUBSCRIPTION_HELD ? NULL : subscription;
}

void kicks_check(struct kicks *kicks, struct store *store, const struct mosquitto *client, const char *text) {
    struct session *session = store_session(store, client);
    if (session == NULL) {
        return;
    }
    session_set_unsure(&store->subscriptions, session);
    struct subscription *subscription = share_topic_offset(text) == 0 ? NULL : find_group(store, session, client, text);
    if (subscription != NULL && !is_shown(kicks, subscription)) {
        show_plain(kicks, subscription, client, share_has_filter(text) ? quirk_writable_topic(text) : NULL);
    }
}

void kicks_end(struct kicks *kicks, const struct mosquitto *client) {
    struct kicked_group *group, *next;
    LL_FOREACH_SAFE(kicks->groups, group, next) {
        if (group->client != client) {
            continue;
        }
        struct subscription *subscription = group->subscription;
        if (group->tree_text != NULL) {
            memcpy(group->tree_text, subscription->section->text, subscription->section->text_bytes + 1);
        }
        subscription->denied |= !broker_tree_remove(subscription->session->id, group->plain);
        LL_DELETE(kicks->groups, group);
        free(group);
    }
}

void kicks_forget(struct kicks *kicks) {
    struct kicked_group *group, *next;
    LL_FOREACH_SAFE(kicks->groups, group, next) {
        struct subscription *subscription = group->subscription;
        subscription->denied |= !broker_tree_remove(subscription->session->id, group->plain);
        LL_DELETE(kicks->groups, group);
        free(group);
    }
}
