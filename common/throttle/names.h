/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A set of the names in JSON payloads, each with its path. It is approximate, so that it needs neither a parser nor
 * memory: names with the same hash count as one. Any bytes are allowed as a payload. Only for this folder. */
#ifndef THROTTLE_NAMES_H
#define THROTTLE_NAMES_H

#include "filter/base/text.h"

enum { NAMES_HASH_BITS = 15 };

/* A zeroed struct is an empty set. */
struct names {
    uint64_t words[(1 << NAMES_HASH_BITS) / 64];
};

void names_add(struct names *names, struct sf_text payload);

/* Returns whether the set had one of the payload's names. */
bool names_remove(struct names *names, struct sf_text payload);

#endif
