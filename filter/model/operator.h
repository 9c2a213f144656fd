/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The operators of SQL, in one table. The lexer finds words in it, the parser and the canonical text use the levels,
 * and the evaluator calls the functions. So a new operator on strings or numbers is one row and one function. */
#ifndef SUBFILTER_OPERATOR_H
#define SUBFILTER_OPERATOR_H

#include "filter/model/ast.h"

/* How tightly an operator binds, the loosest first (LANGUAGE, sql). */
enum sf_level {
    SF_LEVEL_OR,
    SF_LEVEL_AND,
    SF_LEVEL_NOT,
    SF_LEVEL_EQUALITY,
    SF_LEVEL_RELATION, /* cannot be chained: a < b < c is refused */
    SF_LEVEL_SUM,
    SF_LEVEL_PRODUCT,
    SF_LEVEL_OPERAND, /* names, literals, and everything with a sign or in parentheses */
};

struct sf_operator {
    const char *word; /* in capitals */
    enum sf_level level;
    enum sf_node_type type; /* of the node */
    /* COMPARE */
    enum sf_relation relation;
    /* LIKE, TEXT: whether a text satisfies the operator with this operand on its right side */
    bool (*test)(struct sf_text text, struct sf_text operand);
    bool is_search; /* `test` may have to search a long text */
    /* ARITHMETIC */
    void (*calculate)(struct sf_term *left, const struct sf_term *right);
};

/* Whether it is written like a function of its operands, as BIT(x, n) is. */
static inline bool sf_operator_is_call(const struct sf_operator *op) {
    return op->level == SF_LEVEL_OPERAND;
}

/* EXISTS(x) is an IS NOT NULL for which JSON's null counts as a value. */
static inline bool sf_node_is_exists(const struct sf_node *node) {
    return node->type == SF_NODE_IS_NULL && node->op != NULL && sf_operator_is_call(node->op);
}

/* Programs refer to an operator by its index. */
extern const struct sf_operator sf_operators[];
extern const unsigned sf_n_operators;

/* The operator with this word, in any letter case. NULL: there is none. */
const struct sf_operator *sf_operator_find(struct sf_text word);

/* The word for a relation: "=", "<>", "<", "<=", ">" or ">=". */
const char *sf_relation_name(enum sf_relation relation);

/* How kv writes a relation. */
const char *sf_kv_operator(enum sf_relation relation);

/* The operator that runs a LIKE or TEXT node, and its right operand: LIKE 'abc%' is STARTSWITH 'abc'. NULL: it is an
 * equality. */
const struct sf_operator *sf_node_simplest_operator(const struct sf_node *node,
                                                    struct sf_text *operand_out);

enum sf_level sf_node_level(const struct sf_node *node);

#endif
