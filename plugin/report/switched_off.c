/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/report/switched_off.h"

#include "plugin/broker/log.h"

static bool is_named(const struct switched_off *off, uint32_t hash) {
    for (size_t i = 0; i < off->n_named; i++) {
        if (off->named[i] == hash) {
            return true;
        }
    }
    return false;
}

void switched_off_add(struct switched_off *off, const struct mosquitto *client, const char *topic) {
    const uint32_t hash = mosquitto_client_id_hashv(client);
    off->n_subscriptions++;
    if (off->n_named == SWITCHED_OFF_MAX_NAMED || is_named(off, hash)) {
        return;
    }
    off->named[off->n_named++] = hash;
    char id[LOG_TEXT_BYTES], shown[LOG_TEXT_BYTES];
    log_notice("client %s subscribes to '%s' without its filter, because of the setting \"enabled\". It must subscribe "
               "again when filters are on.%s",
               log_text(id, mosquitto_client_id(client)), log_text(shown, topic),
               off->n_named == SWITCHED_OFF_MAX_NAMED ? " Further clients are not named." : "");
}

void switched_off_end(struct switched_off *off) {
    if (off->n_subscriptions > 0) {
        log_warning("subscriptions that were made while filters were off: %zu. They get every message until their "
                    "clients subscribe again. To find these clients, search the log for \"without its filter\".",
                    off->n_subscriptions);
    }
    off->n_subscriptions = 0;
    off->n_named = 0;
}
