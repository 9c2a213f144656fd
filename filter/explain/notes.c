/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes about filters that are valid, but are probably mistakes: they would never match, or match something else. */
#include "filter/explain/notes.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "filter/base/escape.h"
#include "filter/base/utf8.h"
#include "filter/base/visible.h"
#include "filter/eval/filter.h"
#include "filter/parse/canonical.h"
#include "filter/parse/options.h"

enum { FIRST_BYTES = 4096, NOTE_BYTES = 512 };

struct noter {
    struct sf_notes notes;
    const struct sf_filter *filter;
    struct sf_text text; /* as it was written */
    bool all;
    bool has_wildcard_note; /* it explains a %23 in a pattern better than note_pattern */
    struct sf_arena arena;
};

void sf_note(const struct sf_notes *notes, const char *format, ...) {
    char text[NOTE_BYTES];
    char shown[NOTE_BYTES];
    size_t used = 0;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    size_t bytes = sf_utf8_valid_bytes(text, strlen(text));
    for (size_t at = 0; at < bytes;) {
        struct sf_glyph glyph = sf_glyph_at(text + at, bytes - at);
        size_t n = strlen(glyph.shown);
        if (used + n > sizeof shown) {
            break;
        }
        memcpy(shown + used, glyph.shown, n);
        used += n;
        at += glyph.bytes;
    }
    notes->write(notes->user, shown, used);
}

void sf_notes_write_field(struct sf_buffer *text, enum sf_dialect dialect,
                          const struct sf_field *field) {
    if (dialect == SF_DIALECT_KV) {
        sf_canonical_write_key(text, field);
    } else {
        sf_canonical_write_field(text, field);
    }
}

void sf_notes_write_option_field(struct sf_buffer *text, const struct sf_field *field) {
    struct sf_buffer key = {.arena = text->arena};
    sf_canonical_write_key(&key, field);
    text->failed |= key.failed;
    for (size_t i = 0; !key.failed && i < key.bytes; i++) {
        if (key.data[i] == ' ' || key.data[i] == ',') {
            sf_buffer_add_string(text, key.data[i] == ' ' ? "%20" : "%2C");
        } else {
            sf_buffer_add_char(text, key.data[i]);
        }
    }
}

/* A field in the dialect of the filter. */
static struct sf_text field_text(struct noter *noter, const struct sf_field *field) {
    struct sf_buffer text = {.arena = &noter->arena};
    sf_notes_write_field(&text, sf_filter_dialect(noter->filter), field);
    return text.failed ? (struct sf_text){"", 0} : sf_buffer_text(&text);
}

void sf_note_sql(const struct sf_notes *notes, bool is_escaped, const char *why,
                 const struct sf_field *field, const struct sf_buffer *condition) {
    struct sf_buffer plain = {.arena = condition->arena};
    struct sf_buffer escaped = {.arena = condition->arena};
    sf_canonical_write_field(&plain, field);
    sf_buffer_add(&plain, condition->data, condition->bytes);
    sf_canonical_escape(&escaped, sf_buffer_text(&plain));
    const struct sf_buffer *sql = is_escaped ? &escaped : &plain;
    if (!condition->failed && !plain.failed && !escaped.failed) {
        sf_note(notes, "%s write sql:%.*s", why, (int)sql->bytes, sql->data);
    }
}

static void note_sql(struct noter *noter, const char *why, const struct sf_field *field,
                     struct sf_text condition) {
    struct sf_buffer text = {.arena = &noter->arena};
    sf_buffer_add(&text, condition.data, condition.bytes);
    sf_note_sql(&noter->notes, sf_filter_dialect(noter->filter) != SF_DIALECT_SQL, why, field,
                &text);
}

/* ---- values ----------------------------------------------------------------------------------------------------- */

static void note_quotes(struct noter *noter, struct sf_text value) {
    char first = value.data[0];
    if (value.bytes > 1 && (first == '\'' || first == '"') &&
        value.data[value.bytes - 1] == first) {
        sf_note(&noter->notes, "the quotes are part of the value %.*s; key=value needs none",
                (int)value.bytes, value.data);
    }
}

/* Where the first | or OR of a value is, with its length. value.bytes: there is none. */
static size_t find_or(struct sf_text value, size_t *length_out) {
    for (size_t at = 0; at < value.bytes; at++) {
        bool is_word =
            sf_text_starts_with((struct sf_text){value.data + at, value.bytes - at}, " OR ");
        if (is_word || value.data[at] == '|') {
            *length_out = is_word ? strlen(" OR ") : 1;
            return at;
        }
    }
    *length_out = 0;
    return value.bytes;
}

/* .state=ON|OFF, .state=ON OR OFF */
static void note_alternatives(struct noter *noter, const struct sf_field *field,
                              struct sf_text value, bool is_negated) {
    struct sf_buffer list = {.arena = &noter->arena};
    const char *opening = is_negated ? " NOT IN (" : " IN (";
    struct sf_text rest = value;
    size_t length;
    if (find_or(value, &length) == value.bytes) {
        return;
    }
    while (rest.bytes > 0) {
        size_t bytes = find_or(rest, &length);
        struct sf_text part = sf_text_trim((struct sf_text){rest.data, bytes});
        if (part.bytes > 0) {
            sf_buffer_add_string(&list, list.bytes > 0 ? ", " : opening);
            sf_buffer_add_quoted(&list, part, '\'');
        }
        rest.data += bytes + length;
        rest.bytes -= bytes + length;
    }
    if (list.bytes > 0 && !list.failed) {
        sf_buffer_add_char(&list, ')');
        note_sql(noter, "| and OR are part of the value; for a list", field, sf_buffer_text(&list));
    }
}

/* .on=True, .on=null: JSON has other words for them than Python. */
static void note_word(struct noter *noter, const struct sf_field *field, struct sf_text value,
                      bool is_negated) {
    struct sf_text name = field_text(noter, field);
    bool is_kv = sf_filter_dialect(noter->filter) == SF_DIALECT_KV;
    static const char *const operators[2][2] = {{" = ", " <> "}, {"=", "!="}};
    const char *word = sf_text_is_word(value, "true")    ? "true"
                       : sf_text_is_word(value, "false") ? "false"
                                                         : NULL;
    if (word != NULL && memcmp(value.data, word, value.bytes) != 0) {
        sf_note(&noter->notes, "%.*s is a text; the %s of JSON is %.*s%s%s", (int)value.bytes,
                value.data, word, (int)name.bytes, name.data, operators[is_kv][is_negated], word);
    } else if (sf_text_is_word(value, "null") || sf_text_is_word(value, "none")) {
        const char *test = is_negated ? " IS NOT NULL" : " IS NULL";
        note_sql(noter, "a field that is null counts as missing;", field,
                 (struct sf_text){test, strlen(test)});
    }
}

/* ---- names of SQL ----------------------------------------------------------------------------------------------- */

/* A name that has quotes but does not need them. */
static void note_quoted_name(struct noter *noter, struct sf_text name) {
    bool is_plain = name.bytes > 0;
    for (size_t i = 0; i < name.bytes; i++) {
        is_plain &= sf_is_letter(name.data[i]) || sf_is_digit(name.data[i]) || name.data[i] == '_';
    }
    if (is_plain) {
        sf_note(&noter->notes, "\"%.*s\" is the property of that name; a text is written '%.*s'",
                (int)name.bytes, name.data, (int)name.bytes, name.data);
    }
}

/* action = myAction. Names in quotes have a note already. */
static void note_bare_name(struct noter *noter, const struct sf_field *field) {
    struct sf_text name = field_text(noter, field);
    if (name.bytes > 0 && name.data[0] != '"' && !sf_text_has(noter->text, '"') &&
        !sf_notes_is_clock(name)) {
        sf_note(&noter->notes, "%.*s is the property of that name; a text is written '%.*s'",
                (int)name.bytes, name.data, (int)name.bytes, name.data);
    }
}

/* .1 = 5 compares two numbers. */
static void note_constant(struct noter *noter, const struct sf_node *number) {
    struct sf_text digits = number->text;
    if (digits.bytes > 1 && digits.data[0] == '.') {
        sf_note(&noter->notes, "%.*s is a number; the field of that name is .\"%.*s\"",
                (int)digits.bytes, digits.data, (int)digits.bytes - 1, digits.data + 1);
    } else {
        sf_note(&noter->notes, "this compares two numbers, and is the same for every message");
    }
}

/* ---- lists ------------------------------------------------------------------------------------------------------ */

/* Whether two paths with [*] lead to different members of the elements of one list. */
static bool are_siblings(struct sf_text a, struct sf_text b) {
    size_t list = sf_path_elements_start(a);
    return list == sf_path_elements_start(b) && memcmp(a.data, b.data, list) == 0 &&
           !sf_text_equal(a, b);
}

/* .e[*].n=temp&.e[*].v>30 */
static void note_elements(struct noter *noter, const struct sf_node *conjunction) {
    for (const struct sf_node *one = conjunction->first; one != NULL; one = one->next) {
        const struct sf_node *a = sf_node_elements(one);
        for (const struct sf_node *other = one->next; a != NULL && other != NULL;
             other = other->next) {
            const struct sf_node *b = sf_node_elements(other);
            if (b != NULL && are_siblings(a->field.name, b->field.name)) {
                struct sf_text first = field_text(noter, &a->field),
                               second = field_text(noter, &b->field);
                bool is_kv = sf_filter_dialect(noter->filter) == SF_DIALECT_KV;
                sf_note(&noter->notes,
                        "%.*s and %.*s can be in different elements; to choose one by a member, "
                        "replace [*] as in .list[name:%s].value",
                        (int)first.bytes, first.data, (int)second.bytes, second.data,
                        is_kv ? "temp" : "'temp'");
                return;
            }
        }
    }
}

/* LENGTH(.errors) > 0 is right for a string, but holds for an empty list too. */
static void note_length(struct noter *noter, const struct sf_field *field) {
    if (field->source == SF_SOURCE_FUNCTION && sf_text_starts_with(field->name, "LENGTH(") &&
        field->argument->source == SF_SOURCE_PAYLOAD && sf_field_is_path(field->argument)) {
        static const char condition[] = "[*] IS NOT NULL";
        note_sql(noter, "LENGTH counts characters, and [] has two; for a list that is not empty",
                 field->argument, (struct sf_text){condition, sizeof condition - 1});
    }
}

/* ---- conditions ------------------------------------------------------------------------------------------------- */

static void note_comparison(struct noter *noter, const struct sf_node *node) {
    const struct sf_node *left = node->first;
    const struct sf_node *right = left->next;
    bool is_kv = sf_filter_dialect(noter->filter) == SF_DIALECT_KV;
    if (left->type == SF_NODE_NUMBER && right->type == SF_NODE_NUMBER) {
        note_constant(noter, left);
    }
    if (left->type != SF_NODE_FIELD) {
        return;
    }
    if (noter->all) {
        note_length(noter, &left->field);
    }
    bool is_client = left->field.source == SF_SOURCE_ATTRIBUTE &&
                     sf_attribute_is_of_client(left->field.attribute); /* $username = owner */
    if (!is_client && right->type == SF_NODE_FIELD && right->field.source == SF_SOURCE_PROPERTY) {
        note_bare_name(noter, &right->field);
    } else if (right->type == SF_NODE_STRING && right->text.bytes > 0) {
        if (is_kv) {
            note_quotes(noter, right->text);
            note_alternatives(noter, &left->field, right->text, node->relation != SF_EQUAL);
        }
        if (sf_field_is_path(&left->field)) {
            note_word(noter, &left->field, right->text, node->relation != SF_EQUAL);
        }
    }
}

static void note_conditions(struct noter *noter, const struct sf_node *node) {
    if (node->type == SF_NODE_COMPARE) {
        note_comparison(noter, node);
        return;
    }
    if (node->type == SF_NODE_AND) {
        note_elements(noter, node);
    }
    for (const struct sf_node *child = node->first; child != NULL; child = child->next) {
        note_conditions(noter, child);
    }
}

/* ---- text as it was written ------------------------------------------------------------------------------------- */

/* Invisible characters in a text. Elsewhere SQL refuses them. */
static void note_unseen(struct noter *noter) {
    size_t length = 0;
    for (size_t i = 0; i < noter->text.bytes; i += length) {
        uint32_t code = 0;
        length = sf_utf8_next(noter->text.data + i, noter->text.bytes - i, &code);
        if (code <= SF_UTF8_LAST && !sf_is_visible(code)) {
            sf_note(&noter->notes,
                    "" SF_CHARACTER_NAME " at offset %zu cannot be seen, and is part of the filter",
                    (unsigned long)code, i);
        }
    }
}

/* Whether the escape at text.data[at] is there on purpose: %2523 is the way to write %23. */
static bool is_escaped_escape(struct sf_text text, size_t at) {
    return at + 5 <= text.bytes && memcmp(text.data + at, "%25", 3) == 0 &&
           sf_escape_is_wildcard(
               (struct sf_text){(char[]){'%', text.data[at + 3], text.data[at + 4]}, 3}, 0);
}

/* LIKE '%250%' searches for %0%, because %25 is an escape. */
static void note_pattern(struct noter *noter, struct sf_text pattern) {
    struct sf_buffer better = {.arena = &noter->arena};
    const char *first = NULL;
    for (size_t i = 0; i < pattern.bytes; i++) {
        size_t bytes = is_escaped_escape(pattern, i) ? 5 : 1;
        bool is_escape = bytes == 1 && sf_escape_is_wildcard(pattern, i);
        first = is_escape && first == NULL ? pattern.data + i : first;
        sf_buffer_add(&better, pattern.data + i, bytes);
        sf_buffer_add_string(&better, is_escape ? "25" : "");
        i += bytes - 1;
    }
    if (first != NULL && !better.failed) {
        char character = 0;
        (void)sf_escape_decode((struct sf_text){first, 3}, &character);
        sf_note(&noter->notes, "%.3s is an escape for %c; for a %% and %.2s write LIKE '%.*s'",
                first, character, first + 1, (int)better.bytes, better.data);
    }
}

/* The length of the string or name that begins after the quote at `at`. Quotes in it are doubled. */
static size_t quoted_bytes(struct sf_text text, size_t at) {
    const char quote = text.data[at];
    size_t end = at + 1;
    while (end < text.bytes &&
           (text.data[end] != quote || (end + 1 < text.bytes && text.data[end + 1] == quote))) {
        end += text.data[end] == quote ? 2 : 1;
    }
    return end - at - 1;
}

/* The length of the comment at `at`; 0: there is none. */
static size_t comment_bytes(struct sf_text text, size_t at) {
    struct sf_text rest = {text.data + at, text.bytes - at};
    bool is_block = sf_text_starts_with(rest, "/*");
    if (!is_block && !sf_text_starts_with(rest, "--")) {
        return 0;
    }
    size_t end = 2;
    while (end < rest.bytes && (is_block ? memcmp(rest.data + end - 1, "*/", 2) != 0 || end == 2
                                         : strchr("\r\n", rest.data[end]) == NULL)) {
        end++;
    }
    return end + 1;
}

/* Names and patterns (strings after LIKE), as they were written. */
static void note_quoted(struct noter *noter) {
    struct sf_text text = noter->text;
    for (size_t i = 0; i < text.bytes; i++) {
        size_t comment = comment_bytes(text, i);
        if (comment > 0 || (text.data[i] != '\'' && text.data[i] != '"')) {
            i += comment > 0 ? comment - 1 : 0;
            continue;
        }
        struct sf_text quoted = {text.data + i + 1, quoted_bytes(text, i)};
        struct sf_text before = sf_text_trim((struct sf_text){text.data, i});
        if (text.data[i] == '"') {
            if (i == 0 || text.data[i - 1] != '.') {
                note_quoted_name(noter, quoted);
            }
        } else if (!noter->has_wildcard_note && before.bytes > 4 &&
                   sf_text_is_word((struct sf_text){before.data + before.bytes - 4, 4}, "LIKE")) {
            note_pattern(noter, quoted);
        }
        i += quoted.bytes + 1;
    }
}

static void note_tags(struct noter *noter, const struct sf_node *root) {
    for (const struct sf_node *tag = root->first; tag != NULL; tag = tag->next) {
        for (size_t i = 0; tag->type == SF_NODE_STRING && i < tag->text.bytes; i++) {
            if (strchr(",; '\"|", tag->text.data[i]) != NULL) {
                sf_note(&noter->notes, "only || separates tags; everything else belongs to them");
                return;
            }
        }
    }
}

/* becomes:.battery<20 looks like an option, but is a key, and tag:A&every:10s has one tag. */
static void note_option(struct noter *noter) {
    char hint[SF_OPTION_HINT_BYTES] =
        "options stand before the expression; this one is part of a tag";
    bool is_tag = sf_filter_dialect(noter->filter) == SF_DIALECT_TAG;
    bool is_meant = false;
    size_t end = is_tag && noter->filter->delivery != NULL ? noter->text.bytes : 0;
    for (size_t at = end; at < noter->text.bytes && !is_meant; at = end + 1) {
        struct sf_text clause = sf_option_clause(noter->text, at, &end);
        is_meant = is_tag ? at > 0 && sf_option_find(sf_option_name(clause)) != NULL
                          : sf_option_hint(clause, hint);
    }
    if (is_meant) {
        sf_note(&noter->notes, "%s", hint);
    }
}

/* ---- all -------------------------------------------------------------------------------------------------------- */

static void note_tree(struct noter *noter, const struct sf_node *root) {
    noter->has_wildcard_note = sf_notes_on_wildcards(root, sf_filter_dialect(noter->filter),
                                                     noter->text, &noter->arena, &noter->notes);
    switch (sf_filter_dialect(noter->filter)) {
    case SF_DIALECT_KV:
        note_option(noter);
        note_conditions(noter, root);
        break;
    case SF_DIALECT_SQL:
        note_quoted(noter);
        note_conditions(noter, root);
        break;
    case SF_DIALECT_TAG:
        note_option(noter);
        note_tags(noter, root);
        break;
    }
}

void sf_filter_write_notes(const struct sf_filter *filter, const char *text, size_t bytes, bool all,
                           sf_write_fn *write, void *user) {
    _Alignas(max_align_t) char first[FIRST_BYTES];
    struct noter noter = {
        .notes = {write, user}, .filter = filter, .text = {text, bytes}, .all = all};
    sf_arena_init(&noter.arena, first, sizeof first, SIZE_MAX);
    const struct sf_node *root = sf_filter_parse(filter, &noter.arena);
    note_unseen(&noter);
    if (all) {
        sf_filter_write_dot_tip(filter, write, user);
    }
    sf_notes_on_names(filter, &noter.notes);
    if (root != NULL) {
        note_tree(&noter, root);
    }
    sf_arena_deinit(&noter.arena);
}
