/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The JSON inside strings, for the step [json].
 *
 * sf_json.text has a further *layer* for each [json] that a path can have. A string is decoded into the next layer, at
 * its own offset. So its value has a shadow like any other, lives as long as the document, and is decoded only once. */
#ifndef SUBFILTER_INNER_H
#define SUBFILTER_INNER_H

#include "filter/json/json.h"

/* The JSON value in a string of the document, given with its quotes. NULL: its text is not JSON. */
const char *sf_inner_open(struct sf_json *json, struct sf_text string);

/* Continue sf_json_read at `path`, which ends with [json], unless that was done. One pass finds all paths below it, up
 * to their next search. The path before it must have been read. */
void sf_inner_read(struct sf_json *json, uint32_t path, sf_json_take_fn *take, void *user);

/* For a path that was read: whether it has no value because a text or a number is in the way, at a [json] or after it.
 * Such a message is of another kind, so it does not show that a field is gone. */
bool sf_inner_is_lacking(const struct sf_json *json, uint32_t path);

#endif
