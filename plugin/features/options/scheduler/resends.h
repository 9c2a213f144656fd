/* SPDX-License-Identifier: BSD-3-Clause
 *
 * resends: tells at READ whether a bridge may have fetched a retained message only because it has connected. Read
 * scheduler.h first.
 *
 * A bridge subscribes at each connection, and so gets the retained messages again, even those of dead devices. They
 * look like live ones, but each is the first retained message of its topic on that connection. So we remember the
 * topics that each connected bridge has brought. No event says that a bridge has connected, so its connection begins
 * with its first retained message, and ends with DISCONNECT or CLIENT_OFFLINE.
 *
 * Only watchdogs ask. A connection that begins while none runs is not followed: all later watchdogs are newer than its
 * resent messages. Beyond max_topics, or without memory, a message counts as live.
 */
#ifndef PLUGIN_RESENDS_H
#define PLUGIN_RESENDS_H

#include "common/throttle/throttle.h"
#include "common/util/map.h"
#include "plugin/core/broker/broker.h"

struct resends {
    const struct throttle_host *host;
    bool are_expected;              /* bridge_check_all_refetch */
    struct map by_bridge;           /* (client, NULL) -> its connection */
    struct bridge_connection *list; /* utlist */
    size_t n_topics;                /* of all connections */
    /* (resends, topic hash) -> any pointer: the topic's last retained message was the first on a connection. A flag
     * would not do, because with QoS 2 other messages come between MESSAGE_IN and READ. */
    struct map firsts;
};

/* Say whether all bridges fetch the retained messages at each connection. If one might not, its first message can be a
 * live one, so no connection that begins from now on is followed. */
void resends_expect(struct resends *resends, bool are_expected);

/* Call this at the MESSAGE_IN of each retained message. */
void resends_take(struct resends *resends, const struct mosquitto_evt_message *message);

/* Call this when any client's connection ends. */
void resends_disconnected(struct resends *resends, const struct mosquitto *client);

/* Whether the retained message that was last published on this topic may be a resent one. */
bool resends_may_include(const struct resends *resends, const char *topic);

void resends_deinit(struct resends *resends);

#endif
