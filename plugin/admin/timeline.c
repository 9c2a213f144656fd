/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/timeline.h"

#include "filter/base/hash.h"
#include "filter/host.h"
#include "plugin/admin/sample_message.h"
#include "util/clock.h"

static const double LAST_S = 253402300800; /* the year 10000 */

/* The answer of a message stands for it while it waits. */
static void *keep_answer(const void *own) {
    return (void *)(uintptr_t)own;
}

static void free_nothing(void *copy) {
    (void)copy;
}

bool timeline_remember(const struct sf_filter *filter) {
    const struct sf_delivery *delivery = sf_filter_delivery(filter);
    return delivery != NULL &&
           (delivery->every_s > 0 || delivery->has_changed || delivery->has_becomes || delivery->silent_s > 0);
}

bool timeline_begin(struct timeline *timeline, struct sf_filter *filter) {
    *timeline = (struct timeline){
        .filter = filter,
        .host = {.copy = keep_answer, .free = free_nothing},
        .budget = {.max_topics = SIZE_MAX, .max_waiting_bytes = SIZE_MAX},
    };
    if (sf_filter_delivery(filter) == NULL) {
        return true;
    }
    timeline->host.all = timeline->budget;
    sf_hash_make_key(timeline->host.key);
    timeline->throttle = throttle_new(filter, &timeline->host, &timeline->budget);
    return timeline->throttle != NULL;
}

static bool arrive(json_t *answer, uint64_t at_ms) {
    return json_object_set_new(answer, "arrives", json_real((double)at_ms / 1000)) == 0;
}

/* Let everything arrive that is due before `until_ms`. */
static bool deliver_due(struct timeline *timeline, uint64_t until_ms) {
    bool done = true;
    for (uint64_t due_ms; timeline->throttle != NULL && (due_ms = throttle_next_ms(timeline->throttle)) < until_ms;) {
        json_t *answer = throttle_due(timeline->throttle, due_ms);
        done = (answer == NULL || arrive(answer, due_ms)) && done;
    }
    return done;
}

/* Read when the message came. Without a time it is now, or the time of the message before it; so it is with an earlier time. */
static bool read_time(json_t *described, uint64_t *now_ms) {
    const json_t *time = json_object_get(described, "time");
    double s = json_number_value(time);
    if (time != NULL && (!json_is_number(time) || !(s >= 0 && s < LAST_S))) {
        return false;
    }
    uint64_t ms = time != NULL ? (uint64_t)(s * 1000 + 0.5) : *now_ms == 0 ? (uint64_t)clock_wall_s() * 1000 : 0;
    *now_ms = ms > *now_ms ? ms : *now_ms;
    return true;
}

/* Whether the message arrives now. */
static bool take(struct timeline *timeline, json_t *described, struct sf_message *message, const json_t *answer) {
    enum sf_truth truth = sf_eval(timeline->filter, message);
    if (timeline->throttle == NULL) {
        return truth == SF_TRUE;
    }
    const json_t *topic = sample_message_text(described, "topic"), *payload = sample_message_text(described, "payload");
    struct throttle_message offered = {
        .topic = json_string_value(topic),
        .topic_bytes = json_string_length(topic),
        .payload = json_string_value(payload),
        .payload_bytes = json_string_length(payload),
        .content = message,
        .own = answer,
        .payload_hash = payload == NULL ? (uint64_t)(uintptr_t)answer : 0, /* unlike any other */
    };
    return throttle_take(timeline->throttle, &offered, truth, timeline->now_ms) == THROTTLE_DELIVER;
}

bool timeline_take(struct timeline *timeline, json_t *described, struct sf_message *message, json_t *answer,
                   const char **error) {
    if (!read_time(described, &timeline->now_ms)) {
        *error = "time is a number: seconds since 1970";
        return false;
    }
    return deliver_due(timeline, timeline->now_ms) &&
           (!take(timeline, described, message, answer) || arrive(answer, timeline->now_ms)) &&
           (sf_eval(timeline->filter, message) != SF_TRUE ||
            sample_message_add_payload(timeline->filter, message, answer));
}

bool timeline_finish(struct timeline *timeline) {
    return deliver_due(timeline, THROTTLE_NEVER);
}

void timeline_end(struct timeline *timeline) {
    throttle_free(timeline->throttle);
}
