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

/* The decoded text of values[at], which must be valid JSON, or LOWER or UPPER of that. It lives until the next call.
 * It is empty if there are no escapes. Without data: out of memory, which the message has recorded. */
struct sf_text sf_decoded_text(struct sf_message *message, uint32_t at);

/* Whether a CONTAINS or LIKE finds its pattern in that text. False if there are no escapes. */
enum sf_truth sf_decoded_search(const struct sf_instruction *search, struct sf_message *message,
                                uint32_t at);

/* NULL is allowed. */
void sf_decoded_free(struct sf_decoded_texts *texts);

#endif
