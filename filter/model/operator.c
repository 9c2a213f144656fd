/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/model/operator.h"

#include "filter/base/like.h"

/* clang-format off */
const struct sf_operator sf_operators[] = {
    {"OR",         SF_LEVEL_OR,       SF_NODE_OR},
    {"AND",        SF_LEVEL_AND,      SF_NODE_AND},
    {"NOT",        SF_LEVEL_NOT,      SF_NODE_NOT},
    {"IS",         SF_LEVEL_EQUALITY, SF_NODE_IS_NULL},
    {"=",          SF_LEVEL_EQUALITY, SF_NODE_COMPARE, .relation = SF_EQUAL},
    {"<>",         SF_LEVEL_EQUALITY, SF_NODE_COMPARE, .relation = SF_LESS | SF_GREATER},
    {"!=",         SF_LEVEL_EQUALITY, SF_NODE_COMPARE, .relation = SF_LESS | SF_GREATER},
    {"<",          SF_LEVEL_RELATION, SF_NODE_COMPARE, .relation = SF_LESS},
    {"<=",         SF_LEVEL_RELATION, SF_NODE_COMPARE, .relation = SF_LESS | SF_EQUAL},
    {">",          SF_LEVEL_RELATION, SF_NODE_COMPARE, .relation = SF_GREATER},
    {">=",         SF_LEVEL_RELATION, SF_NODE_COMPARE, .relation = SF_GREATER | SF_EQUAL},
    {"BETWEEN",    SF_LEVEL_RELATION, SF_NODE_BETWEEN},
    {"IN",         SF_LEVEL_RELATION, SF_NODE_IN},
    {"LIKE",       SF_LEVEL_RELATION, SF_NODE_LIKE, .test = sf_like, .is_search = true},
    {"CONTAINS",   SF_LEVEL_RELATION, SF_NODE_TEXT, .test = sf_contains, .is_search = true},
    {"STARTSWITH", SF_LEVEL_RELATION, SF_NODE_TEXT, .test = sf_starts_with},
    {"ENDSWITH",   SF_LEVEL_RELATION, SF_NODE_TEXT, .test = sf_ends_with},
    {"+",          SF_LEVEL_SUM,      SF_NODE_ARITHMETIC, .calculate = sf_term_add},
    {"-",          SF_LEVEL_SUM,      SF_NODE_ARITHMETIC, .calculate = sf_term_subtract},
    {"*",          SF_LEVEL_PRODUCT,  SF_NODE_ARITHMETIC, .calculate = sf_term_multiply},
    {"/",          SF_LEVEL_PRODUCT,  SF_NODE_ARITHMETIC, .calculate = sf_term_divide},
    {"MOD",        SF_LEVEL_PRODUCT,  SF_NODE_ARITHMETIC, .calculate = sf_term_remainder},
    {"EXISTS",     SF_LEVEL_OPERAND,  SF_NODE_IS_NULL},
    {"BIT",        SF_LEVEL_OPERAND,  SF_NODE_ARITHMETIC, .calculate = sf_term_bit},
    {"ANY",        SF_LEVEL_OPERAND,  SF_NODE_ANY},
};
/* clang-format on */

const unsigned sf_n_operators = sizeof sf_operators / sizeof sf_operators[0];

const struct sf_operator *sf_operator_find(struct sf_text word) {
    const char first = word.bytes == 0 ? '\0' : sf_to_upper(word.data[0]);
    /* Each name in a filter comes here. Unrolled, the loop compares `first` with constants. */
#pragma GCC unroll 32
    for (size_t i = 0; i < sf_n_operators; i++) {
        if (sf_operators[i].word[0] == first && sf_text_is_word(word, sf_operators[i].word)) {
            return &sf_operators[i];
        }
    }
    return NULL;
}

const char *sf_relation_name(enum sf_relation relation) {
    for (size_t i = 0; i < sf_n_operators; i++) {
        if (sf_operators[i].type == SF_NODE_COMPARE && sf_operators[i].relation == relation) {
            return sf_operators[i].word;
        }
    }
    return "?";
}

const char *sf_kv_operator(enum sf_relation relation) {
    return relation == (SF_LESS | SF_GREATER) ? "!=" : sf_relation_name(relation);
}

const struct sf_operator *sf_node_simplest_operator(const struct sf_node *node,
                                                    struct sf_text *operand_out) {
    static const char *const words[2][2] = {{NULL, "STARTSWITH"}, {"ENDSWITH", "CONTAINS"}};
    struct sf_text text = node->operand;
    *operand_out = text;
    if (node->type != SF_NODE_LIKE) {
        return node->op;
    }
    bool open_start = text.bytes > 0 && text.data[0] == SF_LIKE_RUN;
    if (open_start) {
        text = sf_text_from(text, 1);
    }
    bool open_end = text.bytes > 0 ? text.data[text.bytes - 1] == SF_LIKE_RUN : open_start;
    text.bytes -= open_end && text.bytes > 0 ? 1 : 0;
    if (sf_text_has(text, SF_LIKE_ONE) || sf_text_has(text, SF_LIKE_RUN)) {
        return node->op;
    }
    const char *word = words[open_start && text.bytes > 0][open_end];
    *operand_out = text;
    return word == NULL ? NULL : sf_operator_find(sf_text_of(word));
}

enum sf_level sf_node_level(const struct sf_node *node) {
    return node->op == NULL || node->type == SF_NODE_SIGN ? SF_LEVEL_OPERAND : node->op->level;
}
