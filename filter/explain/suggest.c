/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes about fields that a message lacks, although its payload has one that was probably meant: the dot is forgotten, a
 * letter is wrong, a name contains dots, or the field is in a list or an object. Each advice is tried before it is given: the payload has
 * a value there. */
#include <stddef.h>
#include <string.h>

#include "filter/eval/elements.h"
#include "filter/eval/filter.h"
#include "filter/explain/notes.h"
#include "filter/json/json_walk.h"
#include "filter/parse/canonical.h"
#include "filter/parse/options.h"

enum {
    FIRST_BYTES = 4096,
    MAX_PATH_BYTES = 200, /* of an advice */
    MAX_TRIES = 24,       /* how often the payload is read for one message */
    /* A long one is read less often, but often enough to find a misspelt name in .a.b. */
    MAX_READ_BYTES = 6 * SF_MAX_PAYLOAD_BYTES,
};

struct search {
    const struct sf_filter *filter;
    const char *payload;
    size_t bytes;
    size_t tries_left;
    bool is_for_option;
    bool is_optional; /* most messages rightly lack the field, as with unless: */
    bool all;         /* see sf_filter_write_missing */
    struct sf_arena arena;
};

static size_t tries_for(size_t bytes) {
    if (bytes > SF_MAX_PAYLOAD_BYTES) {
        return 0;
    }
    return bytes > MAX_READ_BYTES / MAX_TRIES ? MAX_READ_BYTES / bytes : MAX_TRIES;
}

/* Whether the payload can be read once more. */
static bool may_try(struct search *search) {
    bool may = search->tries_left > 0;
    search->tries_left -= may;
    return may;
}

/* The value at a path of the payload, in a schema of its own. */
struct probe {
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message;
    const char *json; /* NULL: there is none, or several with [*] */
    size_t bytes;
};

static void close_probe(struct probe *probe) {
    sf_message_free(probe->message);
    sf_filter_unref(probe->filter);
    sf_schema_free(probe->schema);
}

/* An empty path is the whole document. False: there is no value, or memory ran out. Close it in any case. */
static bool open_probe(struct search *search, struct sf_text path, struct probe *probe) {
    static const char is_there[] = " IS NOT NULL";
    struct sf_options options = SF_OPTIONS_INIT;
    struct sf_buffer text = {.arena = &search->arena};
    *probe = (struct probe){.schema = sf_schema_new()};
    options.is_rule = true; /* so nothing in the path is an escape */
    sf_buffer_add(&text, path.data, path.bytes);
    sf_buffer_add_string(&text, path.bytes == 0 ? ".any" : ""); /* so the payload is read */
    sf_buffer_add_string(&text, is_there);
    if (path.bytes > MAX_PATH_BYTES || !may_try(search) || probe->schema == NULL || text.failed ||
        sf_compile(probe->schema, &options, text.data, text.bytes, &probe->filter, NULL) != SF_OK) {
        return false;
    }
    probe->message = sf_message_new(probe->schema);
    if (probe->message == NULL || sf_message_reset(probe->message) != SF_OK) {
        return false;
    }
    (void)sf_message_set_payload(probe->message, search->payload, search->bytes);
    if (path.bytes == 0) {
        bool is_json = sf_message_structure(probe->message) == SF_CONTENT_TEXT;
        probe->json = is_json ? sf_json_skip_space(probe->message->json.text) : NULL;
        return is_json;
    }
    (void)sf_read_json(probe->message, sf_filter_field(probe->filter, 0), &probe->json,
                       &probe->bytes);
    return sf_eval(probe->filter, probe->message) == SF_TRUE;
}

static bool has_value(struct search *search, const struct sf_buffer *path) {
    struct probe probe = {0};
    bool found = !path->failed && open_probe(search, sf_buffer_text(path), &probe);
    close_probe(&probe);
    return found;
}

/* ---- names that are nearly the same ---------------------------------------------------------------------------- */

/* Whether one letter is wrong, missing, too much, or in the place of the next one; or only the letter case differs.
 * Digits and first letters differ on purpose: POWER1 and POWER2, power and apower. */
static bool is_similar(struct sf_text a, struct sf_text b) {
    size_t start = 0;
    size_t end = 0;
    size_t least = a.bytes < b.bytes ? a.bytes : b.bytes;
    size_t most = a.bytes < b.bytes ? b.bytes : a.bytes;
    while (start < least && sf_to_lower(a.data[start]) == sf_to_lower(b.data[start])) {
        start++;
    }
    while (end < least - start &&
           sf_to_lower(a.data[a.bytes - end - 1]) == sf_to_lower(b.data[b.bytes - end - 1])) {
        end++;
    }
    size_t differ = most - start - end;
    bool is_swapped = differ == 2 && a.bytes == b.bytes && a.data[start] == b.data[start + 1] &&
                      a.data[start + 1] == b.data[start];
    bool is_numbered = (start < a.bytes - end && sf_is_digit(a.data[start])) ||
                       (start < b.bytes - end && sf_is_digit(b.data[start]));
    return differ == 0 ? !sf_text_equal(a, b)
                       : least > 2 && start > 0 && !is_numbered && (differ == 1 || is_swapped);
}

/* ---- paths that were probably meant ---------------------------------------------------------------------------- */

struct steps {
    size_t n;
    struct sf_text list[SF_MAX_STEPS];
};

static bool take_steps(struct search *search, struct sf_text path, struct steps *steps) {
    steps->n = 0;
    while (path.bytes > 0 && steps->n < SF_MAX_STEPS) {
        char *copy = sf_arena_alloc(&search->arena, path.bytes + SF_INDEX_BYTES);
        if (copy == NULL) {
            return false;
        }
        steps->list[steps->n++] = sf_path_take_step(&path, copy);
    }
    return path.bytes == 0;
}

/* Whether a name from the payload can be a step. It need not be UTF-8, and must not pass for brackets. */
static bool is_name(struct sf_text name) {
    return name.bytes > 0 && name.data[0] != SF_INDEX_MARK;
}

static void add_step(struct sf_buffer *path, struct sf_text step) {
    if (step.data[0] == SF_INDEX_MARK) {
        sf_buffer_add_char(path, '[');
        sf_buffer_add(path, step.data + 1, step.bytes - 1);
        sf_buffer_add_char(path, ']');
    } else {
        sf_path_add_name(path, step);
    }
}

static struct sf_buffer path_of(struct search *search, const struct steps *steps, size_t n) {
    struct sf_buffer path = {.arena = &search->arena};
    for (size_t i = 0; i < n; i++) {
        add_step(&path, steps->list[i]);
    }
    return path;
}

/* People write .protocol.id for the one field "protocol.id". */
static bool join_steps(struct search *search, const struct steps *steps,
                       struct sf_buffer *path_out) {
    for (size_t first = 0; first + 1 < steps->n; first++) {
        struct sf_buffer name = {.arena = &search->arena};
        for (size_t i = first; i < steps->n; i++) {
            bool is_index = steps->list[i].data[0] == SF_INDEX_MARK;
            sf_buffer_add(&name, ".", i > first ? 1 : 0);
            sf_buffer_add(&name, steps->list[i].data + is_index, steps->list[i].bytes - is_index);
        }
        *path_out = path_of(search, steps, first);
        sf_path_add_name(path_out, sf_buffer_text(&name));
        if (!name.failed && has_value(search, path_out)) {
            return true;
        }
    }
    return false;
}

/* People write .zones.0 for .zones[0], and .zones.* for .zones[*]. */
static bool mend_indices(struct search *search, const struct steps *steps,
                         struct sf_buffer *path_out) {
    bool is_mended = false;
    *path_out = (struct sf_buffer){.arena = &search->arena};
    for (size_t i = 0; i < steps->n; i++) {
        bool is_index = i > 0 && sf_path_add_index(path_out, steps->list[i]);
        if (!is_index) {
            add_step(path_out, steps->list[i]);
        }
        is_mended |= is_index;
    }
    return is_mended && has_value(search, path_out);
}

/* People write .rxInfo.rssi for .rxInfo[*].rssi: the fields are in a list. */
static bool enter_list(struct search *search, const struct steps *steps,
                       struct sf_buffer *path_out) {
    bool found = false;
    for (size_t list = 1; list < steps->n && steps->n < SF_MAX_STEPS && !found; list++) {
        *path_out = path_of(search, steps, list);
        (void)sf_path_add_index(path_out, (struct sf_text){"*", 1});
        for (size_t i = list; i < steps->n; i++) {
            add_step(path_out, steps->list[i]);
        }
        found = has_value(search, path_out);
    }
    return found;
}

/* Replace the step `wrong` by a similar name in the object before it. */
static bool mend_step(struct search *search, const struct steps *steps, size_t wrong,
                      const struct probe *object, struct sf_buffer *path_out) {
    struct steps mended = *steps;
    struct sf_json_cursor cursor = sf_json_enter(object->json);
    while (search->tries_left > 0 && sf_json_next(&object->message->json, &cursor)) {
        if (is_name(cursor.name) && is_similar(cursor.name, steps->list[wrong])) {
            mended.list[wrong] = cursor.name;
            *path_out = path_of(search, &mended, steps->n);
            if (has_value(search, path_out)) {
                return true;
            }
        }
        cursor.at = sf_json_skip_value(cursor.at);
    }
    return false;
}

/* One name of the path is misspelt. */
static bool mend_steps(struct search *search, const struct steps *steps,
                       struct sf_buffer *path_out) {
    bool found = false;
    bool is_there = true;
    for (size_t wrong = 0; wrong < steps->n && is_there && !found; wrong++) {
        struct probe probe = {0};
        const struct sf_buffer before = path_of(search, steps, wrong);
        is_there = !before.failed && open_probe(search, sf_buffer_text(&before), &probe);
        found = is_there && probe.json != NULL && probe.json[0] == '{' &&
                mend_step(search, steps, wrong, &probe, path_out);
        close_probe(&probe);
    }
    return found;
}

/* Whether `path` ends with the steps of `end`, in any letter case. */
static bool ends_with(const struct steps *path, const struct steps *end) {
    bool is_same = end->n <= path->n;
    for (size_t i = 0; is_same && i < end->n; i++) {
        struct sf_text a = path->list[path->n - end->n + i], b = end->list[i];
        is_same = a.bytes == b.bytes;
        for (size_t k = 0; is_same && k < a.bytes; k++) {
            is_same = sf_to_lower(a.data[k]) == sf_to_lower(b.data[k]);
        }
    }
    return is_same;
}

/* Walk through the value at *at, whose path is `here`, and move *at to its end. True: `here` is now the path of a member
 * that ends with `steps`. */
static bool walk_to(const struct sf_json *json, const char **at, struct steps *here,
                    const struct steps *steps) {
    static const char any[] = {SF_INDEX_MARK, '*'};
    if (!sf_json_is_container(*at) || here->n == SF_MAX_STEPS) {
        *at = sf_json_skip_value(*at);
        return false;
    }
    struct sf_json_cursor cursor = sf_json_enter(*at);
    struct sf_text *step = &here->list[here->n++];
    while (sf_json_next(json, &cursor)) {
        *step = is_name(cursor.name) ? cursor.name : (struct sf_text){any, sizeof any};
        if ((cursor.is_object && ends_with(here, steps)) ||
            walk_to(json, &cursor.at, here, steps)) {
            return true;
        }
    }
    here->n--;
    *at = cursor.at;
    return false;
}

/* People write .Power or .energy.power for .ENERGY.Power. */
static bool find_anywhere(struct search *search, const struct steps *steps,
                          struct sf_buffer *path_out) {
    struct probe document;
    struct steps here = {0};
    const bool found = open_probe(search, (struct sf_text){0}, &document) &&
                       walk_to(&document.message->json, &document.json, &here, steps);
    *path_out = path_of(search, &here, here.n);
    close_probe(&document);
    return found && has_value(search, path_out);
}

static bool mend_path(struct search *search, struct sf_text path, struct sf_buffer *path_out) {
    struct steps steps;
    return take_steps(search, path, &steps) &&
           (mend_indices(search, &steps, path_out) || enter_list(search, &steps, path_out) ||
            mend_steps(search, &steps, path_out) ||
            (search->all && !search->is_optional && find_anywhere(search, &steps, path_out)));
}

/* Find the path that a User Property was probably meant to be. */
static bool find_for_property(struct search *search, struct sf_text name,
                              struct sf_buffer *path_out) {
    struct steps steps = {.n = 1, .list = {name}};
    *path_out = path_of(search, &steps, 1);
    if (has_value(search, path_out)) {
        return true;
    }
    *path_out = (struct sf_buffer){.arena = &search->arena};
    sf_notes_add_nested(path_out, name);
    return has_value(search, path_out) ||
           (!path_out->failed && mend_path(search, sf_buffer_text(path_out), path_out));
}

/* People write .value_json.battery for .battery. */
static bool drop_prefix(struct search *search, struct sf_text path, struct sf_buffer *path_out) {
    size_t prefix = sf_notes_payload_prefix((struct sf_text){path.data + 1, path.bytes - 1});
    *path_out = (struct sf_buffer){.arena = &search->arena};
    sf_buffer_add(path_out, path.data + prefix, path.bytes - prefix);
    return prefix > 0 && has_value(search, path_out);
}

static bool find_for_path(struct search *search, struct sf_text path, struct sf_buffer *path_out) {
    struct steps steps;
    return (take_steps(search, path, &steps) && join_steps(search, &steps, path_out)) ||
           drop_prefix(search, path, path_out) || mend_path(search, path, path_out);
}

/* ---- notes ------------------------------------------------------------------------------------------------------ */

/* Options take one value: write [0] for each [*]. False: the payload has no value there. */
static bool take_first_elements(struct search *search, struct sf_buffer *path) {
    bool is_changed = false;
    for (size_t at; (at = sf_path_elements_start(sf_buffer_text(path))) < path->bytes;
         is_changed = true) {
        path->data[at + 1] = '0';
    }
    return !is_changed || has_value(search, path);
}

/* value>100, and the payload is 230.5. */
static bool means_plain_number(const struct search *search, const struct sf_field *field) {
    const struct sf_text payload = sf_text_trim((struct sf_text){search->payload, search->bytes});
    bool is_compared = field->source == SF_SOURCE_PROPERTY && !search->is_for_option &&
                       sf_filter_field(search->filter, 1) == SF_NO_FIELD &&
                       strpbrk(sf_filter_text(search->filter, NULL), "<>") != NULL;
    return (is_compared || sf_text_is_word(field->name, "value")) &&
           sf_number_parse(payload).kind != SF_NUMBER_NONE;
}

/* People write .zones.length, as in JavaScript. Note what does the same for a list or a string. */
static bool note_length(struct search *search, struct sf_text path, const struct sf_notes *notes) {
    struct steps steps;
    if (search->is_for_option || !take_steps(search, path, &steps) || steps.n < 2) {
        return false;
    }
    const struct sf_text last = steps.list[steps.n - 1];
    const struct sf_buffer parent = path_of(search, &steps, steps.n - 1);
    if (parent.failed || !(sf_text_is_word(last, "length") || sf_text_is_word(last, "size") ||
                           sf_text_is_word(last, "count"))) {
        return false;
    }
    struct probe probe;
    bool is_there = open_probe(search, sf_buffer_text(&parent), &probe) && probe.json != NULL;
    bool is_list = is_there && probe.json[0] == '[';
    bool is_string = is_there && probe.json[0] == '"';
    close_probe(&probe);
    if (is_list) {
        sf_note(notes, "filters cannot count the elements of a list; in SQL, " SF_NOT_EMPTY,
                (int)parent.bytes, parent.data);
    } else if (is_string) {
        sf_note(notes, "a string has no field with its length; in SQL it is LENGTH(%.*s)",
                (int)parent.bytes, parent.data);
    }
    return is_list || is_string;
}

static void note_field(struct search *search, enum sf_dialect dialect, const struct sf_field *field,
                       const struct sf_notes *notes) {
    struct sf_buffer path = {.arena = &search->arena};
    struct sf_buffer shown = {.arena = &search->arena};
    struct sf_buffer meant = {.arena = &search->arena};
    bool is_property = field->source == SF_SOURCE_PROPERTY;
    if (search->all && means_plain_number(search, field)) {
        sf_note(notes,
                "the message has no User Property %.*s; its payload is a plain number, "
                "which is read with $payload",
                (int)field->name.bytes, field->name.data);
        return;
    }
    if (!is_property && note_length(search, field->name, notes)) {
        return;
    }
    if (is_property ? !find_for_property(search, field->name, &path)
                    : !find_for_path(search, field->name, &path)) {
        return;
    }
    if (search->is_for_option && !take_first_elements(search, &path)) {
        return;
    }
    const struct sf_field found = sf_field_of_payload(sf_buffer_text(&path));
    sf_canonical_write_plain(&shown, dialect,
                             &(struct sf_node){.type = SF_NODE_FIELD, .field = *field});
    if (search->is_for_option) {
        sf_notes_write_option_field(&meant, &found);
    } else {
        sf_notes_write_field(&meant, dialect, &found);
    }
    if (!shown.failed && !meant.failed) {
        sf_note(notes,
                is_property ? "the message has no User Property %.*s; its payload has %.*s"
                            : "the payload has no %.*s; it has %.*s",
                (int)shown.bytes, shown.data, (int)meant.bytes, meant.data);
    }
}

/* Note a field if the message lacks it. */
static void note_slot(struct search *search, enum sf_dialect dialect, struct sf_message *message,
                      uint32_t slot, const struct sf_notes *notes) {
    const char *text;
    size_t bytes;
    struct sf_field field = sf_fields_at(&search->filter->schema->fields, slot);
    bool can_be_meant =
        field.source == SF_SOURCE_PROPERTY ||
        (search->all && sf_field_is_path(&field) && !sf_text_is_word(field.name, SF_DOCUMENT));
    if (can_be_meant && sf_read_text(message, slot, &text, &bytes) == SF_CONTENT_MISSING) {
        _Alignas(max_align_t) char first[FIRST_BYTES];
        sf_arena_init(&search->arena, first, sizeof first, SIZE_MAX);
        note_field(search, dialect, &field, notes);
        sf_arena_deinit(&search->arena);
    }
}

void sf_filter_write_missing(const struct sf_filter *filter, struct sf_message *message,
                             const char *payload, size_t bytes, bool all, sf_write_fn *write,
                             void *user) {
    const struct sf_notes notes = {write, user};
    const struct sf_delivery *options = sf_filter_delivery(filter);
    const size_t n_of_options = options == NULL ? 0 : options->starts[SF_LIST_EXCEPT];
    enum sf_dialect dialect = sf_filter_dialect(filter);
    bool reads_fields = dialect != SF_DIALECT_TAG && sf_eval(filter, message) != SF_TRUE;
    if (all) {
        sf_filter_write_value_note(filter, message, write, user);
    }
    if (message->decode != NULL) {
        if (sf_message_unreadable(message) != 0 || !sf_message_has_json(message)) {
            return;
        }
        payload = message->json.text;
        bytes = message->json.bytes;
    }
    struct search search = {.filter = filter,
                            .payload = payload,
                            .bytes = bytes,
                            .tries_left = tries_for(bytes),
                            .is_for_option = true,
                            .all = all};
    uint32_t slot;
    for (size_t i = 0; i < n_of_options && search.tries_left > 0; i++) {
        search.is_optional =
            i >= options->starts[SF_LIST_UNLESS] && i < options->starts[SF_LIST_PER];
        note_slot(&search, SF_DIALECT_KV, message, options->slots[i], &notes);
    }
    search.is_for_option = search.is_optional = false;
    for (size_t i = 0; reads_fields && search.tries_left > 0 &&
                       (slot = sf_filter_field(filter, i)) != SF_NO_FIELD;
         i++) {
        note_slot(&search, dialect, message, slot, &notes);
    }
}
