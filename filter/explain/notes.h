/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How notes are written. */
#ifndef SUBFILTER_NOTES_H
#define SUBFILTER_NOTES_H

#include "filter/base/buffer.h"
#include "filter/model/ast.h"
#include "filter/subfilter.h"

enum { SF_NOTE_BYTES = 512 };

struct sf_notes {
    sf_write_fn *write;
    void *user;
};

/* Write one note. Characters that cannot be seen are written by name; a very long note is cut. */
void sf_note(const struct sf_notes *notes, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Write a field as it should be written in this dialect. In a delivery option, spaces and commas are escaped too. */
void sf_notes_write_field(struct sf_buffer *text, enum sf_dialect dialect, bool is_for_option,
                          const struct sf_field *field);

/* ---- name_notes.c ---- */

/* Write notes about the names that a filter reads, in its expression and its delivery options. True: a key is
 * probably something else, such as an option or SQL. Then advice on its value would mislead. */
bool sf_notes_on_names(const struct sf_filter *filter, bool is_rule, const struct sf_notes *notes);

/* The length of what other programs put before the fields of a payload, such as "msg.payload.". 0: nothing. */
size_t sf_notes_payload_prefix(struct sf_text name);

/* Say that `name` is a User Property, and how the same is written if it is not one. */
void sf_notes_on_property(struct sf_text name, const struct sf_notes *notes);

#endif
