/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Assertions for builds with -Dassertions=true, which the tests use. Other builds leave them out, because an assertion
 * ends the whole broker. Only the list macros of utlist keep theirs in every build: a broken list would be worse. */
#ifndef SUBFILTER_INVARIANT_H
#define SUBFILTER_INVARIANT_H

#ifdef WITH_ASSERTIONS
#include <assert.h>
#define INVARIANT(condition) assert(condition)
#else
#define INVARIANT(condition) ((void)0)
#endif

#endif
