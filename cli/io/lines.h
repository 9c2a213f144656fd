/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Reads a file line by line, or in rows of several lines. */
#ifndef CLI_LINES_H
#define CLI_LINES_H

#include "cli/io/exit.h"
#include "filter/base/text.h"

#include <stdio.h>

struct line {
    size_t number; /* counted from 1 */
    char *text;    /* with its line feed, which the last line may not have */
    size_t bytes;  /* at least 1 */
};

/* A line without its line feed and carriage return. */
static inline struct sf_text line_content(const struct line *line) {
    struct sf_text text = {line->text, line->bytes};
    text.bytes -= text.data[text.bytes - 1] == '\n';
    text.bytes -= text.bytes > 0 && text.data[text.bytes - 1] == '\r';
    return text;
}

/* Receives one line (borrowed). Any result except CLI_OK ends the reading. */
typedef enum cli_exit take_line_fn(void *user, const struct line *line);

enum row_end {
    ROW_ENDS,      /* with this line */
    ROW_GOES_ON,   /* in the next line */
    ROW_HAS_ENDED, /* before this line, which is not its first */
};

/* `is_first`: the line begins the row. */
typedef enum row_end row_end_fn(void *user, const struct line *line, bool is_first);

enum { MAX_ROW_BYTES = 16 << 20 };

/* Call `take` for each line of `in` that is not blank. A byte order mark is left out. Lines that `find_end` (NULL: none)
 * joins are taken as one, with the number of the first. A row that has reached MAX_ROW_BYTES gets no further lines.
 * If the input ends without any line feed, its carriage returns count as line feeds.
 * Returns CLI_OK, the result of `take`, or the code of an error that was reported. */
enum cli_exit read_rows(FILE *in, row_end_fn *find_end, take_line_fn *take, void *user);

/* Report that a line is wrong, with its number. Returns CLI_DATA. */
__attribute__((format(printf, 2, 3))) enum cli_exit bad_line(const struct line *line,
                                                             const char *format, ...);

#endif
