/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Finds the calls of functions that have no result although their argument has a value, and says why. */
#include "filter/eval/message.h"

#include "filter/eval/elements.h"
#include "filter/eval/filter.h"

static bool is_watched_no_number(const struct sf_filter *filter, const struct sf_message *message,
                                 uint32_t i) {
    return (message->values[sf_filter_watched(filter)[i]].state & SF_VALUE_NOT_NUMBER) != 0;
}

/* Not inline, so that the usual message, which has all numbers, saves no registers. */
__attribute__((noinline)) static bool prepare_watched(const struct sf_filter *filter,
                                                      struct sf_message *message) {
    for (uint32_t i = 0; i < filter->n_watched; i++) {
        if (is_watched_no_number(filter, message, i)) {
            (void)sf_message_prepare(message, sf_filter_watched(filter)[i], 0);
        }
    }
    return (message->unread & SF_UNREAD_ARGUMENT) != 0;
}

bool sf_filter_may_have_unread_argument(const struct sf_filter *filter,
                                        struct sf_message *message) {
    for (uint32_t i = 0; i < filter->n_watched && sf_message_is_bound(message); i++) {
        if (is_watched_no_number(filter, message, i)) {
            return prepare_watched(filter, message);
        }
    }
    return (message->unread & SF_UNREAD_ARGUMENT) != 0;
}

static struct sf_call_fault find_fault(struct sf_message *message, uint32_t slot,
                                       struct sf_text argument) {
    struct sf_call_text at;
    if (!sf_message_call_text(message, slot, argument, &at) || at.stage == NULL ||
        sf_message_call_has_number(message, slot, at)) {
        return (struct sf_call_fault){0};
    }
    const struct sf_function *function = at.stage->function;
    return (struct sf_call_fault){.why = function->why_none(at.text),
                                  .text = at.text,
                                  .is_of_part = at.text.bytes < argument.bytes,
                                  .lacks_part = sf_call_lacks_part(at),
                                  .is_meant = function->may_be_meant != NULL &&
                                              function->may_be_meant(at.text)};
}

static struct sf_call_fault find_fault_in_list(struct sf_message *message, uint32_t slot,
                                               const struct sf_elements *list) {
    enum { MAX_TRIED = 256 }; /* the elements of a list are usually alike */
    struct sf_call_fault first = {0};
    bool has_result = false;
    for (uint32_t i = 0; i < list->n && i < MAX_TRIED; i++) {
        const struct sf_call_fault fault =
            find_fault(message, slot, (struct sf_text){list->texts[i], list->values[i].bytes});
        if (fault.is_meant) {
            return fault;
        }
        first = i == 0 ? fault : first;
        has_result |= fault.why == NULL;
    }
    return has_result ? (struct sf_call_fault){0} : first;
}

struct sf_call_fault sf_message_call_fault(struct sf_message *message,
                                           const struct sf_field *field) {
    const struct sf_fields *fields = &message->schema->fields;
    const uint32_t slot = field->source == SF_SOURCE_FUNCTION && sf_message_is_bound(message)
                              ? sf_fields_find(fields, field)
                              : SF_NO_SLOT;
    if (slot == SF_NO_SLOT) {
        return (struct sf_call_fault){0};
    }
    const uint32_t argument = sf_fields_argument(fields, slot);
    if (sf_message_value(message, slot, 0)->bytes == SF_NO_RESULT) {
        return find_fault(message, slot, sf_message_text(message, argument));
    }
    const bool may_fail = field->call->takes_part || field->call->reader->why_none != NULL;
    if (may_fail && sf_fields_source(fields, argument) == SF_SOURCE_ELEMENTS &&
        (message->values[argument].state & SF_VALUE_ABSENT) != 0) {
        return find_fault_in_list(message, slot, sf_elements_read(message, argument));
    }
    return (struct sf_call_fault){0};
}
