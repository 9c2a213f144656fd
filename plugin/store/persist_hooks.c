/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/store/persist_hooks.h"

#include "plugin/store/subscription_text.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* The text is the broker's, and it only frees it after this event. The persistence plugins come after us. */
static int on_subscription(int event, void *event_data, void *user) {
    (void)event, (void)user;
    struct mosquitto_evt_persist_subscription *change = event_data;
    if (share_has_filter(change->data.topic_filter)) {
        subscription_write_plain(change->data.topic_filter, change->data.topic_filter);
    }
    return MOSQ_ERR_SUCCESS;
}

/* Close all files, and allow no new ones. */
static void be_silent(void) {
    enum { MAX_FILES = 1024 };
    const struct rlimit none = {0};
    (void)setrlimit(RLIMIT_NOFILE, &none);
    for (int fd = 0; fd < MAX_FILES; fd++) {
        (void)close(fd);
    }
}

/* Whether `persistence` is on. No function, event or file says so: the broker only refuses callbacks for persistence then, but it
 * also logs an error, whose cause people would look for. So a child process asks, whose log nobody sees. The broker has no other
 * threads yet, and no clients. */
static bool broker_refuses(mosquitto_plugin_id_t *id) {
    pid_t child = fork();
    if (child == 0) {
        be_silent();
        _exit(mosquitto_callback_register(id, MOSQ_EVT_PERSIST_SUBSCRIPTION_ADD, on_subscription, NULL, NULL) !=
              MOSQ_ERR_SUCCESS);
    }
    int status = 0;
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

bool persist_hooks_begin(mosquitto_plugin_id_t *id) {
    return !broker_refuses(id) &&
           mosquitto_callback_register(id, MOSQ_EVT_PERSIST_SUBSCRIPTION_ADD, on_subscription, NULL, NULL) ==
               MOSQ_ERR_SUCCESS &&
           mosquitto_callback_register(id, MOSQ_EVT_PERSIST_SUBSCRIPTION_DELETE, on_subscription, NULL, NULL) ==
               MOSQ_ERR_SUCCESS;
}
