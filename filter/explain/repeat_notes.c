/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The note on a repeated User Property. labels=vip tests each of its values, but sql:labels = 'vip' only the last. */
#include "filter/eval/filter.h"
#include "filter/eval/message.h"
#include "filter/explain/proposal.h"
#include "filter/model/operator.h"

bool sf_filter_reads_last_values(const struct sf_filter *filter) {
    return sf_filter_dialect(filter) == SF_DIALECT_SQL &&
           sf_filter_property(filter, 0, NULL) != NULL;
}

static bool is_single_property(const struct sf_node *node) {
    return node->type == SF_NODE_FIELD && node->field.source == SF_SOURCE_PROPERTY && !node->any;
}

/* The User Property in a condition that [*] would make true more often. NULL: there is none. */
static struct sf_node *find_property(const struct sf_node *condition) {
    struct sf_node *left = condition->first;
    if (sf_node_has_relation(condition) && condition->relation != (SF_LESS | SF_GREATER)) {
        struct sf_node *name = is_single_property(left) ? left : left->next;
        const struct sf_node *other = name == left ? left->next : left;
        const bool is_literal = other->type == SF_NODE_STRING || other->is_constant;
        return is_literal && is_single_property(name) ? name : NULL;
    }
    const bool takes_all_values = condition->type == SF_NODE_IN ||
                                  condition->type == SF_NODE_LIKE ||
                                  condition->type == SF_NODE_TEXT;
    return takes_all_values && !condition->negated && is_single_property(left) ? left : NULL;
}

/* Add [*] to each condition that only an earlier value satisfies. Returns one of these properties, or NULL. */
static const struct sf_node *mend(const struct sf_filter *filter, struct sf_message *message,
                                  struct sf_node *node) {
    if (node->type == SF_NODE_AND || node->type == SF_NODE_OR) {
        const struct sf_node *first = NULL;
        for (struct sf_node *child = node->first; child != NULL; child = child->next) {
            const struct sf_node *own = mend(filter, message, child);
            first = first == NULL ? own : first;
        }
        return first;
    }
    struct sf_node *name = find_property(node);
    if (name == NULL || sf_notes_evaluate(filter, message, node) == SF_TRUE) {
        return NULL;
    }
    const struct sf_node written = *node;
    if (node->type == SF_NODE_DISTINCT) { /* it takes no [*] */
        node->type = SF_NODE_COMPARE;
        node->op = sf_operator_find(sf_text_of("="));
    }
    name->any = true;
    if (sf_notes_evaluate(filter, message, node) != SF_TRUE) {
        name->any = false;
        *node = written;
    }
    return name->any ? name : NULL;
}

void sf_filter_write_repeat_note(const struct sf_filter *filter, struct sf_message *message,
                                 sf_note_fn *write, void *user) {
    if (!sf_message_is_bound(message) || !sf_message_has_repeats(message) ||
        !sf_filter_reads_last_values(filter) || sf_eval(filter, message) == SF_TRUE) {
        return;
    }
    SF_ARENA_ON_STACK(arena, SF_NOTE_ARENA_BYTES);
    struct sf_node *root = sf_filter_parse(filter, &arena);
    const struct sf_node *name = root == NULL ? NULL : mend(filter, message, root);
    if (name != NULL && sf_notes_evaluate(filter, message, root) == SF_TRUE) {
        struct sf_proposal proposal = {.filter = filter, .why.arena = &arena};
        const struct sf_shown shown =
            sf_notes_show_field(&arena, SF_DIALECT_SQL, false, &name->field);
        sf_buffer_print(&proposal.why,
                        "%s has several values, and an earlier one would match, but SQL reads only "
                        "the last unless you add [*]",
                        shown.text);
        sf_proposal_write(&proposal, root, &(struct sf_notes){write, user});
    }
    sf_arena_deinit(&arena);
}
