/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Runs a program like a shell, and collects its output. */
#ifndef TESTS_CLI_RUNNER_H
#define TESTS_CLI_RUNNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum { CLI_MAX_ARGUMENTS = 12 };

/* A program to run. All pointers are borrowed. */
struct cli_call {
    const char *program;                      /* NULL: mosquitto_filter */
    const char *arguments[CLI_MAX_ARGUMENTS]; /* without the program; NULL ends them */
    const char *input;                        /* standard input; NULL: empty */
    size_t input_bytes;                       /* 0: up to its NUL */
    void (*feed)(FILE *to);  /* instead of `input`: writes standard input piece by piece */
    const char *output_path; /* standard output goes to this file; NULL: it is collected */
    const char *input_path;  /* standard input comes from this file; NULL: as above */
    bool closed_output;      /* standard output is a pipe that nobody reads, SIGPIPE is ignored */
};

/* The result. Free it with cli_result_free. */
struct cli_result {
    int exit_code; /* 128 + the number of a signal that ended it */
    char *out;     /* NUL-terminated */
    size_t out_bytes;
    char *err;
    size_t err_bytes;
    long max_rss_kib;
};

/* Run a program to its end. False: it could not be started, see errno. */
bool cli_run(const struct cli_call *call, struct cli_result *result_out);
void cli_result_free(struct cli_result *result);

/* Whether an output is as expected. NULL: it is empty; "..." and a text: it contains the text; otherwise it is
 * exactly this. */
bool cli_is_expected(const char *actual, const char *expected);

#endif
