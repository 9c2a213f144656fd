/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Names of error codes, and error texts. */
#include "filter/base/error.h"

#include <stdio.h>

#include "filter/base/utf8.h"
#include "filter/base/visible.h"

static const char *const names[] = {
    [SF_OK] = "ok",
    [SF_E_NOMEM] = "nomem",
    [SF_E_TOPIC] = "topic",
    [SF_E_DIALECT] = "dialect",
    [SF_E_ESCAPE] = "escape",
    [SF_E_EMPTY] = "empty",
    [SF_E_OPERATOR] = "operator",
    [SF_E_SYNTAX] = "syntax",
    [SF_E_UNCLOSED] = "unclosed",
    [SF_E_NAME] = "name",
    [SF_E_NUMBER] = "number",
    [SF_E_KIND] = "kind",
    [SF_E_PATTERN] = "pattern",
    [SF_E_BOUNDS] = "bounds",
    [SF_E_LIMIT] = "limit",
};

const char *sf_status_name(enum sf_status status) {
    size_t index = (size_t)status;
    return index < sizeof names / sizeof names[0] ? names[index] : "unknown";
}

static const char ellipsis[] = "\xE2\x80\xA6";

/* Write `text` to `out`. No character starts after the byte `longest`. */
static void shorten(char *out, size_t longest, struct sf_text text) {
    size_t n = 0;
    while (text.bytes > 0 && n < longest) {
        struct sf_glyph glyph = sf_glyph_at(text.data, text.bytes);
        size_t bytes = strlen(glyph.shown);
        memcpy(out + n, glyph.shown, bytes);
        n += bytes;
        text = sf_text_from(text, glyph.bytes);
    }
    if (text.bytes > 0) {
        memcpy(out + n, ellipsis, sizeof ellipsis - 1);
        n += sizeof ellipsis - 1;
    }
    out[n] = '\0';
}

/* What shorten needs beyond `longest`: the last character and an ellipsis. */
enum { END_BYTES = sizeof((struct sf_glyph *)NULL)->shown + sizeof ellipsis };

struct sf_quoted sf_quote(struct sf_text text) {
    enum { LONGEST = 40 };
    struct sf_quoted quoted;
    _Static_assert(LONGEST + END_BYTES <= sizeof quoted.text, "the end fits");
    shorten(quoted.text, LONGEST, text);
    return quoted;
}

struct sf_shown sf_show(struct sf_text text) {
    struct sf_shown shown;
    shorten(shown.text, sizeof shown.text - END_BYTES, text);
    return shown;
}

enum sf_status sf_error_vset(struct sf_error *error, enum sf_status code, size_t offset,
                             size_t length, const char *format, va_list arguments) {
    if (error == NULL) {
        return code;
    }
    error->code = code;
    error->offset = offset;
    error->length = length;
    int written = vsnprintf(error->text, sizeof error->text, format, arguments);
    if (written < 0) {
        error->text[0] = '\0';
    } else if ((size_t)written >= sizeof error->text) {
        error->text[sf_utf8_valid_bytes(error->text, sizeof error->text - 1)] = '\0';
    }
    return code;
}

enum sf_status sf_error_set(struct sf_error *error, enum sf_status code, size_t offset,
                            size_t length, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    sf_error_vset(error, code, offset, length, format, arguments);
    va_end(arguments);
    return code;
}

enum sf_status sf_error_no_memory(struct sf_error *error) {
    return sf_error_set(error, SF_E_NOMEM, 0, 0, "out of memory");
}
