/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Breaks off the delivery of each line of the broker's log (log_dest topic) at the client "breaker": an error other than "denied" makes
 * the broker skip all subscribers that come after it (F9).
 */
#include "tests/broker/plugins/test_plugin.h"

#include <string.h>

TEST_PLUGIN_VERSION

static int on_acl_check(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_acl_check *check = event_data;
    bool breaks = check->access == MOSQ_ACL_READ &&
                  strncmp(check->topic, "$SYS/broker/log/", 16) == 0 &&
                  strcmp(mosquitto_client_id(check->client), "breaker") == 0;
    return breaks ? MOSQ_ERR_UNKNOWN : MOSQ_ERR_PLUGIN_IGNORE;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    return mosquitto_callback_register(id, MOSQ_EVT_ACL_CHECK, on_acl_check, NULL, NULL);
}
