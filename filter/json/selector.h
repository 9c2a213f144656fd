/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The step [key:value] of a path. It chooses the object whose member `key` equals `value`, among the elements of a list
 * or the members of an object. */
#ifndef SUBFILTER_SELECTOR_H
#define SUBFILTER_SELECTOR_H

#include "filter/json/json.h"

struct sf_selection {
    const char *element; /* the last one that fits; NULL: none does */
    const char *end;     /* of the value that was searched */
    bool is_repeated;    /* another reader of the document may choose another element */
};

/* Search the value at `at`, in a document that sf_json_read has found valid. */
struct sf_selection sf_select(const struct sf_json *json, const char *at,
                              const struct sf_step *selector);

#endif
