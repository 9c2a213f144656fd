/* SPDX-License-Identifier: BSD-3-Clause
 *
 * replay: the command replayFilter. It runs any number of messages through a filter, in many requests, and keeps the
 * state of delivery options between them. A client has one replay at a time.
 *
 * The names here follow that command. Elsewhere in the plugin, a replay is a retained message sent for a SUBSCRIBE.
 */
#ifndef PLUGIN_REPLAY_H
#define PLUGIN_REPLAY_H

#include "common/config/settings.h"

#include <jansson.h>

#define REPLAY_KEYS "expression topicFilter offset from messages until"

/* Empty when zeroed. */
struct replays {
    struct filter_replay *list; /* the least recently used one first */
};

/* The "data" of the answer, new. `owner` is any value that identifies the client; the replay keeps a reference. NULL:
 * *error (a static string) says what is wrong, or stays NULL if memory ran out; the client's replay has ended. */
json_t *replays_run(struct replays *replays, const struct settings *settings, json_t *owner, json_t *command,
                    const char **error);

/* End a replay that has not been used for some minutes. Call this at each TICK. */
void replays_tick(struct replays *replays);

void replays_deinit(struct replays *replays);

#endif
