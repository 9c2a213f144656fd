/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a rule reads. Its host decides by this which values the rule must hold for, and whether it is certainly wrong. */
#include "filter/eval/filter.h"
#include "filter/explain/notes.h"

#include <stdlib.h>

/* The list has room for all slots of the rule. */
static void add_slot(uint32_t *slots, uint32_t slot) {
    while (*slots != SF_NO_SLOT && *slots != slot) {
        slots++;
    }
    if (*slots == SF_NO_SLOT) {
        slots[0] = slot;
        slots[1] = SF_NO_SLOT;
    }
}

static void add_inputs(const struct sf_fields *fields, const struct sf_node *node,
                       bool is_in_null_test, struct sf_rule_inputs *inputs) {
    if (node->type == SF_NODE_FIELD) {
        const bool is_function = node->field.source == SF_SOURCE_FUNCTION;
        const struct sf_field *field = sf_field_without_function(&node->field);
        inputs->has_path |= sf_field_is_path(field);
        inputs->has_other |= !sf_field_is_path(field);
        if (field->source == SF_SOURCE_PROPERTY && !node->any &&
            (is_function || !is_in_null_test)) {
            add_slot(inputs->single_slots, sf_fields_find(fields, field));
        }
    }
    for (const struct sf_node *child = node->first; child != NULL; child = child->next) {
        add_inputs(fields, child, node->type == SF_NODE_IS_NULL, inputs);
    }
}

enum sf_status sf_rule_find_inputs(const struct sf_filter *rule,
                                   struct sf_rule_inputs *inputs_out) {
    SF_ARENA_ON_STACK(arena, SF_NOTE_ARENA_BYTES);
    const struct sf_node *root = sf_filter_parse(rule, &arena);
    uint32_t *slots = root == NULL ? NULL : malloc((rule->n_slots + 1) * sizeof *slots);
    *inputs_out = (struct sf_rule_inputs){.single_slots = slots};
    if (slots != NULL) {
        slots[0] = SF_NO_SLOT;
        add_inputs(&rule->schema->fields, root, false, inputs_out);
        inputs_out->has_quoted_name =
            sf_notes_on_constants(&arena, root, true, &(struct sf_notes){sf_note_keep, NULL});
    }
    sf_arena_deinit(&arena);
    return slots == NULL ? SF_E_NOMEM : SF_OK;
}
