/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The words with which devices say that they have no value, such as `unavailable`. host.h has further tests for them. */
#ifndef SUBFILTER_WORDS_H
#define SUBFILTER_WORDS_H

#include "filter/base/text.h"

/* The bit of FOUND_WORD (comparison.h) for a text, or 0. */
unsigned sf_find_word(struct sf_text text);

#endif
