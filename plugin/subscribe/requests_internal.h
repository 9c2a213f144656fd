/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What requests.c shares with requests_unsubscribe.c.
 */
#ifndef PLUGIN_REQUESTS_INTERNAL_H
#define PLUGIN_REQUESTS_INTERNAL_H

#include <stdbool.h>

struct mosquitto;
struct requests;

/* Whether a '?' can begin a filter for this client. */
bool requests_can_filter(const struct requests *requests, const struct mosquitto *client);

/* The same, and filters are not switched off. */
bool requests_may_filter(const struct requests *requests, const struct mosquitto *client);

/* The topic filter of an entry with a filter, new from mosquitto_malloc. NULL: the entry is not valid, or out of
 * memory. */
char *requests_topic_of(const char *entry);

/* Forget the entry that was checked last. */
void requests_forget_pending(struct requests *requests);

#endif
