/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/json/inner.h"

#include "filter/json/json_walk.h"

/* In the next layer, the place of a string's opening quote has one of these, and the decoded text follows. */
enum { NOT_OPENED, HAS_JSON, HAS_OTHER_TEXT };

/* Run the reader on a value that ends with a NUL, as the value at `path`. False: it is not JSON. */
static bool read_part(struct sf_json *json, struct sf_text part, uint32_t path,
                      sf_json_take_fn *take, void *user) {
    const struct sf_json_start whole = json->start;
    const size_t bytes = json->bytes;
    const uint32_t n_visited = json->n_visited;
    const uint32_t n_used_layers = json->n_used_layers;
    /* Each path begins with a guess of its own, so that it does not displace those of the document. */
    const size_t guess = (SF_JSON_GUESSES / 2 + 67 * (size_t)path) % SF_JSON_GUESSES;
    json->start = (struct sf_json_start){part.data, &json->guesses[guess], path};
    json->bytes = (size_t)(part.data - json->text) + part.bytes;
    json->visited += n_visited; /* the reader would forget these */
    json->n_visited = 0;
    const bool is_json = sf_json_read(json, json->paths, take, user);
    while (!is_json && json->n_visited > 0) {
        json->found[json->visited[--json->n_visited]] = (struct sf_json_found){0};
    }
    json->start = whole;
    json->bytes = bytes;
    json->visited -= n_visited;
    json->n_visited += n_visited;
    json->n_used_layers = n_used_layers;
    return is_json;
}

/* ---- strings ---------------------------------------------------------------------------------------------------- */

static char *state_of(struct sf_json *json, struct sf_text string) {
    const size_t layer_bytes = sf_json_layer_bytes(json);
    const size_t offset = (size_t)(string.data - json->text) + layer_bytes;
    if (offset >= (json->n_used_layers + 1) * layer_bytes) {
        INVARIANT(json->n_used_layers < json->n_layers);
        json->n_used_layers++;
        memset(json->text + json->n_used_layers * layer_bytes, NOT_OPENED,
               json->bytes + SF_JSON_ROOM);
    }
    return json->text + offset;
}

/* Decode a string to `out`, and clean it as sf_json_load does a document. */
static struct sf_text decode(struct sf_text string, char *out) {
    const size_t bytes = sf_json_decode((struct sf_text){string.data + 1, string.bytes - 2}, out);
    const struct sf_text text = sf_json_strip((struct sf_text){out, bytes});
    const size_t skipped = (size_t)(text.data - out);
    memset(out, ' ', skipped);
    out[skipped + text.bytes] = '\0';
    return text;
}

const char *sf_inner_open(struct sf_json *json, struct sf_text string) {
    char *state = state_of(json, string);
    if (*state == NOT_OPENED) {
        const bool is_json = read_part(json, decode(string, state + 1), SF_NO_PATH, NULL, NULL);
        *state = is_json ? HAS_JSON : HAS_OTHER_TEXT;
    }
    return *state == HAS_JSON ? sf_json_skip_space(state + 1) : NULL;
}

/* ---- paths ------------------------------------------------------------------------------------------------------ */

/* Read a value that the reader has passed before, now as the value at `path`. */
static void read_again(struct sf_json *json, const char *at, uint32_t path, sf_json_take_fn *take,
                       void *user) {
    const struct sf_text value = {at, (size_t)(sf_json_skip_value(json, at) - at)};
    if (!sf_json_is_container(at) || sf_json_is_empty(at)) {
        /* The reader would refuse a bare nan, and the length of {} can overwrite that of the next object. */
        const uint32_t slot = sf_paths_at(json->paths, path)->number;
        sf_json_set_found(json, path, value, false, 0, false);
        if (slot != 0) {
            take(user, slot, sf_json_type_of(at), sf_json_value_text(json, at, at + value.bytes));
        }
        return;
    }
    if (at == json->text) {
        /* The reader lists a path whenever it meets it with the start 0, which is at both brackets. Skip the first. */
        json->found[path].start = 1;
    }
    char *end = json->text + (at - json->text) + value.bytes;
    const char after = *end;
    *end = '\0';
    (void)read_part(json, value, path, take, user);
    *end = after;
    json->found[path].is_repeated = false;
}

static void read_string(struct sf_json *json, struct sf_text string, uint32_t path,
                        sf_json_take_fn *take, void *user) {
    char *state = state_of(json, string);
    if (*state == NOT_OPENED) {
        const bool is_json = read_part(json, decode(string, state + 1), path, take, user);
        *state = is_json ? HAS_JSON : HAS_OTHER_TEXT;
    } else if (*state == HAS_JSON) { /* another path has led to the same string */
        read_again(json, sf_json_skip_space(state + 1), path, take, user);
    }
}

/* The value at a path, which can be SF_ROOT. */
static struct sf_text value_at(const struct sf_json *json, uint32_t path) {
    if (path != SF_ROOT) {
        return sf_json_text_at(json, path);
    }
    const char *at = sf_json_skip_space(json->text);
    return (struct sf_text){at, json->bytes - (size_t)(at - json->text)};
}

void sf_inner_read(struct sf_json *json, uint32_t path, sf_json_take_fn *take, void *user) {
    const struct sf_json_found *found = &json->found[path];
    if (found->end != 0 || found->gaps != 0) {
        return;
    }
    const struct sf_text outer = value_at(json, sf_paths_at(json->paths, path)->scope);
    if (outer.data != NULL && *outer.data == '"') {
        read_string(json, outer, path, take, user);
    } else if (outer.data != NULL) {
        read_again(json, outer.data, path, take, user);
    }
    if (found->end == 0) {
        const unsigned gaps = sf_json_gaps(json, json->paths, path);
        sf_json_set_found(json, path, (struct sf_text){0}, false, (uint8_t)gaps, false);
    }
}

bool sf_inner_is_lacking(const struct sf_json *json, uint32_t path) {
    if (json->found[path].lacks_inner) {
        return true;
    }
    uint32_t missing = SF_NO_PATH; /* the first step without a value */
    for (; value_at(json, path).data == NULL; path = sf_paths_at(json->paths, path)->scope) {
        missing = path;
    }
    const char *at = value_at(json, path).data;
    if (sf_json_is_container(at) || sf_json_is_null(at)) {
        return false;
    }
    while (missing >= SF_FIRST_PATH && !sf_paths_is_inner(json->paths, missing)) {
        missing = sf_paths_at(json->paths, missing)->scope;
    }
    return missing >= SF_FIRST_PATH;
}
