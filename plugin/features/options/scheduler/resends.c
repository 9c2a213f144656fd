/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/scheduler/resends.h"

#include "filter/base/hash.h"
#include "plugin/core/broker/quirks.h"

#include <stdlib.h>

#include <utlist.h>

struct bridge_connection {
    bool is_followed;
    struct map topics; /* (resends, topic hash) -> any pointer */
    struct bridge_connection *prev, *next;
};

static const void *hash_of(const struct resends *resends, const char *topic) {
    return (const void *)(uintptr_t)sf_hash(resends->host->key, sf_text_of(topic));
}

void resends_expect(struct resends *resends, bool are_expected) {
    resends->are_expected = are_expected;
}

/* NULL: out of memory. */
static struct bridge_connection *get_connection(struct resends *resends, const struct mosquitto *bridge) {
    struct bridge_connection *connection = map_get(&resends->by_bridge, bridge, NULL);
    if (connection != NULL) {
        return connection;
    }
    connection = calloc(1, sizeof *connection);
    if (connection == NULL || !map_put(&resends->by_bridge, bridge, NULL, connection)) {
        free(connection);
        return NULL;
    }
    connection->is_followed = resends->are_expected && resends->host->n_watchdogs > 0;
    DL_APPEND(resends->list, connection);
    return connection;
}

/* Returns whether the topic is new on this connection, and now remembered. */
static bool add_topic(struct resends *resends, struct bridge_connection *connection, const void *topic) {
    if (map_get(&connection->topics, resends, topic) != NULL || resends->n_topics >= resends->host->all.max_topics ||
        !map_put(&connection->topics, resends, topic, connection)) {
        return false;
    }
    resends->n_topics++;
    return true;
}

/* A deletion retires the topic's watchdogs, so topics that come and go need no memory. */
static void remove_topic(struct resends *resends, struct bridge_connection *connection, const void *topic) {
    resends->n_topics -= connection->topics.count;
    map_remove(&connection->topics, resends, topic);
    resends->n_topics += connection->topics.count;
}

void resends_take(struct resends *resends, const struct mosquitto_evt_message *message) {
    struct bridge_connection *connection =
        quirk_is_bridge(message->client) ? get_connection(resends, message->client) : NULL;
    const bool is_followed = connection != NULL && connection->is_followed;
    if (!is_followed && resends->firsts.count == 0) {
        return;
    }
    const void *topic = hash_of(resends, message->topic);
    map_remove(&resends->firsts, resends, topic);
    if (is_followed && message->payloadlen == 0) {
        remove_topic(resends, connection, topic);
    } else if (is_followed && add_topic(resends, connection, topic)) {
        (void)!map_put(&resends->firsts, resends, topic, connection);
    }
}

static void end_connection(struct resends *resends, struct bridge_connection *connection) {
    resends->n_topics -= connection->topics.count;
    map_deinit(&connection->topics);
    DL_DELETE(resends->list, connection);
    free(connection);
    /* The marks of other bridges go too. They matter only until their message is delivered. */
    map_deinit(&resends->firsts);
}

void resends_disconnected(struct resends *resends, const struct mosquitto *client) {
    struct bridge_connection *connection = map_get(&resends->by_bridge, client, NULL);
    if (connection != NULL) {
        map_remove(&resends->by_bridge, client, NULL);
        end_connection(resends, connection);
    }
}

bool resends_may_include(const struct resends *resends, const char *topic) {
    return resends->firsts.count > 0 && map_get(&resends->firsts, resends, hash_of(resends, topic)) != NULL;
}

void resends_deinit(struct resends *resends) {
    while (resends->list != NULL) {
        end_connection(resends, resends->list);
    }
    map_deinit(&resends->by_bridge);
}
