/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Rewrites a filter that has the spelling of another language. Mending single tokens gives valid filters with other
 * meanings, so the whole text must fit one small grammar: tests of a name against values, joined by AND, OR and NOT.
 * A text with two readings is not rewritten. tests/cli/test_corrections.py has an example of each. */
#ifndef SUBFILTER_RESPELL_H
#define SUBFILTER_RESPELL_H

#include "filter/base/buffer.h"

struct sf_respelling {
    struct sf_text text; /* in the arena; it may be invalid. Empty: there is none */
    const char *reason;  /* for a text that stays in its dialect */
    bool turns_to_sql;
    bool has_or;
    bool has_number;
    bool has_property;
    bool ends_with_word; /* a text without quotes */
};

/* `text` must be short, because each parenthesis takes a level of recursion, and cannot contain NUL. */
struct sf_respelling sf_respell(struct sf_arena *arena, struct sf_text text);

#endif
