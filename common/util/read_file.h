/* SPDX-License-Identifier: BSD-3-Clause
 *
 * read_file: a small text file that people have written, as UTF-8 without a byte order mark.
 */
#ifndef UTIL_READ_FILE_H
#define UTIL_READ_FILE_H

#include <stdbool.h>
#include <stddef.h>

enum { READ_FILE_MAX_BYTES = 10 << 20 };

/* Read a file of at most 10 MB. `may_wait`: block if it is a pipe whose writer is slow. The text is new, for free().
 * NULL: *why_out has the reason, which is valid until errno changes. */
char *read_file(const char *path, bool may_wait, size_t *bytes_out, const char **why_out)
    __attribute__((warn_unused_result));

#endif
