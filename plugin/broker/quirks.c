/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/broker/quirks.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

bool quirk_is_http_client(const struct mosquitto *client) {
    const char *id = mosquitto_client_id(client);
    return !quirk_hash_is_registered(mosquitto_client_id_hashv(client)) && id != NULL && strcmp(id, "http-api") == 0;
}

bool quirk_add_hidden_session(const char *id, const char *username) {
    struct mosquitto_client client = {
        .clientid = mosquitto_strdup(id), /* the broker refuses NULL */
        .username = mosquitto_strdup(username),
        .session_expiry_interval = 0, /* the broker does not save it … */
        .session_expiry_time = sizeof(time_t) > 4 ? (time_t)((uint64_t)1 << 40) : INT32_MAX, /* … and keeps it */
    };
    return mosquitto_persist_client_add(&client) == MOSQ_ERR_SUCCESS;
}

/* The broker adds `next` to `now` and sends no TICK before the wall clock has reached the sum. So `now` is long ago. */
void quirk_request_tick(struct mosquitto_evt_tick *tick, int ms) {
    tick->now_s = 0;
    tick->now_ns = 0;
    if (ms > 0) {
        tick->next_s = 0;
        tick->next_ms = ms;
    }
}

static int ignore_event(int event, void *event_data, void *user) {
    (void)event, (void)event_data, (void)user;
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

/* No function, event or file says so: the broker only refuses callbacks for persistence then, but it
 * also logs an error, whose cause people would look for. So a child process asks, whose log nobody sees. The broker has no other
 * threads yet, and no clients. */
bool quirk_has_builtin_persistence(mosquitto_plugin_id_t *id) {
    pid_t child = fork();
    if (child == 0) {
        be_silent();
        _exit(mosquitto_callback_register(id, MOSQ_EVT_PERSIST_SUBSCRIPTION_ADD, ignore_event, NULL, NULL) !=
              MOSQ_ERR_SUCCESS);
    }
    int status = 0;
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) && WEXITSTATUS(status) != 0;
}
