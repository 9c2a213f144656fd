/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/alarm_news.h"

#include "throttle/becomes.h"

static bool is_unreadable(const struct throttle *throttle, const struct throttle_message *message) {
    return message->payload_bytes > sf_filter_max_payload_bytes(throttle->filter) ||
           sf_message_structure(message->content) == SF_CONTENT_UNREADABLE;
}

enum alarm_news alarm_news_of(const struct throttle *throttle, struct throttle_message *message,
                              enum sf_truth truth, enum throttle_answer answer) {
    const struct sf_delivery *delivery = throttle->delivery;
    if (answer != THROTTLE_DROP) {
        /* A watchdog that is armed again ends the silence. Not so with `changed`: a stuck value counts as a change once
         * the old one is forgotten. */
        return delivery->silent_s > 0 && !delivery->has_changed ? NEWS_ENDED : NEWS_NONE;
    }
    if (is_unreadable(throttle, message)) {
        return NEWS_DOUBT;
    }
    return delivery->has_becomes ? becomes_news(throttle, message, truth) : NEWS_NONE;
}
