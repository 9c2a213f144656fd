/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/config/entries.h"

#include "common/util/log_text.h"
#include "common/util/topics.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_NAME_CHARACTERS = 64, NOTE_BYTES = 600 /* a note on a filter, and what stands before it */ };

bool entry_refuse(const struct entry_reader *reader, const char *format, ...) {
    int used = reader->name == NULL
                   ? snprintf(reader->error, RULES_ERROR_BYTES, "%s %zu: ", reader->kind, reader->index + 1)
                   : snprintf(reader->error, RULES_ERROR_BYTES, "%s \"%s\": ", reader->kind, reader->name);
    if (used > 0 && used < RULES_ERROR_BYTES) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(reader->error + used, RULES_ERROR_BYTES - (size_t)used, format, arguments);
        va_end(arguments);
    }
    log_make_safe(reader->error);
    return false;
}

void entry_note(json_t *notes, const char *format, ...) {
    char text[NOTE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    log_make_safe(text);
    (void)json_array_append_new(notes, json_string(text));
}

void entry_add_change(char text[RULES_ERROR_BYTES], const char *kind, const char *name, const char *what) {
    static const char more[] = ", and more";
    size_t used = strlen(text);
    size_t more_bytes = sizeof more - 1;
    if (used >= more_bytes && strcmp(text + used - more_bytes, more) == 0) {
        return;
    }
    size_t room = RULES_ERROR_BYTES - more_bytes - used;
    if ((size_t)snprintf(text + used, room, "%s%s \"%s\" %s", used == 0 ? "" : ", ", kind, name, what) >= room) {
        memcpy(text + used, more, sizeof more);
    }
}

bool entry_find(const json_t *names, const char *name, size_t *index_out) {
    const json_t *index = json_object_get(names, name);
    *index_out = (size_t)json_integer_value(index);
    return index != NULL;
}

bool entry_has_same_filter(const struct sf_filter *a, const struct sf_filter *b) {
    return a == NULL || b == NULL ? a == b : strcmp(sf_filter_text(a, NULL), sf_filter_text(b, NULL)) == 0;
}

/* Whether `text` can be a name. It becomes a level of a $SYS topic. */
static bool is_name(const char *text) {
    size_t characters = 0;
    for (const char *p = text; *p != '\0'; p++) {
        unsigned char c = (unsigned char)*p;
        bool is_control = c < 0x20 || c == 0x7F || (c == 0xC2 && (unsigned char)p[1] < 0xA0);
        if (is_control || strchr("/+#", *p) != NULL) {
            return false;
        }
        characters += (c & 0xC0) != 0x80;
    }
    return characters > 0 && characters <= MAX_NAME_CHARACTERS;
}

static bool read_name(struct entry_reader *reader) {
    const char *name = json_string_value(json_object_get(json_array_get(reader->list, reader->index), "name"));
    if (name == NULL || !is_name(name)) {
        return entry_refuse(reader, "it needs a \"name\" of 1 to 64 characters, without / + # and control characters");
    }
    reader->name = name;
    if (json_object_get(reader->names, name) != NULL) {
        return entry_refuse(reader, "there are two %ss of this name", reader->kind);
    }
    return json_object_set_new(reader->names, name, json_integer((json_int_t)reader->index)) == 0 ||
           entry_refuse(reader, "out of memory");
}

static bool is_member(const struct entry_reader *reader, const char *key) {
    size_t i = 0;
    while (strcmp(reader->members[i], key) != 0) {
        if (strcmp(reader->members[i++], "comment") == 0) {
            return false;
        }
    }
    return true;
}

static bool refuse_member(const struct entry_reader *reader, const char *key) {
    char known[100];
    size_t used = 0;
    for (size_t i = 0; used < sizeof known && strcmp(reader->members[i], "comment") != 0; i++) {
        used += (size_t)snprintf(known + used, sizeof known - used, "%s%s", i == 0 ? "" : ", ", reader->members[i]);
    }
    return entry_refuse(reader, "\"%s\" is not %s or comment", log_text(key).text, known);
}

json_t *entry_begin(struct entry_reader *reader) {
    json_t *object = json_array_get(reader->list, reader->index);
    const char *key;
    json_t *value;
    reader->name = NULL;
    if (!json_is_object(object)) {
        entry_refuse(reader, "it is not an object");
        return NULL;
    }
    if (reader->names != NULL && !read_name(reader)) {
        return NULL;
    }
    json_object_foreach(object, key, value) {
        if (!is_member(reader, key)) {
            refuse_member(reader, key);
            return NULL;
        }
    }
    return object;
}

/* What else to say about a topic that is not valid. */
static const char *topic_proposal(const char *topic) {
    if (strchr(topic, '?') != NULL) {
        return ". What follows the ? belongs in \"filter\" of an entry in \"subscriptions\"";
    }
    return strchr(topic, ',') == NULL ? "" : ". Commas do not separate topics, so give each an entry of its own";
}

char *entry_read_topic(const struct entry_reader *reader) {
    const char *sent = json_string_value(json_object_get(json_array_get(reader->list, reader->index), "topic"));
    char *topic = topic_clean(sent == NULL ? "" : sent);
    /* Cleaning can leave nothing of a valid topic such as " ". Then use the topic as it was written. */
    if (topic != NULL && !topic_is_filter(topic) && sent != NULL) {
        free(topic);
        topic = strdup(sent);
    }
    if (topic == NULL) {
        entry_refuse(reader, "out of memory");
    } else if (!topic_is_filter(topic)) {
        entry_refuse(reader, "it needs a \"topic\", one topic filter such as sensors/+/temperature or sensors/#%s",
                     topic_proposal(topic));
        free(topic);
        topic = NULL;
    }
    return topic;
}
