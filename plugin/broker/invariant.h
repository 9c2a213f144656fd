/* SPDX-License-Identifier: BSD-3-Clause
 *
 * invariant: assertions for builds with -Dassertions=true, which the tests use. Other builds leave them out, because an
 * assertion ends the whole broker. Only the list macros of utlist keep theirs in every build: a broken list would be worse.
 */
#ifndef PLUGIN_INVARIANT_H
#define PLUGIN_INVARIANT_H

#ifdef WITH_ASSERTIONS

#include <assert.h>

/* How many running callbacks may have come in the middle of a delivery. Weak: all files share one. */
__attribute__((weak)) unsigned invariant_deliveries;

#define INVARIANT(condition) assert(condition)
#define DELIVERY_BEGINS()    ((void)invariant_deliveries++)
#define DELIVERY_ENDS()      ((void)invariant_deliveries--)

#else

#define INVARIANT(condition) ((void)0)
#define DELIVERY_BEGINS()    ((void)0)
#define DELIVERY_ENDS()      ((void)0)

#endif

/* During a delivery the broker walks its subscriptions. Nothing that it may come to can be removed, and nothing logged
 * (docs/broker.md, F15). */
#define NOT_DURING_DELIVERY() INVARIANT(invariant_deliveries == 0)

#endif
