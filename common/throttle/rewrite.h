/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Writes the results of `mean:`, `min:` and `max:` (aggregate.h) into a payload. Read throttle.h first.
 *
 * Parsing the JSON and printing it again could change its other numbers, its spaces and its order. So only the bytes of
 * each number are replaced: {"t": 21.0, "id": 7} becomes {"t": 20.667, "id": 7}. The locale makes no difference.
 */
#ifndef THROTTLE_REWRITE_H
#define THROTTLE_REWRITE_H

#include "filter/base/number.h"

/* A number with an exponent, or with this many decimals or more, is not rounded. */
enum { REWRITE_ANY_DECIMALS = 15 };

/* A number that replaces the `bytes` at the offset `at`. */
struct rewrite_edit {
    size_t at, bytes;
    size_t text_bytes;
    char text[SF_NUMBER_TEXT_BYTES];
};

/* How many decimals a number is written with. At most REWRITE_ANY_DECIMALS. */
uint8_t rewrite_count_decimals(struct sf_text number);

/* Set the text of an edit to a finite `number`, which was calculated from numbers with up to `decimals`. It gets at
 * most two more, and no zeros at its end. With `keeps_point`, a whole number ends in .0, so that a database does not
 * take it for another type. Returns the value of the text. */
double rewrite_set_number(struct rewrite_edit *edit, double number, unsigned decimals,
                          bool keeps_point);

/* Sort the *n edits, remove those that overlap an earlier one or are not within the payload, and update *n. Returns the
 * length that the payload has with them. */
size_t rewrite_plan(size_t payload_bytes, struct rewrite_edit *edits, size_t *n);

/* Write the payload with the edits that rewrite_plan has left. `out` has room for the length that it has returned. */
void rewrite_apply(struct sf_text payload, const struct rewrite_edit *edits, size_t n, char *out);

#endif
