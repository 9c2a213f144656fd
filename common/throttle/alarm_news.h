/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What one message shows about the earlier alarms of its key. The news does not use the throttle's records, because a
 * restart or a limit can lose them. Then "no leak" would seem to end a smoke alarm of `leak OR smoke`. */
#ifndef THROTTLE_ALARM_NEWS_H
#define THROTTLE_ALARM_NEWS_H

#include "common/throttle/throttle.h"

enum alarm_news {
    NEWS_NONE,
    NEWS_ENDED,
    NEWS_MAY_BE_BACK, /* the condition may be back, but the message has begun no alarm or wait */
};

/* For a throttle with alarms. Call this after throttle_take, with its `truth` and its answer. */
enum alarm_news alarm_news_of(const struct throttle *throttle, struct throttle_message *message,
                              enum sf_truth truth, enum throttle_answer answer);

/* Whether the message ends the key's last alarm, given the throttle's records. For example, "no smoke" ends an alarm of
 * `leak OR smoke` that only smoke has raised. As for NEWS_ENDED, null and the words for a missing reading do not. */
bool alarm_is_cleared(const struct throttle *throttle, struct throttle_message *message,
                      enum throttle_answer answer, const struct throttle_ticket *ticket);

#endif
