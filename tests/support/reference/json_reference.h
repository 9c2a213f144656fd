/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The engine's JSON reader (filter/json/json.h) beside jansson: the same verdict on what is JSON, the same values at the same
 * paths. They differ on purpose in this:
 *
 * - jansson refuses a byte order mark, NULs at the end, words such as nan, and strings that are not UTF-8, so it gets others;
 * - jansson refuses half a surrogate pair, which is U+FFFD for the engine: it gets \uFFFD there;
 * - it refuses numbers beyond a double and a NUL in the name of a member: such documents are not compared;
 * - it takes a NUL byte after a value as the end of the document, whatever follows;
 * - it reads 2,048 levels, the engine 200.
 */
#ifndef TESTS_SUPPORT_JSON_REFERENCE_H
#define TESTS_SUPPORT_JSON_REFERENCE_H

#include <stdbool.h>
#include <stddef.h>

/* What the two readers disagree on, with the path if there is one; NULL: nothing. *is_json_out is the reference's verdict.
 * The values at all paths of up to three steps out of json_steps are compared. Static, until the next call. */
const char *json_disagreement(const char *text, size_t bytes, bool *is_json_out);

/* The names that paths are made of, for those who write documents. Elements 0 and 1 are steps too. */
extern const char *const json_steps[];
extern const size_t n_json_steps;

#endif
