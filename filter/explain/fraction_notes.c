/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Mends a MOD that has no result, because a message gives it a fraction. */
#include "filter/explain/proposal.h"
#include "filter/model/operator.h"
#include "filter/parse/canonical.h"

enum {
    MAX_PASSES =
        8, /* the parts that are compiled for one message have at most this many times the filter's bytes */
    MAX_DIVISIONS = 2, /* in one operand; each doubles the length of the proposal */
};

struct search {
    struct sf_proposal *proposal;
    size_t bytes_left;
};

static bool has_truth(struct search *search, struct sf_node *node, enum sf_truth truth) {
    if (node->bytes > search->bytes_left) {
        search->bytes_left = 0;
        return false;
    }
    search->bytes_left -= node->bytes;
    return sf_notes_evaluate(search->proposal->filter, search->proposal->message, node) == truth;
}

static bool is_operation(const struct sf_node *node, const char *word) {
    return node->type == SF_NODE_ARITHMETIC && strcmp(node->op->word, word) == 0;
}

/* A new node for the operator `word`, with copies of its operands. */
static struct sf_node *combine(struct sf_proposal *proposal, const struct sf_node *left,
                               const char *word, const struct sf_node *right) {
    struct sf_node *first = sf_proposal_copy(proposal, left);
    first->next = sf_proposal_copy(proposal, right);
    return sf_proposal_operator(proposal, word, first);
}

static struct sf_node integer(int64_t value) {
    return (struct sf_node){SF_NODE_NUMBER, .is_constant = true, .text = {"", 0},
                            .number = sf_number_integer(value)};
}

/* Whether MOD rejects an operand although it is a number, and not too large. */
static bool is_fraction(struct search *search, const struct sf_node *operand) {
    struct sf_proposal *proposal = search->proposal;
    const struct sf_node one = integer(1);
    const struct sf_node limit = integer(INT64_C(1) << 53);
    const struct sf_node *scaled = combine(proposal, operand, "/", &limit);
    struct sf_node *is_small = combine(proposal, combine(proposal, scaled, "*", scaled), "<", &one);
    struct sf_node *is_rejected =
        sf_proposal_operator(proposal, "IS", combine(proposal, operand, "MOD", &one));
    struct sf_node *test = combine(proposal, is_rejected, "AND", is_small);
    if (sf_node_find_elements(operand) != NULL) {
        test = sf_proposal_operator(proposal, "ANY", test);
    }
    test->bytes = 3 * operand->bytes;
    return !proposal->why.failed && has_truth(search, test, SF_TRUE);
}

static void add_floor(struct sf_proposal *proposal, struct sf_node *name) {
    struct sf_buffer call = {.arena = proposal->why.arena};
    sf_proposal_add_reason(proposal, "FLOOR rounds a field down");
    sf_buffer_add_string(&call, "FLOOR(");
    sf_canonical_write_field(&call, &name->field);
    sf_buffer_add_char(&call, ')');
    proposal->why.failed |= call.failed;
    const struct sf_field *argument = name->field.source == SF_SOURCE_FUNCTION
                                          ? name->field.argument
                                          : &sf_proposal_copy(proposal, name)->field;
    name->field =
        (struct sf_field){SF_SOURCE_FUNCTION, sf_buffer_text(&call), .argument = argument};
}

static bool fits_into_floor(const struct sf_node *name) {
    if (name->field.source == SF_SOURCE_FUNCTION) {
        return sf_text_starts_with(name->field.name, "EPOCH(") ||
               sf_text_starts_with(name->field.name, "AGE(");
    }
    return sf_node_kind(name) == SF_KIND_NAME && !sf_node_has_elements(name);
}

/* Make an operand an integer. FLOOR takes no arithmetic, so x / n becomes (x - x MOD n) / n. False: there is no way. */
static bool round_down(struct sf_proposal *proposal, struct sf_node *node, unsigned n_divisions) {
    if (node->type == SF_NODE_FIELD) {
        if (fits_into_floor(node)) {
            add_floor(proposal, node);
        }
        return sf_text_starts_with(node->field.name, "FLOOR(");
    }
    const bool divides = is_operation(node, "/") && n_divisions < MAX_DIVISIONS;
    if (!divides && !is_operation(node, "+") && !is_operation(node, "-")) {
        return false;
    }
    struct sf_node *left = node->first;
    struct sf_node *right = left->next;
    if (!right->is_constant || right->number.kind != SF_NUMBER_INTEGER ||
        !round_down(proposal, left, n_divisions + divides)) {
        return false;
    }
    if (divides) {
        sf_proposal_add_reason(proposal, "a division is not rounded");
        node->first = combine(proposal, left, "-", combine(proposal, left, "MOD", right));
        node->first->next = right;
    }
    return true;
}

/* Returns whether this MOD gets a fraction. x MOD 1 is a way to ask for integers. */
static bool mend_remainder(struct search *search, struct sf_node *node) {
    struct sf_node *divisor = node->first->next;
    if (divisor->is_constant &&
        sf_number_compare(divisor->number, sf_number_integer(1)) == SF_EQUAL) {
        return false;
    }
    const bool has_odd_divisor = is_fraction(search, divisor);
    if (!has_odd_divisor && !is_fraction(search, node->first)) {
        return false;
    }
    sf_proposal_add_reason(search->proposal, "MOD needs integers, and has got a fraction");
    if (has_odd_divisor || !round_down(search->proposal, node->first, 0)) {
        search->proposal->is_incomplete = true;
    }
    return true;
}

static bool has_remainder(const struct sf_node *node) {
    bool found = is_operation(node, "MOD");
    for (const struct sf_node *child = node->first; child != NULL && !found; child = child->next) {
        found = has_remainder(child);
    }
    return found;
}

/* Only a condition that is unknown can lack the result of MOD. Those inside ANY cannot be evaluated alone. */
static void mend(struct search *search, struct sf_node *node, bool is_in_any) {
    const bool has_own_truth =
        !is_in_any && sf_node_kind(node) == SF_KIND_CONDITION && node->type != SF_NODE_TRUTH_TEST;
    if (search->bytes_left == 0 || !has_remainder(node) ||
        (has_own_truth && !has_truth(search, node, SF_UNKNOWN)) ||
        (is_operation(node, "MOD") && mend_remainder(search, node))) {
        return;
    }
    for (struct sf_node *child = node->first; child != NULL; child = child->next) {
        mend(search, child, is_in_any || node->type == SF_NODE_ANY);
    }
}

void sf_proposal_mend_fractions(struct sf_proposal *proposal, struct sf_node *root) {
    size_t bytes = 0;
    (void)sf_filter_text(proposal->filter, &bytes);
    mend(&(struct search){proposal, MAX_PASSES * bytes}, root, false);
}
