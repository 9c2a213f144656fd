/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fills in a struct sf_error. */
#ifndef SUBFILTER_ERROR_H
#define SUBFILTER_ERROR_H

#include <stdarg.h>

#include "filter/base/text.h"
#include "filter/subfilter.h"

/* Part of an expression as it is shown in an error text. */
struct sf_quoted {
    char text[64];
};

/* Long texts are cut short, and invisible characters are written by name (visible.h). */
struct sf_quoted sf_quote(struct sf_text text);

/* Like sf_quote, for a name in a note. People copy such a name, so it has more room. */
struct sf_shown {
    char text[136];
};
struct sf_shown sf_show(struct sf_text text);

/* Fill in *error (may be NULL) and return `code`. A text that is too long is cut after a whole character. */
enum sf_status sf_error_set(struct sf_error *error, enum sf_status code, size_t offset,
                            size_t length, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* The same with a va_list. */
enum sf_status sf_error_vset(struct sf_error *error, enum sf_status code, size_t offset,
                             size_t length, const char *format, va_list arguments)
    __attribute__((format(printf, 5, 0)));

enum sf_status sf_error_no_memory(struct sf_error *error);

#endif
