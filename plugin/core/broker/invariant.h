/* SPDX-License-Identifier: BSD-3-Clause
 *
 * invariant: asserts that code does not run while the broker delivers a message.
 *
 * The broker walks its subscriptions then. Removing one could free the place where it is, and with `log_dest topic` a
 * log line starts another delivery (docs/internals/broker.md, F15). Such a mistake seldom crashes a test. So callbacks
 * mark themselves with DELIVERY_BEGINS and DELIVERY_ENDS, and the dangerous code with NOT_DURING_DELIVERY. Like
 * INVARIANT (filter/base/invariant.h), all three do nothing unless the build has assertions, as with scripts/test
 * --sanitizers.
 */
#ifndef PLUGIN_INVARIANT_H
#define PLUGIN_INVARIANT_H

#include "filter/base/invariant.h"

#ifdef WITH_ASSERTIONS

/* How many marked calls are running: READ, the check of a kicked client's subscription, and get: in MESSAGE_OUT. They
 * can nest. The symbol is weak, so that all files share one counter. */
__attribute__((weak)) unsigned invariant_deliveries;

#define DELIVERY_BEGINS() ((void)invariant_deliveries++)
#define DELIVERY_ENDS()   ((void)invariant_deliveries--)

#else

#define DELIVERY_BEGINS() ((void)0)
#define DELIVERY_ENDS()   ((void)0)

#endif

/* Put this first in a function that logs, or that may remove a subscription which the broker is using. Some removals
 * are safe during a delivery, as in broker_tree_find and loans.h, so broker_tree_remove itself does not assert this. */
#define NOT_DURING_DELIVERY() INVARIANT(invariant_deliveries == 0)

#endif
