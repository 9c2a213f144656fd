/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Lets each copy on the topic "t" wait until the broker, in its other thread, has asked all plugins about a request to its
 * HTTP listener. So there is a request in the middle of each delivery.
 */
#include "tests/broker/plugins/test_plugin.h"

#include <pthread.h>
#include <semaphore.h>
#include <string.h>
#include <time.h>

TEST_PLUGIN_VERSION

enum { DEADLINE_S = 20 };

static pthread_t broker;
static sem_t requests;

static int on_basic_auth(int event, void *event_data, void *user) {
    (void)event, (void)event_data, (void)user;
    if (!pthread_equal(pthread_self(), broker)) {
        sem_post(&requests);
    }
    return MOSQ_ERR_PLUGIN_IGNORE;
}

static int on_acl_check(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_acl_check *check = event_data;
    if (check->access != MOSQ_ACL_READ || strcmp(check->topic, "t") != 0) {
        return MOSQ_ERR_PLUGIN_IGNORE;
    }
    while (sem_trywait(&requests) == 0) {
        /* earlier ones */
    }
    struct timespec deadline;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += DEADLINE_S;
    return sem_timedwait(&requests, &deadline) == 0 ? MOSQ_ERR_PLUGIN_IGNORE : MOSQ_ERR_ACL_DENIED;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user, (void)options, (void)n_options;
    broker = pthread_self();
    sem_init(&requests, 0, 0);
    return mosquitto_callback_register(id, MOSQ_EVT_BASIC_AUTH, on_basic_auth, NULL, NULL) |
           mosquitto_callback_register(id, MOSQ_EVT_ACL_CHECK, on_acl_check, NULL, NULL);
}
