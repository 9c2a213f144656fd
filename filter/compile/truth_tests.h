/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Passes over a tree that has IS TRUE, IS FALSE or IS UNKNOWN. */
#ifndef SUBFILTER_TRUTH_TESTS_H
#define SUBFILTER_TRUTH_TESTS_H

#include "filter/model/ast.h"

/* Replace c IS TRUE by c, and c IS FALSE by NOT c, where only AND and OR are above them. The same messages match. But
 * the filter gets guards, and counters and notes see that a message was held back for a missing value. */
void sf_drop_outer_tests(struct sf_node *node);

/* The truth of a condition if all of its comparisons and constants are unknown. */
enum sf_truth sf_truth_if_unread(const struct sf_node *node);

#endif
