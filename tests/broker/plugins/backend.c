/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A stand-in for an authorization plugin whose backend can fail, such as mosquitto-go-auth.
 *
 *     plugin_opt_users alice bob    the users that it knows. Their password is "secret"
 *     plugin_opt_folder /tmp/x      where its two files are; by default the broker's working directory
 *
 * It appends each access check to the file "asked", with tabs between the columns:
 *
 *     READ    client    user    topic
 *
 * A check for any other user is an error, as in a plugin that expects a token as the user name. For known users, the
 * first matching line of the file "answers" decides. Without one, the check is left to later plugins and acl_file.
 *
 *     deny UNSUBSCRIBE open/pinned
 *     error READ #                  the backend is down
 *     once READ t                   an error, and the file is removed
 */
#include "tests/broker/plugins/test_plugin.h"

#include <stdio.h>
#include <string.h>

TEST_PLUGIN_VERSION

enum { TEXT_BYTES = 512 };

static char users[TEXT_BYTES], asked[TEXT_BYTES], answers[TEXT_BYTES];

static const char *or_dash(const char *text) {
    return text == NULL ? "-" : text;
}

static bool is_known(const char *user) {
    char word[TEXT_BYTES];
    snprintf(word, sizeof word, " %s ", or_dash(user));
    return strstr(users, word) != NULL;
}

static const char *access_name(int access) {
    switch (access) {
    case MOSQ_ACL_READ:
        return "READ";
    case MOSQ_ACL_WRITE:
        return "WRITE";
    case MOSQ_ACL_SUBSCRIBE:
        return "SUBSCRIBE";
    default:
        return "UNSUBSCRIBE";
    }
}

static void record(const struct mosquitto_evt_acl_check *check) {
    FILE *file = fopen(asked, "a");
    if (file != NULL) {
        fprintf(file, "%s\t%s\t%s\t%s\n", access_name(check->access),
                or_dash(mosquitto_client_id(check->client)),
                or_dash(mosquitto_client_username(check->client)), check->topic);
        fclose(file);
    }
}

static bool matches(const char *topic_filter, const char *topic) {
    bool is_match = false;
    return strcmp(topic_filter, topic) == 0 ||
           (mosquitto_topic_matches_sub(topic_filter, topic, &is_match) == 0 && is_match);
}

static int look_up(FILE *file, const struct mosquitto_evt_acl_check *check) {
    char answer[16], access[16], topic_filter[256];
    while (fscanf(file, "%15s %15s %255s", answer, access, topic_filter) == 3) {
        if (strcmp(access, access_name(check->access)) != 0 ||
            !matches(topic_filter, check->topic)) {
            continue;
        }
        if (strcmp(answer, "once") == 0) {
            remove(answers);
        }
        return strcmp(answer, "deny") == 0 ? MOSQ_ERR_ACL_DENIED : MOSQ_ERR_UNKNOWN;
    }
    return MOSQ_ERR_PLUGIN_IGNORE;
}

static int on_acl_check(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_acl_check *check = event_data;
    record(check);
    if (!is_known(mosquitto_client_username(check->client))) {
        return MOSQ_ERR_UNKNOWN;
    }
    FILE *file = fopen(answers, "r");
    if (file == NULL) {
        return MOSQ_ERR_PLUGIN_IGNORE;
    }
    int answer = look_up(file, check);
    fclose(file);
    return answer;
}

/* A client without a password is left to allow_anonymous. */
static int on_basic_auth(int event, void *event_data, void *user) {
    (void)event, (void)user;
    const struct mosquitto_evt_basic_auth *auth = event_data;
    if (auth->password == NULL) {
        return MOSQ_ERR_PLUGIN_IGNORE;
    }
    return is_known(auth->username) && strcmp(auth->password, "secret") == 0 ? MOSQ_ERR_SUCCESS
                                                                             : MOSQ_ERR_AUTH;
}

EXPORT int mosquitto_plugin_init(mosquitto_plugin_id_t *id, void **user,
                                 struct mosquitto_opt *options, int n_options) {
    (void)user;
    const char *folder = ".";
    for (int i = 0; i < n_options; i++) {
        if (strcmp(options[i].key, "users") == 0) {
            snprintf(users, sizeof users, " %s ", options[i].value);
        } else if (strcmp(options[i].key, "folder") == 0) {
            folder = options[i].value;
        }
    }
    snprintf(asked, sizeof asked, "%s/asked", folder);
    snprintf(answers, sizeof answers, "%s/answers", folder);
    return mosquitto_callback_register(id, MOSQ_EVT_BASIC_AUTH, on_basic_auth, NULL, NULL) |
           mosquitto_callback_register(id, MOSQ_EVT_ACL_CHECK, on_acl_check, NULL, NULL);
}
