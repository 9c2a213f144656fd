/* SPDX-License-Identifier: BSD-3-Clause
 *
 * An index of the User Properties that repeat a name. A key-value clause holds if it does for any of their values, so
 * 10,000 clauses could each read 256 values. With the index, a clause reads only the few that can decide it. */
#include "filter/eval/message.h"

#include "filter/compile/program.h"

/* How many of these sorted values come before `text`. Shorter texts come first. */
static size_t count_before(struct sf_message *message, const uint8_t *sorted, size_t n,
                           struct sf_text text) {
    size_t low = 0;
    for (size_t high = n; low < high;) {
        const size_t middle = (low + high) / 2;
        const struct sf_text other = sf_message_text(message, message->n_slots + sorted[middle]);
        if (sf_text_compare(other, text) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Returns how many earlier values the field has. */
static uint8_t sort_values(struct sf_message *message, uint32_t slot, uint8_t *sorted_out) {
    uint8_t n = 0;
    for (uint32_t at = slot; (message->values[at].state & SF_VALUE_EARLIER) != 0; n++) {
        at = sf_message_earlier(message, at);
        const size_t place = count_before(message, sorted_out, n, sf_message_text(message, at));
        memmove(sorted_out + place + 1, sorted_out + place, n - place);
        sorted_out[place] = (uint8_t)(at - message->n_slots);
    }
    return n;
}

/* Find the smallest and the largest value of one kind. Returns how many different ones these are. The kinds stay apart,
 * because a double can equal two different integers beyond 64 bits. */
static uint8_t find_extremes(struct sf_message *message, const uint8_t *values, size_t n,
                             enum sf_number_kind kind, uint8_t *extremes_out) {
    struct extreme {
        const uint8_t *value;
        struct sf_number number;
    } least = {0}, most = {0};
    for (const uint8_t *value = values; value < values + n; value++) {
        const struct extreme next = {value, sf_message_number(message, message->n_slots + *value)};
        if (next.number.kind != kind) {
            continue;
        }
        if (least.value == NULL || kind == SF_NUMBER_NONE) {
            least = most = next;
        } else if (sf_number_compare(next.number, least.number) == SF_LESS) {
            least = next;
        } else if (sf_number_compare(next.number, most.number) == SF_GREATER) {
            most = next;
        }
    }
    uint8_t n_extremes = 0;
    if (least.value != NULL) {
        extremes_out[n_extremes++] = *least.value;
    }
    if (most.value != least.value) {
        extremes_out[n_extremes++] = *most.value;
    }
    return n_extremes;
}

static void build_index(struct sf_message *message) {
    struct sf_repeats *repeats = &message->repeats;
    uint8_t start = 0;
    for (uint32_t i = 0; i < message->n_touched; i++) {
        const uint32_t slot = message->touched[i];
        if ((message->values[slot].state & SF_VALUE_EARLIER) == 0) {
            continue;
        }
        uint8_t *sorted = &repeats->sorted[start];
        struct sf_repeated_name name = {start, sort_values(message, slot, sorted), 0};
        for (enum sf_number_kind kind = SF_NUMBER_NONE; kind <= SF_NUMBER_DIGITS; kind++) {
            name.n_extremes += find_extremes(message, sorted, name.n_values, kind,
                                             &repeats->extremes[start + name.n_extremes]);
        }
        repeats->names[message->values[slot].earlier] = name;
        start += name.n_values;
    }
    repeats->is_indexed = true;
}

const uint8_t *sf_message_choose_earlier(struct sf_message *message,
                                         const struct sf_instruction *condition, size_t *n_out) {
    const struct sf_repeats *repeats = &message->repeats;
    const enum sf_opcode opcode = condition->opcode;
    /* These are < <= > >=, because = and != compare User Properties as texts. */
    const bool is_order = opcode == SF_OP_COMPARE_NUMBER || opcode == SF_OP_COMPARE_DIGITS;
    if (!is_order && opcode != SF_OP_EQUAL && opcode != SF_OP_EQUAL_LONG) {
        return NULL;
    }
    if (!repeats->is_indexed) {
        build_index(message);
    }
    const struct sf_repeated_name name = repeats->names[message->values[condition->slot].earlier];
    if (is_order) {
        *n_out = name.n_extremes;
        return &repeats->extremes[name.start];
    }
    const struct sf_text text =
        opcode == SF_OP_EQUAL ? (struct sf_text){(const char *)&condition->word, condition->bytes}
                              : sf_instruction_text(condition);
    const uint8_t *sorted = &repeats->sorted[name.start];
    const size_t place = count_before(message, sorted, name.n_values, text);
    *n_out = place < name.n_values ? 1 : 0;
    return sorted + place;
}
