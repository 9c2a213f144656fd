/* SPDX-License-Identifier: BSD-3-Clause
 *
 * backlogs: which messages the broker may still have for its clients. No event says that a message is gone
 * (docs/broker.md, F68), so this is inferred from READ and MESSAGE_OUT. In doubt, a message is still there.
 *
 * The caller numbers the messages from 1, in the order of their first READ. That is also their order in each queue. */
#ifndef PLUGIN_BACKLOGS_H
#define PLUGIN_BACKLOGS_H

#include "plugin/broker/broker.h"
#include "util/map.h"

/* Begins with zeros. */
struct backlogs {
    struct map by_client;
    struct backlog *list;
    bool upgrades_qos; /* the broker has upgrade_outgoing_qos, so it also queues messages of QoS 0 */
    bool has_failed;   /* memory has run out, so a client may be missing */
};

/* Messages with lower numbers are gone. */
struct backlog_bounds {
    uint64_t certainly;
    uint64_t probably; /* unless a client takes more than two keepalives to acknowledge */
};

void backlogs_deinit(struct backlogs *backlogs);

/* READ has allowed a copy. `qos` is that of the message. */
void backlogs_read(struct backlogs *backlogs, const struct mosquitto *client, uint64_t number, uint8_t qos);

/* MESSAGE_OUT: a copy is written with `copy_qos`. */
void backlogs_written(struct backlogs *backlogs, const struct mosquitto *client, uint64_t number, uint8_t qos,
                      uint8_t copy_qos);

void backlogs_offline(struct backlogs *backlogs, const struct mosquitto *client);

/* Forget the sessions that have ended, and say what is gone. Call this in TICK. */
struct backlog_bounds backlogs_review(struct backlogs *backlogs, int64_t now_ms);

#endif
