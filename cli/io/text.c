/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Output for terminals. Text from clients can contain control characters, which a terminal would obey, bytes that
 * are not UTF-8, and characters that take no column or two. So columns are counted for each character as it is
 * shown, and the caret is in the right place. */
#define _XOPEN_SOURCE 700

#include "cli/io/text.h"
#include "filter/base/visible.h"

#include <errno.h>
#include <locale.h>
#include <poll.h>
#include <stdarg.h>
#include <string.h>
#include <wchar.h>

enum {
    INDENT_COLUMNS = 2,
    WINDOW_COLUMNS = 72, /* with indent and ellipses this fits into 80 columns */
    BEFORE_COLUMNS = 40, /* at most this many before the error */
};

static const char ellipsis[] = "...";

void text_init(void) {
    /* If this locale is missing, each non-ASCII character counts as one column. */
    setlocale(LC_CTYPE, "C.UTF-8");
}

static size_t columns_of(const struct sf_glyph *glyph) {
    if (strlen(glyph->shown) != glyph->bytes) { /* written by name */
        return strlen(glyph->shown);
    }
    int columns = wcwidth((wchar_t)glyph->code);
    return columns < 0 ? 1 : (size_t)columns;
}

void text_print(FILE *out, const char *text, size_t bytes) {
    for (size_t at = 0; at < bytes;) {
        struct sf_glyph glyph = sf_glyph_at(text + at, bytes - at);
        fputs(glyph.shown, out);
        at += glyph.bytes;
    }
}

static const char *current_path;

void complain_about(const char *path) {
    current_path = path;
}

void complain(const char *format, ...) {
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    output_flush();
    fputs("mosquitto_filter: ", stderr);
    if (current_path) {
        text_print(stderr, current_path, strlen(current_path));
        fputs(": ", stderr);
    }
    text_print(stderr, text, strlen(text));
    fputs(bytes < (int)sizeof text ? "\n" : "...\n", stderr);
}

int output_error(void) {
    static int error;
    if (error == 0 && ferror(stdout)) {
        error = errno != 0 ? errno : EIO;
    }
    return error;
}

void output_flush(void) {
    fflush(stdout);
    (void)output_error(); /* it keeps the reason */
}

int wait_for_input(int fd, int ms) {
    output_flush();
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ms);
}

enum cli_exit out_of_memory(void) {
    complain("out of memory");
    return CLI_NOMEM;
}

/* The column where the character at `offset` begins, or with `after` where it ends. */
static size_t column_of(const char *text, size_t bytes, size_t offset, bool after) {
    size_t column = 0;
    for (size_t at = 0; at < bytes;) {
        struct sf_glyph glyph = sf_glyph_at(text + at, bytes - at);
        if (offset < (after ? at : at + glyph.bytes)) {
            break;
        }
        column += columns_of(&glyph);
        at += glyph.bytes;
    }
    return column;
}

/* Write the characters between two columns. Returns the column of the first one. */
static size_t print_window(FILE *out, const char *text, size_t bytes, size_t left, size_t right) {
    size_t column = 0;
    size_t first = left;
    bool started = false;
    for (size_t at = 0; at < bytes;) {
        struct sf_glyph glyph = sf_glyph_at(text + at, bytes - at);
        if (column >= left && column + columns_of(&glyph) <= right) {
            first = started ? first : column;
            started = true;
            fputs(glyph.shown, out);
        }
        column += columns_of(&glyph);
        at += glyph.bytes;
    }
    return first;
}

void text_print_spot(FILE *out, const char *text, size_t bytes, size_t offset, size_t length) {
    size_t from = column_of(text, bytes, offset, false);
    size_t to = length > 0 ? column_of(text, bytes, offset + length - 1, true) : from + 1;
    size_t total = column_of(text, bytes, bytes, false);
    size_t left = 0;
    size_t right = total;
    if (total > WINDOW_COLUMNS) {
        left = from > BEFORE_COLUMNS ? from - BEFORE_COLUMNS : 0;
        left = left + WINDOW_COLUMNS > total ? total - WINDOW_COLUMNS : left;
        right = left + WINDOW_COLUMNS;
    }
    const char *cut = left > 0 ? ellipsis : "";
    fprintf(out, "%*s%s", INDENT_COLUMNS, "", cut);
    size_t first = print_window(out, text, bytes, left, right);
    fprintf(out, "%s\n", right < total ? ellipsis : "");

    fprintf(out, "%*s^", (int)(INDENT_COLUMNS + strlen(cut) + from - first), "");
    for (size_t column = from + 1; column < to && column < right; column++) {
        fputc('~', out);
    }
    fputc('\n', out);
}
