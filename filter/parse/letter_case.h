/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What LOWER and UPPER do beyond ASCII depends on the other operands of their comparison:
 *
 * - A string has its letters beyond ASCII converted too, so the rule LOWER(city) <> 'Örebro' excludes Örebro. Its A to Z
 *   stay: LOWER(state) = 'ON' matches nothing, and gets a note.
 * - Beside another field, only A to Z change. LOWER(owner) = $username would otherwise give the messages of the user
 *   Örjan to the user örjan. The same holds for LOWER($username) and LOWER($clientid). */
#ifndef SUBFILTER_LETTER_CASE_H
#define SUBFILTER_LETTER_CASE_H

#include "filter/parse/parse.h"

/* Apply this to a node that compares texts. Returns `node`. NULL: it was NULL, or memory ran out. */
struct sf_node *sf_fit_letter_case(struct sf_parse *parse, struct sf_node *node);

#endif
