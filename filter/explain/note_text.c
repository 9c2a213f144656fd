/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What all notes use: writing a note, and turning a field into text and back. */
#include <stdio.h>
#include <string.h>

#include "filter/base/name.h"
#include "filter/explain/notes.h"
#include "filter/json/path.h"
#include "filter/parse/canonical.h"
#include "filter/parse/foreign.h"
#include "filter/parse/lexer.h"
#include "filter/parse/parse.h"

void sf_notes_add(const struct sf_notes *notes, struct sf_note note) {
    struct sf_sentence reason = sf_sentence("%s", note.reason);
    struct sf_sentence proposal = sf_sentence("%s", note.proposal == NULL ? "" : note.proposal);
    sf_foreign_fit_dots(reason.text, notes->filter);
    sf_foreign_fit_dots(proposal.text, notes->filter);
    note.reason = reason.text;
    note.proposal = proposal.text;
    notes->write(notes->user, &note);
}

struct sf_shown sf_notes_show_field(struct sf_arena *arena, enum sf_dialect dialect,
                                    bool is_for_option, const struct sf_field *field) {
    struct sf_buffer key = {.arena = arena};
    struct sf_buffer text = {.arena = arena};
    (dialect == SF_DIALECT_KV ? sf_canonical_write_key : sf_canonical_write_field)(&key, field);
    for (size_t i = 0; i < key.bytes; i++) {
        const bool needs_escape = is_for_option && (key.data[i] == ' ' || key.data[i] == ',');
        sf_buffer_print(&text, needs_escape ? "%%%02X" : "%c", key.data[i]);
    }
    return key.failed || text.failed ? (struct sf_shown){"the field"}
                                     : sf_show(sf_buffer_text(&text));
}

struct sf_shown sf_show_member(struct sf_text name, bool is_for_option) {
    struct sf_arena arena;
    sf_arena_init(&arena, NULL, 0, SIZE_MAX);
    struct sf_buffer path = {.arena = &arena};
    sf_path_add_name(&path, name);
    struct sf_shown shown = {"the field"};
    if (!path.failed) {
        const struct sf_field field = {SF_SOURCE_PAYLOAD, sf_buffer_text(&path)};
        shown = sf_notes_show_field(&arena, is_for_option ? SF_DIALECT_KV : SF_DIALECT_SQL,
                                    is_for_option, &field);
    }
    sf_arena_deinit(&arena);
    return shown;
}

bool sf_notes_parse_key(struct sf_arena *arena, struct sf_text text, struct sf_field *field_out) {
    struct sf_parse parse = {.sent = text, .arena = arena, .max_payload_bytes = SIZE_MAX};
    return text.bytes > 0 && sf_parse_key(&parse, text, 0, field_out);
}

bool sf_notes_is_attribute(struct sf_text name) {
    char attribute[32];
    struct sf_field field;
    snprintf(attribute, sizeof attribute, "$%.*s", (int)name.bytes, name.data);
    return strcmp(attribute, SF_PAYLOAD) == 0 ||
           sf_field_find_attribute(sf_text_of(attribute), false, &field);
}

bool sf_notes_is_surely_property(struct sf_text name) {
    return sf_is_name_start(name.data[0]) && !sf_text_has(name, '.') && !sf_text_has(name, '[') &&
           !sf_lexer_has_keyword(name) && !sf_notes_is_attribute(name) &&
           !sf_foreign_is_client(name) &&
           (sf_text_has(name, '-') || sf_foreign_attribute(name) == NULL);
}
