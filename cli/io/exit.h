/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The outcome of a command, or of one of its steps. */
#ifndef CLI_EXIT_H
#define CLI_EXIT_H

/* Exit codes. Those from 64 on are from sysexits.h. */
enum cli_exit {
    CLI_OK = 0,         /* valid; match; or all lines of --jsonl were answered */
    CLI_NO = 1,         /* check, explain, split: invalid; match, grep: no match; rules: denied */
    CLI_BAD_FILTER = 2, /* match, grep: invalid filter; rules: invalid file */
    CLI_USAGE = 64,     /* the command line is wrong */
    CLI_DATA = 65,      /* a line of standard input has the wrong form */
    CLI_NOMEM = 71,     /* out of memory */
    CLI_IO = 74,        /* reading or writing failed */
};

#endif
