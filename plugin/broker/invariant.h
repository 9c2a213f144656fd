/* SPDX-License-Identifier: BSD-3-Clause
 *
 * invariant: assertions (filter/base/invariant.h) about what the broker is doing.
 */
#ifndef PLUGIN_INVARIANT_H
#define PLUGIN_INVARIANT_H

#include "filter/base/invariant.h"

#ifdef WITH_ASSERTIONS

/* The number of running callbacks that the broker may have called in the middle of a delivery. The symbol is weak, so
 * that all files share one counter. */
__attribute__((weak)) unsigned invariant_deliveries;

#define DELIVERY_BEGINS() ((void)invariant_deliveries++)
#define DELIVERY_ENDS()   ((void)invariant_deliveries--)

#else

#define DELIVERY_BEGINS() ((void)0)
#define DELIVERY_ENDS()   ((void)0)

#endif

/* Marks code that removes subscriptions or logs. Neither is safe during a delivery, while the broker walks its
 * subscriptions (docs/internals/broker.md, F15). */
#define NOT_DURING_DELIVERY() INVARIANT(invariant_deliveries == 0)

#endif
