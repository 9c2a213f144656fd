/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The parts of a text between separators, for SPLIT_PART. A text is always cut from the left, also if its parts are
 * counted from the end: with the separator --, the parts of a---b are a and -b. */
#ifndef SUBFILTER_SPLIT_H
#define SUBFILTER_SPLIT_H

#include "filter/base/text.h"

/* The most bytes of a short separator. A longer one can take twice as long, so it counts as two searches. */
enum { SF_SHORT_SEPARATOR = sizeof(uint64_t) };

/* Part `n`, counted from 1, or from -1 at the end. It has no data if there are too few parts. `text` must have data,
 * the separator must not be empty, and `n` not 0. The time is linear in the distance from the end at which counting
 * begins, or in the length of a run of overlapping separators there, as in -------. */
struct sf_text sf_split_part(struct sf_text text, struct sf_text separator, int64_t n);

#endif
