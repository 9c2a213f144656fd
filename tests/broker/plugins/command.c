/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Does what other plugins do to clients, as it is told by messages on $CONTROL/test/v1, which reach nobody else:
 *
 *     kick <client> <will> [<topic filter>]    disconnect the client, with its will if <will> is 1; meanwhile nobody may be
 *                                              subscribed to the topic filter
 *     kick-at <n> <client> <will>              the same when the n-th message from now on is for the client that says so:
 *                                              while the broker hands it to its subscribers. Then that client gets a
 *                                              message on "kicked". n = 0: not any more.
 *     kick-at-subscribe <client>               the same at the next SUBSCRIBE, before the broker adds the subscription
 *     deny <topic filter>                      nobody may subscribe to it, until the next kick
 *     publish <client> <qos> <retain> <topic> <payload>    with the properties of the command; "*": to all subscribers
 *     add <client> <id> <qos> <topic filter>   subscribe the client, with this Subscription Identifier
 *     remove <client> <topic filter>           unsubscribe it
 *     end-offline                              end all sessions that have no connection
 *     kick-offline <will>                      kick them instead, and then log their user names
 *     log-deletes                              log each subscription that persistence plugins are told to delete
 *     heap                                     answer on "heap" with the bytes that glibc has allocated. 0: not known
 *     freeze                                   stop the process here. After SIGCONT it reads all sockets before it looks
 *                                              for timeouts
 *
 * Clients may have any user name, without a password.
 */
#include "tests/broker/plugins/test_plugin.h"

#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

TEST_PLUGIN_VERSION

#define TOPIC "$CONTROL/test/v1"

static mosquitto_plugin_id_t *own_id;
static char denied[256];

static struct {
    int n; /* messages that are left; 0: nobody is to be kicked */
    char counter[64];
    char victim[64];
    int will;
} planned;

static char kicked_at_subscribe[64];

static int on_basic_auth(int event, void *event_data, void *user) {
    (void)event, (void)event_data, (void)user;
    return MOSQ_ERR_SUCCESS;
}

static void kick_as_planned(void) {
    (void)mosquitto_kick_client_by_clientid(planned.victim, planned.will != 0);
    (void)mosquitto_broker_publish_copy(planned.counter, "kicked", 1, "0", 0, false, NULL);
}

static int on_acl_check(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_acl_check *check = event_data;
    if (check->access == MOSQ_ACL_READ && planned.n > 0 && check->topic[0] != '$' &&
        strcmp(mosquitto_client_id(check->client), planned.counter) == 0 && --planned.n == 0) {
        kick_as_planned();
    }
    if (check->access == MOSQ_ACL_SUBSCRIBE && kicked_at_subscribe[0] != '\0') {
        char victim[sizeof kicked_at_subscribe];
        strcpy(victim, kicked_at_subscribe);
        kicked_at_subscribe[0] = '\0';
        (void)mosquitto_kick_client_by_clientid(victim, false);
    }
    return check->access == MOSQ_ACL_SUBSCRIBE && strcmp(check->topic, denied) == 0
               ? MOSQ_ERR_ACL_DENIED
               : MOSQ_ERR_PLUGIN_IGNORE;
}

static void publish(const char *text, const mosquitto_property *properties) {
    char client[64];
    char topic[64];
    char payload[64];
    int qos = 0;
    int retain = 0;
    mosquitto_property *copy = NULL;
    if (sscanf(text, "publish %63s %d %d %63s %63[^\n]", client, &qos, &retain, topic, payload) ==
            5 &&
        mosquitto_property_copy_all(&copy, properties) == MOSQ_ERR_SUCCESS) {
        (void)mosquitto_broker_publish_copy(strcmp(client, "*") == 0 ? NULL : client, topic,
                                            (int)strlen(payload), payload, qos, retain != 0, copy);
    }
}

static void add(char *client, unsigned id, int qos, char *filter) {
    const struct mosquitto_subscription subscription = {
        .clientid = client, .topic_filter = filter, .identifier = id, .options = (uint8_t)qos};
    (void)mosquitto_subscription_add(&subscription);
}

enum { MAX_OFFLINE = 64 };

struct offline {
    char *ids[MAX_OFFLINE];
    int n;
};

static int note_offline(const struct mosquitto *client, void *user) {
    struct offline *offline = user;
    if (mosquitto_client_address(client) == NULL && offline->n < MAX_OFFLINE) {
        offline->ids[offline->n++] = strdup(mosquitto_client_id(client));
    }
    return MOSQ_ERR_SUCCESS;
}

static void end_offline(void) {
    struct offline offline = {.n = 0};
    (void)mosquitto_apply_on_all_clients(note_offline, &offline);
    for (int i = 0; i < offline.n; i++) {
        (void)mosquitto_persist_client_delete(offline.ids[i]);
        free(offline.ids[i]);
    }
}

static int kick_if_offline(const struct mosquitto *client, void *will) {
    if (mosquitto_client_address(client) != NULL) {
        return MOSQ_ERR_SUCCESS;
    }
    const char *username = mosquitto_client_username(client);
    int rc = mosquitto_kick_client_by_clientid(mosquitto_client_id(client), *(int *)will != 0);
    mosquitto_log_printf(MOSQ_LOG_WARNING, "kicked the user %s", username == NULL ? "" : username);
    return rc;
}

static int log_delete(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_persist_subscription *change = event_data;
    mosquitto_log_printf(MOSQ_LOG_WARNING, "delete %s of %s", change->data.topic_filter,
                         change->data.clientid);
    return MOSQ_ERR_SUCCESS;
}

static void tell_heap(const char *client) {
    size_t bytes = 0;
#if defined __GLIBC__ && __GLIBC_MINOR__ >= 33
    const struct mallinfo2 heap = mallinfo2();
    bytes = heap.uordblks + heap.hblkhd;
#endif
    char text[32];
    const int length = snprintf(text, sizeof text, "%zu", bytes);
    (void)mosquitto_broker_publish_copy(client, "heap", length, text, 0, false, NULL);
}

static int on_control(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_control *control = event_data;
    char text[256];
    char client[64];
    char filter[256];
    int number = 0;
    unsigned id = 0;
    snprintf(text, sizeof text, "%.*s", (int)control->payloadlen, (const char *)control->payload);
    if (sscanf(text, "kick-at-subscribe %63s", kicked_at_subscribe) == 1 ||
        sscanf(text, "deny %255s", denied) == 1) {
        return MOSQ_ERR_SUCCESS;
    }
    if (sscanf(text, "kick-at %d %63s %d", &planned.n, planned.victim, &planned.will) >= 1) {
        snprintf(planned.counter, sizeof planned.counter, "%s",
                 mosquitto_client_id(control->client));
    } else if (sscanf(text, "kick-offline %d", &number) == 1) {
        (void)mosquitto_apply_on_all_clients(kick_if_offline, &number);
    } else if (sscanf(text, "kick %63s %d %255s", client, &number, denied) >= 2) {
        (void)mosquitto_kick_client_by_clientid(client, number != 0);
        denied[0] = '\0';
    } else if (sscanf(text, "add %63s %u %d %255s", client, &id, &number, filter) == 4) {
        add(client, id, number, filter);
    } else if (strcmp(text, "end-offline") == 0) {
        end_offline();
    } else if (strcmp(text, "log-deletes") == 0) {
        return mosquitto_callback_register(own_id, MOSQ_EVT_PERSIST_SUBSCRIPTION_DELETE, log_delete,
                                           NULL, NULL);
    } else if (strcmp(text, "heap") == 0) {
        tell_heap(mosquitto_client_id(control->client));
    } else if (strcmp(text, "freeze") == 0) {
        (void)raise(SIGSTOP);
    } else if (sscanf(text, "remove %63s %255s", client, filter) == 2) {
        (void)mosquitto_subscription_delete(client, filter);
    } else {
        publish(text, control->properties);
    }
    return MOSQ_ERR_SUCCESS;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    own_id = id;
    return mosquitto_callback_register(id, MOSQ_EVT_BASIC_AUTH, on_basic_auth, NULL, NULL) |
           mosquitto_callback_register(id, MOSQ_EVT_ACL_CHECK, on_acl_check, NULL, NULL) |
           mosquitto_callback_register(id, MOSQ_EVT_CONTROL, on_control, TOPIC, NULL);
}

EXPORT int mosquitto_plugin_cleanup(void *user, struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    return mosquitto_callback_unregister(own_id, MOSQ_EVT_CONTROL, on_control, TOPIC);
}
