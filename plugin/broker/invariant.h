/* SPDX-License-Identifier: BSD-3-Clause
 *
 * invariant: assertions for builds with -Dassertions=true, which the tests use. Other builds leave them out, because an
 * assertion ends the whole broker. Only the list macros of utlist keep theirs in every build: a broken list would be worse.
 */
#ifndef PLUGIN_INVARIANT_H
#define PLUGIN_INVARIANT_H

#ifdef WITH_ASSERTIONS

#include <assert.h>

/* The number of running callbacks that the broker may have called in the middle of a delivery. The symbol is weak, so
 * that all files share one counter. */
__attribute__((weak)) unsigned invariant_deliveries;

#define INVARIANT(condition) assert(condition)
#define DELIVERY_BEGINS()    ((void)invariant_deliveries++)
#define DELIVERY_ENDS()      ((void)invariant_deliveries--)

#else

#define INVARIANT(condition) ((void)0)
#define DELIVERY_BEGINS()    ((void)0)
#define DELIVERY_ENDS()      ((void)0)

#endif

/* Marks code that removes subscriptions or logs. Neither is safe during a delivery, while the broker walks its
 * subscriptions (docs/broker.md, F15). */
#define NOT_DURING_DELIVERY() INVARIANT(invariant_deliveries == 0)

#endif
