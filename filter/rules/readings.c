/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Evaluates a rule for each way in which subscribers may read a message.
 *
 * A condition without [*] reads only the last value of a repeated User Property, so the values take turns in that
 * place. None leaves the message, so a condition with [*] still sees all of them. */
#include "filter/eval/elements.h"
#include "filter/eval/eval.h"
#include "filter/eval/filter.h"

/* Find the different values of a field, beginning with its last one. Returns how many there are, or 0 if there are
 * more than `most`. */
static size_t find_values(struct sf_message *message, uint32_t slot, size_t most,
                          uint32_t *places_out) {
    size_t n = 0;
    for (uint32_t at = slot;; at = sf_message_earlier(message, at)) {
        const struct sf_text text = sf_message_text(message, at);
        size_t i = 0;
        while (i < n && !sf_text_equal(text, sf_message_text(message, places_out[i]))) {
            i++;
        }
        if (i == most) {
            return 0;
        }
        if (i == n) {
            places_out[n++] = at;
        }
        if ((message->values[at].state & SF_VALUE_EARLIER) == 0) {
            return n;
        }
    }
}

/* Replace the text of values[at], which keeps its link to the value before it. */
static void replace_text(struct sf_message *message, uint32_t at, struct sf_text text) {
    struct sf_value *value = &message->values[at];
    sf_value_set_text(value, text, SF_VALUE_TEXT | (value->state & SF_VALUE_EARLIER));
    message->texts[at] = text.data;
}

static void make_last(struct sf_message *message, uint32_t slot, uint32_t at) {
    const struct sf_text last = sf_message_text(message, slot);
    replace_text(message, slot, sf_message_text(message, at));
    replace_text(message, at, last);
    message->repeats.n_reads = 0;
    message->repeats.is_indexed = false;
    message->repeats.has_sought_arrays = false;
    message->repeats.is_reordered = true;
    sf_message_forget_functions(message, slot);
}

static inline bool is_true(const struct sf_program *rule, struct sf_message *message) {
    return (message->doubts_arrays ? sf_run_doubting(rule->code, message)
                                   : sf_run_fast(rule->code, message)) == SF_TRUE;
}

/* `most`: how many combinations the values of these slots may have. */
__attribute__((noinline)) static bool holds_for_each(const struct sf_program *rule,
                                                     const uint32_t *slots,
                                                     struct sf_message *message, size_t most) {
    while (*slots != SF_NO_SLOT && (message->values[*slots].state & SF_VALUE_EARLIER) == 0) {
        slots++;
    }
    if (*slots == SF_NO_SLOT) {
        return is_true(rule, message);
    }
    uint32_t places[SF_MAX_COMBINATIONS];
    const size_t n = find_values(message, *slots, most, places);
    for (size_t i = 0; i < n; i++) {
        make_last(message, *slots, places[i]);
        if (!holds_for_each(rule, slots + 1, message, most / n)) {
            return false;
        }
    }
    return n > 0;
}

bool sf_message_has_repeats(const struct sf_message *message) {
    return message->n_earlier > 0;
}

static inline bool holds(const struct sf_program *rule, const struct sf_rule_inputs *inputs,
                         struct sf_message *message) {
    if (!sf_message_is_bound(message)) {
        return false;
    }
    return sf_message_has_repeats(message)
               ? holds_for_each(rule, inputs->single_slots, message, SF_MAX_COMBINATIONS)
               : is_true(rule, message);
}

bool sf_rule_holds_for_each_value(const struct sf_filter *rule, const struct sf_rule_inputs *inputs,
                                  struct sf_message *message) {
    return holds(sf_filter_program(rule), inputs, message);
}

/* Lists have other values in the second run (sf_elements.hides_element). */
static void set_doubts_arrays(struct sf_message *message, bool doubts_arrays) {
    if (message->doubts_arrays != doubts_arrays && message->elements != NULL) {
        sf_elements_forget(message);
    }
    message->doubts_arrays = doubts_arrays;
}

static bool holds_in_doubt(const struct sf_program *rule, const struct sf_rule_inputs *inputs,
                           struct sf_message *message, bool with_arrays) {
    message->doubts_shape = true;
    set_doubts_arrays(message, with_arrays);
    const bool result = holds(rule, inputs, message);
    set_doubts_arrays(message, false);
    message->doubts_shape = false;
    return result;
}

bool sf_rule_holds_in_any_shape(const struct sf_filter *rule, const struct sf_rule_inputs *inputs,
                                struct sf_message *message, bool with_arrays) {
    return holds_in_doubt(sf_filter_program(rule), inputs, message, with_arrays);
}

bool sf_rule_holds_for_elements(const struct sf_filter *rule, const struct sf_rule_inputs *inputs,
                                struct sf_message *message, bool with_paths) {
    const struct sf_program *program = with_paths ? sf_filter_program(rule) : inputs->without_paths;
    message->reads_elements = true;
    const bool result = program != NULL && holds_in_doubt(program, inputs, message, true);
    message->reads_elements = false;
    return result;
}

bool sf_rule_holds_without_paths(const struct sf_rule_inputs *inputs, struct sf_message *message) {
    return inputs->without_paths != NULL && holds(inputs->without_paths, inputs, message);
}
