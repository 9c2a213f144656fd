/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/sparkplug_role.h"

#include "common/formats/formats.h"
#include "common/formats/sparkplug.h"

/* Whether a topic ends with `levels` and one more level. */
static bool is_directly_below(const char *topic, const char *levels) {
    const char *slash = strrchr(topic, '/');
    const size_t end = slash == NULL ? 0 : (size_t)(slash - topic), bytes = strlen(levels);
    return end >= bytes && memcmp(topic + end - bytes, levels, bytes) == 0 &&
           (end == bytes || topic[end - bytes - 1] == '/');
}

enum sparkplug_role sparkplug_role_of(const char *topic) {
    static const enum sparkplug_role roles[] = {
        [SPARKPLUG_DATA] = SPARKPLUG_ROLE_DATA,
        [SPARKPLUG_BIRTH] = SPARKPLUG_ROLE_BIRTH,
        [SPARKPLUG_CMD] = SPARKPLUG_ROLE_COMMAND,
        [SPARKPLUG_DEATH] = SPARKPLUG_ROLE_DEATH,
    };
    if (!formats_may_be_sparkplug(topic)) {
        return SPARKPLUG_ROLE_NONE;
    }
    struct sparkplug_topic read;
    if (sparkplug_read_topic(topic, &read)) {
        return read.is_certificate ? SPARKPLUG_ROLE_NONE : roles[read.verb];
    }
    const bool is_state = is_directly_below(topic, "spBv1.0/STATE") ||
                          (is_directly_below(topic, "spBv1.0/+") && strchr(topic, '#') == NULL);
    return is_state ? SPARKPLUG_ROLE_HOST_STATE : SPARKPLUG_ROLE_NONE;
}

struct sf_text sparkplug_data_topic(const char *topic, char room[BIRTH_TOPIC_BYTES]) {
    struct sparkplug_topic read;
    struct sf_text written = {0};
    if (sparkplug_read_topic(topic, &read)) {
        written = sparkplug_write_topic(&read, SPARKPLUG_DATA, room, BIRTH_TOPIC_BYTES);
    }
    return written.bytes > 0 ? written : sf_text_of(topic);
}
