/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the first selector on a container learns about its keys, so that further selectors need not read it again
 * (selector.c). The index only names candidates, so results do not depend on it. Loading a document empties it. */
#ifndef SUBFILTER_KEY_INDEX_H
#define SUBFILTER_KEY_INDEX_H

#include "filter/base/text.h"

enum { SF_MAX_INDEXED_CONTAINERS = 64 };

/* An element of a list, or a member of an object. */
struct sf_indexed_item {
    uint32_t offset;    /* in the document: where a cursor is before this item */
    uint32_t key_hash;  /* of the key's value; 0 if there is none */
    uint32_t name_hash; /* of a member's name */
};

struct sf_indexed_container {
    struct sf_text text;
    struct sf_text key; /* points into the selector's path */
    const struct sf_indexed_item *items;
    size_t n_items;
    /* Numbers are hashed by value, not by text. That can be slow, so only a selector with a number does it. */
    bool has_numbers;
    bool has_repeated_key;
};

struct sf_key_index {
    size_t n_containers;
    size_t n_items;
    size_t max_items;
    struct sf_indexed_container containers[SF_MAX_INDEXED_CONTAINERS];
    struct sf_indexed_item items[];
};

#endif
