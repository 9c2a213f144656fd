/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/fuzz/excerpts.h"

#include "filter/base/hash.h"
#include "filter/base/like.h"
#include "filter/json/path.h"
#include "tests/fuzz/fuzz.h"

#include <jansson.h>
#include <stdlib.h>

enum { MAX_JSON_BYTES = 4096, N_FILTERS = 4 };

struct trial {
    struct sf_text payload;
    excerpts_decode_fn *decode;
    const void *user;
    uint64_t random; /* from the payload, so that a failure repeats */
    struct sf_arena arena;
};

static struct sf_choice choice;

static void require(const struct trial *trial, bool holds, const char *otherwise) {
    if (!holds) {
        fuzz_fault(otherwise, trial->payload.data, trial->payload.bytes);
    }
}

/* ---- paths ---- */

static size_t below(struct trial *trial, size_t n) {
    trial->random = trial->random * UINT64_C(6364136223846793005) + 1;
    return (size_t)(trial->random >> 33) % n;
}

/* Any member of an object. NULL: there is none. */
static json_t *draw_member(struct trial *trial, json_t *object, struct sf_text *name_out) {
    void *at = json_object_iter(object);
    if (at == NULL) {
        return NULL;
    }
    for (size_t n = below(trial, json_object_size(object)); n > 0; n--) {
        at = json_object_iter_next(object, at);
    }
    *name_out = (struct sf_text){json_object_iter_key(at), strlen(json_object_iter_key(at))};
    return json_object_iter_value(at);
}

/* false: nothing was added. */
static bool add_selector(struct trial *trial, json_t *item, struct sf_buffer *path) {
    struct sf_text key = {0};
    struct sf_buffer text = {.arena = &trial->arena};
    const json_t *value = draw_member(trial, item, &key);
    if (json_is_string(value)) {
        sf_buffer_add_string(&text, json_string_value(value));
    } else if (json_is_number(value)) {
        sf_buffer_print(&text, "%.17g", json_number_value(value));
    }
    if (key.bytes == 0 || text.bytes == 0) {
        return false;
    }
    sf_path_add_selector(path, key, sf_buffer_text(&text));
    return true;
}

/* Add a step to any member or element, and return that. NULL: the step finds nothing. */
static json_t *add_step(struct trial *trial, json_t *value, struct sf_buffer *path) {
    struct sf_text name = {"f7", 2};
    const bool is_list = json_is_array(value);
    json_t *item = is_list ? json_array_get(value, 0) : draw_member(trial, value, &name);
    if (below(trial, 8) == 0 && !sf_has(sf_buffer_text(path), SF_INNER)) {
        sf_buffer_add_string(path, SF_INNER);
    }
    if (below(trial, 8) == 0) {
        sf_buffer_add_string(path, path->bytes == 0 ? SF_PAYLOAD "[]" : "[]");
        return item;
    }
    if (below(trial, 2) == 0 && add_selector(trial, item, path)) {
        return item;
    }
    if (is_list) {
        sf_buffer_add_string(path, below(trial, 2) == 0 ? "[*]" : "[0]");
    } else {
        sf_path_add_name(path, name);
    }
    return item;
}

static struct sf_text draw_condition(struct trial *trial, json_t *value) {
    struct sf_buffer text = {.arena = &trial->arena};
    do {
        value = add_step(trial, value, &text);
    } while ((json_is_object(value) || json_is_array(value)) && below(trial, 6) > 0);
    sf_buffer_add_string(&text, " = 'x'");
    return sf_buffer_text(&text);
}

/* ---- results ---- */

/* Without data: there is a fault. */
static struct sf_text json_for(struct trial *trial, const struct sf_choice *chosen,
                               size_t capacity) {
    struct json_writer out = {.text = malloc(2 * capacity), .capacity = capacity, .choice = chosen};
    struct sf_buffer json = {.arena = &trial->arena};
    require(trial, out.text != NULL, "out of memory");
    fault_init(&out.fault, trial->payload);
    trial->decode(&out, trial->user);
    require(trial, out.capacity == capacity, "the next message would have less room");
    sf_buffer_add(&json, out.text, out.used);
    free(out.text);
    return out.fault.is_set ? (struct sf_text){0} : sf_buffer_text(&json);
}

static void add_text(void *buffer, const char *text, size_t bytes) {
    sf_buffer_add(buffer, text, bytes);
}

/* What a filter finds in a document. */
static struct sf_text describe(struct trial *trial, const struct sf_filter *filter,
                               struct sf_message *message, struct sf_text json) {
    struct sf_buffer out = {.arena = &trial->arena};
    enum sf_truth truth;
    require(trial, message != NULL && sf_message_reset(message) == SF_OK, "out of memory");
    (void)sf_message_set_payload(message, json.data, json.bytes);
    require(trial, sf_explain(filter, message, add_text, &out, &truth) == SF_OK, "out of memory");
    sf_buffer_print(&out, "%d %d", truth, sf_repeated_name(filter, message) != NULL);
    const struct sf_text text = sf_text_of(sf_filter_text(filter, NULL));
    if (!sf_has(text, "[*]") && !sf_has(text, "[]")) {
        (void)sf_read_text(message, sf_filter_field(filter, 0), &json.data, &json.bytes);
        sf_buffer_add(&out, json.data, json.bytes);
    }
    return sf_buffer_text(&out);
}

static void check_limit(struct trial *trial, size_t capacity) {
    require(trial,
            json_for(trial, &choice, capacity).data == NULL ||
                json_for(trial, NULL, capacity).data != NULL,
            "only the excerpt has no fault");
}

static void check_filter(struct trial *trial, struct sf_schema *schema, struct sf_text text,
                         struct sf_text whole) {
    struct sf_filter *filter;
    if (sf_compile(schema, &(struct sf_options){.is_rule = true}, text.data, text.bytes, &filter,
                   NULL) != SF_OK) {
        return;
    }
    const struct sf_text excerpt = json_for(trial, &choice, MAX_JSON_BYTES);
    if (excerpt.data != NULL) {
        require(trial, whole.data != NULL, "only the excerpt has no fault");
        struct sf_message *message = sf_message_new(schema);
        const struct sf_text right = describe(trial, filter, message, whole);
        require(trial, sf_text_equal(describe(trial, filter, message, excerpt), right),
                sf_filter_text(filter, NULL));
        sf_message_free(message);
        check_limit(trial, whole.bytes + below(trial, 16));
    }
    sf_filter_unref(filter);
}

void excerpts_check(struct sf_text payload, excerpts_decode_fn *decode, const void *user) {
    struct trial trial = {payload, decode, user, sf_hash((const uint64_t[2]){0}, payload)};
    struct sf_schema *schema = sf_schema_new();
    require(&trial, schema != NULL, "out of memory");
    sf_schema_set_max_payload_bytes(schema, MAX_JSON_BYTES);
    sf_schema_set_choice(schema, &choice);
    sf_arena_init(&trial.arena, NULL, 0, SIZE_MAX);
    const struct sf_text whole = json_for(&trial, NULL, MAX_JSON_BYTES);
    check_limit(&trial, whole.bytes > 1 ? whole.bytes - 1 : MAX_JSON_BYTES);
    json_t *document =
        json_loadb(whole.data, whole.bytes, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
    for (int n = document == NULL ? 1 : N_FILTERS; n > 0; n--) {
        check_filter(&trial, schema, draw_condition(&trial, document), whole);
    }
    require(&trial, sf_choice_extent(&choice, SF_CHOICE_ROOT) == SF_EXTENT_NONE,
            "a path outlives its filter");
    json_decref(document);
    sf_arena_deinit(&trial.arena);
    sf_schema_free(schema);
}
