/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes about names. Whatever the language does not know is a User Property, so many guesses are valid filters. */
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "filter/base/like.h"
#include "filter/eval/filter.h"
#include "filter/explain/notes.h"
#include "filter/parse/foreign.h"
#include "filter/parse/lexer.h"
#include "filter/parse/options.h"

enum { FIRST_BYTES = 1024 };

struct name {
    struct sf_field field;
    enum sf_dialect dialect; /* in which it was written */
    bool is_of_option;
};

static bool begins_with(struct sf_text text, const char *word) {
    text.bytes = text.bytes > strlen(word) ? strlen(word) : text.bytes;
    return sf_text_is_word(text, word);
}

/* ---- the field of the payload that a name can mean ---- */

/* Whether a name with dots is a path and not, for example, the number 1.7.0. */
static bool is_nested(struct sf_text name) {
    bool is_start = true;
    for (size_t i = 0; i < name.bytes; i++) {
        if (is_start && (name.data[i] == '.' || sf_is_digit(name.data[i]))) {
            return false;
        }
        is_start = name.data[i] == '.';
    }
    return !is_start && sf_text_has(name, '.');
}

size_t sf_notes_payload_prefix(struct sf_text name) {
    static const char *const prefixes[] = {"payload.", "msg.payload.", "value_json."};
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        size_t bytes = strlen(prefixes[i]);
        if (begins_with(name, prefixes[i]) && name.bytes > bytes) {
            return bytes;
        }
    }
    return 0;
}

/* Add what stands between two brackets: an index, or a selector such as n:temp. */
static bool add_bracket(struct sf_buffer *path, struct sf_text text) {
    const struct sf_text key = sf_option_name(text);
    if (key.bytes == 0 || key.bytes + 1 >= text.bytes) {
        return sf_path_add_index(path, text);
    }
    sf_path_add_selector(path, key,
                         (struct sf_text){text.data + key.bytes + 1, text.bytes - key.bytes - 1});
    return true;
}

/* Add indices such as [0][*]. False: the text is something else. */
static bool add_indices(struct sf_buffer *path, struct sf_text text) {
    while (sf_text_starts_with(text, "[") && sf_text_has(text, ']')) {
        size_t end = (size_t)((const char *)memchr(text.data, ']', text.bytes) - text.data);
        if (!add_bracket(path, (struct sf_text){text.data + 1, end - 1})) {
            return false;
        }
        text.data += end + 1;
        text.bytes -= end + 1;
    }
    return text.bytes == 0;
}

/* zones[*] is a name with an index, but temp[C] is only a name. */
static void add_member(struct sf_buffer *path, struct sf_text name) {
    struct sf_buffer indices = {.arena = path->arena};
    const char *open = sf_text_has(name, '[') ? memchr(name.data, '[', name.bytes) : name.data;
    size_t bytes = (size_t)(open - name.data);
    if (bytes > 0 && add_indices(&indices, (struct sf_text){open, name.bytes - bytes})) {
        sf_path_add_name(path, (struct sf_text){name.data, bytes});
        sf_buffer_add(path, indices.data, indices.bytes);
        path->failed |= indices.failed;
    } else {
        sf_path_add_name(path, name);
    }
}

void sf_notes_add_nested(struct sf_buffer *path, struct sf_text name) {
    size_t prefix = sf_notes_payload_prefix(name);
    name.data += prefix;
    name.bytes -= prefix;
    while (is_nested(name)) {
        size_t bytes = (size_t)((const char *)memchr(name.data, '.', name.bytes) - name.data);
        add_member(path, (struct sf_text){name.data, bytes});
        name.data += bytes + 1;
        name.bytes -= bytes + 1;
    }
    add_member(path, name);
}

static bool is_payload(struct sf_text name) {
    return sf_text_is_word(name, "payload") || sf_text_is_word(name, "msg.payload");
}

/* Say how the same name is written if it is not a User Property. */
static void note_property(const struct name *property, const struct sf_notes *notes) {
    const struct sf_text name = property->field.name;
    char attribute[32] = "$payload";
    struct sf_field field;
    if (!is_payload(name)) {
        snprintf(attribute, sizeof attribute, "$%.*s", (int)name.bytes, name.data);
    }
    if (is_payload(name) ||
        sf_field_find_attribute((struct sf_text){attribute, strlen(attribute)}, false, &field)) {
        sf_note(notes, "%.*s is a User Property; the %s of the message itself is %s",
                (int)name.bytes, name.data, attribute + 1, attribute);
        return;
    }
    _Alignas(max_align_t) char first[FIRST_BYTES];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    struct sf_buffer path = {.arena = &arena}, meant = {.arena = &arena};
    sf_notes_add_nested(&path, name);
    if (!path.failed) {
        field = sf_field_of_payload(sf_buffer_text(&path));
        if (property->is_of_option) {
            sf_notes_write_option_field(&meant, &field);
        } else {
            sf_notes_write_field(&meant, property->dialect, &field);
        }
    }
    if (!path.failed && !meant.failed) {
        sf_note(notes, "%.*s is a User Property; the same in a JSON payload is %.*s%s",
                (int)name.bytes, name.data, (int)meant.bytes, meant.data,
                sf_text_is_word(name, "value") ? ", and a plain payload is $payload" : "");
    }
    sf_arena_deinit(&arena);
}

/* ---- names that are hardly meant as User Properties ---- */

/* Whether a key begins with a misspelt dialect, such as "sq:", or with SQL that has no prefix. */
static bool is_of_other_dialect(struct sf_text key) {
    bool is_prefix = begins_with(key, "sq") || begins_with(key, "tag") || begins_with(key, "kv");
    return (is_prefix && sf_text_has(key, ':')) || begins_with(key, "sql ") ||
           begins_with(key, "select ");
}

/* A key of kv that looks like a delivery option, SQL, or several clauses. */
static void note_key(struct sf_text key, const struct sf_notes *notes) {
    const struct sf_text word = sf_option_name(key),
                         rest = {key.data + word.bytes, key.bytes - word.bytes};
    const int n = (int)key.bytes;
    const struct sf_text function = sf_foreign_function(key);
    const char *advice = sf_foreign_advice(function);
    if (function.bytes > 0) {
        sf_note(notes, "%.*s is read as a User Property, because only sql: has functions%s", n,
                key.data, advice == NULL ? "" : advice);
    } else if (is_of_other_dialect(key)) {
        sf_note(notes,
                "this is key=value with the key \"%.*s\"; sql: in front makes it SQL, tag: a list "
                "of tags",
                n, key.data);
    } else if (sf_text_has(key, ' ')) {
        sf_note(notes,
                "the blanks belong to the key \"%.*s\"; & joins clauses, and sql: in front makes "
                "it SQL",
                n, key.data);
    } else if (sf_text_starts_with(rest, ":.") && sf_option_find(word) == NULL) {
        advice = sf_option_other_word(word);
        sf_note(notes, "%.*s is read as a User Property: there is no option %.*s:%s%s", n, key.data,
                (int)word.bytes, word.data, advice == NULL ? "" : "; ",
                advice == NULL ? "" : advice);
    }
}

/* .count MOD 2=0 */
static bool has_mod(struct sf_text name) {
    return sf_contains(name, (struct sf_text){" MOD ", 5}) ||
           sf_contains(name, (struct sf_text){" mod ", 5});
}

/* changed:!.snr */
static bool is_negated_path(struct sf_text name) {
    return sf_text_starts_with(name, "!.") || sf_text_starts_with(name, "-.");
}

/* ---- the names of a filter ---- */

/* First those of the expression, then those of delivery options. False: there are no more. */
static bool name_at(const struct sf_filter *filter, size_t index, struct name *name_out) {
    const struct sf_delivery *options = sf_filter_delivery(filter);
    const struct sf_fields *fields = &filter->schema->fields;
    if (index < filter->n_slots) {
        *name_out = (struct name){sf_fields_at(fields, filter->slots[index]),
                                  sf_filter_dialect(filter), false};
        return true;
    }
    index -= filter->n_slots;
    if (options == NULL || index >= options->starts[SF_N_LISTS]) {
        return false;
    }
    *name_out = (struct name){sf_fields_at(fields, options->slots[index]), SF_DIALECT_KV, true};
    return true;
}

static bool is_property(const struct name *name) {
    return name->field.source == SF_SOURCE_PROPERTY && name->dialect != SF_DIALECT_TAG &&
           !sf_text_has(name->field.name, '?'); /* that is a whole subscription */
}

/* Whether a name gets another note, beside which the tip about the dot would mislead. */
static bool is_odd(struct sf_text name) {
    const struct sf_text word = sf_option_name(name),
                         rest = {name.data + word.bytes, name.bytes - word.bytes};
    return is_payload(name) || sf_notes_payload_prefix(name) > 0 || is_of_other_dialect(name) ||
           is_negated_path(name) || sf_foreign_is_clock(name) || sf_option_find(word) != NULL ||
           sf_text_starts_with(rest, ":.") || sf_foreign_function(name).bytes > 0 ||
           has_mod(name) || (sf_text_has(name, ' ') && sf_lexer_has_keyword(name));
}

static void note_name(const struct name *name, bool is_rule, const struct sf_notes *notes) {
    const struct sf_text text = name->field.name;
    const int n = (int)text.bytes;
    if (is_payload(text) || sf_notes_payload_prefix(text) > 0) {
        note_property(name, notes);
    } else if (is_negated_path(text)) {
        sf_note(notes, "%.*s is read as a User Property%s", n, text.data,
                name->is_of_option ? "; fields are ignored as in changed&except:.time" : "");
    } else if (sf_foreign_is_clock(text)) {
        sf_note(notes, "%.*s is read as a User Property" SF_NO_CLOCK, n, text.data);
    } else if (sf_option_find(text) != NULL && is_rule) {
        sf_note(notes, "%.*s is read as a User Property; a rule has no delivery options", n,
                text.data);
    } else if (sf_option_find(text) != NULL) {
        sf_note(notes, "%.*s is read as a User Property; the option is written as in %s", n,
                text.data, sf_option_example(text));
    } else if (name->is_of_option && sf_option_find(sf_option_name(text)) != NULL) {
        sf_note(notes, "%.*s is read as a User Property; & joins options, not a comma", n,
                text.data);
    } else if (name->dialect == SF_DIALECT_KV && !name->is_of_option) {
        note_key(text, notes);
    }
}

/* .Zb.*.Power */
static bool has_star(struct sf_text path) {
    while (path.bytes > 0) {
        struct sf_step step = sf_path_next(&path);
        if (step.type == SF_STEP_QUOTED && sf_text_is_word(step.name, "*")) {
            return true;
        }
    }
    return false;
}

bool sf_notes_on_names(const struct sf_filter *filter, bool is_rule, const struct sf_notes *notes) {
    bool has_odd_key = false;
    bool is_starred = false;
    struct name name;
    for (size_t i = 0; name_at(filter, i, &name); i++) {
        if (is_property(&name)) {
            note_name(&name, is_rule, notes);
        } else if (name.dialect == SF_DIALECT_KV && has_mod(name.field.name)) {
            sf_note(notes, "MOD is part of a field's name here; sql: in front makes it SQL");
        }
        has_odd_key |= name.dialect == SF_DIALECT_KV && name.field.source == SF_SOURCE_PROPERTY &&
                       (!is_property(&name) || is_odd(name.field.name));
        is_starred |= name.dialect == SF_DIALECT_KV && sf_field_is_path(&name.field) &&
                      has_star(name.field.name);
    }
    if (is_starred) {
        sf_note(notes, "* after a dot is a name, not a wildcard; any element of a list is [*]");
    }
    return has_odd_key;
}

void sf_filter_write_tips(const struct sf_filter *filter, sf_write_fn *write, void *user) {
    sf_filter_write_value_note(filter, NULL, write, user);
    bool knows_dots = sf_filter_path(filter, 0, NULL) != NULL;
    struct name name;
    for (size_t i = 0; name_at(filter, i, &name); i++) {
        if (is_property(&name) && (name.is_of_option || !knows_dots) && !is_odd(name.field.name)) {
            note_property(&name, &(struct sf_notes){write, user});
            return;
        }
    }
}
