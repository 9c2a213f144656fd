/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Puts a function around an operand that was parsed, if their kinds fit (model/call.h). */
#ifndef SUBFILTER_PARSE_CALL_H
#define SUBFILTER_PARSE_CALL_H

#include "filter/parse/parse.h"

/* A field gets one more stage, and stays the same node. Arithmetic gets a new node above it. NULL: refused or out of
 * memory, which is recorded. */
struct sf_node *sf_apply_function(struct sf_parse *parse, struct sf_node *operand,
                                  const struct sf_stage *stage);

/* Give a stage the zone that the string `name` names. False: refused or out of memory, which is recorded. */
bool sf_set_zone(struct sf_parse *parse, const struct sf_node *name, struct sf_stage *stage);

/* Refuse `node` for having more than SF_MAX_CALL_DEPTH functions. Returns NULL. */
struct sf_node *sf_refuse_call_depth(struct sf_parse *parse, const struct sf_node *node);

#endif
