/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/report/unfiltered.h"

#include "plugin/broker/broker.h"
#include "util/text_hash.h"

static uint32_t hash_of(const struct unfiltered *unfiltered, const struct mosquitto *client, const char *text) {
    uint32_t id_hash = mosquitto_client_id_hashv(client);
    return text_hash(id_hash + unfiltered->connections[id_hash % UNFILTERED_CLIENTS], text);
}

void unfiltered_connected(struct unfiltered *unfiltered, const struct mosquitto *client) {
    unfiltered->connections[mosquitto_client_id_hashv(client) % UNFILTERED_CLIENTS]++;
}

void unfiltered_add(struct unfiltered *unfiltered, const struct mosquitto *client, const char *text) {
    uint32_t hash = hash_of(unfiltered, client, text);
    unfiltered->hashes[hash % UNFILTERED_KEPT] = hash;
}

bool unfiltered_remove(struct unfiltered *unfiltered, const struct mosquitto *client, const char *text) {
    uint32_t hash = hash_of(unfiltered, client, text);
    uint32_t *kept = &unfiltered->hashes[hash % UNFILTERED_KEPT];
    if (*kept != hash) {
        return false;
    }
    *kept = 0;
    return true;
}
