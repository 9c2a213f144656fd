/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/dryrun/topic_lint.h"

#include "common/util/topics.h"
#include "filter/base/subscription.h"

#include <stdlib.h>
#include <string.h>

/* The topic of an entry, without $share/<group>/ and the filter. It is cut out of `text`. NULL: the entry has no filter, or
 * is not valid. */
static const char *cut_topic(char *text) {
    size_t bytes = 0;
    struct sf_subscription split;
    if (sf_subscription_reorder(text, strlen(text), &bytes, NULL) != SF_OK) {
        return NULL;
    }
    sf_subscription_split(text, bytes, &split);
    text[split.topic_bytes] = '\0';
    const char *topic = text + split.share_offset + split.share_bytes;
    topic += split.share_bytes > 0 && *topic == '/' ? 1 : 0;
    return split.has_expression ? topic : NULL;
}

/* Some publishers use topics with a slash at an end, so only `all` notes that. */
static void note_topic(const char *topic, bool all, sf_write_fn *write, void *user) {
    static const char unseen[] = "its topic has a blank at an end, or a character that cannot be seen";
    static const char slash[] =
        "its topic begins or ends with a /, which is right only if the publisher's topics do too";
    const size_t bytes = strlen(topic);
    char *clean = topic_clean(topic);
    if (clean != NULL && clean[0] != '\0' && strcmp(clean, topic) != 0) {
        write(user, unseen, strlen(unseen));
    }
    free(clean);
    if (all && bytes > 1 && (topic[0] == '/' || topic[bytes - 1] == '/')) {
        write(user, slash, strlen(slash));
    }
}

static bool is_visible_ascii(const char *text) {
    while (*text > ' ' && *text <= '~') {
        text++;
    }
    return *text == '\0';
}

void topic_lint(const char *entry, bool all, sf_write_fn *write, void *user) {
    static const char escaped[] = "a filter begins with a ?, and %3F is an ordinary part of the topic";
    if (strchr(entry, '?') == NULL) {
        if (strstr(entry, "%3F") != NULL) {
            write(user, escaped, strlen(escaped));
        }
        return;
    }
    if (sf_subscription_seems_cut((struct sf_text){entry, strlen(entry)})) {
        write(user, SF_CUT_ADVICE, strlen(SF_CUT_ADVICE));
        return;
    }
    if (!all && is_visible_ascii(entry)) {
        return;
    }
    char *text = strdup(entry);
    const char *topic = text == NULL ? NULL : cut_topic(text);
    if (topic != NULL) {
        note_topic(topic, all, write, user);
    }
    free(text);
}
