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

void sf_notes_add_nested(struct sf_buffer *path, struct sf_text name) {
    size_t prefix = sf_notes_payload_prefix(name);
    name.data += prefix;
    name.bytes -= prefix;
    while (is_nested(name)) {
        size_t bytes = (size_t)((const char *)memchr(name.data, '.', name.bytes) - name.data);
        sf_path_add_name(path, (struct sf_text){name.data, bytes});
        name.data += bytes + 1;
        name.bytes -= bytes + 1;
    }
    sf_path_add_name(path, name);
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
    if (sf_foreign_is_client(name)) {
        sf_note(notes,
                "%.*s is a User Property; filters know the publisher only with "
                "plugin_opt_publisher (docs/rules.md)",
                (int)name.bytes, name.data);
        return;
    }
    if (sf_text_has(name, '[') || sf_text_has(name, '|') || sf_text_has(name, '*')) {
        sf_note(
            notes,
            "%.*s is a User Property; a field of a JSON payload is written as in .a.b or .a[0].b",
            (int)name.bytes, name.data);
        return;
    }
    _Alignas(max_align_t) char first[FIRST_BYTES];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    struct sf_buffer path = {.arena = &arena}, meant = {.arena = &arena};
    sf_notes_add_nested(&path, name);
    if (!path.failed) {
        field = sf_field_of_payload(sf_buffer_text(&path));
        sf_notes_write_field(&meant, property->dialect, property->is_of_option, &field);
    }
    if (!path.failed && !meant.failed) {
        sf_note(notes, "%.*s is a User Property; the same in a JSON payload is %.*s%s",
                (int)name.bytes, name.data, (int)meant.bytes, meant.data,
                sf_text_is_word(name, "value") ? ", and a plain payload is $payload" : "");
    }
    sf_arena_deinit(&arena);
}

/* ---- names that are hardly meant as User Properties ---- */

/* What a name was probably meant as: the rest of the sentence "X is read as a User Property", in two parts. */
struct doubt {
    const char *why; /* NULL: there is no doubt */
    const char *more;
};

/* A key of kv that looks like SQL, several clauses, or a delivery option. */
static struct doubt doubt_key(struct sf_text key) {
    const struct sf_text word = sf_option_name(key);
    const struct sf_text rest = {key.data + word.bytes, key.bytes - word.bytes};
    const struct sf_text function = sf_foreign_function(key);
    if (function.bytes > 0) {
        return (struct doubt){", because only sql: has functions", sf_foreign_advice(function)};
    }
    if (begins_with(key, "select ")) {
        return (struct doubt){"; get: selects fields, and sql: takes the condition after WHERE, as "
                              "in get:.temp&sql:.hum > 60"};
    }
    if (sf_text_has(key, ' ')) {
        return (struct doubt){", with its blanks; a field of the payload begins with a dot, & "
                              "joins clauses, and sql: in front makes it SQL"};
    }
    if (rest.bytes > 0 && (begins_with(key, "sq") || begins_with(key, "tag"))) {
        return (struct doubt){"; sql: in front makes it SQL, tag: a list of tags"};
    }
    if (sf_text_starts_with(rest, ":.")) {
        const char *hint = sf_option_other_word(word);
        return (struct doubt){hint == NULL ? ": there is no such option" : "; ", hint};
    }
    return (struct doubt){0};
}

static struct doubt doubt_name(const struct name *name, bool is_rule) {
    const struct sf_text text = name->field.name;
    if (sf_text_starts_with(text, "!.") || sf_text_starts_with(text, "-.")) {
        return (struct doubt){name->is_of_option ? "; fields are ignored as in changed&except:.time"
                                                 : ""};
    }
    if (sf_foreign_is_clock(text)) {
        return (struct doubt){SF_NO_CLOCK};
    }
    if (sf_option_find(text) != NULL && is_rule) {
        return (struct doubt){"; a rule has no delivery options"};
    }
    if (sf_option_find(text) != NULL) {
        return (struct doubt){"; the option is written as in ", sf_option_example(text)};
    }
    if (name->is_of_option && sf_option_find(sf_option_name(text)) != NULL) {
        return (struct doubt){"; & joins options, not a comma"};
    }
    return name->dialect == SF_DIALECT_KV && !name->is_of_option ? doubt_key(text)
                                                                 : (struct doubt){0};
}

/* ---- the names of a filter ---- */

/* The name at `index` among those that a filter reads: first the expression's, then those of delivery options. False:
 * there are no more. */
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

/* Whether a name is a User Property that these notes are about. Names with a ? (a whole subscription) and options with
 * an operator get other notes. */
static bool is_property(const struct name *name) {
    const struct sf_text text = name->field.name;
    return name->field.source == SF_SOURCE_PROPERTY && name->dialect != SF_DIALECT_TAG &&
           !sf_text_has(text, '?') &&
           (name->is_of_option || !sf_text_has(text, ':') ||
            sf_option_find(sf_option_name(text)) == NULL);
}

static bool has_payload_prefix(struct sf_text name) {
    return is_payload(name) || sf_notes_payload_prefix(name) > 0;
}

static bool contains(struct sf_text text, const char *part) {
    return sf_contains(text, (struct sf_text){part, strlen(part)});
}

/* Write a note if the name is hardly meant as a User Property. False: no note, because the name may well be right. */
static bool note_name(const struct name *name, bool is_rule, const struct sf_notes *notes) {
    const struct sf_text text = name->field.name;
    if (has_payload_prefix(text)) {
        note_property(name, notes);
        return true;
    }
    const struct doubt doubt = doubt_name(name, is_rule);
    if (doubt.why != NULL) {
        sf_note(notes, "%.*s is read as a User Property%s%s", (int)text.bytes, text.data, doubt.why,
                doubt.more == NULL ? "" : doubt.more);
    }
    return doubt.why != NULL;
}

bool sf_notes_on_names(const struct sf_filter *filter, bool is_rule, const struct sf_notes *notes) {
    bool has_odd_key = false;
    struct name name;
    for (size_t i = 0; name_at(filter, i, &name); i++) {
        const struct sf_text text = name.field.name;
        const bool is_key = name.dialect == SF_DIALECT_KV;
        if (name.field.source == SF_SOURCE_PROPERTY) {
            has_odd_key |= (!is_property(&name) || note_name(&name, is_rule, notes)) && is_key;
        } else if (is_key && (contains(text, " MOD ") || contains(text, " mod "))) {
            sf_note(notes, "MOD is part of a field's name here; sql: in front makes it SQL");
        } else if (is_key && sf_text_has(text, '|')) {
            sf_note(notes,
                    "| is part of a field's name here; a condition is written as in .temp>25");
        } else if (is_key && contains(text, ".\"*\"")) {
            sf_note(notes, "* after a dot is a name, not a wildcard; any element of a list is [*]");
        }
    }
    return has_odd_key;
}

void sf_filter_write_tips(const struct sf_filter *filter, sf_write_fn *write, void *user) {
    sf_filter_write_value_note(filter, NULL, write, user);
    const struct sf_notes notes = {write, user};
    const bool knows_dots = sf_filter_path(filter, 0, NULL) != NULL;
    struct name name;
    for (size_t i = 0, n = 0; n < 2 && name_at(filter, i, &name); i++) {
        const struct sf_text text = name.field.name;
        if (!is_property(&name) || (knows_dots && !name.is_of_option) || has_payload_prefix(text) ||
            doubt_name(&name, false).why != NULL) {
            continue;
        }
        if (n++ == 0) {
            note_property(&name, &notes);
        } else {
            sf_note(
                &notes,
                "%.*s is a User Property; so is every name that does not begin with a dot or a $",
                (int)text.bytes, text.data);
        }
    }
}
