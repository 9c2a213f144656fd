/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the user has said about the format of a log. */
#ifndef CLI_LOG_OPTIONS_H
#define CLI_LOG_OPTIONS_H

#include <stdbool.h>

/* Zeros: nothing was said. */
struct log_options {
    bool plain;            /* each line is a payload */
    bool last_word;        /* a payload that is not a JSON object is the last word of its line */
    const char *separator; /* between topic and payload; NULL: not given */
    enum { TIMES_GUESSED, TIMES_ALWAYS, TIMES_NEVER } times; /* at the start of lines */
};

#endif
