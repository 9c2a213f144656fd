/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/parse/letter_case.h"

#include "filter/base/letters.h"
#include "filter/model/function.h"

/* SF_LETTERS_LOWER or SF_LETTERS_UPPER. 0: the operand is not a text from either function. */
static unsigned letters_of(const struct sf_node *operand) {
    const struct sf_call *call = operand->field.call;
    return call != NULL && sf_node_kind(operand) == SF_KIND_NAME ? call->letters : 0;
}

/* Whether a comparison has several fields, or a name of the client. */
static bool may_compare_identities(const struct sf_node *node) {
    size_t n_fields = 0;
    for (const struct sf_node *operand = node->first; operand != NULL; operand = operand->next) {
        const struct sf_field *field = sf_field_without_function(&operand->field);
        if (operand->type == SF_NODE_FIELD &&
            (++n_fields > 1 || (field->source == SF_SOURCE_ATTRIBUTE &&
                                sf_attribute_is_of_client(field->attribute)))) {
            return true;
        }
    }
    return false;
}

/* Replace a text by a copy, which may be changed. NULL: out of memory. */
static char *replace_by_copy(struct sf_parse *parse, struct sf_text *text) {
    char *copy = sf_parse_alloc(parse, text->bytes + 1);
    if (copy != NULL) {
        sf_copy(copy, text->data, text->bytes);
        text->data = copy;
    }
    return copy;
}

static void convert(struct sf_parse *parse, struct sf_text *text, unsigned letters) {
    char *copy = replace_by_copy(parse, text);
    if (copy != NULL) {
        sf_letters_convert_others(copy, text->bytes, letters == SF_LETTERS_LOWER);
    }
}

static void convert_strings(struct sf_parse *parse, struct sf_node *node, unsigned letters) {
    if (node->type == SF_NODE_LIKE || node->type == SF_NODE_TEXT) {
        convert(parse, &node->operand, letters);
    }
    for (struct sf_node *operand = node->first; operand != NULL; operand = operand->next) {
        if (operand->type == SF_NODE_STRING) {
            operand->operand = operand->text;
            convert(parse, &operand->text, letters);
        }
    }
}

/* Give each LOWER and UPPER the name that sf_field_converts_only_ascii recognizes. */
static void limit_to_ascii(struct sf_parse *parse, struct sf_node *node) {
    for (struct sf_node *operand = node->first; operand != NULL; operand = operand->next) {
        struct sf_text *name = &operand->field.name;
        char *copy = letters_of(operand) == 0 ? NULL : replace_by_copy(parse, name);
        if (copy != NULL) {
            (void)sf_letters_convert_ascii(copy, sf_text_before(*name, '('), true);
        }
    }
}

struct sf_node *sf_fit_letter_case(struct sf_parse *parse, struct sf_node *node) {
    if (node == NULL) {
        return NULL;
    }
    const struct sf_node *right = node->first->next;
    const unsigned letters = letters_of(node->first) | (right == NULL ? 0 : letters_of(right));
    if (letters == 0) {
        return node;
    }
    if (may_compare_identities(node)) {
        limit_to_ascii(parse, node);
    } else {
        convert_strings(parse, node, letters);
    }
    return parse->status == SF_OK ? node : NULL;
}
