/* SPDX-License-Identifier: BSD-3-Clause
 *
 * topic_tree: finds values by the levels of their topic filters, in a time that does not depend on unrelated filters.
 *
 * A search yields candidates. It misses none, but the caller must check each one (topics.h): the tree treats '$' like
 * any character, and ignores levels after the first TOPIC_TREE_LEVELS. That limit bounds its memory and its recursion.
 */
#ifndef UTIL_TOPIC_TREE_H
#define UTIL_TOPIC_TREE_H

#include <stdbool.h>

enum { TOPIC_TREE_LEVELS = 16 };

/* NULL is an empty tree. */
struct topic_tree;

/* Called for each candidate; it must not change the tree. Values with equal topic filters come in the order in which
 * they were added. */
typedef void topic_visit_fn(void *user, void *value);

/* Add a value; this makes *tree if it is NULL. false: out of memory, the value was not added. */
bool topic_tree_add(struct topic_tree **tree, const char *topic_filter, void *value)
    __attribute__((warn_unused_result));

/* Remove a value that was added with this topic filter. */
void topic_tree_remove(struct topic_tree *tree, const char *topic_filter, const void *value);

/* Free the tree, but not its values. */
void topic_tree_free(struct topic_tree *tree);

/* Visit the values whose topic filters may match `topic`. If that has wildcards: may match all of its topics. */
void topic_tree_visit_covering(const struct topic_tree *tree, const char *topic, topic_visit_fn *visit, void *user);

/* Visit the values whose topic filters may have a topic in common with `topic_filter`. */
void topic_tree_visit_overlapping(const struct topic_tree *tree, const char *topic_filter, topic_visit_fn *visit,
                                  void *user);

#endif
