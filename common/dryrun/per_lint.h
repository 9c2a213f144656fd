/* SPDX-License-Identifier: BSD-3-Clause
 *
 * per_lint: notices a field of per: that no message has. The devices of a topic then share one state, and one healthy
 * device hides the alarms of the others.
 *
 * It watches the fields of except: too. Messages may rightly lack those, so one gets a note only if a message has it one
 * level deeper.
 */
#ifndef DRYRUN_PER_LINT_H
#define DRYRUN_PER_LINT_H

#include "common/dryrun/property_lint.h"
#include "filter/base/text.h"

/* A set of fields has one bit for each field of per:, and then of except:. Further ones are not examined. */
enum { PER_LINT_FIELDS = 8, PER_LINT_ALL = (1 << PER_LINT_FIELDS) - 1 };

/* Add the fields that `message` has to the set *found, which begins as 0, and ends as PER_LINT_ALL for a right filter.
 * The filter has delivery options, and has given `truth`. Returns whether the options need a field of this message that
 * none has had so far. */
bool per_lint_watch(const struct sf_filter *filter, struct sf_message *message, enum sf_truth truth, uint8_t *found);

/* Whether a field of per: is not in `found`. */
bool per_lint_lacks_per(const struct sf_filter *filter, uint8_t found);

/* Write a note on the first field that is not in `found`, and deserves one. Returns whether it names what `message` has
 * instead. */
bool per_lint_write(const struct sf_filter *filter, uint8_t found, struct sf_message *message, struct sf_text payload,
                    struct property_names names, sf_note_fn *write, void *user);

#endif
