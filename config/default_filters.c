/* SPDX-License-Identifier: BSD-3-Clause */
#include "config/default_filters.h"

#include "config/entries.h"
#include "config/rule_lint.h"
#include "util/topics.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NOTE_BYTES = 512 };

/* ---- reading ---- */

/* "for" */
static bool read_client(const struct entry_reader *reader, struct sf_schema *schema, const json_t *value,
                        struct sf_filter **out) {
    struct sf_options options = SF_OPTIONS_INIT;
    struct sf_error why;
    bool reads_message = false;
    if (value == NULL) {
        return true;
    }
    if (!json_is_string(value)) {
        return entry_refuse(reader, "\"for\" is not a string");
    }
    options.is_rule = true;
    if (sf_compile(schema, &options, json_string_value(value), json_string_length(value), out, &why) != SF_OK) {
        return entry_refuse(reader, "\"for\", offset %zu: %s", why.offset, why.text);
    }
    if (sf_rule_reads_message(*out, &reads_message) != SF_OK) {
        return entry_refuse(reader, "out of memory");
    }
    return !reads_message ||
           entry_refuse(reader,
                        "\"for\" says which clients get the filter, so it can read only $username and $clientid");
}

/* "filter" */
static bool read_filter(const struct entry_reader *reader, struct sf_schema *schema, const struct sf_options *options,
                        const json_t *value, struct sf_filter **out) {
    const char *text = json_string_value(value);
    struct sf_error why;
    if (value == NULL) {
        return true;
    }
    if (text == NULL) {
        return entry_refuse(reader, "\"filter\" is not a string");
    }
    if (text[0] == '?') {
        return entry_refuse(reader, "\"filter\" begins after the ? of a subscription: leave it out");
    }
    return sf_compile_delivery(schema, options, text, json_string_length(value), out, &why) == SF_OK ||
           entry_refuse(reader, "\"filter\", offset %zu: %s", why.offset, why.text);
}

static bool read_default_filter(struct entry_reader *reader, struct default_filters *default_filters,
                                const struct sf_options *options) {
    struct default_filter *entry = &default_filters->list[reader->index];
    json_t *object = entry_begin(reader);
    if (object == NULL) {
        return false;
    }
    entry->source = json_incref(object);
    entry->name = reader->name;
    entry->topic = entry_read_topic(reader);
    return entry->topic != NULL &&
           read_client(reader, default_filters->schema, json_object_get(object, "for"), &entry->for_client) &&
           read_filter(reader, default_filters->schema, options, json_object_get(object, "filter"), &entry->filter);
}

/* ---- notes ---- */

__attribute__((format(printf, 2, 3))) static void note(const struct default_filter *entry, const char *format, ...) {
    char text[NOTE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)json_array_append_new(entry->notes, json_string(text)); /* NULL if it was cut in the middle of a character */
}

static void note_filter(void *user, const char *text, size_t bytes) {
    note(user, "\"filter\": %.*s", (int)bytes, text);
}

/* $username <> 'x' is unknown for clients without a user name. */
static void note_anonymous(const struct default_filters *default_filters, const struct default_filter *entry) {
    static const char username[] = "\x01", clientid[] = "\x02"; /* that nobody has */
    default_filters_set_client(default_filters, NULL, clientid);
    bool is_for_anonymous = default_filter_is_for_client(default_filters, entry);
    default_filters_set_client(default_filters, username, clientid);
    if (!is_for_anonymous && default_filter_is_for_client(default_filters, entry)) {
        note(entry, "clients without a user name are left out; add OR $username IS NULL if it is for them too");
    }
}

/* Whether an earlier entry fits whenever this one does. */
static void note_hidden(const struct default_filters *default_filters, const struct default_filter *entry) {
    for (const struct default_filter *earlier = default_filters->list; earlier < entry; earlier++) {
        bool is_for_all = earlier->for_client == NULL || entry_has_same_filter(earlier->for_client, entry->for_client);
        if (is_for_all && topic_filter_is_within(entry->topic, earlier->topic)) {
            note(entry, "it is never used, because \"%s\" stands before it and fits first; change their order",
                 earlier->name);
            return;
        }
    }
}

static void write_notes(const struct default_filters *default_filters, struct default_filter *entry) {
    const json_t *filter = json_object_get(entry->source, "filter");
    entry->notes = json_array();
    rule_lint_topic(entry->notes, json_string_value(json_object_get(entry->source, "topic")), entry->topic,
                    "\"filter\"");
    if (entry->filter != NULL) {
        sf_filter_write_notes(entry->filter, json_string_value(filter), json_string_length(filter), false, note_filter,
                              entry);
    }
    note_anonymous(default_filters, entry);
    note_hidden(default_filters, entry);
}

/* ---- the list ---- */

static struct default_filters *new_default_filters(size_t n, size_t max_payload_bytes) {
    struct default_filters *default_filters = calloc(1, sizeof *default_filters + n * sizeof default_filters->list[0]);
    if (default_filters != NULL) {
        default_filters->n = n;
        default_filters->schema = sf_schema_new();
    }
    if (default_filters == NULL || default_filters->schema == NULL) {
        default_filters_free(default_filters);
        return NULL;
    }
    sf_schema_set_max_payload_bytes(default_filters->schema, max_payload_bytes);
    return default_filters;
}

static bool read_all(struct default_filters *default_filters, const json_t *value, const struct sf_options *options,
                     char *error) {
    static const char *const members[] = {"name", "for", "topic", "filter", "comment"};
    struct entry_reader reader = {.kind = "subscription", .list = value, .members = members, .error = error};
    for (; reader.index < default_filters->n; reader.index++) {
        if (!read_default_filter(&reader, default_filters, options)) {
            return false;
        }
    }
    default_filters->client = sf_message_new(default_filters->schema);
    for (size_t i = 0; i < default_filters->n && default_filters->client != NULL; i++) {
        write_notes(default_filters, &default_filters->list[i]);
    }
    return default_filters->client != NULL || snprintf(error, RULES_ERROR_BYTES, "out of memory") < 0;
}

struct default_filters *default_filters_read(const json_t *value, const struct sf_options *options,
                                             size_t max_payload_bytes, char error[RULES_ERROR_BYTES]) {
    size_t n = json_array_size(value);
    if ((value != NULL && !json_is_array(value)) || n > DEFAULT_FILTERS_MAX) {
        snprintf(error, RULES_ERROR_BYTES, "\"subscriptions\" takes a list of at most %d entries", DEFAULT_FILTERS_MAX);
        return NULL;
    }
    struct default_filters *default_filters = new_default_filters(n, max_payload_bytes);
    if (default_filters == NULL) {
        snprintf(error, RULES_ERROR_BYTES, "out of memory");
    } else if (!read_all(default_filters, value, options, error)) {
        default_filters_free(default_filters);
        default_filters = NULL;
    }
    return default_filters;
}

void default_filters_free(struct default_filters *default_filters) {
    if (default_filters == NULL) {
        return;
    }
    sf_message_free(default_filters->client);
    for (size_t i = 0; i < default_filters->n; i++) {
        struct default_filter *entry = &default_filters->list[i];
        sf_filter_unref(entry->for_client);
        sf_filter_unref(entry->filter);
        json_decref(entry->source);
        json_decref(entry->notes);
        free(entry->topic);
    }
    sf_schema_free(default_filters->schema);
    free(default_filters);
}

/* ---- finding ---- */

void default_filters_set_client(const struct default_filters *default_filters, const char *username,
                                const char *clientid) {
    sf_message_set_username(default_filters->client, username, username == NULL ? 0 : strlen(username));
    sf_message_set_clientid(default_filters->client, clientid, strlen(clientid));
}

bool default_filter_is_for_client(const struct default_filters *default_filters, const struct default_filter *entry) {
    return entry->for_client == NULL || sf_eval(entry->for_client, default_filters->client) == SF_TRUE;
}

const struct default_filter *default_filters_find(const struct default_filters *default_filters, const char *topic,
                                                  const char *username, const char *clientid) {
    default_filters_set_client(default_filters, username, clientid);
    for (size_t i = 0; i < default_filters->n; i++) {
        const struct default_filter *entry = &default_filters->list[i];
        if (topic_filter_is_within(topic, entry->topic) && default_filter_is_for_client(default_filters, entry)) {
            return entry;
        }
    }
    return NULL;
}

/* ---- for the log ---- */

static const struct default_filter *find_name(const struct default_filters *default_filters, const char *name) {
    for (size_t i = 0; default_filters != NULL && i < default_filters->n; i++) {
        if (strcmp(default_filters->list[i].name, name) == 0) {
            return &default_filters->list[i];
        }
    }
    return NULL;
}

static void add_change(char text[RULES_ERROR_BYTES], const char *what, const struct default_filter *entry) {
    size_t used = strlen(text);
    snprintf(text + used, RULES_ERROR_BYTES - used, "%ssubscription \"%s\" %s", used == 0 ? "" : ", ", entry->name,
             what);
}

void default_filters_describe_change(const struct default_filters *old, const struct default_filters *new,
                                     char text[RULES_ERROR_BYTES]) {
    const struct default_filter *last = NULL; /* where the previous entry is in `old` */
    text[0] = '\0';
    for (size_t i = 0; i < new->n; i++) {
        const struct default_filter *entry = &new->list[i];
        const struct default_filter *before = find_name(old, entry->name);
        if (before == NULL) {
            add_change(text, "added", entry);
        } else if (strcmp(before->topic, entry->topic) != 0 || !entry_has_same_filter(before->filter, entry->filter) ||
                   !entry_has_same_filter(before->for_client, entry->for_client)) {
            add_change(text, "changed", entry);
        } else if (last != NULL && before < last) {
            add_change(text, "moved", entry);
        }
        last = before == NULL ? last : before;
    }
    for (size_t i = 0; old != NULL && i < old->n; i++) {
        if (find_name(new, old->list[i].name) == NULL) {
            add_change(text, "removed", &old->list[i]);
        }
    }
}
