/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/deliver/alarm_journal.h"

#include "plugin/deliver/deferred_json.h"

#include <stdlib.h>

#include <utlist.h>

/* One key of a schedule. */
struct journal_entry {
    struct schedule *schedule; /* NULL: it has ended */
    uint64_t key;
    uint64_t number;
    size_t bytes;                                      /* of its lines; 0: it has never had any */
    struct journal_entry *prev, *next;                 /* journal->entries */
    struct journal_entry *prev_changed, *next_changed; /* journal->changed; prev_changed NULL: not in it */
    struct journal_entry *prev_sibling, *next_sibling; /* schedule->journal_entries */
};

/* ---- entries ---- */

static void set_changed(struct alarm_journal *journal, struct journal_entry *entry, bool is_changed) {
    if (is_changed && entry->prev_changed == NULL) {
        DL_APPEND2(journal->changed, entry, prev_changed, next_changed);
    } else if (!is_changed && entry->prev_changed != NULL) {
        DL_DELETE2(journal->changed, entry, prev_changed, next_changed);
        entry->prev_changed = NULL;
    }
}

static void add_number(struct alarm_journal *journal, struct journal_entry *entry) {
    entry->number = ++journal->last_number;
    DL_APPEND(journal->entries, entry);
}

static void remove_number(struct alarm_journal *journal, struct journal_entry *entry) {
    if (journal->next_to_copy == entry) {
        journal->next_to_copy = entry->next;
    }
    DL_DELETE(journal->entries, entry);
}

static void leave_schedule(struct alarm_journal *journal, struct journal_entry *entry) {
    if (entry->schedule != NULL) {
        const struct pair pair = pending_pair(entry->schedule, entry->key);
        map_remove(&journal->by_key, pair.a, pair.b);
        DL_DELETE2(entry->schedule->journal_entries, entry, prev_sibling, next_sibling);
        entry->schedule = NULL;
    }
}

static void free_entry(struct alarm_journal *journal, struct journal_entry *entry) {
    journal->source.live_bytes -= entry->bytes;
    set_changed(journal, entry, false);
    leave_schedule(journal, entry);
    remove_number(journal, entry);
    free(entry);
}

/* NULL: out of memory. */
static struct journal_entry *new_entry(struct alarm_journal *journal, struct schedule *schedule, uint64_t key) {
    const struct pair pair = pending_pair(schedule, key);
    struct journal_entry *entry = malloc(sizeof *entry);
    if (entry == NULL || !map_put(&journal->by_key, pair.a, pair.b, entry)) {
        free(entry);
        return NULL;
    }
    *entry = (struct journal_entry){.schedule = schedule, .key = key};
    DL_APPEND2(schedule->journal_entries, entry, prev_sibling, next_sibling);
    add_number(journal, entry);
    return entry;
}

/* ---- changes ---- */

static const struct pending *oldest_alarm(const struct schedule *schedule, uint64_t key) {
    const struct pending *alarm = pending_newest(schedule, key);
    while (alarm != NULL && alarm->older != NULL) {
        alarm = alarm->older;
    }
    return alarm;
}

static bool is_idle(const struct schedule *schedule, uint64_t key) {
    return schedule == NULL ||
           (throttle_waiting(schedule->throttle, key) == NULL && pending_newest(schedule, key) == NULL);
}

static void mark(struct alarm_journal *journal, struct journal_entry *entry) {
    if (entry->bytes == 0 && is_idle(entry->schedule, entry->key)) {
        free_entry(journal, entry);
    } else {
        set_changed(journal, entry, true);
    }
}

/* Without memory the key is not written, and survives only an orderly stop. */
static void on_change(void *user, struct schedule *schedule, uint64_t key) {
    struct alarm_journal *journal = user;
    const struct pair pair = pending_pair(schedule, key);
    struct journal_entry *entry = map_get(&journal->by_key, pair.a, pair.b);
    if (entry == NULL && !is_idle(schedule, key)) {
        entry = new_entry(journal, schedule, key);
    }
    if (entry != NULL) {
        mark(journal, entry);
    }
}

static void on_end(void *journal, struct schedule *schedule) {
    while (schedule->journal_entries != NULL) {
        struct journal_entry *entry = schedule->journal_entries;
        leave_schedule(journal, entry);
        mark(journal, entry);
    }
}

/* ---- lines ---- */

static bool is_part(const struct deferred_lines *lines, const struct journal_entry *next) {
    if (next->schedule == NULL) {
        return deferred_json_is_part(lines, NULL);
    }
    const struct pending *alarm = oldest_alarm(next->schedule, next->key);
    return deferred_json_is_part(lines, alarm != NULL ? alarm->message
                                                      : throttle_waiting(next->schedule->throttle, next->key));
}

/* Returns whether the key has any messages. */
static bool write_entry(struct alarm_journal *journal, struct journal_entry *entry, struct deferred_lines *lines) {
    const struct schedule *schedule = entry->schedule;
    size_t before = lines->text->used;
    if (schedule == NULL) {
        return false;
    }
    for (const struct pending *alarm = oldest_alarm(schedule, entry->key); alarm != NULL; alarm = alarm->newer) {
        if (alarm->message != NULL) {
            const struct saved_message due = {.message = alarm->message, .is_due = true};
            deferred_json_write(lines, schedule, &due, entry->number);
        }
    }
    const struct saved_message armed = {.message = throttle_waiting(schedule->throttle, entry->key)};
    if (armed.message != NULL) {
        deferred_json_write(lines, schedule, &armed, entry->number);
    }
    size_t bytes = lines->text->used - before;
    if (bytes > 0) {
        journal->source.live_bytes += bytes - entry->bytes;
        entry->bytes = bytes;
    }
    return bytes > 0 || lines->text->failed;
}

/* The new lines come first: a crash in between repeats an alarm, but loses none. */
static void write_change(struct alarm_journal *journal, struct journal_entry *entry, struct deferred_lines *lines) {
    uint64_t old_number = entry->bytes == 0 ? 0 : entry->number;
    set_changed(journal, entry, false);
    remove_number(journal, entry);
    add_number(journal, entry);
    if (!write_entry(journal, entry, lines)) {
        free_entry(journal, entry);
    }
    if (old_number != 0) {
        state_file_add_forget(lines->text, old_number);
    }
}

static bool add_changes(struct state_source *source, struct json_text *text) {
    struct alarm_journal *journal = (struct alarm_journal *)source;
    struct deferred_lines lines = {.text = text};
    while (journal->changed != NULL && !is_part(&lines, journal->changed)) {
        write_change(journal, journal->changed, &lines);
    }
    return journal->changed != NULL;
}

static void begin_copy(struct state_source *source) {
    struct alarm_journal *journal = (struct alarm_journal *)source;
    journal->next_to_copy = journal->entries;
    journal->last_to_copy = journal->last_number;
}

static bool add_copy(struct state_source *source, struct json_text *text) {
    struct alarm_journal *journal = (struct alarm_journal *)source;
    struct deferred_lines lines = {.text = text};
    struct journal_entry *entry;
    while ((entry = journal->next_to_copy) != NULL && entry->number <= journal->last_to_copy) {
        if (is_part(&lines, entry)) {
            return true;
        }
        (void)write_entry(journal, entry, &lines);
        journal->next_to_copy = entry->next;
    }
    return false;
}

/* ---- the whole ---- */

void alarm_journal_init(struct alarm_journal *journal, struct outboxes *outboxes) {
    journal->source = (struct state_source){.add_changes = add_changes, .begin_copy = begin_copy, .add_copy = add_copy};
    outboxes->observer = (struct alarm_observer){.on_change = on_change, .on_end = on_end, .user = journal};
}

void alarm_journal_deinit(struct alarm_journal *journal) {
    while (journal->entries != NULL) {
        free_entry(journal, journal->entries);
    }
    map_deinit(&journal->by_key);
}

void alarm_journal_skip_changes(struct alarm_journal *journal) {
    while (journal->changed != NULL) {
        set_changed(journal, journal->changed, false);
    }
}
