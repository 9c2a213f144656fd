/* SPDX-License-Identifier: BSD-3-Clause
 *
 * property_lint: notices .location in a filter where the User Property location is meant. The engine cannot, because it
 * keeps only the properties that filters read.
 */
#ifndef DRYRUN_PROPERTY_LINT_H
#define DRYRUN_PROPERTY_LINT_H

#include "filter/subfilter.h"

typedef bool has_property_fn(const void *properties, const char *name);

/* Write a sentence for each field of the payload that `message` lacks, if one of its `properties` has that name. */
void property_lint(const struct sf_filter *filter, struct sf_message *message, has_property_fn *has,
                   const void *properties, sf_write_fn *write, void *user);

/* A part of property_lint: write a sentence if `message` lacks a User Property such as user.kind, but has kind. */
void property_lint_prefixes(const struct sf_filter *filter, struct sf_message *message, has_property_fn *has,
                            const void *properties, sf_write_fn *write, void *user);

#endif
