/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/rule_arrays.h"

#include "filter/eval/elements.h"
#include "filter/eval/filter.h"
#include "filter/eval/property_arrays.h"
#include "filter/model/function.h"
#include "filter/model/operator.h"

/* ---- what an instruction reads --------------------------------------------------------------------------------- */

/* A path or a User Property that an instruction reads, directly or through a function. */
struct use {
    uint32_t slot;
    bool accepts_array; /* at the end of the path */
};

static bool accepts_array(const struct sf_instruction *ip) {
    return ip->opcode == SF_OP_IS_PRESENT || ip->opcode == SF_OP_IS_FOUND ||
           ip->opcode == SF_OP_EXISTS ||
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
    *use_out = (struct use){slot, accepts_array(ip)};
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

static bool is_filled_array(const struct sf_value *value) {
    return sf_value_is_filled(value) && sf_value_begins_like_array(value);
}

/* Whether the present value is hidden. For a path with [*], that is the value of the present element. */
static bool is_hidden(struct sf_message *message, struct use use) {
    const struct sf_fields *fields = &message->schema->fields;
    if (sf_fields_source(fields, use.slot) == SF_SOURCE_PROPERTY) {
        if (!message->reads_elements || use.accepts_array) {
            return false;
        }
        const struct sf_array array = sf_array_read(message, use.slot);
        return array.n > 0 || array.state == SF_ARRAY_UNREADABLE;
    }
    const struct sf_value *value = sf_message_value(message, use.slot, 0);
    if (!sf_message_has_json(message)) {
        return false;
    }
    if ((value->state & SF_VALUE_ABSENT) == 0) {
        return !use.accepts_array && is_filled_array(value);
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
           (sf_field_is_path(&field) && is_hidden(message, (struct use){list, true}));
}

/* Whether any value of a path is hidden. */
static bool has_hidden(struct sf_message *message, struct use use) {
    if (sf_fields_source(&message->schema->fields, use.slot) != SF_SOURCE_ELEMENTS) {
        return is_hidden(message, use);
    }
    const struct sf_elements *list = sf_elements_read(message, use.slot);
    for (uint32_t i = 0; i < list->n && !use.accepts_array; i++) {
        if (is_filled_array(&list->values[i])) {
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

bool sf_meets_nested_array(const struct sf_instruction *ip, struct sf_message *message) {
    uint32_t places[SF_MAX_PROPERTIES];
    size_t n = accepts_array(ip) ? 0 : sf_message_find_values(message, ip->slot, places);
    while (n > 0 && !sf_array_read(message, places[n - 1]).is_nested) {
        n--;
    }
    return n > 0;
}

bool sf_rule_meets_property_array(const struct sf_rule_inputs *inputs, struct sf_message *message) {
    for (const uint32_t *slot = inputs->property_slots; *slot != SF_NO_SLOT; slot++) {
        if (sf_message_is_bound(message) && sf_property_may_have_array(message, *slot)) {
            return true;
        }
    }
    return false;
}
