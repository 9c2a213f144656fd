/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Sparkplug's JSON omits the good quality 192, but .quality.Temp = 192 must match a good reading. So if a message has a
 * metric without a quality, we put 192 into the slot of that quality. Comparisons, functions, guards and explanations
 * all read the slot, and so agree. IS NULL and the host's sf_read_text ask whether the JSON has the field, and must
 * pass over an *implied* value. */
#ifndef SUBFILTER_IMPLIED_QUALITY_H
#define SUBFILTER_IMPLIED_QUALITY_H

#include "filter/eval/message.h"

/* The text of every implied value. Its address is the mark. */
extern const char sf_implied_quality[];

/* Call this when the JSON of a Sparkplug message has been read. `unread` is sf_decoded.unread_qualities. */
void sf_message_imply_qualities(struct sf_message *message, const struct sf_intern *unread);

/* Whether values[at], which has been fetched, is implied. */
static inline bool sf_message_implies(const struct sf_message *message, uint32_t at) {
    return message->texts[at] == sf_implied_quality &&
           (message->values[at].state & SF_VALUE_ABSENT) == 0;
}

#endif
