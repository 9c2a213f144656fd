/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Disturbs deliveries on topics that begin with "a", as the payload of the last message on "trouble" says:
 *
 *     (empty)   not at all
 *     k         now and then, a READ kicks one of the clients v0 to v19 with its will, up to three deliveries deep
 *     ke        some READs also fail, except those for the client "all"
 */
#include "tests/broker/plugins/test_plugin.h"

#include <stdio.h>
#include <string.h>

TEST_PLUGIN_VERSION

enum { N_VICTIMS = 20, MAX_DEPTH = 3 };

static bool kicks, fails;
static int depth;

static unsigned below(unsigned n) {
    static uint32_t state = 1;
    state = state * 1664525U + 1013904223U;
    return (state >> 16) % n;
}

static int disturb(const char *reader) {
    char victim[16];
    snprintf(victim, sizeof victim, "v%u", below(N_VICTIMS));
    if (kicks && depth < MAX_DEPTH && below(25) == 0) {
        depth++;
        (void)mosquitto_kick_client_by_clientid(victim, true);
        depth--;
    }
    return fails && reader[0] != 'a' && below(150) == 0 ? MOSQ_ERR_UNKNOWN : MOSQ_ERR_PLUGIN_IGNORE;
}

static int on_acl_check(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_acl_check *check = event_data;
    const char *id = mosquitto_client_id(check->client);
    if (check->access == MOSQ_ACL_WRITE && strcmp(check->topic, "trouble") == 0) {
        kicks = check->payloadlen >= 1;
        fails = check->payloadlen >= 2;
    } else if (check->access == MOSQ_ACL_READ && check->topic[0] == 'a' &&
               mosquitto_client(id) == check->client) {
        return disturb(id);
    }
    return MOSQ_ERR_PLUGIN_IGNORE;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    return mosquitto_callback_register(id, MOSQ_EVT_ACL_CHECK, on_acl_check, NULL, NULL);
}
