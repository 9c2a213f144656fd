/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Finds the elements of lists. The document was read before, so it is valid. */
#include "filter/eval/elements.h"

#include <stdlib.h>

#include "filter/json/json_scan.h"

/* More values than the objects in a payload of 64 KiB can have. Only the part in use takes up memory. */
enum { N_CACHED_VALUES = 64 * SF_MAX_ELEMENTS };

/* The elements that were found in the present payload, one field after the other. A full cache starts again. */
struct sf_element_cache {
    uint64_t epoch; /* counts how often it was emptied; fields of another epoch are out of date */
    uint32_t n_values;
    uint32_t n_slots;
    struct sf_value values[N_CACHED_VALUES];
    const char *texts[N_CACHED_VALUES];
    struct sf_elements fields[]; /* by slot */
};

/* ---- paths ------------------------------------------------------------------------------------------------------ */

/* Whether a member has the name of a step, in which quotes are doubled. */
static bool is_named(struct sf_text name, const struct sf_step *step) {
    if (step->type == SF_STEP_NAME) {
        return sf_text_equal(name, step->name);
    }
    size_t at = 0;
    for (size_t i = 0; i < name.bytes; i++) {
        if (at == step->name.bytes || step->name.data[at] != name.data[i]) {
            return false;
        }
        at += name.data[i] == '"' ? 2 : 1;
    }
    return at == step->name.bytes;
}

/* ---- the document ----------------------------------------------------------------------------------------------- */

static bool ends_value(char c) {
    return c == ',' || c == ']' || c == '}' || (unsigned char)c <= ' ';
}

static const char *skip_value(const char *at) {
    size_t depth = 0;
    while (depth == 0 && *at != '"' && *at != '{' && *at != '[') { /* a number or literal */
        if (ends_value(*++at)) {
            return at;
        }
    }
    do {
        char c = *at++;
        depth += c == '{' || c == '[' ? 1 : 0;
        depth -= c == '}' || c == ']' ? 1 : 0;
        at = c == '"' ? sf_json_skip_string(at) : at;
    } while (depth > 0);
    return at;
}

/* The text of a string that has quotes, without escapes. */
static struct sf_text string_at(const struct sf_json *json, const char *start, const char *end) {
    struct sf_text text = {start + 1, (size_t)(end - start) - 2};
    if (text.bytes > 0 && memchr(text.data, '\\', text.bytes) != NULL) {
        char *decoded = json->decoded + (text.data - json->text);
        text = (struct sf_text){decoded, sf_json_decode(text, decoded)};
    }
    return text;
}

/* ---- elements --------------------------------------------------------------------------------------------------- */

struct walk {
    const struct sf_json *json;
    struct sf_elements *out;
    uint32_t indexes[SF_MAX_STEPS]; /* of the present element in each list */
    uint32_t n_indexes;
    /* for sf_elements_write_path: where to put the indexes of out->values[wanted] */
    uint32_t *wanted_indexes;
    uint32_t wanted;
};

static void add_value(struct walk *walk, const char *start, const char *end) {
    struct sf_elements *out = walk->out;
    if (*start == 'n') {
        out->has_absent = true;
        return;
    }
    if (out->n == SF_MAX_ELEMENTS) {
        out->is_cut = true;
        return;
    }
    if (walk->wanted_indexes != NULL && out->n == walk->wanted) {
        memcpy(walk->wanted_indexes, walk->indexes, sizeof walk->indexes);
    }
    bool is_number = sf_is_digit(*start) || (*start == '-' && sf_is_digit(start[1]));
    struct sf_text text = *start == '"' ? string_at(walk->json, start, end)
                                        : (struct sf_text){start, (size_t)(end - start)};
    out->values[out->n] = (struct sf_value){
        .word = sf_text_word(text.data, text.bytes),
        .bytes = (uint32_t)text.bytes,
        .state = (uint8_t)(SF_VALUE_UNCONVERTED | (is_number ? 0 : SF_VALUE_TEXT)),
    };
    out->texts[out->n++] = text.data;
}

static const char *collect(struct walk *walk, const char *at, struct sf_text path);

/* Collect what is in each element of the list at `at`. Returns its end. */
static const char *collect_elements(struct walk *walk, const char *at, struct sf_text path) {
    uint32_t *index = &walk->indexes[walk->n_indexes++];
    *index = 0;
    for (at = sf_json_skip_space(at + 1); *at != ']'; ++*index) {
        at = sf_json_skip_space(collect(walk, at, path));
        at = *at == ',' ? sf_json_skip_space(at + 1) : at;
    }
    walk->n_indexes--;
    return at + 1;
}

/* Collect what is in one member or element of the container at `at`. Returns the end of the container. If several
 * members have this name, only the last one counts. */
static const char *collect_one(struct walk *walk, const char *at, const struct sf_step *step,
                               struct sf_text path) {
    const uint32_t n = walk->out->n;
    const bool is_cut = walk->out->is_cut;
    const bool has_absent = walk->out->has_absent;
    bool is_found = false;
    bool is_object = *at == '{';
    at = sf_json_skip_space(at + 1);
    for (uint32_t i = 0; *at != '}' && *at != ']'; i++) {
        bool is_here = step->type == SF_STEP_INDEX && i == step->index;
        if (is_object) {
            const char *end = sf_json_skip_string(at + 1);
            is_here = is_named(string_at(walk->json, at, end), step);
            at = sf_json_skip_space(sf_json_skip_space(end) + 1);
        }
        if (is_here) {
            walk->out->is_repeated |= is_found;
            is_found = true;
            walk->out->n = n;
            walk->out->is_cut = is_cut;
            walk->out->has_absent = has_absent;
        }
        at = sf_json_skip_space(is_here ? collect(walk, at, path) : skip_value(at));
        at = *at == ',' ? sf_json_skip_space(at + 1) : at;
    }
    walk->out->has_absent |= !is_found;
    return at + 1;
}

/* Collect the values at `path` in the value at `at`. Returns its end. Recursive; a path has at most SF_MAX_STEPS
 * steps. */
static const char *collect(struct walk *walk, const char *at, struct sf_text path) {
    if (path.bytes == 0) {
        const char *end = skip_value(at);
        add_value(walk, at, end);
        return end;
    }
    const struct sf_step step = sf_path_next(&path);
    bool is_member = step.type == SF_STEP_NAME || step.type == SF_STEP_QUOTED;
    if (*at != (is_member ? '{' : '[')) {
        walk->out->has_absent = true;
        return skip_value(at);
    }
    return step.type == SF_STEP_ANY ? collect_elements(walk, at, path)
                                    : collect_one(walk, at, &step, path);
}

/* ---- fields ----------------------------------------------------------------------------------------------------- */

static struct sf_interned *field_at(const struct sf_message *message, uint32_t slot) {
    return sf_intern_at(&message->schema->fields.names, slot - SF_N_ATTRIBUTES);
}

/* Where the list of a field is in the document. NULL: there is none. */
static const char *find_list(struct sf_message *message, const struct sf_interned *field) {
    uint32_t list = field->number;
    bool is_absent = (sf_message_value(message, list, 0)->state & SF_VALUE_ABSENT) != 0;
    if (!message->has_read_payload || message->payload_fault != NULL) {
        return NULL;
    }
    if (strncmp(field->text, "[*]", 3) == 0) { /* the document itself */
        return sf_json_skip_space(message->json.text);
    }
    return is_absent
               ? NULL
               : message->json.text + message->json.found[field_at(message, list)->number].start;
}

/* Begin the values of a field, with room for SF_MAX_ELEMENTS. */
static struct sf_elements *begin_field(struct sf_message *message, uint32_t slot) {
    struct sf_element_cache *cache = message->elements;
    if (cache->n_values + SF_MAX_ELEMENTS > N_CACHED_VALUES) {
        sf_elements_forget(message);
    }
    cache->fields[slot] = (struct sf_elements){
        .epoch = cache->epoch,
        .values = cache->values + cache->n_values,
        .texts = cache->texts + cache->n_values,
    };
    return &cache->fields[slot];
}

static void collect_field(struct sf_message *message, uint32_t slot, struct walk *walk) {
    const struct sf_interned *field = field_at(message, slot);
    const char *list = find_list(message, field);
    struct sf_text path = {field->text, field->bytes};
    size_t start = sf_path_elements_start(path);
    path.data += start;
    path.bytes -= start;
    walk->json = &message->json;
    walk->out = begin_field(message, slot);
    walk->out->is_list = list != NULL && *list == '[';
    walk->out->has_absent = !walk->out->is_list;
    if (walk->out->is_list) {
        (void)collect(walk, list, path);
    }
    message->elements->n_values += walk->out->n;
}

struct sf_elements *sf_elements_read(struct sf_message *message, uint32_t slot) {
    struct sf_elements *elements = &message->elements->fields[slot];
    /* This reads the payload, if it was not read yet: then all elements are forgotten. */
    (void)sf_message_value(message, field_at(message, slot)->number, 0);
    if (elements->epoch != message->elements->epoch || !message->has_read_payload) {
        collect_field(message, slot, &(struct walk){0});
    }
    return elements;
}

void sf_elements_write_path(struct sf_message *message, uint32_t slot, uint32_t i,
                            struct sf_buffer *out) {
    uint32_t indexes[SF_MAX_STEPS] = {0};
    const struct sf_interned *field = field_at(message, slot);
    struct walk walk = {.wanted_indexes = indexes, .wanted = i};
    collect_field(message, slot, &walk);
    struct sf_text rest = {field->text, field->bytes};
    for (size_t n = 0; rest.bytes > 0;) {
        const char *start = rest.data;
        if (sf_path_next(&rest).type == SF_STEP_ANY) {
            sf_buffer_print(out, "[%u]", indexes[n++]);
        } else {
            sf_buffer_add(out, start, (size_t)(rest.data - start));
        }
    }
}

/* ---- memory ----------------------------------------------------------------------------------------------------- */

enum sf_status sf_elements_reserve(struct sf_message *message) {
    struct sf_element_cache *cache = message->elements;
    if (message->schema->fields.n_lists == 0 ||
        (cache != NULL && cache->n_slots == message->n_slots)) {
        return SF_OK;
    }
    size_t fields_bytes = message->n_slots * sizeof cache->fields[0];
    cache = malloc(sizeof *cache + fields_bytes);
    if (cache == NULL) {
        return SF_E_NOMEM;
    }
    cache->epoch = 1;
    cache->n_values = 0;
    cache->n_slots = message->n_slots;
    memset(cache->fields, 0, fields_bytes);
    free(message->elements);
    message->elements = cache;
    return SF_OK;
}

void sf_elements_forget(struct sf_message *message) {
    if (message->elements != NULL) {
        message->elements->epoch++;
        message->elements->n_values = 0;
    }
}
