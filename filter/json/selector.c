/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/json/selector.h"

#include "filter/json/json_walk.h"
#include "filter/json/key_index.h"
#include "filter/json/member.h"

enum {
    HASHED_BYTES = 256, /* of a text */
    /* A container with less than this part of the document is not indexed, so small ones cannot fill the index. */
    SMALLEST_PART = 32,
};

struct search {
    const struct sf_json *json;
    const struct sf_selector *selector;
    struct sf_selection selection;
    struct sf_text chosen_name; /* without data: no member of an object is chosen */
    uint32_t chosen_name_hash;
    bool has_repeated_key;
};

/* ---- values ----------------------------------------------------------------------------------------------------- */

/* These hashes need no secret: a collision only makes a selector read one more item. */
static inline uint64_t mix(uint64_t hash, uint64_t word) {
    hash = (hash ^ word) * UINT64_C(0x9E3779B97F4A7C15);
    return hash ^ hash >> 32;
}

static inline uint32_t hash_text(struct sf_text text) {
    const size_t bytes = text.bytes < HASHED_BYTES ? text.bytes : HASHED_BYTES;
    uint64_t hash = 1;
    for (size_t at = 0; at < bytes; at += sizeof hash) {
        hash = mix(hash, sf_text_word(text.data + at, bytes - at));
    }
    return (uint32_t)hash;
}

static struct sf_key_number number_of(struct sf_text text) {
    const struct sf_number number = sf_number_parse(text);
    if (number.kind == SF_NUMBER_NONE) {
        return (struct sf_key_number){.hash = hash_text(text)};
    }
    const struct sf_rank rank = sf_number_rank(number);
    return (struct sf_key_number){
        .is_number = true,
        .hash = (uint32_t)mix(mix(1, rank.rest), (uint64_t)rank.whole),
        .rank = rank,
        .digits = number.kind == SF_NUMBER_DIGITS ? sf_digits_of(number) : (struct sf_text){0},
    };
}

static bool are_equal(const struct sf_key_number *a, const struct sf_key_number *b) {
    const bool have_digits = a->digits.bytes > 0 && b->digits.bytes > 0;
    return sf_rank_is_equal(a->rank, b->rank) &&
           (!have_digits || sf_text_equal(a->digits, b->digits));
}

struct sf_selector sf_selector_of(const struct sf_step *step) {
    char copy[2 * HASHED_BYTES]; /* enough even if all are doubled quotes */
    const size_t bytes = step->value.bytes < sizeof copy ? step->value.bytes : sizeof copy;
    const struct sf_text start = sf_undouble((struct sf_text){step->value.data, bytes}, '\'', copy);
    return (struct sf_selector){*step, number_of(step->value), hash_text(start)};
}

/* ---- one item --------------------------------------------------------------------------------------------------- */

/* Whether a key's value is equal as in kv: the same string, or a number of JSON with the same value. */
static inline bool fits(const struct search *search, struct sf_text key, uint32_t *hash_out) {
    const struct sf_selector *selector = search->selector;
    if (selector->number.is_number && sf_json_is_number(key.data)) {
        const struct sf_key_number number = number_of(key);
        if (number.is_number) { /* 1e999 is not */
            *hash_out = number.hash;
            return are_equal(&number, &selector->number);
        }
    }
    const struct sf_text text = sf_json_value_text(search->json, key.data, key.data + key.bytes);
    *hash_out = hash_text(text);
    return *hash_out == selector->text_hash && !sf_json_is_null(key.data) &&
           sf_equals_doubled(text, selector->step.value, '\'');
}

/* The value of an item's key as it is in the document. Without data: it has none. */
static inline struct sf_text read_key(struct search *search, const char *item) {
    if (*item != '{') {
        return (struct sf_text){0};
    }
    const struct sf_member key = sf_member_find(search->json, item, &search->selector->step);
    if (key.value == NULL) {
        return (struct sf_text){0};
    }
    search->has_repeated_key |= key.is_repeated;
    return (struct sf_text){key.value,
                            (size_t)(sf_json_skip_value(search->json, key.value) - key.value)};
}

/* Read the next item, and choose it if it fits. False: the container has ended. */
static bool try_next(struct search *search, struct sf_json_cursor *item,
                     struct sf_indexed_item *out) {
    *out = (struct sf_indexed_item){.offset = (uint32_t)(item->at - search->json->text)};
    if (!sf_json_next(search->json, item)) {
        return false;
    }
    out->name_hash = hash_text(item->name);
    const char *start = item->at;
    item->at = sf_json_skip_value(search->json, start);
    const struct sf_text key = read_key(search, start);
    if (key.data != NULL && fits(search, key, &out->key_hash)) {
        search->selection.has_several = search->selection.element != NULL;
        search->selection.element = start;
        search->chosen_name = item->name;
        search->chosen_name_hash = out->name_hash;
    } else if (search->chosen_name.data != NULL && sf_text_equal(item->name, search->chosen_name)) {
        /* Most JSON readers would replace the chosen member by this later one of the same name. */
        search->selection.is_repeated = true;
    }
    return true;
}

/* ---- a container ------------------------------------------------------------------------------------------------ */

/* Try each item, and add the container to the index if there is room. */
static void try_all(struct search *search, const char *at) {
    struct sf_key_index *index = search->json->keys;
    const bool has_room = index != NULL && index->n_containers < SF_MAX_INDEXED_CONTAINERS;
    const size_t max_items = has_room ? index->max_items - index->n_items : 0;
    struct sf_json_cursor cursor = sf_json_enter(at);
    size_t n = 0;
    for (struct sf_indexed_item item; try_next(search, &cursor, &item); n++) {
        if (n < max_items) {
            index->items[index->n_items + n] = item;
        }
    }
    search->selection.end = cursor.at;
    const size_t bytes = (size_t)(cursor.at - at);
    if (has_room && n <= max_items && bytes >= search->json->bytes / SMALLEST_PART) {
        index->containers[index->n_containers++] = (struct sf_indexed_container){
            .text = {at, bytes},
            .key = search->selector->step.name,
            .items = &index->items[index->n_items],
            .n_items = n,
            .has_numbers = search->selector->number.is_number,
            .has_repeated_key = search->has_repeated_key,
        };
        index->n_items += n;
    }
}

/* Try only the items that may fit, or may replace the chosen member. */
static void try_candidates(struct search *search, const struct sf_indexed_container *container) {
    const uint32_t text_hash = search->selector->text_hash;
    const uint32_t number_hash = search->selector->number.hash;
    const bool is_object = *container->text.data == '{';
    const struct sf_indexed_item *end = container->items + container->n_items;
    for (const struct sf_indexed_item *item = container->items; item < end; item++) {
        if (item->key_hash == text_hash || item->key_hash == number_hash ||
            (is_object && item->name_hash == search->chosen_name_hash)) {
            struct sf_json_cursor cursor = {.at = search->json->text + item->offset,
                                            .is_object = is_object};
            (void)try_next(search, &cursor, &(struct sf_indexed_item){0});
        }
    }
    search->has_repeated_key = container->has_repeated_key;
    search->selection.end = container->text.data + container->text.bytes;
}

static const struct sf_indexed_container *
find_indexed(const struct sf_key_index *index, const char *at, const struct sf_selector *selector) {
    for (size_t i = 0; index != NULL && i < index->n_containers; i++) {
        const struct sf_indexed_container *container = &index->containers[i];
        if (container->text.data == at && container->has_numbers == selector->number.is_number &&
            sf_text_equal(container->key, selector->step.name)) {
            return container;
        }
    }
    return NULL;
}

struct sf_selection sf_select(const struct sf_json *json, const char *at,
                              const struct sf_selector *selector) {
    if (!sf_json_is_container(at)) {
        return (struct sf_selection){.end = sf_json_skip_value(json, at)};
    }
    struct search search = {.json = json, .selector = selector};
    const struct sf_indexed_container *container = find_indexed(json->keys, at, selector);
    if (container != NULL) {
        try_candidates(&search, container);
    } else {
        try_all(&search, at);
    }
    search.selection.is_repeated |= search.selection.has_several || search.has_repeated_key;
    return search.selection;
}
