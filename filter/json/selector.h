/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The step [key:value] of a path. It chooses the object whose member `key` equals `value`, among the elements of a list
 * or the members of an object. */
#ifndef SUBFILTER_SELECTOR_H
#define SUBFILTER_SELECTOR_H

#include "filter/base/number.h"
#include "filter/json/json.h"

/* A number in the form in which keys are compared. */
struct sf_key_number {
    bool is_number;
    uint32_t hash;
    struct sf_rank rank;
    struct sf_text digits; /* of an integer beyond 64 bits, whose rank is rounded */
};

/* A step with its value converted, for any number of searches. */
struct sf_selector {
    struct sf_step step;
    struct sf_key_number number;
    uint32_t text_hash;
};

struct sf_selection {
    const char *element; /* the last one that fits; NULL: none does */
    const char *end;     /* of the value that was searched */
    bool has_several;    /* several elements fit */
    bool is_repeated;    /* another reader of the document may choose another element */
};

struct sf_selector sf_selector_of(const struct sf_step *step);

/* Search the value at `at`, in a document that sf_json_read has found valid. The selector's path must stay in memory
 * until the last search in this document. */
struct sf_selection sf_select(const struct sf_json *json, const char *at,
                              const struct sf_selector *selector);

#endif
