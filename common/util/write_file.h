/* SPDX-License-Identifier: BSD-3-Clause
 *
 * write_file: replaces a file in one step. After a crash it has either the old text or the new one, never a part.
 */
#ifndef UTIL_WRITE_FILE_H
#define UTIL_WRITE_FILE_H

#include <stdbool.h>
#include <stddef.h>

/* Write `text` to the file at `path`: first to <path>.new, which then replaces the file. Keeps the mode of the file
 * (0600 for a new one). When this returns true, the text is on disk. false: the old file is unchanged, and errno says
 * why. */
bool write_file(const char *path, const char *text, size_t bytes) __attribute__((warn_unused_result));

/* Make the rename of a file durable. Some file systems cannot do this, but then the text is still on disk. */
void file_sync_folder(const char *path);

/* Open the folder that contains `path`, to sync it. -1: that is not possible. */
int file_open_folder(const char *path) __attribute__((warn_unused_result));

/* The path of a file without symbolic links, because a rename would replace the link. New, for free(); NULL: out of
 * memory. */
char *file_real_path(const char *path) __attribute__((warn_unused_result));

/* Whether the file at `path` exists, and `other` is missing or was written earlier. */
bool file_is_newer(const char *path, const char *other);

/* <path>.new. New, for free(); NULL: out of memory. */
char *file_new_path(const char *path) __attribute__((warn_unused_result));

#endif
