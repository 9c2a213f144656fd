/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The functions of small_broker that plugins call to ask or change one thing. */
#include "tests/support/small_broker.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

const char *mosquitto_client_username(const struct mosquitto *client) {
    return client == NULL ? NULL : client->username;
}

const char *mosquitto_client_address(const struct mosquitto *client) {
    (void)client;
    return "127.0.0.1";
}

int mosquitto_client_port(const struct mosquitto *client) {
    (void)client;
    return 1883;
}

const char *mosquitto_client_id(const struct mosquitto *client) {
    return client == NULL ? NULL : client->id;
}

unsigned mosquitto_client_id_hashv(const struct mosquitto *client) {
    return client == NULL ? 0 : client->hash;
}

int mosquitto_client_sub_count(const struct mosquitto *client) {
    return client == NULL ? 0 : client->n_leaves;
}

int mosquitto_client_protocol_version(const struct mosquitto *client) {
    return client == NULL ? 0 : client->protocol_version;
}

int mosquitto_client_keepalive(const struct mosquitto *client) {
    return client == NULL ? -1 : 60;
}

bool mosquitto_client_clean_session(const struct mosquitto *client) {
    return client == NULL || client->clean_start;
}

int mosquitto_apply_on_all_clients(int (*function)(const struct mosquitto *, void *), void *user) {
    int rc = MOSQ_ERR_SUCCESS;
    for (struct mosquitto *client = broker.clients; client != NULL && rc == MOSQ_ERR_SUCCESS;
         client = client->next) {
        rc = function(client, user);
    }
    return rc;
}

int mosquitto_subscription_add(const struct mosquitto_subscription *subscription) {
    struct mosquitto *client = mosquitto_client(subscription->clientid);
    return client == NULL ? MOSQ_ERR_NOT_FOUND : tree_add_leaf(client, subscription);
}

int mosquitto_subscription_delete(const char *id, const char *text) {
    struct mosquitto *client = mosquitto_client(id);
    /* The broker needs memory to read the text. */
    char *levels = client == NULL ? NULL : mosquitto_malloc(strlen(text) + 1);
    if (levels == NULL) {
        return client == NULL ? MOSQ_ERR_NOT_FOUND : MOSQ_ERR_NOMEM;
    }
    mosquitto_free(levels);
    tree_remove_leaf(client, text);
    return MOSQ_ERR_SUCCESS;
}

const char *mosquitto_persistence_location(void) {
    return broker.folder;
}

int mosquitto_plugin_set_info(mosquitto_plugin_id_t *id, const char *name, const char *version) {
    (void)id, (void)name, (void)version;
    return MOSQ_ERR_SUCCESS;
}

int mosquitto_broker_publish_copy(const char *id, const char *topic, int bytes, const void *payload,
                                  int qos, bool retain, mosquitto_property *properties) {
    (void)id, (void)qos, (void)retain;
    if (bytes > 0 && broker.n_refused > 0) {
        broker.n_refused--;
        return MOSQ_ERR_NOMEM;
    }
    mosquitto_property_free_all(&properties);
    if (strncmp(topic, "$chk\x01/", 6) == 0) {
        snprintf(broker.self_check, sizeof broker.self_check, "%s", topic);
    } else if (broker.on_publish != NULL) {
        broker.on_publish(topic, payload, (size_t)bytes);
    }
    return MOSQ_ERR_SUCCESS;
}

__attribute__((format(printf, 2, 3))) void mosquitto_log_printf(int level, const char *format,
                                                                ...) {
    (void)level;
    size_t used = strlen(broker.log);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(broker.log + used, sizeof broker.log - used, format, arguments);
    va_end(arguments);
    used = strlen(broker.log);
    snprintf(broker.log + used, sizeof broker.log - used, "\n");
}

int mosquitto_kick_client_by_clientid(const char *id, bool with_will) {

    struct mosquitto *client = id == NULL ? NULL : mosquitto_client(id);
    if (client != NULL) {
        broker_kick(client, with_will);
    }
    return MOSQ_ERR_SUCCESS;
}
