/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The JSON text of an array or object with its escapes decoded. Searches read it too, because many programs write Küche
 * as K\u00fcche. A text is decoded when the first search needs it, and remembered until the payload changes.
 *
 * A quote inside a string becomes a NUL, which no pattern has. So it cannot pass for the end of that string. */
#ifndef SUBFILTER_DECODED_H
#define SUBFILTER_DECODED_H

#include "filter/compile/program.h"
#include "filter/eval/message.h"

/* The bits of sf_message.escapes. */
enum { SF_ESCAPES_SOUGHT = 1, SF_ESCAPES_IN_PAYLOAD = 2, SF_ESCAPES_DECODED = 4 };

/* A quick test for values[at]. Most payloads have no escapes at all, and one look at them serves all searches. */
static inline bool sf_may_have_escapes(struct sf_message *message, uint32_t at) {
    if (at >= message->n_slots || (message->values[at].state & SF_VALUE_CONTAINER) == 0) {
        return true; /* it is in a User Property */
    }
    if ((message->escapes & SF_ESCAPES_SOUGHT) == 0) {
        const bool has_escapes = sf_text_has(sf_json_document(&message->json), '\\');
        message->escapes |= SF_ESCAPES_SOUGHT | (has_escapes ? SF_ESCAPES_IN_PAYLOAD : 0);
    }
    return (message->escapes & SF_ESCAPES_IN_PAYLOAD) != 0;
}

/* The decoded text of values[at], which must be valid JSON, or LOWER or UPPER of that. It lives until the next call.
 * It is empty if there are no escapes. Without data: out of memory, which the message has recorded. */
struct sf_text sf_decoded_text(struct sf_message *message, uint32_t at);

/* Whether a CONTAINS or LIKE finds its pattern in that text. False if there are no escapes. */
enum sf_truth sf_decoded_search(const struct sf_instruction *search, struct sf_message *message,
                                uint32_t at);

/* NULL is allowed. */
void sf_decoded_free(struct sf_decoded_texts *texts);

#endif
