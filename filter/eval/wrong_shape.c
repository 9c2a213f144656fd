/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Values for which a comparison of an alarm fails only because of their shape, as .code <> 0 does for [7] and for the
 * error code E21. The fault may go on, so they are no evidence (host_evidence.h). */
#include "filter/eval/comparison.h"

#include "filter/eval/elements.h"
#include "filter/eval/eval.h"

static bool is_true(const struct sf_delivery *delivery, const struct sf_comparison *comparison,
                    struct sf_message *message) {
    return sf_comparison_read(delivery, comparison, message, false) == RESULT_TRUE;
}

static bool is_unknown(const struct sf_comparison *comparison, struct sf_message *message) {
    return sf_run_fast(comparison->program->code, message) == SF_UNKNOWN;
}

/* Many devices send a single fault without its list. Whether the value in place of the list would show a fault as an
 * element, or could not be judged as one. A word such as "none" merely lacks the members of an element. */
static bool may_be_single_fault(const struct sf_delivery *delivery,
                                const struct sf_comparison *comparison, struct sf_message *message,
                                uint32_t i) {
    const uint32_t slot = comparison->slots[i];
    const struct sf_value *single =
        &message->values[sf_fields_argument(&message->schema->fields, slot)];
    const bool is_object = !sf_elements_read(message, slot)->is_list && sf_value_is_filled(single);
    /* Some programs write an empty list as "" or {}. */
    const bool is_empty = single->bytes == ((single->state & SF_VALUE_CONTAINER) != 0 ? 2 : 0);
    if (is_empty && (!comparison->is_about_all || (comparison->named & FOUND_NULL) != 0)) {
        return false;
    }
    sf_elements_wrap_singles(message, true);
    const bool may_be_fault =
        is_true(delivery, comparison, message) ||
        ((comparison->excludes_numbers || is_object) && is_unknown(comparison, message)) ||
        (is_object && (sf_comparison_find(comparison, message, i) & FOUND_OTHER_FORM) != 0);
    sf_elements_wrap_singles(message, false);
    return may_be_fault;
}

bool sf_comparison_meets_wrong_shape(const struct sf_delivery *delivery,
                                     const struct sf_comparison *comparison,
                                     struct sf_message *message, uint32_t i, unsigned found) {
    const uint32_t slot = comparison->slots[i];
    const bool has_single =
        sf_fields_source(&message->schema->fields, slot) == SF_SOURCE_ELEMENTS &&
        sf_elements_read(message, slot)->has_single;
    const bool is_misshapen =
        has_single
            ? may_be_single_fault(delivery, comparison, message, i)
            : (comparison->wants_scalar && sf_has_container(message, slot)) ||
                  (comparison->excludes_numbers && (found & (FOUND_TEXT | FOUND_TRUTH)) != 0 &&
                   is_unknown(comparison, message));
    return is_misshapen && !is_true(delivery, comparison, message);
}
