/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Text and error messages for terminals. */
#ifndef CLI_TEXT_H
#define CLI_TEXT_H

#include "cli/io/exit.h"

#include <stdio.h>

/* Set the output to UTF-8, whatever the locale is. Call this once. */
void text_init(void);

/* Write `text` for a terminal: invisible characters are written as <U+HHHH>, and bytes that are not UTF-8 as \xHH. */
void text_print(FILE *out, const char *text, size_t bytes);

/* Write "mosquitto_filter: " and a message to standard error, like text_print. Very long messages are cut. */
__attribute__((format(printf, 1, 2))) void complain(const char *format, ...);

/* From now on, complaints begin with the name of this file (kept). NULL: no longer. */
void complain_about(const char *path);

/* The errno with which standard output has failed; 0: it has not. Call this soon after writing, while errno has it. */
int output_error(void);

/* Write what standard output has buffered. grep calls this before it waits, so that a pipe gets each line immediately. */
void output_flush(void);

/* output_flush, and then poll `fd` for up to `ms`. Returns what poll returns. */
int wait_for_input(int fd, int ms);

/* Report it, and return CLI_NOMEM. */
enum cli_exit out_of_memory(void);

/* Write `text` on a line, like text_print, and a caret under the byte at `offset`, followed by tildes up to `length`
 * bytes. A long text is cut on both sides. */
void text_print_spot(FILE *out, const char *text, size_t bytes, size_t offset, size_t length);

#endif
