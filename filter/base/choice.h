/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A choice tells a decoder which members some filter may read. JSON that lacks the other members is an *excerpt*.
 *
 * The choice knows only hashes of names, and not where in a document they are. So it can ask for more than filters
 * read, which only costs time. It must never ask for less. */
#ifndef SUBFILTER_CHOICE_H
#define SUBFILTER_CHOICE_H

#include "filter/base/text.h"

/* How much of a value is read. Each includes those after it. The examples are for the member a. */
enum sf_extent {
    SF_EXTENT_WHOLE, /* .a */
    SF_EXTENT_SEARCHED, /* .a[id:7].b: a selector tries all members of an object, whatever their names */
    SF_EXTENT_CHOSEN, /* .a.b and .a[*].b: only the chosen members of the value, or of its elements */
    SF_EXTENT_NONE,
};

enum { SF_CHOICE_BITS = 12, SF_CHOICE_HASHES = 1 << SF_CHOICE_BITS };
enum { SF_CHOICE_ROOT = SF_CHOICE_HASHES }; /* in place of a hash: the document itself */

/* Empty when zeroed. */
struct sf_choice {
    uint64_t changes;
    uint32_t n_paths[SF_CHOICE_HASHES + 1][SF_EXTENT_NONE]; /* by hash and extent */
};

/* A fast hash without a key, for uses in which a sender gains nothing from a collision. */
static inline uint32_t sf_name_hash(struct sf_text name) {
    const uint64_t odd = UINT64_C(0x9E3779B97F4A7C15);
    uint64_t hash = 0;
    for (size_t at = 0; at < name.bytes; at += sizeof hash) {
        hash = (hash ^ sf_text_word(name.data + at, name.bytes - at)) * odd;
        hash ^= hash >> 29;
    }
    return (uint32_t)(hash * odd >> 32);
}

/* The result is below SF_CHOICE_HASHES. */
static inline uint32_t sf_choice_hash(struct sf_text name) {
    return sf_name_hash(name) >> (32 - SF_CHOICE_BITS);
}

/* Without a choice, everything is read. */
static inline enum sf_extent sf_choice_extent(const struct sf_choice *choice, uint32_t hash) {
    enum sf_extent extent = SF_EXTENT_WHOLE;
    while (choice != NULL && extent < SF_EXTENT_NONE && choice->n_paths[hash][extent] == 0) {
        extent++;
    }
    return extent;
}

#endif
