/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Tries a path on a payload, so that a note advises only a path that has a value. */
#ifndef SUBFILTER_PATH_TEST_H
#define SUBFILTER_PATH_TEST_H

#include "filter/base/buffer.h"
#include "filter/subfilter.h"

enum { SF_MAX_TESTED_PATH_BYTES = 200 };

/* The payload with a filter for one path, in a schema of their own. */
struct sf_path_test {
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message;
};

/* The filter is `path` IS NOT NULL, and those words are added to `path`. False: the path is not valid, or memory ran out.
 * `test` must be zeroed; close it in any case. */
bool sf_path_test_open(struct sf_text payload, struct sf_buffer *path, struct sf_path_test *test);
void sf_path_test_close(struct sf_path_test *test);

/* Whether a payload that was read as JSON has a value at a path, which no filter needs to read. */
bool sf_notes_has_path(struct sf_arena *arena, struct sf_message *message, struct sf_text path);

#endif
