/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The note on a name in single quotes, as in 'data-class' <> 'secret'. Such a condition reads nothing. */
#include "filter/explain/notes.h"

#define IS_CONSTANT "'%s' is a string, so its condition is always true or always false"

static bool begins_like_field(struct sf_text text) {
    return text.bytes > 0 && strchr(".[$", text.data[0]) != NULL;
}

/* The string that a condition has in place of a name. NULL: there is none. Like 1 = 1, 'a' = 'a' is no mistake. */
static const struct sf_node *quoted_name_of(const struct sf_node *condition) {
    const struct sf_node *left = condition->first;
    if (left == NULL || left->type != SF_NODE_STRING) {
        return NULL;
    }
    const struct sf_node *right = left->next;
    if (right == NULL) {
        return left;
    }
    if (right->type != SF_NODE_STRING || sf_text_equal(left->text, right->text)) {
        return NULL;
    }
    return begins_like_field(right->text) && !begins_like_field(left->text) ? right : left;
}

static bool has_quoted_name(const struct sf_node *node) {
    return quoted_name_of(node) != NULL;
}

static void note_quoted_name(struct sf_arena *arena, struct sf_text name, bool is_rule,
                             const struct sf_notes *notes) {
    struct sf_field field;
    const bool is_word =
        name.bytes > 0 && (sf_is_letter(name.data[0]) || !sf_is_ascii(name.data[0]));
    if (is_word) {
        field = sf_field_of_property(name);
    } else if (!begins_like_field(name) || !(sf_field_find_attribute(name, is_rule, &field) ||
                                             sf_notes_parse_key(arena, name, &field))) {
        SF_NOTE(notes, SF_FORMAT(IS_CONSTANT, sf_show(name).text), "a name has no single quotes");
        return;
    }
    const struct sf_shown meant = sf_notes_show_field(arena, SF_DIALECT_SQL, false, &field);
    SF_NOTE(notes, SF_FORMAT(IS_CONSTANT, sf_show(name).text),
            SF_FORMAT("as a name, it is written %s%s%s", meant.text,
                      is_word ? "; a field of the payload has a dot in front" : "",
                      is_rule && strchr(meant.text, '"') != NULL ? "; in a JSON file, \" is \\\""
                                                                 : ""));
}

bool sf_notes_on_constants(struct sf_arena *arena, const struct sf_node *root, bool is_rule,
                           const struct sf_notes *notes) {
    const struct sf_node *condition = sf_node_find(root, has_quoted_name);
    if (condition != NULL) {
        note_quoted_name(arena, quoted_name_of(condition)->text, is_rule, notes);
    }
    return condition != NULL;
}
