/* SPDX-License-Identifier: BSD-3-Clause
 *
 * See the header. */
#include "tests/support/small_broker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <uthash.h>
#include <utlist.h>

struct small_broker broker;

static struct mosquitto *gone; /* clients to be freed */

/* ---- events ---- */

static struct {
    int event;
    MOSQ_FUNC_generic_callback function;
    void *user;
} callbacks[32];
static size_t n_callbacks;

int mosquitto_callback_register(mosquitto_plugin_id_t *id, int event,
                                MOSQ_FUNC_generic_callback function, const void *event_data,
                                void *user) {
    (void)id, (void)event_data;
    if (broker.persistence && event >= MOSQ_EVT_PERSIST_RESTORE &&
        event <= MOSQ_EVT_PERSIST_CLIENT_MSG_UPDATE) {
        return MOSQ_ERR_INVAL;
    }
    if (n_callbacks == sizeof callbacks / sizeof callbacks[0]) {
        return MOSQ_ERR_NOMEM;
    }
    callbacks[n_callbacks].event = event;
    callbacks[n_callbacks].function = function;
    callbacks[n_callbacks].user = user;
    n_callbacks++;
    return MOSQ_ERR_SUCCESS;
}

int mosquitto_callback_unregister(mosquitto_plugin_id_t *id, int event,
                                  MOSQ_FUNC_generic_callback function, const void *event_data) {
    (void)id, (void)event_data;
    for (size_t i = 0; i < n_callbacks; i++) {
        if (callbacks[i].event == event && callbacks[i].function == function) {
            memmove(&callbacks[i], &callbacks[i + 1], (--n_callbacks - i) * sizeof callbacks[0]);
            return MOSQ_ERR_SUCCESS;
        }
    }
    return MOSQ_ERR_NOT_FOUND;
}

int broker_call(int event, void *event_data) {
    int rc = MOSQ_ERR_PLUGIN_IGNORE;
    for (size_t i = 0; i < n_callbacks; i++) {
        if (callbacks[i].event == event) {
            rc = callbacks[i].function(event, event_data, callbacks[i].user);
            bool goes_on = event == MOSQ_EVT_ACL_CHECK
                               ? rc == MOSQ_ERR_PLUGIN_IGNORE || rc == MOSQ_ERR_PLUGIN_DEFER
                               : rc == MOSQ_ERR_SUCCESS || event == MOSQ_EVT_DISCONNECT;
            if (!goes_on) {
                return rc;
            }
        }
    }
    return rc == MOSQ_ERR_PLUGIN_IGNORE  ? MOSQ_ERR_SUCCESS
           : rc == MOSQ_ERR_PLUGIN_DEFER ? MOSQ_ERR_ACL_DENIED
                                         : rc;
}

static bool is_allowed(struct mosquitto *client, int access,
                       const struct mosquitto_evt_acl_check *message) {
    struct mosquitto_evt_acl_check check = *message;
    check.client = client;
    check.access = access;
    return broker_call(MOSQ_EVT_ACL_CHECK, &check) == MOSQ_ERR_SUCCESS;
}

/* ---- messages ---- */

/* There are no queues here: each copy leaves at once. */
static bool leaves(struct mosquitto *client, const struct mosquitto_evt_acl_check *message) {
    struct mosquitto_evt_message out = {
        .client = client,
        .topic = (char *)(uintptr_t)message->topic,
        .payload = (void *)(uintptr_t)message->payload,
        .payloadlen = message->payloadlen,
        .properties = message->properties,
        .qos = message->qos,
    };
    int rc = broker_call(MOSQ_EVT_MESSAGE_OUT, &out);
    if (out.payload != message->payload) {
        mosquitto_free(out.payload);
    }
    return rc == MOSQ_ERR_SUCCESS;
}

static void send_copy(struct mosquitto *client, const struct leaf *leaf,
                      const struct mosquitto_evt_acl_check *message) {
    bool delivered = is_allowed(client, MOSQ_ACL_READ, message) && leaves(client, message);
    if (broker.after_read != NULL && message->topic != broker.self_check) {
        broker.after_read(leaf, message, delivered);
    }
}

static void deliver(const char *source_id, const struct mosquitto_evt_acl_check *message) {
    struct queue *queue = NULL;
    char topic[256]; /* plugins can write to that of the message (F27) */
    snprintf(topic, sizeof topic, "%s", message->topic);
    while ((queue = tree_next(topic, queue)) != NULL) {
        struct leaf *leaf = queue->leaves;
        if (queue->topic_offset != 0) {
            send_copy(leaf->client, leaf, message);
            DL_DELETE(queue->leaves, leaf);
            DL_APPEND(queue->leaves, leaf);
            continue;
        }
        for (; leaf != NULL; leaf = leaf->next) {
            if (!MQTT_SUB_OPT_GET_NO_LOCAL(leaf->options) ||
                strcmp(leaf->client->id, source_id) != 0) {
                send_copy(leaf->client, leaf, message);
            }
        }
    }
}

void broker_publish(struct mosquitto *client, const struct mosquitto_evt_acl_check *message) {
    struct mosquitto_evt_message event = {.client = client,
                                          .topic = (char *)(uintptr_t)message->topic,
                                          .payload = (void *)(uintptr_t)message->payload,
                                          .payloadlen = message->payloadlen,
                                          .properties = message->properties};
    if (client == NULL || (is_allowed(client, MOSQ_ACL_WRITE, message) &&
                           broker_call(MOSQ_EVT_MESSAGE_IN, &event) == MOSQ_ERR_SUCCESS)) {
        deliver(client == NULL ? "" : client->id, message);
    }
}

/* ---- clients ---- */

static unsigned hash_of(const char *id) {
    unsigned hash;
    HASH_VALUE(id, strlen(id), hash);
    return hash;
}

struct mosquitto *mosquitto_client(const char *id) {
    unsigned hash = hash_of(id);
    struct mosquitto *client;
    DL_FOREACH(broker.clients, client) {
        if (client->hash == hash && strcmp(client->id, id) == 0) {
            break;
        }
    }
    return client;
}

static void enter(struct mosquitto *client) {
    client->hash = hash_of(client->id);
    DL_APPEND(broker.clients, client);
}

static void set_gone(struct mosquitto *client) {
    DL_DELETE(broker.clients, client);
    client->hash = 0;
    LL_PREPEND(gone, client);
}

static void send_will(struct mosquitto *client) {
    const struct mosquitto_evt_acl_check *will = client->will;
    client->will = NULL;
    if (will != NULL && is_allowed(client, MOSQ_ACL_WRITE, will)) {
        deliver(client->id, will);
    }
}

static void end_connection(struct mosquitto *client, int reason) {
    client->is_connected = false;
    if (broker.will_first) {
        send_will(client);
    }
    struct mosquitto_evt_disconnect disconnect = {.client = client, .reason = reason};
    struct mosquitto_evt_client_offline offline = {.client = client, .reason = reason};
    (void)(client->is_kept ? broker_call(MOSQ_EVT_CLIENT_OFFLINE, &offline)
                           : broker_call(MOSQ_EVT_DISCONNECT, &disconnect));
    send_will(client);
    if (!client->is_kept) {
        set_gone(client);
    }
}

void broker_disconnect(struct mosquitto *client) {
    end_connection(client, MOSQ_ERR_CONN_LOST);
}

void broker_kick(struct mosquitto *client, bool with_will) {
    client->will = with_will ? client->will : NULL;
    for (int i = 0; client->is_kept && i < client->n_places; i++) {
        struct leaf *leaf = client->leaves[i];
        if (leaf != NULL && !is_allowed(client, MOSQ_ACL_SUBSCRIBE,
                                        &(struct mosquitto_evt_acl_check){.topic = leaf->text})) {
            tree_remove_leaf(client, leaf->text);
        }
    }
    if (client->is_connected || !with_will) { /* it looks as if it were connected otherwise */
        end_connection(client, MOSQ_ERR_ADMINISTRATIVE_ACTION);
    }
}

void broker_expire(struct mosquitto *client) {
    set_gone(client);
}

int mosquitto_persist_client_add(struct mosquitto_client *data) {
    struct mosquitto *client = data->clientid == NULL ? NULL : calloc(1, sizeof *client);
    mosquitto_free(data->username);
    if (client == NULL) {
        mosquitto_free(data->clientid);
        return MOSQ_ERR_NOMEM;
    }
    client->id = data->clientid;
    client->is_kept = true;
    enter(client);
    return MOSQ_ERR_SUCCESS;
}

int mosquitto_persist_client_delete(const char *id) {
    struct mosquitto *client = mosquitto_client(id);
    if (client != NULL) {
        client->is_kept = false;
        end_connection(client, MOSQ_ERR_SUCCESS);
    }
    return MOSQ_ERR_SUCCESS;
}

int mosquitto_persist_client_update(struct mosquitto_client *data) {
    struct mosquitto *client = mosquitto_client(data->clientid);
    if (client != NULL && data->username != NULL) {
        snprintf(client->updated_username, sizeof client->updated_username, "%s", data->username);
        client->username = client->updated_username;
    }
    mosquitto_free(data->username);
    return MOSQ_ERR_SUCCESS;
}

/* The plugin needs these to load. This broker restores no messages, and has no wills for hidden sessions. */
int mosquitto_persist_base_msg_add(struct mosquitto_base_msg *message) {
    mosquitto_free(message->topic);
    mosquitto_free(message->payload);
    return MOSQ_ERR_NOT_SUPPORTED;
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
#define REFUSED(function)                                                                          \
    int function {                                                                                 \
        return MOSQ_ERR_NOT_SUPPORTED;                                                             \
    }
/* NOLINTBEGIN(misc-unused-parameters) */
REFUSED(mosquitto_persist_base_msg_delete(uint64_t id))
REFUSED(mosquitto_persist_client_msg_add(struct mosquitto_client_msg *copy))
REFUSED(mosquitto_persist_client_msg_clear(struct mosquitto_client_msg *copy))
REFUSED(mosquitto_persist_client_msg_delete(struct mosquitto_client_msg *copy))
REFUSED(mosquitto_persist_retain_msg_set(const char *topic, uint64_t id))
REFUSED(mosquitto_client_will_set(const char *id, const char *topic, int bytes, const void *payload,
                                  int qos, bool retain, mosquitto_property *properties))
/* NOLINTEND(misc-unused-parameters) */
#pragma GCC diagnostic pop

/* A new connection takes over what the old one leaves (F17). */
static void take_over(struct mosquitto *client, struct mosquitto *old) {
    old->is_connected = false;
    if (client->clean_start) {
        tree_remove_all(old);
    } else if (old->is_kept) {
        client->leaves = old->leaves;
        client->n_places = old->n_places;
        client->n_leaves = old->n_leaves;
        old->leaves = NULL;
        old->n_places = 0;
        old->n_leaves = 0;
        for (int i = 0; i < client->n_places; i++) {
            if (client->leaves[i] != NULL) {
                client->leaves[i]->client = client;
            }
        }
    }
    if (client->clean_start || !old->is_kept) {
        send_will(old);
    }
    old->will = NULL;
    old->is_kept = false;
    end_connection(old, MOSQ_ERR_SESSION_TAKEN_OVER);
}

struct mosquitto *broker_connect(const char *id, int protocol_version, int flags) {
    struct mosquitto *client = calloc(1, sizeof *client);
    struct mosquitto *old = mosquitto_client(id);
    if (client == NULL || (client->id = mosquitto_strdup(id)) == NULL) {
        abort();
    }
    client->protocol_version = protocol_version;
    client->clean_start = (flags & CLEAN_START) != 0;
    client->is_kept = (flags & KEEP_SESSION) != 0;
    client->is_connected = true;
    if (old != NULL) {
        take_over(client, old);
    }
    if (broker.queued.topic != NULL && client->n_leaves > 0) {
        send_copy(client, NULL, &broker.queued);
    }
    enter(client);
    struct mosquitto_evt_connect event = {.client = client};
    (void)broker_call(MOSQ_EVT_CONNECT, &event);
    return client;
}

/* ---- requests ---- */

static int close_connection(struct mosquitto *client) {
    end_connection(client, MOSQ_ERR_UNKNOWN);
    return MOSQ_ERR_CONN_LOST;
}

static void send_retained(struct mosquitto *client,
                          const struct mosquitto_subscription *subscription, bool is_new) {
    int handling = MQTT_SUB_OPT_GET_RETAIN_HANDLING(subscription->options);
    const struct leaf *leaf = tree_find(client, subscription->topic_filter);
    if (broker.retained.topic != NULL && leaf->queue->topic_offset == 0 &&
        tree_matches(leaf->text, broker.retained.topic) &&
        (handling == MQTT_SUB_OPT_SEND_RETAIN_ALWAYS ||
         (handling == MQTT_SUB_OPT_SEND_RETAIN_NEW && is_new))) {
        send_copy(client, leaf, &broker.retained);
    }
}

/* Ask plugins about a request; `event` belongs to it. They may change its text, which the caller frees. */
static int ask(struct mosquitto *client, int access, int event_type, void *event, char **text) {
    char *buffer = *text;
    if (buffer == NULL) {
        return MOSQ_ERR_NOMEM;
    }
    if (!is_allowed(client, access, &(struct mosquitto_evt_acl_check){.topic = buffer})) {
        return MOSQ_ERR_ACL_DENIED;
    }
    int rc = broker_call(event_type, event);
    if (*text != buffer) {
        mosquitto_free(buffer);
    }
    return rc == MOSQ_ERR_SUCCESS ? rc : MOSQ_ERR_CONN_LOST;
}

/* Tell persistence plugins about a subscription that was added or removed. They may change the text. */
static void persist(int event, const struct mosquitto *client,
                    const struct mosquitto_subscription *subscription) {
    struct mosquitto_evt_persist_subscription change = {.data = *subscription};
    change.data.clientid = client->id;
    (void)broker_call(event, &change);
}

int broker_subscribe(struct mosquitto *client, const char *text, uint8_t options,
                     uint32_t identifier) {
    struct mosquitto_evt_subscribe event = {
        .client = client,
        .data = {.topic_filter = mosquitto_strdup(text),
                 .options = options,
                 .identifier = identifier},
    };
    int rc = ask(client, MOSQ_ACL_SUBSCRIBE, MOSQ_EVT_SUBSCRIBE, &event, &event.data.topic_filter);
    if (rc == MOSQ_ERR_SUCCESS) {
        int added = tree_add_leaf(client, &event.data);
        if (added <= 0) {
            send_retained(client, &event.data, added == MOSQ_ERR_SUCCESS);
            persist(MOSQ_EVT_PERSIST_SUBSCRIPTION_ADD, client, &event.data);
        } else {
            rc = added;
        }
    }
    mosquitto_free(event.data.topic_filter);
    return rc == MOSQ_ERR_SUCCESS || rc == MOSQ_ERR_ACL_DENIED ? rc : close_connection(client);
}

int broker_unsubscribe(struct mosquitto *client, const char *text) {
    struct mosquitto_evt_unsubscribe event = {.client = client,
                                              .data.topic_filter = mosquitto_strdup(text)};
    int rc =
        ask(client, MOSQ_ACL_UNSUBSCRIBE, MOSQ_EVT_UNSUBSCRIBE, &event, &event.data.topic_filter);
    if (rc == MOSQ_ERR_SUCCESS) {
        tree_remove_leaf(client, event.data.topic_filter);
        persist(MOSQ_EVT_PERSIST_SUBSCRIPTION_DELETE, client, &event.data);
    }
    mosquitto_free(event.data.topic_filter);
    return rc == MOSQ_ERR_SUCCESS || rc == MOSQ_ERR_ACL_DENIED ? rc : close_connection(client);
}

/* ---- the loop ---- */

static void free_gone(void) {
    while (gone != NULL) {
        struct mosquitto *client = gone;
        LL_DELETE(gone, client);
        tree_remove_all(client);
        free(client->leaves);
        mosquitto_free(client->id);
        free(client);
    }
}

void broker_tick(time_t now_s) {
    if (broker.self_check[0] != '\0') {
        deliver("", &(struct mosquitto_evt_acl_check){.topic = broker.self_check});
        broker.self_check[0] = '\0';
    }
    free_gone();
    struct mosquitto_evt_tick event = {.now_s = now_s};
    (void)broker_call(MOSQ_EVT_TICK, &event);
}

void broker_reset(void) {
    while (broker.clients != NULL) {
        set_gone(broker.clients);
    }
    free_gone();
    n_callbacks = 0;
    broker = (struct small_broker){0};
}
