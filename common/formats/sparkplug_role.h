/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sparkplug_role: says what a message is in Sparkplug B, without decoding it. This needs no entry in `formats`.
 *
 * A node or device reports on three topics: its birth, its data, and its *death* when it goes offline. It receives
 * commands on a fourth. A host application publishes its STATE only when it comes or goes.
 */
#ifndef FORMATS_SPARKPLUG_ROLE_H
#define FORMATS_SPARKPLUG_ROLE_H

#include "common/formats/births.h"

enum sparkplug_role {
    SPARKPLUG_ROLE_NONE, /* also for the copies of births under $sparkplug/certificates/ */
    SPARKPLUG_ROLE_DATA,
    SPARKPLUG_ROLE_BIRTH,
    SPARKPLUG_ROLE_DEATH,
    SPARKPLUG_ROLE_COMMAND,
    SPARKPLUG_ROLE_HOST_STATE,
};

/* The role of a topic. A topic filter such as spBv1.0/+/NCMD/# or spBv1.0/+/scada has the role of the topics that it
 * selects. The STATE/<host> of Sparkplug 2.2 has none: an ordinary device may use it, and would lose its watchdog. */
enum sparkplug_role sparkplug_role_of(const char *topic);

static inline bool sparkplug_is_birth_or_death(enum sparkplug_role role) {
    return role == SPARKPLUG_ROLE_BIRTH || role == SPARKPLUG_ROLE_DEATH;
}

/* The DATA topic of the same node or device, written to `room`. `topic` itself if it names none, or is too long. */
struct sf_text sparkplug_data_topic(const char *topic, char room[BIRTH_TOPIC_BYTES]);

#endif
