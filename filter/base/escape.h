/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Percent-escapes (LANGUAGE, subscription strings). */
#ifndef SUBFILTER_ESCAPE_H
#define SUBFILTER_ESCAPE_H

#include <stddef.h>

#include "filter/base/text.h"

/* Decode every %HH. `out` may be the text itself: the result is never longer. Returns its length. */
size_t sf_escape_decode(struct sf_text text, char *out);

/* Decode only %23 %2B %3F %25. */
size_t sf_escape_decode_wildcards(struct sf_text text, char *out);

/* Whether there is a %HH at text.data[offset]. */
bool sf_escape_is_any(struct sf_text text, size_t offset);

/* Whether there is a %23 %2B %3F or %25 at text.data[offset]. */
bool sf_escape_is_wildcard(struct sf_text text, size_t offset);

/* Where a byte of the decoded text was before sf_escape_decode. */
size_t sf_escape_source_offset(struct sf_text text, size_t decoded);

/* The same for sf_escape_decode_wildcards. */
size_t sf_escape_source_offset_of_wildcards(struct sf_text text, size_t decoded);

#endif
