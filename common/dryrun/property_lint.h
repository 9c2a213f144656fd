/* SPDX-License-Identifier: BSD-3-Clause
 *
 * property_lint: notices .location or Location in a filter where the User Property location is meant. The engine cannot,
 * because it keeps only the properties that filters read.
 */
#ifndef DRYRUN_PROPERTY_LINT_H
#define DRYRUN_PROPERTY_LINT_H

#include "filter/base/note.h"
#include "filter/subfilter.h"

/* The User Properties of a message. `write_names` calls `write` once with the name of each. */
struct property_names {
    void (*write_names)(const void *properties, sf_write_fn *write, void *user);
    const void *properties;
    bool has_correlation_data; /* for the broker, which binds it only if a filter reads it */
};

/* Write a sentence for each field that `message` lacks, if one of its properties or attributes was probably meant. */
void property_lint(const struct sf_filter *filter, struct sf_message *message, struct property_names names,
                   sf_note_fn *write, void *user);

/* A part of property_lint: write a sentence if `message` lacks a User Property such as user.kind, but has kind. */
void property_lint_prefixes(const struct sf_filter *filter, struct sf_message *message, struct property_names names,
                            sf_note_fn *write, void *user);

/* The other part, for one field that the message lacks. */
void property_lint_field(const struct sf_filter *filter, struct sf_message *message, uint32_t field,
                         struct property_names names, sf_note_fn *write, void *user);

#endif
