/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Canonical text: one spelling for all expressions that differ only in white space, letter case, escapes and the
 * like. Schemas find equal filters by it, and hosts store it in files. So it is part of the interface and must not
 * change. */
#ifndef SUBFILTER_CANONICAL_H
#define SUBFILTER_CANONICAL_H

#include "filter/base/buffer.h"
#include "filter/model/ast.h"

/* Write a whole tree with its dialect prefix. Parsing the text gives the same tree. */
void sf_canonical_write(struct sf_buffer *buffer, enum sf_dialect dialect,
                        const struct sf_node *root);

/* Write one node for people. Only characters that the dialect itself would misread are escaped. */
void sf_canonical_write_plain(struct sf_buffer *buffer, enum sf_dialect dialect,
                              const struct sf_node *node);

/* Write a field as a key of kv. */
void sf_canonical_write_key(struct sf_buffer *buffer, const struct sf_field *field);

/* Write a field as in SQL. */
void sf_canonical_write_field(struct sf_buffer *buffer, const struct sf_field *field);

/* Write a key-value expression in canonical form, without kv: in front. */
void sf_canonical_write_clauses(struct sf_buffer *buffer, const struct sf_node *root);

#endif
