/* SPDX-License-Identifier: BSD-3-Clause
 *
 * switched_off: names the clients that `enabled deliver` or `false` leaves without a filter. Switching filters on does
 * not repair their subscriptions, so the operator must know who has to subscribe again.
 */
#ifndef PLUGIN_SWITCHED_OFF_H
#define PLUGIN_SWITCHED_OFF_H

#include <stddef.h>
#include <stdint.h>

struct mosquitto;

enum { SWITCHED_OFF_MAX_NAMED = 1000 };

/* Empty when zeroed, and after switched_off_end. */
struct switched_off {
    size_t n_subscriptions;
    size_t n_named;
    uint32_t named[SWITCHED_OFF_MAX_NAMED]; /* hashes of client identifiers */
};

/* Count a subscription that is made without its filter. Each client is logged once. */
void switched_off_add(struct switched_off *off, const struct mosquitto *client, const char *topic);

/* New subscriptions keep their filters again. Log how many did not, if any. */
void switched_off_end(struct switched_off *off);

#endif
