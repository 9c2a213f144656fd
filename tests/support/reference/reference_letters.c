/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Letters beyond ASCII for the reference. The tables are the C library's, as in the engine; test_letters.c checks
 * those with examples. The C library also decodes and encodes here. */
#include <limits.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

#include "tests/support/reference/reference_internal.h"

static locale_t unicode;

__attribute__((constructor)) static void open_locale(void) {
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    if (unicode == (locale_t)0) {
        abort();
    }
}

void ref_convert_letters(char *text, size_t bytes, enum ref_op op) {
    const locale_t before = uselocale(unicode);
    for (size_t i = 0, n; i < bytes; i += n) {
        n = ref_character(text + i, bytes - i);
        wchar_t letter;
        if (n == 1 || mbrtowc(&letter, text + i, n, &(mbstate_t){0}) != n) {
            continue;
        }
        const wint_t other = op == REF_OP_UPPER ? towupper((wint_t)letter)
                             : letter == L'ς'   ? L'σ'
                                                : towlower((wint_t)letter);
        char written[MB_LEN_MAX];
        if (wcrtomb(written, (wchar_t)other, &(mbstate_t){0}) == n) {
            memcpy(text + i, written, n);
        }
    }
    uselocale(before);
}
