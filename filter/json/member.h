/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Finds a member of an object, in a document that sf_json_read has found valid. */
#ifndef SUBFILTER_MEMBER_H
#define SUBFILTER_MEMBER_H

#include "filter/json/json.h"

struct sf_member {
    const char *value; /* of the last member with this name; NULL: there is none */
    bool is_repeated;
};

/* The member with the name of `step` in the object at `at`. */
struct sf_member sf_member_find(const struct sf_json *json, const char *at,
                                const struct sf_step *step);

#endif
