/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Decides the format of a log. It holds the first lines until it knows, and then passes on those that are messages:
 *
 *     Shed export             a caption, or the topic Shed: held
 *     Zeit;Thema;Wert         perhaps a header (log_header.h): held
 *     08:00:00;a/b;5          held with the next rows, which give the columns their roles (log_columns.h)
 *
 * If the rows fit the header (log_fit.h), the log is a table, and only they are passed on. Otherwise the lines have one
 * of the other forms (log_lines.h). A header further down, as in joined files, is decided in the same way.
 */
#ifndef CLI_LOG_DETECT_H
#define CLI_LOG_DETECT_H

#include "cli/log/log_lines.h"

enum { MAX_HELD_LINES = 20 };

enum detector_state {
    AT_TOP,             /* the held lines may be captions */
    BELOW_FIRST_HEADER, /* the held lines are captions, `candidate`, and its rows */
    BELOW_LATER_HEADER, /* the held lines are `candidate` and its rows; a format is in force */
    DECIDED,            /* nothing is held */
};

/* A decision that the user should hear of. */
enum format_note {
    NOTE_COLUMNS,    /* the roles in the format's header rest on a guess */
    NOTE_NO_HEADER,  /* the format's header was supplied */
    NOTE_CAPTIONS,   /* the lines above the header are dropped */
    NOTE_ABOVE_ROWS, /* the lines above a table without a header are dropped */
    NOTE_UNITS,      /* a line of units is dropped */
    NOTE_AS_HEADER,  /* the header may be a row or a message */
    NOTE_AS_MESSAGE, /* a message may be a header */
    NOTE_MISFIT,     /* the header is dropped, because its rows do not fit it */
    NOTE_SEPARATOR,  /* the header is not used, because of --separator */
};
enum { N_FORMAT_NOTES = NOTE_SEPARATOR + 1 };

/* `line` is the number of the line that the note names, or 0. */
typedef void format_note_fn(void *user, enum format_note note, size_t line);

/* Begin with zeros and the first four members. */
struct log_detector {
    struct log_message *message; /* gets the format */
    take_line_fn *take;          /* must read the line with `message` */
    format_note_fn *note;
    void *user;
    enum cli_exit result; /* once it is not CLI_OK, no more lines are passed on */
    bool is_refused;      /* the log lacks the named columns, which was reported */
    enum detector_state state;
    struct line held[MAX_HELD_LINES]; /* copies */
    size_t n_held;
    size_t first_row;      /* in `held`: the line after the candidate */
    int64_t held_since_ms; /* clock_ms */
    struct log_header candidate;
    char *candidate_line,
        *header_line;   /* the copies that `candidate` and the format's header borrow */
    size_t open_column; /* of the row that is being joined, and its syntax */
    struct cell_syntax open_syntax;
    struct log_lines lines;
};

/* A take_line_fn and a row_end_fn for read_rows. */
enum cli_exit log_detector_take(void *detector, const struct line *line);
enum row_end log_detector_row_end(void *detector, const struct line *line, bool is_first);

/* How many milliseconds the held lines may still wait for more input. -1: no message is held. */
int log_detector_patience_ms(const struct log_detector *detector);

/* The time of log_detector_patience_ms has passed: decide by the lines so far. Returns `result`. */
enum cli_exit log_detector_hurry(struct log_detector *detector);

/* The log has ended: pass on what is held, and free the detector. Returns `result`. */
enum cli_exit log_detector_end(struct log_detector *detector);

#endif
