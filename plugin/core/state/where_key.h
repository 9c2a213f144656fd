/* SPDX-License-Identifier: BSD-3-Clause
 *
 * where_key: migrates a saved filter on a User Property whose name begins with "where:".
 *
 * Up to version 4.0.0, the state file has such a key as where:x, which is now an option. The key is now where%3Ax. A saved
 * text has all its options before the kv: of its condition, so the two cannot be confused there.
 *
 * Both functions take a text of sf_filter_text, and return a copy that the caller frees. NULL: out of memory.
 */
#ifndef PLUGIN_WHERE_KEY_H
#define PLUGIN_WHERE_KEY_H

/* The text in today's spelling. */
char *where_key_escape(const char *saved) __attribute__((warn_unused_result));

/* The text that 4.0.0 had for a filter. Its deferred messages were saved with the hash of that. */
char *where_key_unescape(const char *text) __attribute__((warn_unused_result));

#endif
