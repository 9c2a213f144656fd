/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/report/replacements.h"

#include "plugin/broker/broker.h"
#include "plugin/store/subscription_text.h"
#include "util/text_hash.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    NOTE_BYTES = 768,    /* a note that would be longer does not spell out the subscriptions */
    MOST_OF_CLIENT = 20, /* notes between two TICKs */
};

/* ---- subscriptions without a filter ---- */

static uint32_t hash_of(const struct replacements *replacements, const struct mosquitto *client, const char *text) {
    uint32_t id_hash = mosquitto_client_id_hashv(client);
    return text_hash(id_hash + replacements->connections[id_hash % REPLACEMENTS_CLIENTS], text);
}

/* Remember whether the client is subscribed to `text` without a filter. Returns whether it was. */
static bool set_unfiltered(struct replacements *replacements, const struct mosquitto *client, const char *text,
                           bool is_unfiltered) {
    uint32_t hash = hash_of(replacements, client, text);
    uint32_t *kept = &replacements->unfiltered[hash % REPLACEMENTS_UNFILTERED];
    bool was_unfiltered = *kept == hash;
    if (is_unfiltered || was_unfiltered) {
        *kept = is_unfiltered ? hash : 0;
    }
    return was_unfiltered;
}

void replacements_connected(struct replacements *replacements, const struct mosquitto *client) {
    replacements->connections[mosquitto_client_id_hashv(client) % REPLACEMENTS_CLIENTS]++;
}

void replacements_unsubscribed(struct replacements *replacements, const struct mosquitto *client, const char *text) {
    (void)set_unfiltered(replacements, client, text, false);
}

/* ---- notes ---- */

/* The subscription to `text` with `filter` in the share group `name`. New. NULL: `text` is in a group already. */
static char *set_apart(const char *name, const char *text, const struct sf_filter *filter) {
    return share_topic_offset(text) != 0 ? NULL : subscription_entry(name, text, sf_filter_text(filter, NULL));
}

static void write_for_two_filters(char note[NOTE_BYTES], const char *text, const struct sf_filter *old,
                                  const struct sf_filter *filter) {
    static const char start[] = "it has replaced the client's other filter for this topic filter. To have both,";
    char *a = set_apart("a", text, old);
    char *b = set_apart("b", text, filter);
    if (a == NULL || b == NULL ||
        snprintf(note, NOTE_BYTES, "%s subscribe to %s and %s, with names instead of a and b that no other client uses",
                 start, a, b) >= NOTE_BYTES) {
        snprintf(note, NOTE_BYTES, "%s join them with OR", start);
    }
    free(a);
    free(b);
}

/* `gone` names the subscription that was replaced: the one with `filter`, or the one without. */
static void write_for_one_filter(char note[NOTE_BYTES], const char *text, const char *gone,
                                 const struct sf_filter *filter) {
    char *a = set_apart("a", text, filter);
    if (a == NULL ||
        snprintf(note, NOTE_BYTES,
                 "it has replaced the client's %s for this topic filter. To have both, write the filter as %s, with a "
                 "name instead of a that no other client uses",
                 gone, a) >= NOTE_BYTES) {
        snprintf(note, NOTE_BYTES,
                 "it has replaced the client's %s for this topic filter. To have both, give each its own share name",
                 gone);
    }
    free(a);
}

static void add_note(struct replacements *replacements, const struct mosquitto *client, const char *text,
                     const struct sf_filter *filter, const struct sf_filter *old) {
    char note[NOTE_BYTES];
    if (filter == NULL) {
        write_for_one_filter(note, text, "filter", old);
    } else if (old == NULL) {
        write_for_one_filter(note, text, "unfiltered subscription", filter);
    } else {
        write_for_two_filters(note, text, old, filter);
    }
    char *entry = filter == NULL ? strdup(text) : subscription_entry(NULL, text, sf_filter_text(filter, NULL));
    if (entry != NULL) {
        note_queue_add(replacements->notes, mosquitto_client_id(client), entry, note,
                       NOTE_FOR_CLIENT | NOTE_FOR_OPERATOR);
    }
    free(entry);
}

/* A client can replace thousands of filters at once, and writing a note takes longer than all the rest. It is told about the
 * first ones. */
static bool has_replaced_many(struct replacements *replacements, const struct mosquitto *client) {
    replacements->n_of_last = replacements->last == client ? replacements->n_of_last + 1 : 1;
    replacements->last = client;
    return replacements->n_of_last > MOST_OF_CLIENT;
}

void replacements_subscribed(struct replacements *replacements, const struct mosquitto *client, const char *text,
                             const struct sf_filter *filter, const struct sf_filter *old) {
    bool was_unfiltered = set_unfiltered(replacements, client, text, filter == NULL);
    bool has_replaced = old != NULL || (filter != NULL && was_unfiltered);
    if (has_replaced && !has_replaced_many(replacements, client)) {
        add_note(replacements, client, text, filter, old);
    }
}

void replacements_tick(struct replacements *replacements) {
    replacements->last = NULL;
}
