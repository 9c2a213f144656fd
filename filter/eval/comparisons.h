/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The comparisons of an expression, compiled one by one for `becomes`. host.h has the functions that use them. */
#ifndef SUBFILTER_COMPARISONS_H
#define SUBFILTER_COMPARISONS_H

#include "filter/model/ast.h"

/* Add the comparisons of a tree to `delivery`. The tree must have been compiled, and cannot be used afterwards.
 * SF_OK or SF_E_NOMEM; call sf_comparisons_free in both cases. */
SF_MUST_CHECK enum sf_status sf_comparisons_compile(struct sf_delivery *delivery,
                                                    struct sf_fields *fields, bool strict_integers,
                                                    struct sf_node *root);

void sf_comparisons_free(struct sf_delivery *delivery);

/* The memory that the comparisons of `delivery` take. */
size_t sf_comparisons_bytes(const struct sf_delivery *delivery);

/* sf_comparisons_join_fields (host_explain.h) for the tree of a filter. */
bool sf_tree_joins_fields(const struct sf_node *root, const char *start);

/* Find a comparison that reads two fields which a message can lack, and store their slots. False: there is none. The
 * elements of a list count as one field. */
bool sf_comparisons_find_pair(const struct sf_delivery *delivery, const struct sf_fields *fields,
                              uint32_t slots_out[2]);

#endif
