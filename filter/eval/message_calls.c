/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Calculates the calls of functions (model/call.h) for a message, when somebody first needs them. */
#include "filter/eval/message.h"

#include <time.h>

#include "filter/base/letters.h"
#include "filter/base/timestamp.h"
#include "filter/model/ast.h"

/* ---- letter case ------------------------------------------------------------------------------------------------- */

/* Copy `text` to `out`, as the LOWER or UPPER in `slot` converts it. */
static void fold(const struct sf_message *message, uint32_t slot, enum sf_letters letters,
                 struct sf_text text, char *out) {
    const bool is_lower = letters == SF_LETTERS_LOWER;
    if (sf_letters_convert_ascii(out, text, is_lower)) {
        const struct sf_field field = sf_fields_at(&message->schema->fields, slot);
        if (!sf_field_converts_only_ascii(&field)) {
            sf_letters_convert_others(out, text.bytes, is_lower);
        }
    }
}

bool sf_message_reserve_folded(struct sf_message *message, size_t bytes) {
    if (bytes <= message->folded_part_bytes) {
        return true;
    }
    const size_t doubled = 2 * message->folded_part_bytes;
    const size_t part_bytes = bytes > doubled ? bytes : doubled;
    char *folded = sf_blocks_add(&message->folded_blocks, part_bytes, 4);
    if (folded != NULL) {
        message->folded = folded;
        message->folded_part_bytes = part_bytes;
    }
    return folded != NULL;
}

/* One of the two parts that take turns. */
static char *next_folded_part(struct sf_message *message) {
    return message->folded + (2 + message->n_folded++ % 2) * message->folded_part_bytes;
}

struct sf_text sf_message_fold(struct sf_message *message, uint32_t at) {
    struct sf_value *value = &message->values[at];
    const size_t part_bytes = message->folded_part_bytes;
    bool is_kept = value->bytes <= 2 * part_bytes - message->kept_folded_bytes;
    char *out = is_kept ? message->folded + message->kept_folded_bytes : next_folded_part(message);
    fold(message, at, value->letters, (struct sf_text){message->texts[at], value->bytes}, out);
    if (is_kept) { /* from now on it is an ordinary string */
        message->kept_folded_bytes += value->bytes;
        message->texts[at] = out;
        value->state &= (uint8_t)~SF_VALUE_FOLDED;
    }
    return (struct sf_text){out, value->bytes};
}

/* Store the text of another value, to be read in lower or upper case. `kind`: SF_VALUE_CONTAINER, or 0. */
static void set_folded(struct sf_message *message, uint32_t slot, struct sf_text text,
                       enum sf_letters letters, unsigned kind) {
    char first[sizeof(uint64_t) + 3]; /* the word can end with the first byte of a letter */
    size_t n = text.bytes < sizeof first ? text.bytes : sizeof first;
    fold(message, slot, letters, (struct sf_text){text.data, n}, first);
    sf_value_set_text(&message->values[slot], text, SF_VALUE_TEXT | SF_VALUE_FOLDED | kind);
    message->values[slot].letters = (uint8_t)letters;
    message->values[slot].word = sf_text_word(first, n);
    message->texts[slot] = text.data;
}

/* ---- the stages -------------------------------------------------------------------------------------------------- */

static int64_t now_us(struct sf_message *message) {
    if (message->now_source == SF_NOW_UNSET) {
        struct timespec now = {0};
        clock_gettime(CLOCK_REALTIME, &now);
        message->now_us = now.tv_sec * SF_US_PER_S + now.tv_nsec / 1000;
        message->now_source = SF_NOW_FROM_CLOCK;
    }
    return message->now_us;
}

/* The text as its stage must see it. */
static inline struct sf_text in_its_case(struct sf_message *message, uint32_t slot,
                                         struct sf_call_text at) {
    if (at.letters == 0 || at.text.bytes == 0) {
        return at.text;
    }
    char *out = next_folded_part(message);
    fold(message, slot, at.letters, at.text, out);
    return (struct sf_text){out, at.text.bytes};
}

static inline struct sf_call_text run_text_stages(struct sf_message *message, uint32_t slot,
                                                  const struct sf_call *call,
                                                  struct sf_text argument) {
    struct sf_call_text at = {call->stages, argument};
    struct sf_text seen = {0}; /* at.text in its letter case; without data: not converted yet */
    for (; at.stage < call->stages + call->n_stages; at.stage++) {
        const struct sf_function *function = at.stage->function;
        if (function->letters != 0) {
            at.letters = function->letters;
            seen.data = NULL;
            continue;
        }
        if (function->part_of == NULL) {
            return at;
        }
        at.text.data = at.text.data == NULL ? "" : at.text.data; /* an empty part is not missing */
        seen = seen.data == NULL ? in_its_case(message, slot, at) : seen;
        const struct sf_text part = function->part_of(seen, at.stage->string, at.stage->integer);
        if (part.data == NULL) {
            return at;
        }
        /* Another letter case has the same offsets. */
        at.text = (struct sf_text){at.text.data + (part.data - seen.data), part.bytes};
        seen = part;
    }
    at.stage = NULL;
    return at;
}

/* False: out of memory, which is reported. */
static inline bool reserve_for(struct sf_message *message, const struct sf_call *call,
                               size_t bytes) {
    if (call->letters != 0 && !sf_message_reserve_folded(message, bytes)) {
        sf_message_report_no_memory(message);
        return false;
    }
    return true;
}

bool sf_message_call_text(struct sf_message *message, uint32_t slot, struct sf_text argument,
                          struct sf_call_text *at_out) {
    const struct sf_call *call = sf_fields_call(&message->schema->fields, slot);
    if (!reserve_for(message, call, argument.bytes)) {
        return false;
    }
    *at_out = run_text_stages(message, slot, call, argument);
    return true;
}

/* `at` has reached the stage that gives a number. */
static inline struct sf_number run_number_stages(struct sf_message *message, uint32_t slot,
                                                 const struct sf_call *call,
                                                 struct sf_call_text at) {
    const struct sf_text seen = in_its_case(message, slot, at);
    struct sf_number number = sf_call_number(
        call, at.stage, seen, call->reader->reads_clock ? now_us(message) : 0, message->is_fresh);
    if (number.kind == SF_NUMBER_DIGITS) { /* `seen` may be a copy that does not last */
        number.digits = at.text.data + (number.digits - seen.data);
    }
    return number;
}

bool sf_message_call_has_number(struct sf_message *message, uint32_t slot, struct sf_call_text at) {
    const struct sf_call *call = sf_fields_call(&message->schema->fields, slot);
    return !sf_call_lacks_part(at) &&
           run_number_stages(message, slot, call, at).kind != SF_NUMBER_NONE;
}

/* A rank cannot hold an integer beyond 64 bits, so this result also has a text: its part of the argument. */
static void set_large_integer(struct sf_message *message, uint32_t slot, struct sf_number number) {
    struct sf_text text = sf_digits_of(number);
    while (number.n_digits < 0 && text.data[0] != '-') {
        text = (struct sf_text){text.data - 1, text.bytes + 1};
    }
    sf_value_set_text(&message->values[slot], text, 0);
    sf_value_set_number(&message->values[slot], number);
    message->texts[slot] = text.data;
}

/* Remember to empty the slot of a function: after the message, or after the present element. */
static void touch_function(struct sf_message *message, uint32_t slot, uint32_t argument) {
    if (sf_fields_source(&message->schema->fields, argument) == SF_SOURCE_ELEMENTS) {
        message->element_calls[message->n_element_calls++] = slot;
        message->n_slow_steps += SF_SLOW_STEPS - 1;
    } else {
        message->touched[message->n_touched++] = slot;
    }
}

void sf_message_calculate(struct sf_message *message, uint32_t slot, const struct sf_call *call) {
    const struct sf_function *reader = call->reader;
    const struct sf_value *value = &message->values[call->argument];
    touch_function(message, slot, call->argument);
    message->values[slot].bytes = SF_NO_RESULT;
    if (!reserve_for(message, call, value->bytes)) {
        return;
    }
    struct sf_call_text at =
        run_text_stages(message, slot, call, sf_message_text(message, call->argument));
    if (at.stage == NULL && at.letters != 0) {
        /* A part of a container's text is only a text. */
        set_folded(message, slot, at.text, at.letters,
                   call->takes_part ? 0 : value->state & SF_VALUE_CONTAINER);
        return;
    }
    if (at.stage == NULL) {
        sf_value_set_text(&message->values[slot], at.text, SF_VALUE_TEXT);
        message->texts[slot] = at.text.data;
        return;
    }
    if (sf_call_lacks_part(at)) {
        return;
    }
    if ((value->state & SF_VALUE_CONTAINER) != 0 && !sf_value_is_filled(value) &&
        reader->counts_characters && !call->takes_part) {
        at.text.bytes = 0;
    }
    const struct sf_number number = run_number_stages(message, slot, call, at);
    if (number.kind == SF_NUMBER_DIGITS) {
        set_large_integer(message, slot, number);
    } else if (number.kind != SF_NUMBER_NONE) {
        sf_value_set_number(&message->values[slot], number);
        message->values[slot].bytes = SF_ABSENT;
    } else if (reader->may_be_meant != NULL && reader->may_be_meant(at.text)) {
        message->unread |= SF_UNREAD_ARGUMENT;
    }
}
