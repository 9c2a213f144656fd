/* SPDX-License-Identifier: BSD-3-Clause
 *
 * cluster: several brokers (nodes). Each one subscribes to all others over ordinary bridges, with the filter
 * `cluster IS NULL` (examples/cluster/README.md). Messages from other nodes get the User Property `cluster`, so they
 * are not passed on again. Each message reaches each node once, in one hop.
 *
 *     local_clientid cluster.b     on a, for its bridge to b: messages from b get cluster=b
 *     remote_clientid node.a       shows b that this client is another node
 *     remote_username node.a       lets b protect that identifier with a password
 */
#ifndef PLUGIN_CLUSTER_H
#define PLUGIN_CLUSTER_H

#include <stdbool.h>

struct mosquitto;
struct mosquitto_evt_acl_check;
struct mosquitto_evt_message;

/* For BASIC_AUTH: whether a client may connect with its identifier. cluster.* is reserved for our own bridges, and
 * node.a for the user node.a. Logs a refusal. */
bool cluster_may_connect(const struct mosquitto *client);

/* For ACL_CHECK(WRITE): whether a client may publish a message. Clients must not set the User Property `cluster`. */
bool cluster_may_write(const struct mosquitto_evt_acl_check *check);

/* For MESSAGE_IN: add the User Property `cluster` to a message from our bridge to another node. `here` is the name of this node.
 * MOSQ_ERR_SUCCESS; MOSQ_ERR_ACL_DENIED: it already has the property, and we also get it directly from the node where it was
 * published, or have had it before the sender; MOSQ_ERR_NOMEM. */
int cluster_mark(struct mosquitto_evt_message *message, const char *here);

/* For CONNECT: a node that ends its session has lost its data. */
void cluster_connected(const struct mosquitto *client);

/* A node has subscribed. If it had lost its data, it has recovered by its next connection. */
void cluster_subscribed(const struct mosquitto *client);

/* For READ of a retained message, which a new subscription gets: whether this client is a node that cannot get it from where it
 * was published: that node is gone, or it is the client itself, which has lost its data. A node that still has them must not get
 * its own messages back: they would replace newer ones. */
bool cluster_must_replay(const struct mosquitto_evt_acl_check *check);

/* Whether a client is another node. */
bool cluster_is_node(const struct mosquitto *client);

/* Whether a client is our bridge to another node. */
bool cluster_is_bridge(const struct mosquitto *client);

/* Whether a client has logged in as another node. Each node applies the rules to its own clients, so they do not hold between
 * nodes. */
bool cluster_may_read_all(const struct mosquitto *client);

#endif
