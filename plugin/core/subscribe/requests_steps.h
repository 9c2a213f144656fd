/* SPDX-License-Identifier: BSD-3-Clause
 *
 * requests_steps: the checks and steps of a SUBSCRIBE that features may use to refuse or store an entry. Read
 * requests.h first.
 *
 * An *entry* is one string of a SUBSCRIBE or UNSUBSCRIBE, as the client has sent it. `topic` and `text` below are such
 * a string without its filter, but with its $share/<name>/. The broker calls us several times for each entry. In
 * between, requests->pending remembers what the first call has taken off.
 *
 * At ACL_CHECK, we can refuse one entry and keep the connection. At MOSQ_EVT_SUBSCRIBE, an error closes the connection
 * (docs/internals/broker.md, F4). So requests.c checks what it can at ACL_CHECK. Default filters, and members of share
 * groups that have no filter, need the same checks later.
 *
 * A check with an `error` returns false if the answer is no, and puts the reason there. It logs nothing.
 */
#ifndef PLUGIN_REQUESTS_STEPS_H
#define PLUGIN_REQUESTS_STEPS_H

#include "plugin/core/store/store.h"

#include <stdbool.h>

struct mosquitto;
struct requests;

/* Whether this client's protocol lets a '?' begin a filter: it has MQTT 5, or the setting `mqtt3` is `filter`. */
bool requests_can_filter(const struct requests *requests, const struct mosquitto *client);

/* The same, and the setting `enabled` is not `false`. Otherwise a '?' is an ordinary character of a topic. */
bool requests_may_filter(const struct requests *requests, const struct mosquitto *client);

/* What requests_has_room is asked about. The last two are members of share groups without a filter: a grouped one is in
 * a group that we choose, and a plain one in the group that its client has named (share_groups.h). */
enum filter_kind { OWN_FILTER, DEFAULT_FILTER, GROUPED_MEMBER, PLAIN_MEMBER };

/* Put a reason into `error`, without a position in the filter. Returns false, so that a check can return that. */
__attribute__((format(printf, 2, 3))) bool requests_refuse(struct sf_error *error, const char *format, ...);

/* Whether filters can be accepted at all: neither the start nor the self-check has failed (self_check.h). */
bool requests_is_ready(const struct requests *requests, struct sf_error *error);

/* Whether the state file lets the client have the filter of `terms`. An unsaved filter would be gone after a crash, so
 * the answer is no while the file cannot be written, or this client has written too much. It is always yes without a
 * state file, and for a filter that the subscription has already: many clients repeat theirs at each connection. */
bool requests_can_save(const struct requests *requests, const struct mosquitto *client, const char *topic,
                       const struct terms *terms, struct sf_error *error);

/* Whether the subscription fits the limits on the bytes of a session, and on patterns of wildcards (markers.h). The
 * limits on the number and cost of filters are not checked here. */
bool requests_has_room(const struct requests *requests, const struct mosquitto *client, const char *topic,
                       enum filter_kind kind, struct sf_error *error);

/* A new reference to the filter ALWAYS_TRUE, for storing a subscription that has none. NULL: out of memory. */
struct sf_filter *requests_always_true(const struct requests *requests) __attribute__((warn_unused_result));

/* Store a subscription under `plain`, which is the text of the event unless the subscription is a secondary one. The event
 * gives `terms` their options and identifier. MOSQ_ERR_SUCCESS, or as requests_error_of. */
int requests_store(struct requests *requests, struct mosquitto_evt_subscribe *event, const char *plain,
                   struct terms terms);

/* MOSQ_ERR_UNKNOWN if the state file cannot be written. */
int requests_error_of(enum store_outcome outcome);

#endif
