/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A compiled filter. */
#ifndef SUBFILTER_FILTER_H
#define SUBFILTER_FILTER_H

#include "filter/base/arena.h"
#include "filter/compile/program.h"
#include "filter/model/ast.h"
#include "filter/model/schema.h"

/* One block of memory: this struct, the program, the guards, and the slots. */
struct sf_filter {
    struct sf_schema *schema;
    /* of all fields that it reads except attributes, in order of first appearance, with a reference to each */
    uint32_t *slots;
    struct sf_delivery *delivery; /* options.h; NULL: there are no options */
    uint32_t n_slots;
    uint32_t id; /* in schema->filters, which has the text and counts the references */
    uint32_t text_bytes;
    uint16_t n_operators;
    uint16_t n_searches;
    uint8_t dialect;
    uint8_t n_guards;
    bool strict_integers;
};

static inline const struct sf_program *sf_filter_program(const struct sf_filter *filter) {
    const void *program = filter + 1;
    return program;
}

_Static_assert(sizeof(struct sf_filter) % _Alignof(struct sf_program) == 0,
               "the program follows the filter");

static inline bool sf_filter_has_becomes(const struct sf_filter *filter) {
    return filter->delivery != NULL && filter->delivery->has_becomes;
}

/* Whether a value of key-value counts as a number or a truth value. null does not end an alarm on those. */
bool sf_text_is_number_or_truth(struct sf_text text);

/* Parse a filter again. The tree lives as long as the arena. NULL: out of memory. */
struct sf_node *sf_filter_parse(const struct sf_filter *filter, struct sf_arena *arena);

#endif
