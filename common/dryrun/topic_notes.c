/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Topics that are valid in a subscription with a filter, but probably mistakes. No message comes, and
 * nothing else says why. */
#include "common/dryrun/notes.h"

#include "common/util/topics.h"
#include "filter/base/subscription.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The topic of an entry, without $share/<group>/ and the filter. It is in `buffer`, which needs as many bytes as the
 * entry. NULL: the entry is not valid. */
static const char *read_topic(const char *entry, char *buffer) {
    struct sf_subscription split;
    if (sf_subscription_read(entry, strlen(entry), buffer, &split, NULL) != SF_OK) {
        return NULL;
    }
    return buffer + (split.share_bytes == 0 ? 0 : split.share_offset + split.share_bytes + 1);
}

/* Whether the topic filter after a prefix ends in %23 or %2B, as it must in the other spelling. */
static bool has_escaped_wildcard(struct sf_text entry) {
    const char *last = strrchr(entry.data, '/');
    return sf_subscription_prefix(entry.data, entry.bytes, NULL) > 0 &&
           (strcmp(last, "/%23") == 0 || strcasecmp(last, "/%2B") == 0);
}

/* Some publishers use topics with a slash at an end, so only `all` notes that. */
static void note_topic(const char *topic, bool all, sf_note_fn *write, void *user) {
    static const char unseen[] = "its topic has a blank at an end, or a character that cannot be seen";
    static const char slash[] =
        "its topic begins or ends with a /, which is right only if the publisher's topics do too";
    const size_t bytes = strlen(topic);
    char *clean = topic_clean(topic);
    if (clean != NULL && clean[0] != '\0' && strcmp(clean, topic) != 0) {
        write(user, &(struct sf_note){unseen});
    }
    free(clean);
    if (all && bytes > 1 && (topic[0] == '/' || topic[bytes - 1] == '/')) {
        write(user, &(struct sf_note){slash});
    }
}

static bool is_visible_ascii(const char *text) {
    while (*text > ' ' && *text <= '~') {
        text++;
    }
    return *text == '\0';
}

void topic_notes_write(const char *entry, bool all, sf_note_fn *write, void *user) {
    static const char escaped[] = "a filter begins with a ?, and %3F is an ordinary part of the topic";
    static const char literal[] = "a topic after the filter has no escapes, so write # for %23, and + for %2B";
    const struct sf_text sent = sf_text_of(entry);
    if (strchr(entry, '?') == NULL) {
        if (strstr(entry, "%3F") != NULL) {
            write(user, &(struct sf_note){escaped});
        }
        return;
    }
    if (sf_subscription_seems_cut(sent)) {
        const char *note = sf_subscription_cut_note(sent);
        write(user, &(struct sf_note){note});
        return;
    }
    if (has_escaped_wildcard(sent)) {
        write(user, &(struct sf_note){literal});
    }
    if (!all && is_visible_ascii(entry)) {
        return;
    }
    char *buffer = malloc(sent.bytes + 1);
    const char *topic = buffer == NULL ? NULL : read_topic(entry, buffer);
    if (topic != NULL) {
        note_topic(topic, all, write, user);
    }
    free(buffer);
}
