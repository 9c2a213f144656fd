/* SPDX-License-Identifier: BSD-3-Clause
 *
 * client_topics: topics below $SYS/broker/subscription-filter/ that tell a client about its own subscriptions:
 * refused/<client identifier> and notes/<client identifier>. Nobody else may read them.
 */
#ifndef PLUGIN_CLIENT_TOPICS_H
#define PLUGIN_CLIENT_TOPICS_H

#include <stdbool.h>

#include <jansson.h>

enum { CLIENT_LEVEL_BYTES = 768 /* of a client identifier in a topic */ };

/* Write a client identifier as one level of a topic. Every byte except letters, digits, '-', '.', '_' and '~' is
 * written as %HH. So is the first byte of the identifier "count", because that topic has a counter. false: it does not
 * fit. */
bool client_topics_escape(const char *id, char out[CLIENT_LEVEL_BYTES]);

/* Publish a JSON value (borrowed) to <kind>/<client identifier>. Nothing is published if the identifier is too long or
 * memory runs out. */
void client_topics_publish(const char *kind, const char *client_id, const json_t *value);

/* Whether a client may read `topic`. It may not read the refused/… and notes/… topics of other clients. Topics outside
 * these two are always allowed. */
bool client_topics_may_read(const char *topic, const char *client_id);

/* Whether a subscription to this topic filter can get notes. */
bool client_topics_covers_notes(const char *topic_filter);

#endif
