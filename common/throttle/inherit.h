/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Lets the watchdogs and waits of one filter go on under another. Read throttle.h first.
 *
 * A dead sensor sends nothing that could start the watchdog of a new filter. Neither does a controller that has reported
 * its fault once. So the new throttle *inherits* each timer whose deferred message satisfies the new filter.
 * The message's age does not count against it, nor does where: against a watchdog (sf_selects_kept).
 *
 * It does not inherit that an alarm has been raised. The old filter may have held back another fault as a repeat, or
 * missed the end of this one, and the new filter would then hide a fault that nobody has heard of.
 */
#ifndef THROTTLE_INHERIT_H
#define THROTTLE_INHERIT_H

#include "common/throttle/throttle.h"

/* Whether two filters raise the same kind of alarm. Both have `silent:`, or both have `becomes` and one compares all
 * fields that the other does. NULL is allowed. */
bool inherit_is_same_kind(const struct sf_filter *one, const struct sf_filter *other);

/* Whether an edit keeps the condition, and the options that sf_keeps_options compares. It may change where:. */
bool inherit_judges_alike(const struct sf_filter *older, const struct sf_filter *newer);

/* Describe a deferred message, and keep it alive until the next call. NULL: leave out its timer. */
typedef struct throttle_message *inherit_read_fn(void *user, void *deferred);

/* Give `throttle` the timers of `old`, whose filter raises the same kind of alarm. With `empties_old`, remove them there
 * meanwhile, so that they fit the limits. Those that do not fit are counted as beyond the limit.
 *
 * `report` gets the keys whose timers may have changed. If the new filter does not wait, the alarm goes to the function
 * of throttle_on_early, whose `user` all three functions get. Returns the bytes of the messages that `read` has got. */
size_t inherit_timers(struct throttle *throttle, struct throttle *old, bool empties_old,
                      inherit_read_fn *read, void (*report)(void *user, uint64_t key),
                      uint64_t now_ms);

#endif
