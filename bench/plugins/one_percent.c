/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The floor of alternatives.py: a plugin that allows one of every 100 deliveries, and looks at none.
 */
#include <mosquitto.h>
#include <mosquitto/broker.h>
#include <mosquitto/broker_plugin.h>

MOSQUITTO_PLUGIN_DECLARE_VERSION(5);

enum { ONE_IN = 100, PRIME = 37 };

static int on_acl_check(int event, void *event_data, void *user) {
    (void)event, (void)user;
    static unsigned place, chosen;
    const struct mosquitto_evt_acl_check *check = event_data;
    if (check->access != MOSQ_ACL_READ) {
        return MOSQ_ERR_PLUGIN_IGNORE;
    }
    bool is_chosen = place == chosen;
    if (++place == ONE_IN) {
        place = 0;
        chosen = (chosen + PRIME) % ONE_IN; /* so that all subscribers get some */
    }
    return is_chosen ? MOSQ_ERR_PLUGIN_IGNORE : MOSQ_ERR_ACL_DENIED;
}

int mosquitto_plugin_init(mosquitto_plugin_id_t *identifier, void **userdata,
                          struct mosquitto_opt *options, int option_count) {
    (void)userdata, (void)options, (void)option_count;
    return mosquitto_callback_register(identifier, MOSQ_EVT_ACL_CHECK, on_acl_check, NULL, NULL);
}
