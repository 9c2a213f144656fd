/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The part of store.h that follows the "indexed" entries of config_file: it moves the subscriptions that exist, and keeps
 * track of whether mosquitto.db has stand-ins.
 */
#include "common/config/indexed_topics.h"
#include "common/util/clock.h"
#include "plugin/broker/log.h"
#include "plugin/tree/broker_tree.h"
#include "plugin/store/store.h"
#include "plugin/store/store_internal.h"

#include <stdlib.h>
#include <string.h>

enum { SLICE_MS = 10 };

/* ---- mosquitto.db ---- */

static void mark_saved(struct store *store) {
    store->index.saved = STAND_INS_SAVED;
    state_file_set_stand_ins(store->file, true);
}

void store_index_settle(struct store *store) {
    stand_ins_settle(&store->stand_ins);
    if (store->stand_ins.n > 0 && store->index.has_database) {
        mark_saved(store);
    }
}

/* There are no stand-ins any more. Notice when the broker has saved since. */
static void await_save(struct store *store) {
    struct store_index *index = &store->index;
    tombstones_begin_event(&store->tombstones); /* the last save comes after the last event */
    const uint32_t save = broker_saves_look(&store->tombstones.saves, store->tombstones.folder);
    if (index->saved == STAND_INS_SAVED) {
        index->saved = STAND_INS_UNTIL_SAVE;
        index->last_save = save;
    } else if (save != index->last_save) {
        index->saved = STAND_INS_NOT_SAVED;
        state_file_set_stand_ins(store->file, false);
    }
}

void store_index_follow_saves(struct store *store) {
    struct store_index *index = &store->index;
    if (store->stand_ins.n > 0) {
        return;
    }
    if (index->saved != STAND_INS_NOT_SAVED) {
        await_save(store);
    }
    if (index->leaving != INDEX_STAYS && index->saved == STAND_INS_NOT_SAVED) {
        index->leaving = INDEX_STAYS;
        log_notice("no subscription is indexed any more%s. The index no longer keeps you from downgrading or removing "
                   "the plugin.",
                   index->has_database ? ", and the broker has saved mosquitto.db without any" : "");
    } else if (index->leaving == INDEX_LEAVES) {
        index->leaving = INDEX_AWAITS_SAVE;
        log_notice(
            "no subscription is indexed any more, but mosquitto.db needs this plugin until the broker has saved. "
            "It saves when it stops, or at SIGUSR1.");
    }
}

/* ---- the start ---- */

/* Replace a stand-in by its real subscription. false: out of memory. */
static bool make_real(struct store *store, const struct mosquitto *client, const char *text, char *real,
                      struct terms terms) {
    const struct mosquitto_subscription subscription = {
        .clientid = (char *)(uintptr_t)mosquitto_client_id(client),
        .topic_filter = real,
        .identifier = terms.identifier,
        .options = terms.options,
    };
    if (mosquitto_subscription_add(&subscription) > 0) {
        return false;
    }
    unfiltered_add(&store->unfiltered, client_key_of(client), real, terms.options, terms.identifier);
    return broker_tree_remove(subscription.clientid, text);
}

/* false: out of memory. */
static bool take_restored(struct store *store, const struct mosquitto *client, const char *text, char *real) {
    const struct terms terms = stand_in_write_real(real);
    const struct state_record *record = state_records_find(store->restored, mosquitto_client_id(client), real);
    const bool is_known =
        record != NULL && record->terms.options == terms.options && record->terms.identifier == terms.identifier;
    return is_known || make_real(store, client, text, real, terms);
}

void store_index_take_restored(struct store *store, const struct mosquitto *client, const char *text) {
    mark_saved(store);
    char *copy = strdup(text);
    store->index.lacks_memory |= copy == NULL || !take_restored(store, client, text, copy);
    free(copy);
}

bool store_index_restore(struct store *store) {
    const bool may_have_unlisted = store->index.has_database && store->unfiltered.is_incomplete;
    if (store->index.saved == STAND_INS_NOT_SAVED && !may_have_unlisted) {
        return true;
    }
    const bool is_done = stand_ins_restore(&store->stand_ins);
    store_index_settle(store);
    return is_done && !store->index.lacks_memory;
}

/* ---- new entries ---- */

static void review_session(struct store *store, const struct session *session) {
    for (struct subscription *s = session->subscriptions; s != NULL; s = s->next_of_session) {
        if (stand_in_is_wanted(&store->stand_ins, s)) {
            stand_in_add_later(&store->stand_ins, s);
        } else {
            stand_in_remove(&store->stand_ins, s);
        }
    }
    store_index_settle(store);
}

/* For each subscription that moves, the broker searches all subscribers of its topic filter (docs/broker.md, F76). */
static void review_until(struct store *store, int64_t end_ms) {
    do {
        const struct session *session = store->index.to_review;
        store->index.to_review = session->hh.next;
        review_session(store, session);
    } while (store->index.to_review != NULL && clock_ms() < end_ms);
}

void store_index_set_topics(struct store *store, json_t *topics) {
    struct stand_ins *stand_ins = &store->stand_ins;
    struct store_index *index = &store->index;
    const bool is_same = indexed_topics_are_same(topics, stand_ins->topics);
    const bool is_restored = index->saved == STAND_INS_SAVED && stand_ins->topics == NULL;
    if (is_same && !is_restored) {
        return;
    }
    json_decref(stand_ins->topics);
    stand_ins->topics = json_incref(topics);
    index->leaving = topics == NULL ? INDEX_LEAVES : INDEX_STAYS;
    index->to_review = store->subscriptions.sessions;
}

void store_index_stop(struct store *store) {
    store_index_set_topics(store, NULL);
    if (store->index.to_review != NULL) {
        review_until(store, INT64_MAX);
    }
}

void store_index_tick(struct store *store) {
    if (store->index.to_review != NULL) {
        review_until(store, clock_ms() + SLICE_MS);
    }
    store_index_follow_saves(store);
}
