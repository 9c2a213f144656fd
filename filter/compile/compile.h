/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Compiles a tree that was checked into a program. */
#ifndef SUBFILTER_COMPILE_H
#define SUBFILTER_COMPILE_H

#include "filter/base/arena.h"
#include "filter/compile/guard.h"
#include "filter/compile/program.h"
#include "filter/model/ast.h"

struct sf_compiled {
    const struct sf_program *program; /* in the arena */
    /* in the arena: the fields that it reads, without attributes, each once and in order of first appearance. The
     * caller must give back a reference to each. */
    uint32_t *slots;
    uint32_t n_slots;
    struct sf_guards guards;
};

/* Compile `root`; this sets `slot` and `is_costly` in the tree. SF_OK or SF_E_NOMEM: then there are no references to
 * give back. */
SF_MUST_CHECK enum sf_status sf_compile_tree(struct sf_arena *arena, struct sf_fields *fields,
                                             bool strict_integers, struct sf_node *root,
                                             struct sf_compiled *compiled_out);

/* Compile a tree whose fields all have slots, which must stay. This takes no references and does not change the
 * schema. NULL: out of memory. */
const struct sf_program *sf_compile_part(struct sf_arena *arena, struct sf_fields *fields,
                                         bool strict_integers, struct sf_node *root);

#endif
