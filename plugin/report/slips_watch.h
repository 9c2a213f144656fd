/* SPDX-License-Identifier: BSD-3-Clause
 *
 * slips_watch: finds the mistakes (slips.h) that only show in a subscription's first messages, or in the lack of any.
 *
 * Filters see messages before access control by topic does. So a note that depends on a message, or on the lack of one,
 * reaches the client only with `plugin_opt_notes messages`. */
#ifndef PLUGIN_SLIPS_WATCH_H
#define PLUGIN_SLIPS_WATCH_H

#include "plugin/report/slips.h"

struct mosquitto_evt_acl_check;

/* slips_watch looks at this many copies that a new filter holds back because of a missing value. */
enum { SLIPS_WATCHED = 30 };

/* The parts of slips_begin, slips_tick and slips_deinit that concern messages. */
void slips_watch_begin(struct slips *slips, struct subscription *subscription);
void slips_watch_tick(struct slips *slips);
void slips_watch_deinit(struct slips *slips);

/* Add a note that get: of this subscription has affected a copy for another subscription of the client: the copy had
 * only the value (`has_value`), or was held back because the value is missing. It can be called in the middle of a
 * delivery. */
void slips_note_value(struct slips *slips, const struct subscription *subscription, bool has_value);

/* The filter of a subscription, whose `watched` is not 0, has held back a message because a value is missing. After the first
 * such message the client learns why. If the payload has the field that was probably meant, everybody does: at once for a
 * User Property, and after twenty messages for any field. It can be called in the middle of a delivery. */
void slips_watch(struct slips *slips, struct subscription *subscription, struct sf_message *message,
                 const struct mosquitto_evt_acl_check *check);

/* The filter of a subscription delivers its first message. Add a note if it matched only because of the form of a
 * value, as a list does in .tags!=a: then all other messages will match too. It can be called in the middle of a
 * delivery. */
void slips_first_delivery(struct slips *slips, const struct subscription *subscription, struct sf_message *message);

#endif
