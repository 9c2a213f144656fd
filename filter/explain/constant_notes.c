/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The note on a name in single quotes, as in 'data-class' <> 'secret'. Such a condition reads nothing. */
#include "filter/explain/notes.h"

#define IS_CONSTANT "'%s' is a string, so its condition is always true or always false"

static void note_quoted_name(struct sf_arena *arena, struct sf_text name, bool is_rule,
                             const struct sf_notes *notes) {
    struct sf_field field;
    const bool is_word =
        name.bytes > 0 && (sf_is_letter(name.data[0]) || !sf_is_ascii(name.data[0]));
    if (is_word) {
        field = sf_field_of_property(name);
    } else if (!sf_text_begins_like_field(name) ||
               !(sf_field_find_attribute(name, is_rule, &field) ||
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
    const struct sf_node *name = sf_node_find_quoted_name(root);
    if (name != NULL) {
        note_quoted_name(arena, name->text, is_rule, notes);
    }
    return name != NULL;
}
