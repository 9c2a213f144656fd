/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/letters.h"

#include <locale.h>
#include <wctype.h>

#include "filter/base/utf8.h"

enum { FINAL_SIGMA = 0x3C2, SIGMA = 0x3C3 };

/* It is opened when the code is loaded, so threads only read it. And a rule's meaning cannot depend on whether a file
 * descriptor is free when its first message comes. */
static locale_t unicode;

/* The priority puts this before the constructors of a program that links the library statically. */
__attribute__((constructor(101))) static void open_locale(void) {
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

__attribute__((destructor(101))) static void close_locale(void) {
    if (sf_letters_have_locale()) {
        freelocale(unicode);
    }
}

bool sf_letters_have_locale(void) {
    return unicode != (locale_t)0;
}

bool sf_letters_convert_ascii(char *out, struct sf_text text, bool is_lower) {
    const unsigned char first = is_lower ? 'A' : 'a';
    unsigned char all = 0;
    for (size_t i = 0; i < text.bytes; i++) {
        const unsigned char c = (unsigned char)text.data[i];
        out[i] = (char)((unsigned char)(c - first) < 26 ? c ^ ('a' - 'A') : c);
        all |= c;
    }
    return all > 0x7F;
}

/* Greek has two small sigmas for one capital. They become one, or a word in capitals would never equal its small form. */
static uint32_t to_lower(uint32_t code) {
    return code == FINAL_SIGMA ? SIGMA : towlower_l(code, unicode);
}

void sf_letters_convert_others(char *text, size_t bytes, bool is_lower) {
    for (size_t i = 0, n; i < bytes && sf_letters_have_locale(); i += n) {
        uint32_t code = 0;
        n = sf_is_ascii(text[i]) ? 1 : sf_utf8_next(text + i, bytes - i, &code);
        if (n > 1) {
            const uint32_t other = is_lower ? to_lower(code) : towupper_l(code, unicode);
            char written[4];
            if (other != code && sf_utf8_write(other, written) == n) {
                memcpy(text + i, written, n);
            }
        }
    }
}
