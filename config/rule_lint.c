/* SPDX-License-Identifier: BSD-3-Clause */
#include "config/rule_lint.h"

#include "config/entries.h"
#include "filter/base/utf8.h"
#include "filter/host.h"
#include "util/topics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct notes {
    json_t *list;
    /* about a topic filter */
    const char *sent; /* as its author wrote it */
    const char *topic;
    const char *place; /* where conditions belong: "read" or "write" */
    /* about a rule */
    struct sf_message *empty;
    const struct rule *rule;
    const char *part; /* "read" or "write" */
};

/* ---- topics ---- */

/* Say why "topic" is probably wrong, and what to write. */
static void note_topic(const struct notes *notes, const char *why, const char *better) {
    json_t *string = json_string(better);
    char *text = json_dumps(string, JSON_ENCODE_ANY); /* with quotes, and escapes if it needs them */
    if (text != NULL) {
        entry_note(notes->list, "%s; write \"topic\": %s", why, text);
    }
    free(text);
    json_decref(string);
}

static void note_unseen(const struct notes *notes) {
    if (strcmp(notes->sent, notes->topic) != 0) {
        note_topic(notes,
                   "its topic has spaces at the ends or characters that cannot be seen, and is read without them",
                   notes->topic);
    }
}

/* Letters with accents can be one character or two. MQTT compares bytes, and most publishers write one. */
static void note_accents(const struct notes *notes) {
    const char *topic = notes->topic;
    size_t bytes = strlen(topic);
    size_t length = 0;
    for (size_t i = 0; i < bytes; i += length) {
        uint32_t code = 0;
        length = sf_utf8_next(topic + i, bytes - i, &code);
        if (code >= 0x0300 && code <= 0x036F) {
            entry_note(
                notes->list,
                "an accent in its topic is a character of its own, <U+%04lX>, so it is not for topics where letter and "
                "accent are one; type the letter again",
                (unsigned long)code);
            return;
        }
    }
}

/* Whether a level has %u or %c, which an acl_file replaces. */
static bool has_placeholder(const char *level, size_t bytes) {
    for (size_t i = 0; i + 1 < bytes; i++) {
        if (level[i] == '%' && (level[i + 1] == 'u' || level[i + 1] == 'c')) {
            return true;
        }
    }
    return false;
}

static void note_placeholder(const struct notes *notes) {
    const char *topic = notes->topic;
    if (!has_placeholder(topic, strlen(topic))) {
        return;
    }
    char *wide = strdup(topic); /* with + in these levels */
    char *end = wide;
    for (const char *level = topic; wide != NULL; level++) {
        size_t bytes = strcspn(level, "/");
        bool is_placeholder = has_placeholder(level, bytes);
        memcpy(end, is_placeholder ? "+" : level, is_placeholder ? 1 : bytes);
        end += is_placeholder ? 1 : bytes;
        level += bytes;
        *end++ = *level;
        if (*level == '\0') {
            break;
        }
    }
    if (wide != NULL) {
        note_topic(notes, "only an acl_file replaces %u and %c, here they are plain text", wide);
    }
    free(wide);
}

/* Somebody wrote a whole subscription string, or only its escapes. */
static void note_filter(const struct notes *notes) {
    char *topic = strdup(notes->topic);
    if (topic == NULL) {
        return;
    }
    size_t before = strcspn(topic, "?");
    size_t bytes = before;
    bool has_filter = topic[before] == '?';
    bool is_topic = sf_topic_decode(topic, before, &bytes, NULL) == SF_OK;
    topic[bytes] = '\0';
    if (has_filter) {
        char why[100];
        snprintf(why, sizeof why, "a ? is plain text in a topic, and conditions belong in %s", notes->place);
        note_topic(notes, why, is_topic ? topic : "#");
    } else if (is_topic && bytes < before) {
        note_topic(notes, "%23 and %2B are plain text here", topic);
    }
    free(topic);
}

void rule_lint_topic(json_t *list, const char *sent, const char *topic, const char *place) {
    const struct notes notes = {.list = list, .sent = sent, .topic = topic, .place = place};
    note_unseen(&notes);
    note_accents(&notes);
    note_placeholder(&notes);
    note_filter(&notes);
}

/* ---- expressions ---- */

static void note_if_possible(void *user, const char *text, size_t bytes) {
    bool is_never = (bytes == strlen("sql:FALSE") && memcmp(text, "sql:FALSE", bytes) == 0) ||
                    (bytes == strlen("sql:NULL") && memcmp(text, "sql:NULL", bytes) == 0);
    *(bool *)user = !is_never;
}

/* Whether no message can satisfy `filter` if the client has no user name. */
static bool needs_username(const struct sf_filter *filter) {
    bool is_possible = true;
    bool has_clientid = false;
    return strstr(sf_filter_text(filter, NULL), "$username") != NULL &&
           sf_rule_write_for(filter, NULL, "", note_if_possible, &is_possible, &has_clientid) == SF_OK && !is_possible;
}

/* Whether `filter` needs User Properties: it is not true for a message without them. */
static bool needs_properties(struct sf_message *empty, const struct sf_filter *filter) {
    sf_message_set_username(empty, "user", strlen("user"));
    sf_message_set_clientid(empty, "client", strlen("client"));
    return sf_filter_property(filter, 0, NULL) != NULL && sf_eval(filter, empty) != SF_TRUE;
}

static void pass_on(void *user, const char *text, size_t bytes) {
    const struct notes *notes = user;
    entry_note(notes->list, "\"%s\": %.*s", notes->part, (int)bytes, text);
}

/* username = 'staff' compares a User Property, which few publishers set. */
static void note_client(const struct notes *notes, const struct sf_filter *filter) {
    const char *name;
    for (size_t i = 0; (name = sf_filter_property(filter, i, NULL)) != NULL; i++) {
        if (strcmp(name, "username") == 0 || strcmp(name, "clientid") == 0) {
            entry_note(notes->list, "\"%s\": %s is a User Property of the message; that of the client is $%s",
                       notes->part, name, name);
        }
    }
}

static void note_part(struct notes *notes, const char *part, const struct sf_filter *filter) {
    const json_t *source = json_object_get(notes->rule->source, part);
    if (filter == NULL) {
        return;
    }
    bool is_write = strcmp(part, "write") == 0; /* equal texts are one filter */
    notes->part = part;
    sf_filter_write_notes(filter, json_string_value(source), json_string_length(source), false, pass_on, notes);
    note_client(notes, filter);
    if (needs_username(filter)) {
        entry_note(notes->list,
                   "clients without a user name can %s nothing there; add OR $username IS NULL if they should",
                   is_write ? "publish" : "read");
    } else if (is_write && needs_properties(notes->empty, filter)) {
        entry_note(notes->list, "MQTT 3 clients can publish nothing there: their messages have no User Properties");
    }
}

json_t *rule_lint(const struct rule *rule, struct sf_message *empty) {
    struct notes notes = {.empty = empty, .rule = rule, .list = json_array()};
    const char *sent = json_string_value(json_object_get(rule->source, "topic"));
    rule_lint_topic(notes.list, sent, rule->topic, "\"read\" or \"write\"");
    note_part(&notes, "read", rule->read);
    note_part(&notes, "write", rule->write);
    return notes.list;
}

/* ---- formats ---- */

static bool reads_field(const struct sf_filter *filter, const char *start) {
    uint32_t slot;
    for (size_t i = 0; filter != NULL && (slot = sf_filter_field(filter, i)) != SF_NO_SLOT; i++) {
        bool is_property;
        if (sf_text_starts_with(sf_filter_field_name(filter, slot, &is_property), start) && !is_property) {
            return true;
        }
    }
    return false;
}

/* The Sparkplug topics among those of a rule, as a new string. NULL: there are none, or out of memory. */
static json_t *sparkplug_topics(const char *topic) {
    const char *name = strstr(topic, "spBv1.0/");
    if (name != NULL) {
        return strstr(name, "/STATE/") == NULL ? json_string(topic) : NULL;
    }
    if (strcmp(topic, "#") == 0) {
        return json_string("spBv1.0/#");
    }
    const bool has_some = topic[0] == '+' && (strstr(topic, "DATA/") != NULL || strstr(topic, "BIRTH/") != NULL ||
                                              strstr(topic, "CMD/") != NULL || topic[strspn(topic, "+/#")] == '\0');
    return has_some ? json_sprintf("spBv1.0%s", topic + 1) : NULL;
}

static bool is_decoded(const struct format_topics *formats, const char *topic) {
    for (size_t i = 0; formats != NULL && i < formats->n; i++) {
        if (topic_filter_is_within(topic, formats->filters[i])) {
            return true;
        }
    }
    return false;
}

/* Where a rule is only for Sparkplug, every field counts. Elsewhere most are those of JSON payloads. */
static void note_format(const struct rule *rule, const struct format_topics *formats) {
    const char *field = strstr(rule->topic, "spBv1.0/") != NULL ? "." : ".metrics";
    if (!reads_field(rule->read, field) && !reads_field(rule->write, field)) {
        return;
    }
    json_t *topics = sparkplug_topics(rule->topic);
    const char *topic = json_string_value(topics);
    if (topic != NULL && !is_decoded(formats, topic)) {
        entry_note(rule->notes,
                   "it reads fields of Sparkplug messages, which are all missing without a format, so IS NULL allows "
                   "everything; add {\"topic\": \"%.*sspBv1.0/#\", \"format\": \"sparkplug\"} to \"formats\"",
                   (int)(strstr(topic, "spBv1.0/") - topic), topic);
    }
    json_decref(topics);
}

void rule_lint_formats(struct rules *rules, const struct format_topics *formats) {
    for (size_t i = 0; i < rules->n; i++) {
        note_format(&rules->list[i], formats);
    }
}
