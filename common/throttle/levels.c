/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/levels.h"

#include <string.h>

/* The Sparkplug messages that alarms can ignore, unless the subscription names their topic level. */
enum { N_QUIET_LEVELS = 5 };
static const struct quiet_level {
    const char *name;
    enum sparkplug_role role;
} quiet_levels[N_QUIET_LEVELS] = {
    {"STATE", SPARKPLUG_ROLE_HOST_STATE}, {"NCMD", SPARKPLUG_ROLE_COMMAND},
    {"DCMD", SPARKPLUG_ROLE_COMMAND},     {"NDEATH", SPARKPLUG_ROLE_DEATH},
    {"DDEATH", SPARKPLUG_ROLE_DEATH},
};

/* What ends a level in a topic, and in an expression: there it is a value, or a part of a pattern. */
static const char topic_borders[] = "/";
static const char expression_borders[] = "/%*'\"=,|&";

/* Whether `text` has `word` between `borders` or its own ends, and not as part of a name such as DCMD-1. */
static bool has_word(const char *text, const char *word, const char *borders) {
    for (const char *at = strstr(text, word); at != NULL; at = strstr(at + 1, word)) {
        if ((at == text || strchr(borders, at[-1]) != NULL) &&
            strchr(borders, at[strlen(word)]) != NULL) {
            return true;
        }
    }
    return false;
}

/* `becomes` also accepts a part of the name, as in $topic[2] LIKE '%CMD' or LOWER($topic[2]) = 'ncmd'. */
static bool is_in_expression(const struct throttle *throttle, const struct quiet_level *level) {
    const char *expression = sf_filter_text(throttle->filter, NULL);
    if (!throttle->delivery->has_becomes) {
        return has_word(expression, level->name, expression_borders);
    }
    return sf_filter_reads_topic(throttle->filter) &&
           (strstr(expression, "CMD") != NULL || strstr(expression, "cmd") != NULL);
}

void levels_set_topic_filter(struct throttle *throttle, const char *topic_filter) {
    const bool is_for_hosts = sparkplug_role_of(topic_filter) == SPARKPLUG_ROLE_HOST_STATE;
    for (size_t i = 0; i < N_QUIET_LEVELS; i++) {
        const struct quiet_level *level = &quiet_levels[i];
        if (has_word(topic_filter, level->name, topic_borders) ||
            is_in_expression(throttle, level) ||
            (is_for_hosts && level->role == SPARKPLUG_ROLE_HOST_STATE)) {
            throttle->watched_levels |= (uint8_t)(1U << i);
        }
    }
}

bool levels_ignore(const struct throttle *throttle, const struct throttle_message *message) {
    const enum sparkplug_role role =
        is_alarm(throttle) ? role_of(throttle, message) : SPARKPLUG_ROLE_NONE;
    const bool is_no_sign_of_life =
        role == SPARKPLUG_ROLE_DEATH || role == SPARKPLUG_ROLE_HOST_STATE;
    if (role != SPARKPLUG_ROLE_COMMAND &&
        !(is_no_sign_of_life && throttle->delivery->silent_s > 0)) {
        return false;
    }
    for (size_t i = 0; i < N_QUIET_LEVELS; i++) {
        if ((throttle->watched_levels >> i & 1) != 0 && quiet_levels[i].role == role &&
            has_word(message->topic, quiet_levels[i].name, topic_borders)) {
            return false;
        }
    }
    return true;
}
