/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/deferred_state.h"

#include "filter/host.h"
#include "plugin/options/deferred_json.h"
#include "plugin/store/subscription_text.h"
#include "util/clock.h"
#include "util/topics.h"

#include <stdlib.h>
#include <string.h>

/* ---- saving ---- */

struct item {
    const struct schedule *schedule;
    struct saved_deferral saved;
};

/* All deferred messages, in the order of publishing. The subscribers of a message are then adjacent, and the file has
 * the message only once. */
struct snapshot {
    struct state_source source; /* first, so that its callbacks can cast it to the snapshot */
    struct item *items;         /* NULL: add_item only counts */
    size_t n, n_written;
    const struct schedule *schedule; /* whose messages are being added */
    bool has_queued_alarms;          /* the broker saves handed alarms now, so their journal lines must go */
};

static void add_item(void *user, const struct saved_deferral *saved) {
    struct snapshot *snapshot = user;
    if (snapshot->items != NULL) {
        snapshot->items[snapshot->n] = (struct item){snapshot->schedule, *saved};
    }
    snapshot->n++;
}

static void add_items(struct snapshot *snapshot, const struct session *sessions) {
    snapshot->n = 0;
    for (const struct subscription *s = subscriptions_first(sessions); s != NULL; s = subscription_after(s)) {
        bool is_first_member = s->section->shared != NULL && s->section->members == s;
        snapshot->schedule = is_first_member ? s->section->schedule : s->schedule;
        if (snapshot->schedule != NULL && snapshot->items == NULL) {
            throttle_send_results(snapshot->schedule->throttle, (uint64_t)clock_ms()); /* as unsent copies */
        }
        if (snapshot->schedule != NULL) {
            schedule_save(snapshot->schedule, add_item, snapshot);
            snapshot->has_queued_alarms |= snapshot->schedule->has_alarms && snapshot->schedule->copies.handed != NULL;
        }
    }
}

static int compare_items(const void *a, const void *b) {
    const struct deferred_message *x = ((const struct item *)a)->saved.message;
    const struct deferred_message *y = ((const struct item *)b)->saved.message;
    int order = (x->number > y->number) - (x->number < y->number);
    return order != 0 ? order : y->is_rewritten - x->is_rewritten; /* results arrive before their message */
}

static void begin_copy(struct state_source *source) {
    ((struct snapshot *)source)->n_written = 0;
}

static bool add_copy(struct state_source *source, struct json_text *text) {
    struct snapshot *snapshot = (struct snapshot *)source;
    struct deferred_lines lines = {.text = text};
    for (; snapshot->n_written < snapshot->n; snapshot->n_written++) {
        const struct item *item = &snapshot->items[snapshot->n_written];
        if (deferred_json_is_part(&lines, item->saved.message)) {
            return true;
        }
        deferred_json_write(&lines, item->schedule, &item->saved, 0);
    }
    return false;
}

void deferred_state_save(struct store *store) {
    struct snapshot snapshot = {.source = {.begin_copy = begin_copy, .add_copy = add_copy}};
    if (store->file == NULL) {
        return;
    }
    add_items(&snapshot, store->subscriptions.sessions);
    if (snapshot.n > 0 || snapshot.has_queued_alarms) {
        snapshot.items = calloc(snapshot.n + 1, sizeof *snapshot.items);
    }
    if (snapshot.items != NULL) {
        add_items(&snapshot, store->subscriptions.sessions);
        qsort(snapshot.items, snapshot.n, sizeof *snapshot.items, compare_items);
        state_file_replace_source(store->file, &snapshot.source);
    } else if (snapshot.n > 0) {
        log_error("out of memory at this stop: only watchdogs and alarms are saved, as in a crash.");
    }
    store_close_file(store, snapshot.n);
    free(snapshot.items);
}

/* ---- restoring ---- */

struct restoring {
    struct store *store;
    struct scheduler *scheduler;
    struct tracker *tracker;
    struct permissions *permissions;
    struct mosquitto_evt_acl_check message; /* the last message read from the file */
    enum restore_outcome reading;           /* of reading that message */
    uint64_t number;                        /* of that message */
    json_int_t id;                          /* of that message in the file */
    const struct section *split; /* the first group that restore_split has given that message to; NULL: none */
    size_t n_lines[RESTORE_OUTCOMES];
    size_t n_without_group;           /* lines of share groups that have not come back */
    char first_group[LOG_TEXT_BYTES]; /* the topic filter of the first such line */
};

/* All share groups that have the same topic filter as the shared subscription `name`. */
static const struct section *groups_beside(const struct store *store, const char *name) {
    const struct shared_topic *shared = shared_topic_find(&store->sections, name + share_topic_offset(name));
    return shared == NULL ? NULL : shared->groups;
}

/* The share group that had this name in the broker. NULL: it has not come back. */
static const struct section *find_group(const struct store *store, const char *name) {
    const struct section *group = name != NULL && share_has_filter(name) ? groups_beside(store, name) : NULL;
    while (group != NULL && (group->members == NULL || !share_has_same_filter(group->text, name))) {
        group = group->next;
    }
    return group;
}

/* The share group of a line. NULL: it has none, or that has not come back. */
static const struct section *find_group_of(const struct store *store, const struct state_deferred *line) {
    const char *name = json_string_value(json_object_get(line->waiting, "group"));
    const struct section *group = find_group(store, name);
    /* Up to version 1.2.0, a group's name included its rules, each after "%0A". No group has such a name now, so find
     * the group through the line's client. */
    const struct mosquitto *client =
        group == NULL && name != NULL && strstr(name, "%0A") != NULL ? mosquitto_client(line->client) : NULL;
    const struct subscription *member = client == NULL ? NULL : store_find(store, client, line->topic);
    return member == NULL ? group : member->section;
}

static void read_message(struct restoring *restoring, const struct state_deferred *line) {
    struct tracker *tracker = restoring->tracker;
    deferred_json_free(&restoring->message);
    restoring->id = deferred_json_message_id(line->waiting);
    restoring->split = NULL;
    restoring->reading = deferred_json_read(line, &restoring->message);
    if (restoring->reading == RESTORE_OK && !message_bind(&tracker->alone.message, &restoring->message)) {
        restoring->reading = RESTORE_NO_MEMORY;
    }
    if (restoring->reading == RESTORE_OK) {
        message_set_payload(&tracker->alone.message, &restoring->message);
        restoring->number = ++tracker->messages;
    }
}

/* Restore the last message read for a subscription. Do nothing if that is NULL, or has another filter by now. */
static void restore_for(struct restoring *restoring, struct subscription *subscription, const json_t *waiting) {
    if (subscription != NULL && deferred_json_has_filter(waiting, subscription->terms.filter)) {
        enum restore_outcome outcome =
            scheduler_restore(restoring->scheduler, subscription, restoring->tracker->alone.message.bound,
                              &restoring->message, restoring->number, deferred_json_progress(waiting));
        restoring->n_lines[outcome]++;
    }
}

static bool is_alarm_of(const struct section *group, const struct state_deferred *line) {
    const struct sf_delivery *options =
        group->members == NULL ? NULL : sf_filter_delivery(group->members->terms.filter);
    return options != NULL && sf_delivery_has_alarms(options) && share_is_same(group->text, line->topic) &&
           deferred_json_has_filter(line->waiting, group->members->terms.filter);
}

/* New rules may have split a share group into several. Give the line's alarm once to each of them that may read it.
 * false: none of them has this filter with alarms. */
static bool restore_split(struct restoring *restoring, const struct state_deferred *line) {
    const struct section *group = groups_beside(restoring->store, line->topic);
    while (group != NULL && !is_alarm_of(group, line)) {
        group = group->next;
    }
    if (group == NULL || group == restoring->split) {
        return group != NULL;
    }
    for (restoring->split = group; group != NULL; group = group->next) {
        struct mosquitto_evt_acl_check check = restoring->message;
        check.client = is_alarm_of(group, line) ? mosquitto_client(group->members->session->id) : NULL;
        if (check.client != NULL && permissions_may_read(restoring->permissions, &check)) {
            restore_for(restoring, group->members, line->waiting);
        }
    }
    permissions_event(restoring->permissions);
    return true;
}

/* Whether the last message read is the one that this line was written for. Somebody may have deleted or changed a
 * line. */
static bool has_its_message(const struct restoring *restoring, const struct state_deferred *line) {
    return json_is_object(line->waiting) && deferred_json_message_id(line->waiting) == restoring->id &&
           topic_filters_overlap(line->topic + share_topic_offset(line->topic), restoring->message.topic);
}

static void restore_line(void *user, const struct state_deferred *line) {
    struct restoring *restoring = user;
    if (deferred_json_has_message(line->waiting)) {
        read_message(restoring, line);
    }
    if (line->is_forgotten) {
        return;
    }
    if (restoring->reading != RESTORE_OK) {
        restoring->n_lines[restoring->reading]++;
        return;
    }
    if (!has_its_message(restoring, line)) {
        restoring->n_lines[RESTORE_DAMAGED]++;
        return;
    }
    const struct section *group = find_group_of(restoring->store, line);
    bool lacks_members =
        (group == NULL ? 0 : group->n_members) < json_integer_value(json_object_get(line->waiting, "members"));
    if (lacks_members && restore_split(restoring, line)) {
        return;
    }
    const struct mosquitto *client = mosquitto_client(line->client);
    struct subscription *subscription = client == NULL ? NULL : store_find(restoring->store, client, line->topic);
    if (group != NULL && share_is_same(group->text, line->topic)) {
        subscription = group->members;
    }
    if (subscription == NULL && share_topic_offset(line->topic) > 0 && restoring->n_without_group++ == 0) {
        log_text(restoring->first_group, line->topic);
    }
    restore_for(restoring, subscription, line->waiting);
}

static void log_losses(const struct restoring *restoring) {
    static const char *const reasons[RESTORE_OUTCOMES] = {
        [RESTORE_BEYOND_LIMIT] =
            "they are beyond plugin_opt_max_topics, plugin_opt_max_waiting_bytes or the same limits for one client",
        [RESTORE_UNREADABLE] = "their per: fields cannot be read",
        [RESTORE_DAMAGED] = "their messages in the state file are damaged or missing",
        [RESTORE_NO_MEMORY] = "out of memory",
    };
    for (size_t outcome = RESTORE_OK + 1; outcome < RESTORE_OUTCOMES; outcome++) {
        if (restoring->n_lines[outcome] > 0) {
            log_warning("%zu deferred messages and watchdogs were not restored from '%s': %s. Their topics are watched "
                        "again from their next message.",
                        restoring->n_lines[outcome], restoring->store->path, reasons[outcome]);
        }
    }
    if (restoring->n_without_group > 0) {
        log_warning("the restart has ended %zu watchdogs and deferred messages of shared subscriptions such as %s, "
                    "because the broker has not restored these subscriptions. No alarm will come for a device that "
                    "has just failed. To keep them, use persist-sqlite and persistent sessions (docs/operations.md).",
                    restoring->n_without_group, restoring->first_group);
    }
}

void deferred_state_restore(struct store *store, struct scheduler *scheduler, struct tracker *tracker,
                            struct permissions *permissions) {
    struct restoring restoring = {.store = store,
                                  .scheduler = scheduler,
                                  .tracker = tracker,
                                  .permissions = permissions,
                                  .reading = RESTORE_DAMAGED};
    char error[STATE_FILE_ERROR_BYTES];
    if (store->path != NULL && !state_file_read_deferred(store->path, restore_line, &restoring, error)) {
        log_error("some deferred messages and watchdogs were not restored: %s.", error);
    }
    deferred_json_free(&restoring.message);
    log_losses(&restoring);
}
