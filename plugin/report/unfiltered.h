/* SPDX-License-Identifier: BSD-3-Clause
 *
 * unfiltered: remembers the subscriptions without a filter that clients have made in their present connection, to
 * notice when a filter replaces one. The store does not know them. Only hashes are kept, in a fixed table: with many
 * subscriptions some are forgotten, and a note is missed.
 */
#ifndef PLUGIN_UNFILTERED_H
#define PLUGIN_UNFILTERED_H

#include <stdbool.h>
#include <stdint.h>

enum { UNFILTERED_KEPT = 4096, UNFILTERED_CLIENTS = 4096 };

struct mosquitto;

/* Begin with zeros. */
struct unfiltered {
    uint32_t hashes[UNFILTERED_KEPT];         /* of the client, its connection and the text; 0: none */
    uint16_t connections[UNFILTERED_CLIENTS]; /* a count, by the hash of the client identifier */
};

/* The client has a new connection. What it subscribed to before no longer counts. */
void unfiltered_connected(struct unfiltered *unfiltered, const struct mosquitto *client);

void unfiltered_add(struct unfiltered *unfiltered, const struct mosquitto *client, const char *text);

/* Forget a subscription. Returns whether it was known. */
bool unfiltered_remove(struct unfiltered *unfiltered, const struct mosquitto *client, const char *text);

#endif
