/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/support/reference/json_reference.h"

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/json/json.h"
#include "tests/support/reference/reference_internal.h"

const char *const json_steps[] = {"a", "b", "\xC3\xA9\"/", "a name of seventeen"};
const size_t n_json_steps = sizeof json_steps / sizeof json_steps[0];

enum {
    N_ELEMENTS = 2,
    N_STEPS = sizeof json_steps / sizeof json_steps[0] + N_ELEMENTS,
    N_PATHS = N_STEPS + N_STEPS * N_STEPS + N_STEPS * N_STEPS * N_STEPS,
    MAX_BYTES = 1 << 20,
};

struct path {
    size_t steps[3];
    size_t n_steps;
    uint32_t number; /* in the tree; its slot is 1 + the index here */
    /* what the engine found */
    bool found;
    enum sf_json_type type;
    struct sf_text text;
};

static struct path paths[N_PATHS];
static size_t n_paths;
static struct sf_paths tree;
static struct sf_json reader;

/* ---- the paths -------------------------------------------------------------------------------------------------- */

static void must(bool condition) {
    if (!condition) {
        abort();
    }
}

static void add_to_tree(struct path *path) {
    _Alignas(max_align_t) char first[1024];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    struct sf_buffer text = {.arena = &arena};
    for (size_t i = 0; i < path->n_steps; i++) {
        size_t step = path->steps[i];
        char digit = (char)('0' + (step - n_json_steps) % 10);
        if (step < n_json_steps) {
            sf_path_add_name(&text, (struct sf_text){json_steps[step], strlen(json_steps[step])});
        } else {
            must(sf_path_add_index(&text, (struct sf_text){&digit, 1}));
        }
    }
    uint32_t slot = (uint32_t)(path - paths) + 1;
    must(!text.failed && sf_paths_add(&tree, sf_buffer_text(&text), slot, &path->number) == SF_OK);
    sf_arena_deinit(&arena);
}

static void add_paths(const struct path *before) {
    for (size_t i = 0; before->n_steps < 3 && i < N_STEPS; i++) {
        struct path *path = &paths[n_paths++];
        *path = *before;
        path->steps[path->n_steps++] = i;
        add_to_tree(path);
        add_paths(path);
    }
}

static void release_all(void) {
    for (size_t i = 0; i < n_paths; i++) {
        sf_paths_remove(&tree, paths[i].number);
    }
    must(tree.steps.n_living == 0);
    sf_json_deinit(&reader);
    sf_paths_deinit(&tree);
}

static void prepare(void) {
    if (n_paths == 0) {
        const uint64_t key[2] = {1, 2};
        sf_paths_init(&tree, key);
        add_paths(&(struct path){.n_steps = 0});
        must(sf_json_reserve(&reader, MAX_BYTES, &tree) == SF_OK);
        atexit(release_all);
    }
}

static void take(void *user, uint32_t slot, enum sf_json_type type, struct sf_text text) {
    (void)user;
    struct path *path = &paths[slot - 1];
    must(slot <= n_paths && !path->found);
    path->found = true;
    path->type = type;
    path->text = text;
}

/* ---- what jansson refuses ---------------------------------------------------------------------------------------- */

/* A value that jansson does not know is an object with this name and the text of the value. The name is
 * too long for random damage to produce it. */
#define UNKNOWN_VALUE "\x7Funknown"

struct copy {
    char *text;
    size_t bytes;
    bool has_changes; /* so the texts of arrays and objects are others */
};

static void add(struct copy *copy, const char *text, size_t bytes) {
    memcpy(copy->text + copy->bytes, text, bytes);
    copy->bytes += bytes;
}

/* A byte that is not UTF-8 becomes a character of its own. */
static void add_character(struct copy *copy, const char *text, size_t bytes) {
    const unsigned code = (unsigned char)*text;
    if (ref_is_utf8(text, bytes)) {
        add(copy, text, bytes);
    } else {
        const char character[] = {(char)0xEE, (char)(0x80 | code >> 6),
                                  (char)(0x80 | (code & 0x3F))};
        add(copy, character, sizeof character);
        copy->has_changes = true;
    }
}

/* The length of a character, or 1. */
static size_t character_bytes(const char *text, size_t bytes) {
    for (size_t n = 1; n <= 4 && n <= bytes; n++) {
        if (ref_is_utf8(text, n)) {
            return n;
        }
    }
    return 1;
}

/* The length of a value at `at` that jansson does not know; 0: there is none. As a whole document, it must be spelt as in
 * JavaScript. */
static size_t unknown_value_bytes(const char *text, size_t at, size_t bytes) {
    const size_t n = ref_not_finite_bytes(text + at, bytes - at);
    if (n == 0 || ref_trim((struct ref_text){text, bytes}).bytes > n) {
        return n;
    }
    const struct ref_text word = {text + at, n};
    const bool is_value = ref_equal(word, (struct ref_text){"NaN", 3}) ||
                          ref_equal(word, (struct ref_text){"Infinity", 8}) ||
                          ref_equal(word, (struct ref_text){"-Infinity", 9});
    return is_value ? n : 0;
}

/* Write a document so that jansson takes what the engine takes too. */
static struct copy copy_for_jansson(const char *text, size_t bytes) {
    struct copy copy = {.text = malloc(8 * bytes + 1)};
    must(copy.text != NULL);
    bool in_string = false;
    for (size_t at = 0; at < bytes;) {
        size_t n = in_string ? 0 : unknown_value_bytes(text, at, bytes);
        if (n > 0) {
            static const char start[] = "{\"" UNKNOWN_VALUE "\":\"";
            add(&copy, start, sizeof start - 1);
            add(&copy, text + at, n);
            add(&copy, "\"}", 2);
            copy.has_changes = true;
        } else {
            in_string = in_string != (text[at] == '"');
            n = in_string && text[at] == '\\' && at + 1 < bytes && sf_is_ascii(text[at + 1])
                    ? 2
                    : character_bytes(text + at, bytes - at);
            add_character(&copy, text + at, n);
        }
        at += n;
    }
    copy.text[copy.bytes] = '\0';
    return copy;
}

/* Without a byte order mark, and without NULs and white space at the end. */
static void strip(const char **text, size_t *bytes) {
    if (*bytes >= 3 && memcmp(*text, "\xEF\xBB\xBF", 3) == 0) {
        *text += 3;
        *bytes -= 3;
    }
    while (*bytes > 0 && strchr(" \t\r\n", (*text)[*bytes - 1]) != NULL) {
        --*bytes; /* strchr finds the NUL too */
    }
}

/* ---- comparing -------------------------------------------------------------------------------------------------- */

static json_t *value_at(json_t *value, const struct path *path) {
    for (size_t i = 0; value != NULL && i < path->n_steps; i++) {
        size_t step = path->steps[i];
        value = step < n_json_steps ? json_object_get(value, json_steps[step])
                                    : json_array_get(value, step - n_json_steps);
    }
    return value;
}

static bool is_same_text(struct sf_text text, const char *expected, size_t bytes) {
    return text.bytes == bytes && memcmp(text.data, expected, bytes) == 0;
}

static bool is_same_string(struct sf_text text, json_t *expected) {
    struct copy copy = {.text = malloc(3 * text.bytes + 1)};
    must(copy.text != NULL);
    for (size_t at = 0; at < text.bytes;) {
        size_t n = character_bytes(text.data + at, text.bytes - at);
        add_character(&copy, text.data + at, n);
        at += n;
    }
    bool is_same = is_same_text((struct sf_text){copy.text, copy.bytes},
                                json_string_value(expected), json_string_length(expected));
    free(copy.text);
    return is_same;
}

/* The text of an array or object is read again. */
static bool is_same_container(struct sf_text text, json_t *expected) {
    const size_t flags = JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL;
    json_t *value = json_loadb(text.data, text.bytes, flags, NULL);
    bool is_same = value != NULL && json_equal(value, expected);
    json_decref(value);
    return is_same;
}

static bool is_same_number(struct sf_text text, double expected) {
    char copy[MAX_BYTES / 1024];
    if (text.bytes >= sizeof copy) {
        return true;
    }
    memcpy(copy, text.data, text.bytes);
    copy[text.bytes] = '\0';
    char *end = NULL;
    double value = strtod(copy, &end);
    return *end == '\0' && !(value < expected) && !(value > expected);
}

static bool is_same(const struct path *path, json_t *expected, bool has_changes) {
    if (expected == NULL || !path->found) {
        return expected == NULL && !path->found;
    }
    json_t *unknown = json_object_get(expected, UNKNOWN_VALUE);
    if (unknown != NULL) {
        return path->type == SF_JSON_OTHER && is_same_string(path->text, unknown);
    }
    switch (json_typeof(expected)) {
    case JSON_STRING:
        return path->type == SF_JSON_STRING && is_same_string(path->text, expected);
    case JSON_REAL:
        return path->type == SF_JSON_NUMBER &&
               is_same_number(path->text, json_real_value(expected));
    case JSON_TRUE:
        return path->type == SF_JSON_OTHER && is_same_text(path->text, "true", 4);
    case JSON_FALSE:
        return path->type == SF_JSON_OTHER && is_same_text(path->text, "false", 5);
    case JSON_NULL:
        return path->type == SF_JSON_NULL;
    default:
        return path->type == SF_JSON_OTHER &&
               (has_changes || is_same_container(path->text, expected));
    }
}

static const char *describe(const struct path *path) {
    static char text[200];
    size_t n = (size_t)snprintf(text, sizeof text, "the value at");
    for (size_t i = 0; i < path->n_steps; i++) {
        size_t step = path->steps[i];
        n += step < n_json_steps
                 ? (size_t)snprintf(text + n, sizeof text - n, " .%s", json_steps[step])
                 : (size_t)snprintf(text + n, sizeof text - n, " [%zu]", step - n_json_steps);
    }
    return text;
}

/* ---- jansson's view --------------------------------------------------------------------------------------------- */

/* 0xD8 to 0xDF: the first byte of a surrogate, when a \u stands at text[at]. */
static unsigned surrogate_at(const char *text, size_t bytes, size_t at) {
    unsigned high = 0;
    bool is_escape = at + 6 <= bytes && text[at] == '\\' && text[at + 1] == 'u' &&
                     strspn(text + at + 2, "0123456789abcdefABCDEF") >= 4 &&
                     sscanf(text + at + 2, "%2x", &high) == 1;
    return is_escape && high >= 0xD8 && high <= 0xDF ? high : 0;
}

/* Write \uFFFD for each half of a surrogate pair. Whether there was one. */
static bool replace_halves(char *text, size_t bytes) {
    bool has_changes = false;
    for (size_t at = 0; at < bytes; at++) {
        unsigned first = surrogate_at(text, bytes, at);
        unsigned second = surrogate_at(text, bytes, at + 6);
        if (first >= 0xD8 && first < 0xDC && second >= 0xDC) {
            at += 11;
        } else if (first != 0) {
            memcpy(text + at, "\\uFFFD", 6);
            has_changes = true;
            at += 5;
        } else if (text[at] == '\\') {
            at++;
        }
    }
    return has_changes;
}

/* Of a valid document; members that a later one of the same name replaces count too. */
static size_t depth_of_text(const char *text, size_t bytes) {
    size_t depth = 0;
    size_t deepest = 0;
    bool in_string = false;
    for (size_t at = 0; at < bytes; at++) {
        if (in_string && text[at] == '\\') {
            at++;
        } else if (text[at] == '"') {
            in_string = !in_string;
        } else if (!in_string && (text[at] == '[' || text[at] == '{')) {
            depth++;
            deepest = depth > deepest ? depth : deepest;
        } else if (!in_string && (text[at] == ']' || text[at] == '}')) {
            depth--;
        }
    }
    return deepest;
}

static const char *compare(json_t *root, bool is_read, const char *text, size_t bytes,
                           bool has_changes) {
    if (root == NULL || depth_of_text(text, bytes) > SF_JSON_MAX_DEPTH) {
        return is_read ? "the engine reads what is not JSON" : NULL;
    }
    if (!is_read) {
        return "the engine does not read what is JSON";
    }
    for (size_t i = 0; i < n_paths; i++) {
        if (!is_same(&paths[i], value_at(root, &paths[i]), has_changes)) {
            return describe(&paths[i]);
        }
    }
    return NULL;
}

const char *json_disagreement(const char *text, size_t bytes, bool *is_json_out) {
    *is_json_out = false;
    if (bytes > MAX_BYTES) {
        return NULL;
    }
    prepare();
    for (size_t i = 0; i < n_paths; i++) {
        paths[i].found = false;
    }
    sf_json_load(&reader, (struct sf_text){text, bytes});
    bool is_read = sf_json_read(&reader, &tree, take, NULL);

    strip(&text, &bytes);
    struct copy copy = copy_for_jansson(text, bytes);
    bool has_changes = replace_halves(copy.text, copy.bytes) || copy.has_changes;
    const size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL;
    json_error_t error;
    bool has_nul = memchr(text, '\0', bytes) != NULL;
    json_t *root = has_nul ? NULL : json_loadb(copy.text, copy.bytes, flags, &error);
    *is_json_out = root != NULL;
    bool is_comparable = root != NULL || has_nul ||
                         (json_error_code(&error) != json_error_numeric_overflow &&
                          json_error_code(&error) != json_error_null_byte_in_key);
    const char *wrong = is_comparable ? compare(root, is_read, text, bytes, has_changes) : NULL;
    json_decref(root);
    free(copy.text);
    return wrong;
}
