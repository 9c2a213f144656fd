/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The delivery option `becomes`, with those that refine it. Only for this folder. */
#ifndef THROTTLE_BECOMES_H
#define THROTTLE_BECOMES_H

#include "common/throttle/alarm_news.h"
#include "common/throttle/state.h"

/* How many words a record needs for the results of the comparisons. 0 without `becomes`. */
size_t becomes_n_words(const struct sf_delivery *delivery);

/* With `partial`: whether a message that is not true by itself is true together with the earlier ones. */
bool becomes_is_completed(const struct throttle *throttle, struct throttle_message *message);

/* Take a true message. The first raises the alarm, or starts the wait of becomes:<time>. Later ones replace the deferred
 * message during the wait, and are repeats after it. */
enum throttle_answer becomes_take(struct throttle *throttle, struct throttle_message *message,
                                  const struct sample *sample, uint64_t now_ms,
                                  struct throttle_ticket *ticket);

/* The slow part of becomes_take_untrue. */
void becomes_take_end(struct throttle *throttle, struct throttle_message *message, uint64_t now_ms,
                      struct throttle_ticket *ticket);

/* Take a message that is false or unknown. It raises no alarm, but it may end one. Without `becomes`, do nothing. */
static inline void becomes_take_untrue(struct throttle *throttle, struct throttle_message *message,
                                       uint64_t now_ms, struct throttle_ticket *ticket) {
    if (throttle->delivery->has_becomes &&
        (remembers_healthy(throttle) || (throttle->records.n > 0 && !message->is_replay))) {
        becomes_take_end(throttle, message, now_ms, ticket);
    }
}

/* alarm_news_of for a readable message that was held back. It ends an alarm if the expression is false whatever earlier
 * messages said. */
enum alarm_news becomes_news(const struct throttle *throttle, struct throttle_message *message,
                             enum sf_truth truth);

/* alarm_is_cleared for `becomes`. */
bool becomes_is_cleared(const struct throttle *throttle, struct throttle_message *message,
                        const struct throttle_ticket *ticket);

/* Call this when the deferred message of a record is due, before it is taken out. */
void becomes_end_wait(const struct throttle *throttle, struct record *record);

/* Give a restored wait its saved results. NULL: none were saved, so take them from its message. */
void becomes_restore_wait(const struct throttle *throttle, struct record *record,
                          struct throttle_message *message, const uint64_t *saved);

/* Begin a wait again, as if its deferred message were the key's first. Not with `partial` or skip:first, where a first
 * message may not be enough to begin one. */
void becomes_begin_again(struct throttle *throttle, struct record *record, uint64_t now_ms);

#endif
