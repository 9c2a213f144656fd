/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a message says about each comparison of an alarm's expression, and what the remembered values say about the whole.
 * comparisons.c makes the comparisons, and explains their links. */
#include "filter/eval/comparison.h"

#include "filter/base/choice.h"
#include "filter/base/like.h"
#include "filter/eval/any.h"
#include "filter/eval/elements.h"
#include "filter/eval/eval.h"
#include "filter/eval/filter.h"
#include "filter/eval/property_arrays.h"
#include "filter/eval/words.h"
#include "filter/json/inner.h"
#include "filter/json/json_walk.h"

/* ---- texts ----------------------------------------------------------------------------------------------------- */

static unsigned classify(struct sf_text text, bool is_number) {
    if (is_number) {
        return FOUND_NUMBER;
    }
    if (sf_text_is_word(text, "true") || sf_text_is_word(text, "false")) {
        return FOUND_TRUTH;
    }
    const unsigned word = sf_find_word(text);
    if ((word & (FOUND_UNAVAILABLE | FOUND_UNKNOWN | FOUND_NOT_FINITE)) == 0) {
        return FOUND_TEXT | (word == 0 ? FOUND_OTHER_TEXT : word);
    }
    const bool is_infinite =
        word == FOUND_NOT_FINITE && sf_to_lower(text.data[text.bytes - 1]) != 'n';
    return FOUND_NO_READING | word | (is_infinite ? FOUND_INFINITE : 0);
}

bool sf_text_is_number_or_truth(struct sf_text text) {
    const unsigned found = classify(text, sf_number_parse(text).kind != SF_NUMBER_NONE);
    return found == FOUND_NUMBER || found == FOUND_TRUTH;
}

/* ---- messages -------------------------------------------------------------------------------------------------- */

static unsigned find_in_field(struct sf_message *message, uint32_t slot) {
    struct sf_text text;
    enum sf_content content = sf_read_text(message, slot, &text.data, &text.bytes);
    if (content == SF_CONTENT_TEXT || content == SF_CONTENT_NUMBER) {
        return classify(text, sf_message_number(message, slot).kind != SF_NUMBER_NONE);
    }
    const struct sf_fields *fields = &message->schema->fields;
    const struct sf_field field = sf_fields_at(fields, slot);
    if (!sf_field_is_path(&field) || !sf_message_has_json(message)) {
        return FOUND_NOTHING;
    }
    return sf_json_gaps(&message->json, &fields->paths, sf_fields_path(fields, slot));
}

/* Whether a separator is like "temp":, so that the call is meant to cut the text of JSON. */
static bool cuts_json(const struct sf_call *call) {
    for (uint32_t i = 0; i < call->n_stages; i++) {
        if (sf_text_has(call->stages[i].string, '"')) {
            return true;
        }
    }
    return false;
}

/* Classify the part of `text` that the call in `slot` takes: part 2 of x,unavailable is not a reading. `whole` is what
 * the text itself contains. */
static unsigned find_in_part(const struct sf_comparison *comparison, struct sf_message *message,
                             uint32_t slot, struct sf_text text, bool is_container,
                             unsigned whole) {
    struct sf_call_text at;
    if ((is_container && !cuts_json(sf_fields_call(&message->schema->fields, slot))) ||
        !sf_message_call_text(message, slot, text, &at)) {
        return FOUND_NOTHING | FOUND_OTHER_FORM;
    }
    const unsigned found = (whole & FOUND_WORD) != 0
                               ? whole
                               : classify(sf_text_trim(at.text), sf_text_is_number(at.text));
    if (!sf_call_lacks_part(at)) {
        return found;
    }
    /* A missing part answers IS [NOT] NULL, unless the text is of another kind, as `rebooting` is beside B7,21,E5. */
    const bool is_same_kind = (at.stage->integer >= -2 && at.stage->integer <= 2) ||
                              sf_contains(at.text, at.stage->string);
    return is_same_kind && (comparison->named & FOUND_NULL) != 0 ? found
                                                                 : FOUND_NOTHING | FOUND_OTHER_FORM;
}

static unsigned classify_element(const struct sf_comparison *comparison,
                                 const struct sf_value *value, struct sf_text text,
                                 bool is_number) {
    return sf_value_is_filled(value) && comparison->wants_scalar && !comparison->is_about_all
               ? FOUND_TEXT | FOUND_OTHER_FORM
               : classify(text, is_number);
}

/* A path with [*] is missing if no element has it. A number, true or false in place of its list counts as a word. */
static unsigned find_in_elements(const struct sf_comparison *comparison, struct sf_message *message,
                                 uint32_t slot, uint32_t part_slot) {
    const struct sf_fields *fields = &message->schema->fields;
    const struct sf_elements *list = sf_elements_read(message, slot);
    if (!list->is_list) {
        const unsigned instead = find_in_field(message, sf_fields_argument(fields, slot));
        if (instead == FOUND_NOTHING && sf_message_structure(message) == SF_CONTENT_TEXT) {
            return SF_GAP_ELEMENT;
        }
        return instead == FOUND_NUMBER || instead == FOUND_TRUTH ? FOUND_TEXT | FOUND_OTHER_TEXT
                                                                 : instead;
    }
    unsigned found = list->n == 0 ? list->gaps : list->gaps & FOUND_NULL;
    for (uint32_t i = 0; i < list->n; i++) {
        struct sf_value *value = &list->values[i];
        const struct sf_text text = {list->texts[i], value->bytes};
        if ((value->state & SF_VALUE_UNCONVERTED) != 0) {
            sf_value_set_number(value, sf_number_parse(text));
        }
        const bool is_number = (value->state & SF_VALUE_NOT_NUMBER) == 0;
        found |= part_slot == 0
                     ? classify_element(comparison, value, text, is_number)
                     : find_in_part(comparison, message, part_slot, text, sf_value_is_filled(value),
                                    classify(text, is_number));
    }
    return found == 0 || list->is_cut ? FOUND_NOTHING : found;
}

/* What a value of a User Property contains. A JSON array stands for its elements. */
static unsigned find_in_value(const struct sf_comparison *comparison, struct sf_message *message,
                              uint32_t at) {
    const struct sf_array array = sf_array_read(message, at);
    if (array.state == SF_ARRAY_NONE) {
        return classify(sf_message_text(message, at),
                        sf_message_number(message, at).kind != SF_NUMBER_NONE);
    }
    if (array.state == SF_ARRAY_UNREADABLE) {
        return FOUND_NOTHING;
    }
    unsigned found = 0;
    for (uint32_t i = 0; i < array.n; i++) {
        const struct sf_text text = {array.texts[i], array.values[i].bytes};
        found |= classify_element(comparison, &array.values[i], text, sf_text_is_number(text));
    }
    return found;
}

static unsigned find_in_values(const struct sf_comparison *comparison, struct sf_message *message,
                               uint32_t slot) {
    if ((message->values[slot].state & SF_VALUE_ABSENT) != 0) {
        return find_in_field(message, slot);
    }
    uint32_t places[SF_MAX_PROPERTIES];
    const size_t n = sf_message_find_values(message, slot, places);
    unsigned found = 0;
    for (size_t i = 0; i < n; i++) {
        found |= find_in_value(comparison, message, places[i]);
    }
    return found;
}

bool sf_has_container(struct sf_message *message, uint32_t slot) {
    if (sf_fields_source(&message->schema->fields, slot) ==
        SF_SOURCE_FUNCTION) { /* kv's bare value of $payload */
        slot = sf_fields_argument(&message->schema->fields, slot);
    }
    if (slot < SF_N_ATTRIBUTES || slot != message->schema->fields.payload_slot) {
        return sf_value_is_filled(sf_message_value(message, slot, 0));
    }
    const struct sf_text text = sf_message_text(message, slot);
    return sf_text_starts_with(text, "{") && sf_ends_with(text, sf_text_of("}"));
}

unsigned sf_comparison_find(const struct sf_comparison *comparison, struct sf_message *message,
                            uint32_t i) {
    const uint32_t slot = comparison->slots[i];
    const uint32_t part_slot =
        comparison->has_parts ? comparison->slots[comparison->n_slots + i] : 0;
    if (comparison->has_all_values) {
        return find_in_values(comparison, message, slot);
    }
    if (sf_fields_source(&message->schema->fields, slot) == SF_SOURCE_ELEMENTS) {
        return find_in_elements(comparison, message, slot, part_slot);
    }
    const unsigned whole = find_in_field(message, slot);
    if (part_slot == 0 || (whole & FOUND_VALUE) == 0) {
        return whole;
    }
    return find_in_part(comparison, message, part_slot, sf_message_text(message, slot),
                        sf_has_container(message, slot), whole);
}

/* What the fields of a comparison contain (enum found). Of a list with some of `outweighs`, only those count. */
static unsigned find_in_fields(const struct sf_comparison *comparison, struct sf_message *message,
                               unsigned outweighs) {
    unsigned found = 0;
    for (uint32_t i = 0; i < comparison->n_slots; i++) {
        uint32_t slot = comparison->slots[i];
        if (comparison->has_all_values ||
            sf_fields_source(&message->schema->fields, slot) == SF_SOURCE_ELEMENTS) {
            const unsigned in_list = sf_comparison_find(comparison, message, i);
            found |= (in_list & outweighs) != 0 ? in_list & outweighs : in_list;
        } else {
            found |= comparison->has_parts ? sf_comparison_find(comparison, message, i)
                                           : find_in_field(message, slot);
        }
    }
    return found;
}

/* Whether a comparison of two fields, such as .actual <> .target, has a number or truth value on one side only. */
static bool lacks_one_side(const struct sf_comparison *comparison, unsigned found) {
    return comparison->n_slots > 1 && (found & FOUND_NO_READING) != 0 &&
           (found & (FOUND_NUMBER | FOUND_TRUTH)) != 0;
}

/* The result of a comparison that lacks a reading, and has `found` in its fields. */
static enum result read_gap(const struct sf_delivery *delivery,
                            const struct sf_comparison *comparison, struct sf_message *message,
                            unsigned found, bool is_partial) {
    const unsigned gaps = found & FOUND_GAP;
    if (gaps == SF_GAP_NULL && comparison->has_only_strings) {
        return RESULT_NULL;
    }
    if ((gaps & FOUND_NULL) != 0) {
        return delivery->by > 0 ? RESULT_NONE : RESULT_DOUBTFUL_NULL;
    }
    if ((found & FOUND_INFINITE) != 0 && (comparison->kept_for & FOUND_TEXT) == 0) {
        return RESULT_DOUBTFUL_NULL; /* it equals no number, but has no size to compare */
    }
    if (is_partial || (gaps & FOUND_NO_ELEMENT) == 0) {
        return RESULT_NONE;
    }
    if (gaps == SF_GAP_ELEMENT && comparison->takes_omitted_as_empty &&
        sf_message_structure(message) == SF_CONTENT_TEXT) {
        return RESULT_FALSE;
    }
    return gaps == SF_GAP_EMPTY ? RESULT_FALSE : RESULT_GONE;
}

/* An ANY is one comparison. As with [*], the elements that can be compared decide, except under NOT. */
static enum result read_any(const struct sf_delivery *delivery,
                            const struct sf_comparison *comparison, struct sf_message *message,
                            bool is_partial) {
    const struct sf_instruction *code = comparison->program->code;
    const struct sf_any any = sf_any_run(code, message);
    if (any.truth != SF_UNKNOWN) {
        return (any.truth == SF_TRUE) != comparison->is_negated ? RESULT_TRUE : RESULT_FALSE;
    }
    if (any.has_false && !comparison->is_negated) {
        return RESULT_FALSE;
    }
    if (any.max_elements < sf_elements_read(message, sf_any_slot(code, 0))->n_elements) {
        return RESULT_NONE;
    }
    const unsigned found = find_in_fields(comparison, message, 0);
    /* As with [*], a value in place of the list makes it false, unless it lacks a reading. */
    const unsigned kept_for = comparison->has_only_strings ? FOUND_GAP : comparison->kept_for;
    if (!comparison->is_negated && (found & kept_for) == 0 &&
        !sf_elements_read(message, sf_any_slot(code, 0))->is_list) {
        return RESULT_FALSE;
    }
    return read_gap(delivery, comparison, message, found, is_partial);
}

/* Any comparison but an ANY. */
__attribute__((always_inline)) static inline enum result
read_test(const struct sf_delivery *delivery, const struct sf_comparison *comparison,
          struct sf_message *message, bool is_partial) {
    const enum sf_truth truth = sf_run_fast(comparison->program->code, message);
    if (truth == SF_UNKNOWN) {
        const unsigned found = find_in_fields(comparison, message, comparison->outweighs);
        const bool is_kept =
            (found & comparison->kept_for) != 0 || lacks_one_side(comparison, found);
        return is_kept ? read_gap(delivery, comparison, message, found, is_partial) : RESULT_FALSE;
    }
    if ((truth == SF_TRUE) != comparison->is_negated) {
        return RESULT_TRUE;
    }
    if (!comparison->compares_texts) {
        return RESULT_FALSE;
    }
    /* It may be false only because the device has no reading, as .code=17 is for nan. */
    const unsigned found =
        find_in_fields(comparison, message, FOUND_NUMBER | FOUND_TRUTH | FOUND_TEXT);
    const bool lacks_reading =
        (found & comparison->kept_for & FOUND_NO_READING) != 0 || lacks_one_side(comparison, found);
    return lacks_reading ? read_gap(delivery, comparison, message, found, is_partial)
                         : RESULT_FALSE;
}

/* sf_inner_is_lacking for any field. One with [*] must have no value at all. */
static bool lacks_inner(struct sf_message *message, uint32_t slot) {
    const struct sf_fields *fields = &message->schema->fields;
    const struct sf_field field = sf_fields_at(fields, slot);
    if (!sf_field_is_path(&field) || message->json.n_layers == 0) {
        return false;
    }
    if (field.source == SF_SOURCE_ELEMENTS) {
        const struct sf_elements *list = sf_elements_read(message, slot);
        return list->is_list ? list->n == 0 && list->lacks_inner
                             : lacks_inner(message, sf_fields_argument(fields, slot));
    }
    (void)sf_message_value(message, slot, 0);
    return sf_message_has_json(message) &&
           sf_inner_is_lacking(&message->json, sf_fields_path(fields, slot));
}

/* A string that is not JSON is missing, but shows no recovery: [INFO] started says nothing about .log[json].error. */
static enum result read_other(const struct sf_delivery *delivery,
                              const struct sf_comparison *comparison, struct sf_message *message,
                              bool is_partial) {
    const enum result result = comparison->is_any
                                   ? read_any(delivery, comparison, message, is_partial)
                                   : read_test(delivery, comparison, message, is_partial);
    for (uint32_t i = 0; i < comparison->n_slots && result != RESULT_TRUE; i++) {
        if (lacks_inner(message, comparison->slots[i])) {
            return RESULT_NONE;
        }
    }
    return result;
}

__attribute__((always_inline)) static inline enum result
read_one(const struct sf_delivery *delivery, const struct sf_comparison *comparison,
         struct sf_message *message, bool is_partial) {
    if (!sf_message_is_bound(message)) {
        return sf_message_verdict(message) == SF_UNKNOWN ? RESULT_NONE : RESULT_FALSE;
    }
    return comparison->is_plain ? read_test(delivery, comparison, message, is_partial)
                                : read_other(delivery, comparison, message, is_partial);
}

enum result sf_comparison_read(const struct sf_delivery *delivery,
                               const struct sf_comparison *comparison, struct sf_message *message,
                               bool is_partial) {
    return read_one(delivery, comparison, message, is_partial);
}

void sf_comparisons_read(const struct sf_delivery *delivery, struct sf_message *message,
                         bool is_partial, struct sf_comparison_update *updates_out) {
    memset(updates_out, 0, sf_comparison_words(delivery) * sizeof *updates_out);
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        struct sf_comparison_update *update = &updates_out[c->number / 64];
        const uint64_t bit = UINT64_C(1) << c->number % 64;
        switch (read_one(delivery, c, message, is_partial)) {
        case RESULT_NONE:
            update->kept |= bit;
            break;
        case RESULT_TRUE:
            update->set |= bit;
            break;
        case RESULT_FALSE:
            break;
        case RESULT_NULL:
            update->nulled |= bit;
            break;
        case RESULT_DOUBTFUL_NULL:
            update->nulled |= bit;
            update->doubtful |= bit;
            break;
        case RESULT_GONE:
            update->doubtful |= bit;
            break;
        }
    }
}

uint32_t sf_message_sum_names(struct sf_message *message) {
    uint32_t sum = 0;
    if (sf_message_structure(message) == SF_CONTENT_TEXT) {
        const struct sf_json *json = &sf_message_whole(message)->json;
        struct sf_json_cursor cursor = sf_json_enter(sf_json_skip_space(json->text));
        while (cursor.is_object && sf_json_next(json, &cursor)) {
            sum += sf_name_hash(cursor.name);
            cursor.at = sf_json_skip_value(json, cursor.at);
        }
    }
    return sum;
}

void sf_comparisons_confirm_omitted(const struct sf_delivery *delivery, uint32_t name,
                                    struct sf_comparison_update *updates) {
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        if (c->list_name == name) {
            updates[c->number / 64].doubtful &= ~(UINT64_C(1) << c->number % 64);
        }
    }
}

void sf_comparisons_lack_readings(const struct sf_delivery *delivery, struct sf_message *message,
                                  bool is_no_reading, uint64_t *bits_out) {
    memset(bits_out, 0, sf_comparison_words(delivery) * sizeof *bits_out);
    if (!sf_message_is_bound(message)) {
        return;
    }
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        const unsigned found = find_in_fields(c, message, 0);
        if (((found & FOUND_NO_READING) != 0 && !c->excludes_texts) ||
            ((found & FOUND_ANY) == FOUND_NOTHING && is_no_reading)) {
            bits_out[c->number / 64] |= UINT64_C(1) << c->number % 64;
        }
    }
}

/* ---- remembered values ----------------------------------------------------------------------------------------- */

bool sf_comparisons_hold(const struct sf_delivery *delivery, const uint64_t *values) {
    bool value = false;
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->then[value]) {
        value = has_bit(values, c->number);
    }
    return value;
}

/* A step from one set of values to the next. */
struct step {
    const uint64_t *before;
    const uint64_t *after;
    uint64_t left[SF_MAX_COMPARISON_WORDS]; /* by `branch`: one of its comparisons turns false */
};

enum branch { BRANCH_FALSE, BRANCH_TRUE, BRANCH_NEW };

/* Judge the condition that begins at *at, and whose joints are deeper than `depth`. Leaves *at at its last comparison. */
static enum branch judge_branch(const struct step *step, const struct sf_comparison **at,
                                unsigned depth) {
    enum branch result = BRANCH_FALSE;
    if (has_bit(step->after, (*at)->number)) {
        const bool is_old =
            has_bit(step->before, (*at)->number) || has_bit(step->left, (*at)->branch);
        result = is_old ? BRANCH_TRUE : BRANCH_NEW;
    }
    while ((*at)->joint.depth > depth) {
        const struct joint joint = (*at)->joint;
        *at = (*at)->next;
        const enum branch operand = judge_branch(step, at, joint.depth);
        if (joint.is_and && (result == BRANCH_FALSE || operand == BRANCH_FALSE)) {
            result = BRANCH_FALSE;
        } else if (operand > result) {
            result = operand;
        }
    }
    return result;
}

bool sf_comparisons_add_branch(const struct sf_delivery *delivery, const uint64_t *before,
                               const uint64_t *after) {
    struct step step = {.before = before, .after = after};
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        if (has_bit(before, c->number) && !has_bit(after, c->number)) {
            step.left[c->branch / 64] |= UINT64_C(1) << c->branch % 64;
        }
    }
    const struct sf_comparison *first = delivery->comparisons;
    return judge_branch(&step, &first, 0) == BRANCH_NEW;
}
