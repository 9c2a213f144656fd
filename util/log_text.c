/* SPDX-License-Identifier: BSD-3-Clause */
#include "util/log_text.h"

#include "filter/base/visible.h"

#include <string.h>

const char *log_bytes(char out[LOG_TEXT_BYTES], const char *text, size_t bytes) {
    static const char cut[] = "...";
    size_t used = 0;
    size_t cut_at = 0; /* the last place where "..." has room */
    for (size_t at = 0; at < bytes;) {
        struct sf_glyph glyph = sf_glyph_at(text + at, bytes - at);
        size_t n = strlen(glyph.shown);
        if (used + n >= LOG_TEXT_BYTES) {
            memcpy(out + cut_at, cut, sizeof cut);
            return out;
        }
        memcpy(out + used, glyph.shown, n);
        used += n;
        cut_at = used + sizeof cut <= LOG_TEXT_BYTES ? used : cut_at;
        at += glyph.bytes;
    }
    out[used] = '\0';
    return out;
}

const char *log_text(char out[LOG_TEXT_BYTES], const char *text) {
    return log_bytes(out, text, text == NULL ? 0 : strlen(text));
}
