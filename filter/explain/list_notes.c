/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes about lists that a filter compares as a whole. A list equals no word, so = holds back every message, and != lets
 * every message through. */
#include <stddef.h>

#include "filter/eval/filter.h"
#include "filter/explain/notes.h"

enum { FIRST_BYTES = 4096 };

static bool is_list(struct sf_message *message, uint32_t slot) {
    struct sf_text json = {0};
    (void)sf_read_json(message, slot, &json.data, &json.bytes);
    return sf_text_starts_with(json, "[");
}

bool sf_filter_reads_list(const struct sf_filter *filter, struct sf_message *message) {
    for (uint32_t i = 0; i < filter->n_slots; i++) {
        if (sf_fields_source(&filter->schema->fields, filter->slots[i]) == SF_SOURCE_PAYLOAD &&
            is_list(message, filter->slots[i])) {
            return true;
        }
    }
    return false;
}

/* Whether a condition compares a path with a literal that cannot be a list. .errors!=[] is right as it is. */
static bool compares_path(const struct sf_node *node) {
    if (node->type != SF_NODE_COMPARE && node->type != SF_NODE_IN &&
        node->type != SF_NODE_BETWEEN) {
        return false;
    }
    const struct sf_node *left = node->first;
    const struct sf_node *right = left->next;
    bool is_word = right->type == SF_NODE_STRING && !sf_text_starts_with(right->text, "[");
    return left->type == SF_NODE_FIELD && left->field.source == SF_SOURCE_PAYLOAD &&
           sf_field_is_path(&left->field) && (is_word || right->is_constant);
}

/* The first field below `node` that is compared as a whole, although it is a list. NULL: there is none. */
static const struct sf_field *find_list(const struct sf_filter *filter, struct sf_message *message,
                                        const struct sf_node *node) {
    if (compares_path(node)) {
        const struct sf_field *field = &node->first->field;
        return is_list(message, sf_fields_find(&filter->schema->fields, field)) ? field : NULL;
    }
    const struct sf_field *found = NULL;
    for (const struct sf_node *child = node->first; child != NULL && found == NULL;
         child = child->next) {
        found = find_list(filter, message, child);
    }
    return found;
}

void sf_filter_write_list_note(const struct sf_filter *filter, struct sf_message *message,
                               sf_write_fn *write, void *user) {
    if (!sf_filter_reads_list(filter, message)) {
        return;
    }
    _Alignas(max_align_t) char first[FIRST_BYTES];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    const struct sf_node *root = sf_filter_parse(filter, &arena);
    const struct sf_field *list = root == NULL ? NULL : find_list(filter, message, root);
    struct sf_buffer name = {.arena = &arena};
    if (list != NULL) {
        sf_notes_write_field(&name, sf_filter_dialect(filter), list);
    }
    if (list != NULL && !name.failed) {
        sf_note(&(struct sf_notes){write, user},
                "%.*s is a list, and is compared as one text; for its elements write %.*s[*]",
                (int)name.bytes, name.data, (int)name.bytes, name.data);
    }
    sf_arena_deinit(&arena);
}
