/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a rule reads. Its host decides by this which values the rule must hold for, and whether it is certainly wrong. */
#include "filter/compile/compile.h"
#include "filter/eval/filter.h"

#include <stdlib.h>

enum { FIRST_BYTES = 4096 };

/* An empty list with room for all slots of the rule. NULL: out of memory. */
static uint32_t *new_slots(const struct sf_filter *rule) {
    uint32_t *slots = malloc((rule->n_slots + 1) * sizeof *slots);
    if (slots != NULL) {
        slots[0] = SF_NO_SLOT;
    }
    return slots;
}

static void add_slot(uint32_t *slots, uint32_t slot) {
    while (*slots != SF_NO_SLOT && *slots != slot) {
        slots++;
    }
    if (*slots == SF_NO_SLOT) {
        slots[0] = slot;
        slots[1] = SF_NO_SLOT;
    }
}

static bool is_path(const struct sf_node *node) {
    return node->type == SF_NODE_FIELD && sf_field_is_path(sf_field_without_function(&node->field));
}

static bool is_list_path(const struct sf_field *path) {
    for (struct sf_text rest = path->name; rest.bytes > 0;) {
        const struct sf_step step = sf_path_next(&rest);
        if (step.type == SF_STEP_ANY || sf_step_is_search(step)) {
            return true;
        }
    }
    return sf_field_part(path) != SF_PART_MEMBERS;
}

static void add_inputs(const struct sf_fields *fields, const struct sf_node *node,
                       bool is_in_null_test, struct sf_rule_inputs *inputs) {
    if (node->type == SF_NODE_FIELD) {
        const bool is_function = node->field.source == SF_SOURCE_FUNCTION;
        const struct sf_field *field = sf_field_without_function(&node->field);
        inputs->has_path |= sf_field_is_path(field);
        inputs->has_other |= !sf_field_is_path(field);
        if (sf_field_is_path(field)) {
            inputs->shared_parts &= sf_field_part(field);
            inputs->has_list_path |= is_list_path(field);
        }
        if (field->source == SF_SOURCE_PROPERTY && (is_function || !is_in_null_test)) {
            const uint32_t slot = sf_fields_find(fields, field);
            add_slot(inputs->property_slots, slot);
            if (!node->any) {
                add_slot(inputs->single_slots, slot);
            }
        }
    }
    inputs->has_null_test |= sf_node_tests_null(node) && sf_node_find(node, is_path) != NULL;
    for (const struct sf_node *child = node->first; child != NULL; child = child->next) {
        add_inputs(fields, child, node->type == SF_NODE_IS_NULL, inputs);
    }
}

/* Remove the conditions that read a path, treating them as unknown. False: the tree can then never be `wanted`.
 * This descends only through AND, OR and NOT: in (.a > 5) IS NULL, an unknown operand would make the rule true. */
static bool remove_paths(struct sf_node *node, bool wanted) {
    if (node->type == SF_NODE_NOT) {
        return remove_paths(node->first, !wanted);
    }
    if (node->type != SF_NODE_AND && node->type != SF_NODE_OR) {
        return sf_node_find(node, is_path) == NULL;
    }
    const bool needs_all = (node->type == SF_NODE_AND) == wanted;
    for (struct sf_node **link = &node->first; *link != NULL;) {
        if (remove_paths(*link, wanted)) {
            link = &(*link)->next;
        } else if (needs_all) {
            return false;
        } else {
            *link = (*link)->next;
        }
    }
    if (node->first == NULL) {
        return false;
    }
    if (node->first->next == NULL) {
        struct sf_node *next = node->next;
        *node = *node->first;
        node->next = next;
    }
    return true;
}

/* This changes the tree. False: out of memory. */
static bool compile_without_paths(struct sf_arena *arena, const struct sf_filter *rule,
                                  struct sf_node *root, struct sf_program **program_out) {
    if (!remove_paths(root, true)) {
        return true;
    }
    const struct sf_program *program =
        sf_compile_part(arena, &rule->schema->fields, rule->strict_integers, root);
    *program_out = program == NULL ? NULL : sf_program_copy(program);
    return *program_out != NULL;
}

enum sf_status sf_rule_find_inputs(const struct sf_filter *rule,
                                   struct sf_rule_inputs *inputs_out) {
    SF_ARENA_ON_STACK(arena, FIRST_BYTES);
    struct sf_node *root = sf_filter_parse(rule, &arena);
    *inputs_out = (struct sf_rule_inputs){.shared_parts = SF_PART_MEMBERS | SF_PART_ELEMENTS,
                                          .single_slots = new_slots(rule),
                                          .property_slots = new_slots(rule)};
    bool is_done =
        root != NULL && inputs_out->single_slots != NULL && inputs_out->property_slots != NULL;
    if (is_done) {
        add_inputs(&rule->schema->fields, root, false, inputs_out);
        inputs_out->has_quoted_name = sf_node_find_quoted_name(root) != NULL;
        is_done = !inputs_out->has_path ||
                  compile_without_paths(&arena, rule, root, &inputs_out->without_paths);
    }
    sf_arena_deinit(&arena);
    return is_done ? SF_OK : SF_E_NOMEM;
}

void sf_rule_inputs_deinit(struct sf_rule_inputs *inputs) {
    free(inputs->single_slots);
    free(inputs->property_slots);
    free(inputs->without_paths);
}
