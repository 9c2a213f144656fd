/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Arrays and objects that may hide a value from a rule.
 *
 * A subscriber may take {"level":["secret"]} or {"level":{"name":"secret"}} for {"level":"secret"}, and
 * {"user":[{"secret":1}]} for {"user":{"secret":1}}. So a rule that is true runs a second time, in which a condition is
 * *hidden* if its path meets an array in place of an object, or an array or object in place of a string or a number. An
 * empty one hides nothing. At the end of a path, CONTAINS, LENGTH, a comparison with '[]' and a test for presence
 * accept both. An object may also be compared with another, or with a string that begins with a brace. A search is
 * hidden if only the decoded text has its pattern.
 *
 * The same holds for a JSON array in a User Property, in the run with message->reads_elements.
 *
 * Hidden is a kind of unknown that IS NULL cannot turn into a result. Otherwise (.level > 5) IS NULL and
 * .level IS DISTINCT FROM 9 would allow {"level":[9]}. AND, OR, [*] and ANY treat it as unknown, so it has no effect
 * where another condition decides. */
#ifndef SUBFILTER_RULE_ARRAYS_H
#define SUBFILTER_RULE_ARRAYS_H

#include "filter/compile/program.h"
#include "filter/eval/message.h"

/* What is hidden so far in the run of a program, or of a loop's condition for one element. */
struct sf_hidden {
    struct sf_hidden_group {
        bool has_condition; /* one of its conditions */
        bool has_operand;   /* an operand of its next condition */
    } group, outer[SF_MAX_DEPTHS];
};

/* Call this before each instruction, with the present group bits and truth registers. hidden->group must be zeroed at
 * first. true: the instruction is a hidden condition. It is then unknown, and must not run. */
bool sf_hidden_step(struct sf_hidden *hidden, const struct sf_instruction *ip, uint64_t bits,
                    const uint8_t *truths, struct sf_message *message);

/* Whether an array stands in place of an object on the way to the list of a field with [*]. */
bool sf_list_is_hidden(struct sf_message *message, uint32_t slot);

/* Whether a condition is on name[*], and a value of that User Property may be a JSON array. */
bool sf_meets_property_array(const struct sf_instruction *ip, struct sf_message *message);

/* For such a condition: whether an element of those arrays is hidden. */
bool sf_meets_hidden_element(const struct sf_instruction *ip, struct sf_message *message);

#endif
