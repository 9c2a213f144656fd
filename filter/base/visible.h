/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shows any text to people. Invisible characters are written by name. */
#ifndef SUBFILTER_VISIBLE_H
#define SUBFILTER_VISIBLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* for printf */
#define SF_CHARACTER_NAME "<U+%04lX>"

/* Whether people can see a character. Not visible are control characters, spaces except the blank, characters that
 * only change others, those without a common shape, and code points that are not characters. */
bool sf_is_visible(uint32_t code);

/* The first character of a text, in the form in which it is shown. */
struct sf_glyph {
    /* the character itself, its name, or \xHH for a byte that is not UTF-8. It has room for any
     * `code`, because gcc 12 does not always see that six digits are enough. */
    char shown[sizeof "<U+FFFFFFFF>"];
    size_t bytes; /* of the text */
    uint32_t code;
};

/* `bytes` must not be 0. */
struct sf_glyph sf_glyph_at(const char *text, size_t bytes);

#endif
