/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Which characters a name in SQL can contain without quotes (LANGUAGE, text). */
#ifndef SUBFILTER_NAME_H
#define SUBFILTER_NAME_H

#include "filter/base/text.h"

static inline bool sf_is_name_start(char c) {
    return sf_is_letter(c) || c == '_' || !sf_is_ascii(c);
}

static inline bool sf_is_name_part(char c) {
    return sf_is_name_start(c) || sf_is_digit(c) || c == '.' || c == '$';
}

/* Find the end of the unquoted name at `at`. *symbol_out is the first character that needs quotes; if there is none,
 * the end of the name. */
size_t sf_name_end(struct sf_text text, size_t at, size_t *symbol_out);

#endif
