/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/compile/truth_tests.h"

void sf_drop_outer_tests(struct sf_node *node) {
    const bool is_test = node->type == SF_NODE_TRUTH_TEST && !node->negated;
    if (is_test && node->tested == SF_FALSE) {
        node->type = SF_NODE_NOT;
    } else if (is_test && node->tested == SF_TRUE) {
        node->first->next = node->next;
        *node = *node->first;
    } else if (node->type == SF_NODE_AND || node->type == SF_NODE_OR) {
        for (struct sf_node *child = node->first; child != NULL; child = child->next) {
            sf_drop_outer_tests(child);
        }
    }
}

enum sf_truth sf_truth_if_unread(const struct sf_node *node) {
    if (node->type == SF_NODE_NOT || node->type == SF_NODE_TRUTH_TEST) {
        return sf_node_apply(node, sf_truth_if_unread(node->first));
    }
    if (node->type != SF_NODE_AND && node->type != SF_NODE_OR) {
        return SF_UNKNOWN;
    }
    const enum sf_truth deciding = node->type == SF_NODE_AND ? SF_FALSE : SF_TRUE;
    bool has_unknown = false;
    for (const struct sf_node *child = node->first; child != NULL; child = child->next) {
        const enum sf_truth truth = sf_truth_if_unread(child);
        if (truth == deciding) {
            return truth;
        }
        has_unknown |= truth == SF_UNKNOWN;
    }
    return has_unknown ? SF_UNKNOWN : sf_truth_not(deciding);
}
