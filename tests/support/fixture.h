/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A schema, some filters and a message, for tests that bind messages step by step. */
#ifndef TESTS_SUPPORT_FIXTURE_H
#define TESTS_SUPPORT_FIXTURE_H

#include "filter/subfilter.h"

#include <stddef.h>

struct fixture {
    struct sf_schema *schema;
    struct sf_message *message;
    struct sf_filter *filters[64];
    size_t n_filters;
};

extern struct fixture fixture;

/* Start with an empty schema. The one before is closed, and this one is closed after the running case. */
void open_fixture(void);

/* The fixture keeps the filter. */
struct sf_filter *compile(const char *text);

void reset(void);

#endif
