/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The list of an IN, in the data of a program. */
#ifndef SUBFILTER_SET_H
#define SUBFILTER_SET_H

#include "filter/base/arena.h"
#include "filter/base/buffer.h"
#include "filter/base/value.h"
#include "filter/compile/program.h"
#include "filter/model/ast.h"

/* Up to this many short texts are compared one by one, which is faster. */
enum { SF_MAX_SHORT_SET = 8 };

/* What an instruction needs to know about its set. */
struct sf_set {
    uint32_t n_texts;
    uint32_t n_numbers;
    uint32_t offset; /* in the data */
};

/* Add a set of the literals from `first` on to `data`. `is_strict`: strict_integers applies. SF_OK or SF_E_NOMEM. */
SF_MUST_CHECK enum sf_status sf_set_build(struct sf_set *set_out, struct sf_arena *arena,
                                          struct sf_buffer *data, const struct sf_node *first,
                                          bool is_strict);

/* Whether IN_SHORT can be used: a few texts of up to eight bytes, and no numbers. */
bool sf_set_is_short(const struct sf_set *set, const struct sf_buffer *data);

/* Whether the set contains a text; `word` is its sf_text_word. */
bool sf_set_has_text(const struct sf_instruction *ip, struct sf_text text, uint64_t word);

/* Whether the set contains a number. The value must be converted. SF_UNKNOWN: its state does not allow the
 * comparison. */
enum sf_truth sf_set_has_number(const struct sf_instruction *ip, const struct sf_value *value);

#endif
