/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How notes are written. */
#ifndef SUBFILTER_NOTES_H
#define SUBFILTER_NOTES_H

#include "filter/base/buffer.h"
#include "filter/model/ast.h"
#include "filter/subfilter.h"

struct sf_notes {
    sf_write_fn *write;
    void *user;
};

/* Write one note. Characters that cannot be seen are written by name; a very long note is cut. */
void sf_note(const struct sf_notes *notes, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Write `why`, and the SQL that is needed instead: `field`, followed by `condition`. `is_escaped`: it is for a
 * subscription, where # and + are escaped. That is certain for kv and tag; SQL can also be a rule, which has no escapes. */
void sf_note_sql(const struct sf_notes *notes, bool is_escaped, const char *why,
                 const struct sf_field *field, const struct sf_buffer *condition);

/* Write a field as the author of an expression in this dialect should write it. */
void sf_notes_write_field(struct sf_buffer *text, enum sf_dialect dialect,
                          const struct sf_field *field);

/* The same for a delivery option, where spaces and commas must be escaped too. */
void sf_notes_write_option_field(struct sf_buffer *text, const struct sf_field *field);

/* ---- wildcard_notes.c ---- */

/* Write a note for each condition of a tree that compares a wildcard as text. False: there is none. */
bool sf_notes_on_wildcards(const struct sf_node *root, enum sf_dialect dialect,
                           struct sf_text written, struct sf_arena *arena,
                           const struct sf_notes *notes);

/* ---- name_notes.c ---- */

/* Write notes about the names that a filter reads, in its expression and its delivery options. */
void sf_notes_on_names(const struct sf_filter *filter, const struct sf_notes *notes);

/* Whether this is the present time in other dialects of SQL. */
bool sf_notes_is_clock(struct sf_text name);

/* The length of what other programs put before the fields of a payload, such as "msg.payload.". 0: nothing. */
size_t sf_notes_payload_prefix(struct sf_text name);

/* Add the path that the name of a User Property probably means: a.b is the field b in a, and payload.a is a. */
void sf_notes_add_nested(struct sf_buffer *path, struct sf_text name);

#endif
