/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Logs whether a client that subscribes has the hash of its identifier where plugin/broker.h expects it.
 */
#include "../../../plugin/broker.h"
#include "test_plugin.h"

#include <string.h>

TEST_PLUGIN_VERSION

static int on_subscribe(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_subscribe *subscribe = event_data;
    unsigned hash = mosquitto_client_id_hashv(subscribe->client);
    const char *place = (const char *)subscribe->client + BROKER_HASH_OFFSET;
    mosquitto_log_printf(MOSQ_LOG_NOTICE, "layout: the hash %s",
                         memcmp(place, &hash, sizeof hash) == 0 ? "is there" : "has moved");
    return MOSQ_ERR_SUCCESS;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    return mosquitto_callback_register(id, MOSQ_EVT_SUBSCRIBE, on_subscribe, NULL, NULL);
}
