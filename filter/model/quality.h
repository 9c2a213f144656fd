/* SPDX-License-Identifier: BSD-3-Clause
 *
 * In Sparkplug's JSON, .metrics.Temp and .quality.Temp are *twins*: the value and the quality of one metric. The JSON
 * omits the quality 192, so only the value shows that a message has it (eval/implied_quality.h). */
#ifndef SUBFILTER_MODEL_QUALITY_H
#define SUBFILTER_MODEL_QUALITY_H

#include "filter/json/path.h"

/* The top-level members. Both have the same length. */
#define SF_METRICS "metrics"
#define SF_QUALITY "quality"

/* Whether a path begins with .quality, and goes on with names only. */
bool sf_path_is_quality(struct sf_text path);

/* The twin of a path that begins with the member `from`: it begins with `to` instead. SF_NO_PATH: the path begins
 * otherwise, or its twin is not in the tree. */
uint32_t sf_paths_find_twin(const struct sf_paths *paths, uint32_t path, const char *from,
                            const char *to);

#endif
