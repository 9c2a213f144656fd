/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/idle_entries.h"

#include "plugin/broker/log.h"
#include "util/clock.h"

#include <string.h>

enum { PATIENCE_MS = 30000, SAMPLES_PER_SECOND = 32 };

enum state { UNMATCHED, SUSPECTED, DONE /* it has matched, or the log has named it */ };

/* ---- the three kinds of entries ---- */

/* What this module needs to know of any entry. */
struct entry {
    const char *kind; /* as in the notes on the config_file */
    const char *name;
    const char *topic;
    const struct sf_filter *filters[2]; /* equal filters are one object */
    bool has_judged;                    /* a message has reached this rule; false for the other kinds */
};

static struct entry get_entry(const struct idle_entries *idle, size_t number) {
    const struct rules *rules = idle->permissions->rules;
    if (number < rules->n) {
        const struct rule *rule = &rules->list[number];
        bool has_judged = idle->permissions->denials[number].has_judged;
        return (struct entry){"rule", rule->name, rule->topic, {rule->read, rule->write}, has_judged};
    }
    number -= rules->n;
    if (number < idle->default_filters->n) {
        const struct default_filter *given = &idle->default_filters->list[number];
        return (struct entry){"subscription", given->name, given->topic, {given->for_client, given->filter}, false};
    }
    number -= idle->default_filters->n;
    return (struct entry){"format", FORMAT_SPARKPLUG, rules->formats.filters[number], {NULL, NULL}, false};
}

static size_t count_entries(const struct idle_entries *idle) {
    const struct rules *rules = idle->permissions->rules;
    return rules->n + idle->default_filters->n + rules->formats.n;
}

/* ---- samples ---- */

/* A search for the entries that match `topic` after its first bytes. */
struct search {
    struct idle_entries *idle;
    const char *topic;
    size_t mount_bytes;
};

static void consider(const struct search *search, size_t number) {
    struct idle_entries *idle = search->idle;
    if (idle->states[number] == DONE ||
        !topic_filters_overlap(get_entry(idle, number).topic, search->topic + search->mount_bytes)) {
        return;
    }
    if (search->mount_bytes == 0) {
        idle->states[number] = DONE;
    } else if (idle->states[number] == UNMATCHED && idle->n_suspects < IDLE_SUSPECTS) {
        struct idle_suspect *suspect = &idle->suspects[idle->n_suspects++];
        suspect->number = number;
        suspect->due_ms = clock_ms() + PATIENCE_MS;
        suspect->mount_bytes = search->mount_bytes;
        memcpy(suspect->topic, search->topic,
               strlen(search->topic) + 1); /* idle_entries_sample has checked its length */
        idle->states[number] = SUSPECTED;
    }
}

static void consider_rule(void *user, void *rule) {
    const struct search *search = user;
    consider(search, (size_t)((const struct rule *)rule - search->idle->permissions->rules->list));
}

static void consider_default_filter(void *user, void *entry) {
    const struct search *search = user;
    size_t index = (size_t)((const struct default_filter *)entry - search->idle->default_filters->list);
    consider(search, search->idle->permissions->rules->n + index);
}

/* Match all entries against the topic, and against each of its suffixes: a mount point need not end with a slash. */
static void look_at(struct idle_entries *idle, const char *topic) {
    const struct rules *rules = idle->permissions->rules;
    for (struct search search = {idle, topic, 0}; topic[search.mount_bytes] != '\0'; search.mount_bytes++) {
        const char *end = topic + search.mount_bytes;
        topic_tree_visit_covering(rules->by_topic, end, consider_rule, &search);
        topic_tree_visit_covering(idle->default_filters->by_topic, end, consider_default_filter, &search);
        for (size_t i = 0; i < rules->formats.n; i++) {
            consider(&search, rules->n + idle->default_filters->n + i);
        }
        if (topic[0] == '$') {
            break; /* the broker's own topics have no mount point */
        }
    }
}

/* Choose at random how many messages pass until the next sample. A fixed gap could always miss a topic whose messages
 * alternate with others. */
static void draw_gap(struct idle_entries *idle) {
    idle->random = idle->random * 6364136223846793005U + 1;
    idle->countdown = 1 + (idle->random >> 32) % idle->max_gap;
}

void idle_entries_sample(struct idle_entries *idle, const char *topic) {
    if (strnlen(topic, IDLE_TOPIC_BYTES) < IDLE_TOPIC_BYTES) {
        look_at(idle, topic);
    }
    if (++idle->n_samples == SAMPLES_PER_SECOND) {
        idle->n_samples = 0;
        idle->max_gap *= 2; /* sample less often; idle_entries_tick halves the gap each second */
    }
    draw_gap(idle);
}

void idle_entries_set(struct idle_entries *idle, const struct permissions *permissions,
                      const struct default_filters *default_filters) {
    memset(idle, 0, sizeof *idle);
    idle->permissions = permissions;
    idle->default_filters = default_filters;
    if (count_entries(idle) > 0) {
        idle->countdown = idle->max_gap = 1;
    }
}

/* ---- the log ---- */

/* Whether another entry does the same on `topic`: then the operator has thought of this mount point. */
static bool has_counterpart(const struct idle_entries *idle, const struct entry *entry, const char *topic) {
    for (size_t i = 0, n = count_entries(idle); i < n; i++) {
        struct entry other = get_entry(idle, i);
        if (other.filters[0] == entry->filters[0] && other.filters[1] == entry->filters[1] &&
            strcmp(other.kind, entry->kind) == 0 && topic_filters_overlap(other.topic, topic)) {
            return true;
        }
    }
    return false;
}

static void log_suspect(const struct idle_entries *idle, const struct idle_suspect *suspect) {
    char own[LOG_TEXT_BYTES], seen[LOG_TEXT_BYTES], mount[LOG_TEXT_BYTES];
    struct entry entry = get_entry(idle, suspect->number);
    if (idle->states[suspect->number] == DONE || entry.has_judged || has_counterpart(idle, &entry, suspect->topic)) {
        return;
    }
    log_text(own, entry.topic);
    log_bytes(mount, suspect->topic, suspect->mount_bytes);
    log_notice("%s \"%s\" on %s: it seems to match no message, and does not cover the topic '%s'. If a listener has "
               "the mount_point %s, write \"topic\": \"%s%s\". This is logged once.",
               entry.kind, entry.name, own, log_text(seen, suspect->topic), mount, mount, own);
}

void idle_entries_tick(struct idle_entries *idle, time_t now_s) {
    if (now_s == idle->ticked_s || idle->max_gap == 0) {
        return;
    }
    idle->ticked_s = now_s;
    if (idle->max_gap > 1) {
        idle->max_gap /= 2;
        draw_gap(idle);
    }
    size_t n_due = 0;
    for (; n_due < idle->n_suspects && idle->suspects[n_due].due_ms <= clock_ms(); n_due++) {
        log_suspect(idle, &idle->suspects[n_due]);
        idle->states[idle->suspects[n_due].number] = DONE;
    }
    idle->n_suspects -= n_due;
    memmove(idle->suspects, idle->suspects + n_due, idle->n_suspects * sizeof idle->suspects[0]);
}
