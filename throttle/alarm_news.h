/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What one message shows about the earlier alarms of its key. The throttle's records are not used, because a restart or
 * a limit can lose them. Then "no leak" would seem to end a smoke alarm of `leak OR smoke`. */
#ifndef THROTTLE_ALARM_NEWS_H
#define THROTTLE_ALARM_NEWS_H

#include "throttle/throttle.h"

enum alarm_news {
    NEWS_NONE,
    NEWS_ENDED,
    NEWS_DOUBT, /* the condition may be back, but the message has begun no alarm or wait */
};

/* For a throttle with alarms. Call this after throttle_take, with its `truth` and its answer. */
enum alarm_news alarm_news_of(const struct throttle *throttle, struct throttle_message *message,
                              enum sf_truth truth, enum throttle_answer answer);

#endif
