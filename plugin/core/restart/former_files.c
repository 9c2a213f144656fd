/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/core/restart/former_files.h"

#include "plugin/core/broker/log.h"
#include "plugin/core/model/subscription_text.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* Whether this is the filter of a restored subscription that has none in the state file. mosquitto.db does not show
 * shared subscriptions, so their session must do. */
static bool is_lost(const struct store *store, const struct state_record *record) {
    const struct mosquitto *client = mosquitto_client(record->client);
    return client != NULL && record->filter != NULL && strcmp(record->filter, ALWAYS_TRUE) != 0 &&
           (unfiltered_find(&store->unfiltered, client_key_of(client), record->topic) != NULL ||
            record->is_persistent_member) &&
           state_records_find(store->state.restored, record->client, record->topic) == NULL;
}

/* If the file at `path` has lost filters, `error` says so. */
static bool has_lost_filters(const struct store *store, const char *path, char error[STATE_FILE_ERROR_BYTES]) {
    struct state_record *records = NULL;
    const struct state_record *record = state_file_read(path, &records, &(bool){false}, error) ? records : NULL;
    while (record != NULL && !is_lost(store, record)) {
        record = record->hh.next;
    }
    const bool has_some = record != NULL;
    state_records_free(records);
    snprintf(error, STATE_FILE_ERROR_BYTES,
             "the state file '%s' lacks filters of saved sessions. Move '%.256s' there, which has them, while the "
             "broker is stopped. If that file does not belong to this database, rename it instead",
             store->state.path, path);
    return has_some;
}

bool former_files_check(struct restore *restore, char error[STATE_FILE_ERROR_BYTES]) {
    const struct store *store = restore->requests->store;
    const struct state *state = &store->state;
    restore->drops_all = !restore->has_sessions && state->restored != NULL;
    if (state->path == NULL || !restore->has_sessions) {
        return true;
    }
    if (restore->has_persist_events && has_lost_filters(store, state->kept_path, error)) {
        log_error("filters may be lost: %s.", error);
        restore->mark.shows_loss = true;
    }
    struct mark_files saved;
    if (!database_mark_read(&saved)) {
        return true;
    }
    return !(saved.kept_bytes != state_kept_bytes(state) && has_lost_filters(store, state->kept_path, error)) &&
           !(saved.state_file[0] != '\0' && strcmp(saved.state_file, state->path) != 0 &&
             has_lost_filters(store, saved.state_file, error));
}

void former_files_start_anew(const struct restore *restore, struct state_source *source) {
    const struct state *state = &restore->requests->store->state;
    const bool has_kept_file = state_kept_bytes(state) > 0;
    if (restore->drops_all && !(has_kept_file && state_file_has_client(state->path, STATE_FILE_INTERIM))) {
        /* Rename it: AppArmor may deny a link, and a full disk has no room for a copy. */
        if (state_file_rename(state->file, state->kept_path)) {
            log_notice("the broker has restored no sessions. Their filters are kept in '%s'. If you bring the database "
                       "back, move that file to '%s'. Otherwise delete it.",
                       state->kept_path, state->path);
        } else {
            log_error("the broker has restored no sessions, and their filters cannot be kept in '%s': %s. If you bring "
                      "the database back, restore the state file from a backup.",
                      state->kept_path, log_file_error(errno));
        }
    }
    if (!restore->has_sessions && state_kept_bytes(state) > 0) {
        state_file_mention_client(state->file, STATE_FILE_INTERIM);
    }
    state_file_start(state->file, source);
    if (restore->conf->database.is_sqlite) { /* it saves every lasting session, and there is no mark to name one */
        state_file_mention_client(state->file, "");
    }
}
