/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What subscriptions.c needs of recipients.c.
 */
#ifndef PLUGIN_SUBSCRIPTIONS_INTERNAL_H
#define PLUGIN_SUBSCRIPTIONS_INTERNAL_H

#include <stdint.h>

struct subscription;

#define NOT_LISTED UINT32_MAX /* subscription.place: it has no recipient */

/* Call this when the filter of a subscription has changed. */
void subscription_update_recipient(const struct subscription *member);

/* Call this before a member leaves section->members. */
void subscription_remove_recipient(struct subscription *member);

#endif
