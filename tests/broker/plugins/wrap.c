/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Puts the payload of each copy in angle brackets, in MOSQ_EVT_MESSAGE_OUT. Only on topics below w/.
 */
#include "tests/broker/plugins/test_plugin.h"

#include <string.h>

TEST_PLUGIN_VERSION

static int on_message_out(int event, void *event_data, void *user) {
    (void)event, (void)user;
    struct mosquitto_evt_message *message = event_data;
    char *text =
        strncmp(message->topic, "w/", 2) == 0 ? mosquitto_malloc(message->payloadlen + 3) : NULL;
    if (text != NULL) {
        text[0] = '<';
        memcpy(text + 1, message->payload, message->payloadlen);
        memcpy(text + 1 + message->payloadlen, ">", 2);
        message->payload = text;
        message->payloadlen += 2;
    }
    return MOSQ_ERR_SUCCESS;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    return mosquitto_callback_register(id, MOSQ_EVT_MESSAGE_OUT, on_message_out, NULL, NULL);
}

EXPORT int mosquitto_plugin_cleanup(void *user, struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    return 0;
}
