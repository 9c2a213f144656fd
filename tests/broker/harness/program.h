/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A program that a case starts and talks to in lines. It belongs to the running case, and is killed when that ends.
 */
#ifndef TEST_PROGRAM_H
#define TEST_PROGRAM_H

#include <sys/types.h>

struct program;

/* Start arguments[0] from the PATH; the last argument is NULL. Its stderr is that of the test. */
struct program *program_start(char *const *arguments);

/* The next line of its output, without the line end; valid until the next call. Ends the case when the program ends, or
 * says nothing until the deadline. */
const char *program_read_line(struct program *program);

/* Write a line to its stdin. */
void program_write_line(struct program *program, const char *line);

/* Close its stdin and send `signal` (0: none), wait for its end, and return the status: the exit status, or 128 + signal. */
int program_end(struct program *program, int signal);

#endif
