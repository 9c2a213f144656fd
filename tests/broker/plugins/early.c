/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Disturbs the broker before its first TICK. The names of its options say how, in their order:
 *
 *     kick        disconnect all sessions, with their wills if the value is "will"
 *     subscribe   subscribe all sessions to the value
 *     unsubscribe the reverse
 *     fill        use up memory_limit while the other options are carried out
 *     block       replace the file with this path by a link to itself, which nobody can read
 *     publish     publish the value to the topic "early"; the broker delivers it just before the TICK
 *     terminate   raise SIGTERM when a message is delivered that ends with the value
 */
#include "tests/broker/plugins/test_plugin.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

TEST_PLUGIN_VERSION

static int kick(const struct mosquitto *client, void *value) {
    return mosquitto_kick_client_by_clientid(mosquitto_client_id(client),
                                             strcmp(value, "will") == 0);
}

static int subscribe(const struct mosquitto *client, void *topic) {
    char *id = (char *)(uintptr_t)mosquitto_client_id(client);
    return mosquitto_subscription_add(
        &(struct mosquitto_subscription){.clientid = id, .topic_filter = topic});
}

static int unsubscribe(const struct mosquitto *client, void *topic) {
    return mosquitto_subscription_delete(mosquitto_client_id(client), topic);
}

static int terminate(int event, void *event_data, void *end) {
    (void)event;
    const struct mosquitto_evt_acl_check *check = event_data;
    const size_t n = strlen(end);
    if (check->access == MOSQ_ACL_READ && check->payloadlen >= n &&
        memcmp((const char *)check->payload + check->payloadlen - n, end, n) == 0) {
        (void)raise(SIGTERM);
    }
    return MOSQ_ERR_PLUGIN_IGNORE;
}

struct block {
    struct block *next;
};

static struct block *fill(void) {
    enum { MOST_BLOCKS = 1000000 }; /* some builds ignore memory_limit */
    struct block *first = NULL, *block;
    for (int n = 0; n < MOST_BLOCKS && (block = mosquitto_malloc(sizeof *block)) != NULL; n++) {
        block->next = first;
        first = block;
    }
    return first;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user;
    struct block *blocks = NULL;
    int rc = MOSQ_ERR_SUCCESS;
    for (int i = 0; rc == MOSQ_ERR_SUCCESS && i < n_options; i++) {
        char *key = options[i].key, *value = options[i].value;
        if (strcmp(key, "kick") == 0) {
            rc = mosquitto_apply_on_all_clients(kick, value);
        } else if (strcmp(key, "subscribe") == 0) {
            rc = mosquitto_apply_on_all_clients(subscribe, value);
        } else if (strcmp(key, "unsubscribe") == 0) {
            rc = mosquitto_apply_on_all_clients(unsubscribe, value);
        } else if (strcmp(key, "fill") == 0) {
            blocks = fill();
        } else if (strcmp(key, "block") == 0) {
            rc = unlink(value) == 0 && symlink(value, value) == 0 ? MOSQ_ERR_SUCCESS
                                                                  : MOSQ_ERR_ERRNO;
        } else if (strcmp(key, "publish") == 0) {
            rc = mosquitto_broker_publish_copy(NULL, "early", (int)strlen(value), value, 0, false,
                                               NULL);
        } else {
            rc = mosquitto_callback_register(id, MOSQ_EVT_ACL_CHECK, terminate, NULL, value);
        }
    }
    for (struct block *next; blocks != NULL; blocks = next) {
        next = blocks->next;
        mosquitto_free(blocks);
    }
    return rc;
}
