/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The list in the pipe has pairs of a client identifier and a text, each NUL-terminated. An empty identifier ends it.
 */
#include "plugin/store/saved_groups.h"

#include "plugin/broker/log.h"
#include "plugin/broker/quirks.h"
#include "plugin/store/broker_tree.h"
#include "plugin/store/subscription_text.h"

#include <limits.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TEXT_BYTES = UINT16_MAX + 1 }; /* lengths in mosquitto.db have 16 bits */

/* ---- the child process ---- */

static int to_parent = -1; /* -1 in the broker itself */
static int n_unseen;       /* subscriptions of the kicked client */
static jmp_buf after_kick;

static void write_text(const char *text) {
    if (dprintf(to_parent, "%s%c", text, '\0') < 0) {
        _exit(EXIT_FAILURE);
    }
}

void saved_groups_note(const struct mosquitto *client, const char *text) {
    if (to_parent < 0) {
        return;
    }
    if (share_has_filter(text) || share_is_parked(text)) {
        write_text(mosquitto_client_id(client));
        write_text(text);
    }
    /* Skip the rest of the kick. Its log line and its copy-on-write faults would double the time of a start.
     * The broker holds no lock here. */
    if (--n_unseen == 0) {
        longjmp(after_kick, 1);
    }
}

static int list_client(const struct mosquitto *client, void *store) {
    n_unseen = mosquitto_client_sub_count(client);
    if (n_unseen == 0) {
        return MOSQ_ERR_SUCCESS;
    }
    if (setjmp(after_kick) == 0) {
        store_kick(store, client, true);
    }
    return MOSQ_ERR_SUCCESS;
}

static _Noreturn void write_list(struct store *store, int fd) {
    to_parent = fd;
    mosquitto_apply_on_all_clients(list_client, store);
    write_text("");
    _exit(EXIT_SUCCESS);
}

/* ---- the broker's process ---- */

/* A member without a filter has no witness. It stays in the group, under the client's name for it. Changes `text`.
 * false: out of memory. */
static bool keep_if_unfiltered(const struct store *store, char *client_id, char *text) {
    subscription_write_plain(text, text);
    const struct state_record *record = state_records_find(store->restored, client_id, text);
    if (record == NULL || record->replaced || strcmp(record->filter, ALWAYS_TRUE) != 0) {
        return true;
    }
    const struct mosquitto_subscription member = {
        .clientid = client_id,
        .topic_filter = text,
        .identifier = record->terms.identifier,
        .options = record->terms.options,
    };
    return mosquitto_subscription_add(&member) <= 0;
}

/* false: the list has ended early. */
static bool read_text(FILE *list, char text[TEXT_BYTES]) {
    int c;
    for (size_t i = 0; i < TEXT_BYTES && (c = getc(list)) != EOF; i++) {
        text[i] = (char)c;
        if (c == '\0') {
            return true;
        }
    }
    return false;
}

/* Closes `fd`. false: the list is incomplete, or memory has run out. */
static bool remove_listed(const struct store *store, int fd, size_t *n_listed) {
    FILE *list = fdopen(fd, "r");
    if (list == NULL) {
        (void)close(fd);
        return false;
    }
    static char id[TEXT_BYTES], text[TEXT_BYTES];
    bool has_id, has_memory = true;
    while ((has_id = read_text(list, id)) && id[0] != '\0' && read_text(list, text)) {
        has_memory &= broker_tree_remove(id, text) && keep_if_unfiltered(store, id, text);
        ++*n_listed;
    }
    (void)fclose(list);
    return has_memory && has_id && id[0] == '\0';
}

static bool list_and_remove(struct store *store, size_t *n_listed) {
    int ends[2];
    if (pipe(ends) != 0) {
        return false;
    }
    const pid_t child = quirk_fork(ends[1]);
    if (child == 0) {
        write_list(store, ends[1]);
    }
    (void)close(ends[1]);
    const bool is_done = remove_listed(store, ends[0], n_listed);
    (void)quirk_await_child(child); /* the end of the list shows its success */
    return is_done;
}

/* The broker tells a plugin neither its version nor its persistence_file, so search the file with the usual name.
 * false: it may have a share group, or cannot be read. */
static bool database_lacks_groups(void) {
    static const char prefix[] = "$share/";
    const char *folder = mosquitto_persistence_location();
    char path[PATH_MAX];
    const int bytes = snprintf(path, sizeof path, "%s/mosquitto.db", folder == NULL ? "." : folder);
    FILE *database = (size_t)bytes < sizeof path ? fopen(path, "r") : NULL;
    if (database == NULL) {
        return false;
    }
    size_t n_matched = 0;
    for (int c; prefix[n_matched] != '\0' && (c = getc(database)) != EOF;) {
        n_matched = c == prefix[n_matched] ? n_matched + 1 : c == prefix[0];
    }
    const bool is_at_end = feof(database);
    (void)fclose(database);
    return is_at_end;
}

bool saved_groups_remove(struct store *store) {
    size_t n = 0;
    if (!list_and_remove(store, &n) && (n > 0 || !database_lacks_groups())) {
        log_error("could not check the restored subscriptions, because a child process has failed or memory has run "
                  "out. The broker may have saved share groups, whose members would get unwanted and double messages. "
                  "Allow the broker a child process and more memory, and restart.");
        return false;
    }
    if (n > 0) {
        log_notice("the broker has restored shared subscriptions under the plugin's internal names: %zu. They are "
                   "replaced by those in the state file.",
                   n);
    }
    return true;
}
