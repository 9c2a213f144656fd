/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Letter case for LOWER and UPPER: Unicode's simple mappings, from the C library's locale C.UTF-8. The locale of the
 * process is neither read nor changed.
 *
 * A letter stays as it is if its other case has another length in UTF-8. So a text keeps its length, and no other letter
 * becomes one of ASCII: the Kelvin sign cannot pass a rule for 'k'. Bytes that are not UTF-8 stay too. */
#ifndef SUBFILTER_LETTERS_H
#define SUBFILTER_LETTERS_H

#include "filter/base/text.h"

/* Whether the C library has that locale. musl always has it, but glibc reads it from files. Without it, only A to Z
 * change. */
bool sf_letters_have_locale(void);

/* Copy `text` to `out`, with A to Z in lower or upper case. Returns whether it has bytes beyond ASCII. */
bool sf_letters_convert_ascii(char *out, struct sf_text text, bool is_lower);

/* Convert the letters beyond ASCII, in place. */
void sf_letters_convert_others(char *text, size_t bytes, bool is_lower);

#endif
