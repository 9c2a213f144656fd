/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/rule_arrays.h"

#include "filter/eval/decoded.h"
#include "filter/eval/elements.h"
#include "filter/eval/filter.h"
#include "filter/eval/property_arrays.h"
#include "filter/model/function.h"
#include "filter/model/operator.h"

/* ---- what an instruction reads --------------------------------------------------------------------------------- */

/* A path or a User Property that an instruction reads, directly or through a function. */
struct use {
    uint32_t slot;
    bool accepts_array;              /* at the end of the path; then it accepts an object too */
    const struct sf_instruction *by; /* NULL: the array is the list of a [*] */
};

static bool tests_presence(const struct sf_instruction *ip) {
    return ip->opcode == SF_OP_IS_PRESENT || ip->opcode == SF_OP_IS_FOUND ||
           ip->opcode == SF_OP_EXISTS;
}

static bool is_search(const struct sf_instruction *ip) {
    return ip != NULL && ip->opcode == SF_OP_TEXT && sf_operators[ip->op].is_search;
}

static bool accepts_array(const struct sf_instruction *ip) {
    return tests_presence(ip) ||
           (ip->opcode == SF_OP_TEXT && strcmp(sf_operators[ip->op].word, "CONTAINS") == 0) ||
           (ip->opcode == SF_OP_EQUAL && ip->bytes == 2 && ip->word == sf_text_word("[]", 2));
}

static bool reads_all_values(const struct sf_instruction *ip) {
    return (ip->special & SF_VALUE_EARLIER) != 0;
}

/* Returns 1, or 0 if the field in `slot` reads neither a path nor a single value of a User Property. */
static size_t find_use(const struct sf_fields *fields, const struct sf_instruction *ip,
                       uint32_t slot, struct use *use_out) {
    struct sf_field field = sf_fields_at(fields, slot);
    *use_out = (struct use){slot, accepts_array(ip), ip};
    if (field.source == SF_SOURCE_FUNCTION) {
        /* A part of an array's text says nothing about the other elements, not even to CONTAINS. */
        use_out->accepts_array = field.call->stages->function->counts_characters ||
                                 (use_out->accepts_array && !field.call->takes_part);
        use_out->slot = sf_fields_argument(fields, slot);
        field = sf_fields_at(fields, use_out->slot);
    }
    return field.source == SF_SOURCE_PROPERTY ? !reads_all_values(ip) : sf_field_is_path(&field);
}

static size_t find_uses(const struct sf_fields *fields, const struct sf_instruction *ip,
                        struct use uses_out[2]) {
    size_t n = 0;
    if (sf_operands_have_field(sf_operands_of(ip->opcode))) {
        n += find_use(fields, ip, ip->slot, uses_out);
    }
    if (ip->opcode == SF_OP_EQUAL_FIELDS || ip->opcode == SF_OP_LOAD_FIELD) {
        n += find_use(fields, ip, ip->other_slot, uses_out + n);
    }
    return n;
}

/* ---- what the message has there -------------------------------------------------------------------------------- */

static bool begins_like_object(uint64_t word) {
    return *(const char *)&word == '{';
}

static bool is_object(struct sf_message *message, uint32_t slot) {
    const struct sf_value *value = sf_message_value(message, slot, 0);
    return (value->state & SF_VALUE_CONTAINER) != 0 && begins_like_object(value->word);
}

/* Whether all values of an IN are like '{}' and '[]'. */
static bool lists_containers(const struct sf_instruction *ip) {
    const struct sf_set_text *texts = sf_instruction_data(ip);
    uint32_t i = 0;
    while (i < ip->n_texts &&
           (begins_like_object(texts[i].word) || texts[i].word == sf_text_word("[]", 2))) {
        i++;
    }
    return i == ip->n_texts && ip->n_numbers == 0;
}

/* Whether a condition compares an object with another one, or with a string that begins like one. */
static bool compares_objects(const struct sf_instruction *ip, struct sf_message *message) {
    const enum sf_operands operands = sf_operands_of(ip->opcode);
    if (!sf_operands_have_field(operands) || !is_object(message, ip->slot)) {
        return false;
    }
    if (operands == SF_OPERANDS_FIELD_FIELD) {
        return is_object(message, ip->other_slot);
    }
    if (operands == SF_OPERANDS_FIELD_WORD || operands == SF_OPERANDS_FIELD_TEXT) {
        return begins_like_object(ip->word);
    }
    return ip->opcode == SF_OP_TEXT ? sf_text_starts_with(sf_instruction_text(ip), "{")
                                    : operands == SF_OPERANDS_FIELD_SET && lists_containers(ip);
}

/* Whether a search misses its pattern in the JSON of values[at] only because of escapes. */
static bool is_escaped(const struct sf_instruction *ip, struct sf_message *message, uint32_t at) {
    return is_search(ip) && (sf_message_value(message, at, 0)->state & SF_VALUE_ABSENT) == 0 &&
           sf_decoded_search(ip, message, at) != SF_FALSE &&
           !sf_operators[ip->op].test(sf_message_text(message, at), sf_instruction_text(ip));
}

/* For a container that is not empty, at the end of a path or in a User Property. */
static bool does_container_hide(struct sf_message *message, struct use use) {
    if (use.by == NULL) {
        return false;
    }
    return !(use.accepts_array || compares_objects(use.by, message)) ||
           is_escaped(use.by, message, use.by->slot);
}

static bool is_property_hidden(struct sf_message *message, struct use use) {
    if (!message->reads_elements || (use.accepts_array && !is_search(use.by))) {
        return false;
    }
    const struct sf_array array = sf_array_read(message, use.slot);
    return array.is_too_deep || array.state == SF_ARRAY_UNREADABLE ||
           (array.n > 0 && does_container_hide(message, use));
}

/* Whether the present value is hidden. For a path with [*], that is the value of the present element. */
static bool is_hidden(struct sf_message *message, struct use use) {
    const struct sf_fields *fields = &message->schema->fields;
    if (sf_fields_source(fields, use.slot) == SF_SOURCE_PROPERTY) {
        return is_property_hidden(message, use);
    }
    const struct sf_value *value = sf_message_value(message, use.slot, 0);
    if (!sf_message_has_json(message)) {
        return false;
    }
    if ((value->state & SF_VALUE_ABSENT) == 0) {
        return sf_value_is_filled(value) && does_container_hide(message, use);
    }
    return sf_fields_source(fields, use.slot) == SF_SOURCE_ELEMENTS
               ? sf_element_is_hidden(value)
               : sf_json_is_in_array(&message->json, &fields->paths,
                                     sf_fields_path(fields, use.slot));
}

bool sf_list_is_hidden(struct sf_message *message, uint32_t slot) {
    const struct sf_fields *fields = &message->schema->fields;
    const uint32_t list = sf_fields_argument(fields, slot);
    const struct sf_field field = sf_fields_at(fields, list);
    return sf_elements_read(message, slot)->hides_list ||
           (sf_field_is_path(&field) && is_hidden(message, (struct use){.slot = list}));
}

/* Whether any value of a path may be hidden. */
static bool has_hidden(struct sf_message *message, struct use use) {
    if (sf_fields_source(&message->schema->fields, use.slot) != SF_SOURCE_ELEMENTS) {
        return is_hidden(message, use);
    }
    const struct sf_elements *list = sf_elements_read(message, use.slot);
    for (uint32_t i = 0; i < list->n && (!use.accepts_array || is_search(use.by)); i++) {
        const struct sf_value *value = &list->values[i];
        if (sf_value_is_filled(value) &&
            (!use.accepts_array ||
             sf_text_has((struct sf_text){list->texts[i], value->bytes}, '\\'))) {
            return true;
        }
    }
    return list->hides_element || sf_list_is_hidden(message, use.slot);
}

const char *sf_path_with_array(const struct sf_filter *rule, const struct sf_rule_inputs *inputs,
                               struct sf_message *message) {
    if (!inputs->has_path || !sf_message_is_bound(message) ||
        (!inputs->has_list_path && sf_message_is_plain_object(message)) ||
        !(message->has_unread_payload || sf_message_has_json(message))) {
        return NULL;
    }
    const struct sf_fields *fields = &message->schema->fields;
    const struct sf_program *program = sf_filter_program(rule);
    for (uint32_t i = 0; i < program->n_instructions; i++) {
        struct use uses[2];
        for (size_t n = find_uses(fields, &program->code[i], uses); n > 0; n--) {
            if (has_hidden(message, uses[n - 1])) {
                return sf_fields_at(fields, uses[n - 1].slot).name.data;
            }
        }
    }
    return NULL;
}

/* ---- the second run -------------------------------------------------------------------------------------------- */

static bool reads_hidden(const struct sf_instruction *ip, struct sf_message *message) {
    struct use uses[2];
    const size_t n = find_uses(&message->schema->fields, ip, uses);
    return (n > 0 && is_hidden(message, uses[0])) || (n > 1 && is_hidden(message, uses[1]));
}

/* Go back to the outer group. Returns whether the inner one is hidden. */
static bool end_group(struct sf_hidden *hidden, const struct sf_instruction *ip, uint64_t bits) {
    const bool is_inner_hidden = hidden->group.has_condition && (bits & 3) == SF_HAS_UNKNOWN;
    const bool has_begin = ip->opcode == SF_OP_STORE || !ip->is_first;
    hidden->group = has_begin ? hidden->outer[ip->outer_depth] : (struct sf_hidden_group){0};
    return is_inner_hidden;
}

bool sf_hidden_step(struct sf_hidden *hidden, const struct sf_instruction *ip, uint64_t bits,
                    const uint8_t *truths, struct sf_message *message) {
    struct sf_hidden_group *group = &hidden->group;
    const enum sf_operands operands = sf_operands_of(ip->opcode);
    if (ip->opcode == SF_OP_BEGIN) {
        hidden->outer[ip->outer_depth] = *group;
        *group = (struct sf_hidden_group){0};
    } else if (ip->opcode == SF_OP_JOIN || ip->opcode == SF_OP_STORE) {
        const bool is_inner_hidden = end_group(hidden, ip, bits);
        *(ip->opcode == SF_OP_JOIN ? &group->has_condition : &group->has_operand) |=
            is_inner_hidden;
    } else if (ip->opcode == SF_OP_LOAD_FIELD) {
        group->has_operand |= reads_hidden(ip, message);
    } else if (ip->opcode == SF_OP_HOLDS) {
        /* It follows a loop, in which one element can decide. */
        group->has_condition |=
            truths[ip->left] == SF_UNKNOWN && (group->has_operand || message->has_hidden_element);
        group->has_operand = message->has_hidden_element = false;
    } else if (sf_operands_have_field(operands) || operands == SF_OPERANDS_NUMBERS ||
               operands == SF_OPERANDS_TRUTHS || operands == SF_OPERANDS_TRUTH ||
               ip->opcode == SF_OP_IS_NUMBER) {
        const bool is_condition_hidden = group->has_operand || reads_hidden(ip, message);
        *group = (struct sf_hidden_group){group->has_condition || is_condition_hidden, false};
        return is_condition_hidden;
    }
    return false;
}

/* ---- arrays in User Properties --------------------------------------------------------------------------------- */

bool sf_meets_property_array(const struct sf_instruction *ip, struct sf_message *message) {
    return sf_operands_have_field(sf_operands_of(ip->opcode)) && reads_all_values(ip) &&
           sf_fields_source(&message->schema->fields, ip->slot) == SF_SOURCE_PROPERTY &&
           sf_property_may_have_array(message, ip->slot);
}

bool sf_meets_hidden_element(const struct sf_instruction *ip, struct sf_message *message) {
    uint32_t places[SF_MAX_PROPERTIES];
    for (size_t n = tests_presence(ip) ? 0 : sf_message_find_values(message, ip->slot, places);
         n > 0; n--) {
        const struct sf_array array = sf_array_read(message, places[n - 1]);
        if (array.is_too_deep || (array.is_nested && !accepts_array(ip)) ||
            (array.n > 0 && is_escaped(ip, message, places[n - 1]))) {
            return true;
        }
    }
    return false;
}

bool sf_rule_meets_property_array(const struct sf_rule_inputs *inputs, struct sf_message *message) {
    for (const uint32_t *slot = inputs->property_slots; *slot != SF_NO_SLOT; slot++) {
        if (sf_message_is_bound(message) && sf_property_may_have_array(message, *slot)) {
            return true;
        }
    }
    return false;
}
