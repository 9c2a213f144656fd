/* SPDX-License-Identifier: BSD-3-Clause */
#include "dryrun/topic_lint.h"

#include "util/topics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NOTE_BYTES = 500 };

struct noter {
    sf_write_fn *write;
    void *user;
    struct sf_subscription split;
    char *text;  /* the entry with the filter at the end; the '?' is a NUL */
    char *topic; /* in `text`, after $share/<group>/ */
};

/* Say what is wrong, and how the subscription is written with another topic, unless that is too long. */
static void note(const struct noter *noter, const char *why, const char *topic, size_t bytes) {
    char text[NOTE_BYTES];
    char last = topic[bytes - 1]; /* an entry with the filter in its share name can have a wildcard here */
    const char *escape = last == '#' ? "%23" : last == '+' ? "%2B" : "";
    int used =
        snprintf(text, sizeof text, "%s; write %.*s%.*s%s?%s", why, (int)(noter->topic - noter->text), noter->text,
                 (int)bytes - (escape[0] != '\0'), topic, escape, noter->text + noter->split.expression_offset);
    bool fits = used > 0 && used < NOTE_BYTES;
    noter->write(noter->user, fits ? text : why, fits ? (size_t)used : strlen(why));
}

static void note_unseen(const struct noter *noter) {
    char *clean = topic_clean(noter->topic);
    if (clean != NULL && clean[0] != '\0' && strcmp(clean, noter->topic) != 0) {
        note(noter, "its topic has a blank at an end, or a character that cannot be seen", clean, strlen(clean));
    }
    free(clean);
}

/* Note a slash at either end of the topic. Some publishers use such topics, so the note suggests no correction. */
static void note_slashes(const struct noter *noter) {
    static const char first[] = "its topic begins with a /, which is right only if the publisher's topics do too";
    static const char last[] = "its topic ends with a /, which is right only if the publisher's topics do too";
    size_t bytes = strlen(noter->topic);
    if (bytes > 1 && noter->topic[0] == '/') {
        noter->write(noter->user, first, strlen(first));
    }
    if (bytes > 1 && noter->topic[bytes - 1] == '/') {
        noter->write(noter->user, last, strlen(last));
    }
}

/* Split noter->text. false: it has no filter, or is not valid. */
static bool split(struct noter *noter) {
    size_t bytes = 0;
    if (sf_subscription_reorder(noter->text, strlen(noter->text), &bytes, NULL) != SF_OK) {
        return false;
    }
    noter->text[bytes] = '\0';
    sf_subscription_split(noter->text, bytes, &noter->split);
    noter->text[noter->split.topic_bytes] = '\0';
    noter->topic = noter->text + noter->split.share_offset + noter->split.share_bytes;
    noter->topic += noter->split.share_bytes > 0 && *noter->topic == '/' ? 1 : 0;
    return noter->split.has_expression;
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
    if (!all && is_visible_ascii(entry)) {
        return;
    }
    struct noter noter = {.write = write, .user = user, .text = strdup(entry)};
    if (noter.text != NULL && split(&noter)) {
        note_unseen(&noter);
        if (all) {
            note_slashes(&noter);
        }
    }
    free(noter.text);
}
