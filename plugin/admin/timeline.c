/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/timeline.h"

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

static void arrive(void *user, void *answer, uint64_t at_ms) {
    struct timeline *timeline = user;
    timeline->failed |= json_object_set_new(answer, "arrives", json_real((double)at_ms / 1000)) != 0;
}

/* 0 is no limit. */
static size_t lower_limit(size_t a, size_t b) {
    return a != 0 && (b == 0 || a < b) ? a : b;
}

bool timeline_begin(struct timeline *timeline, struct sf_filter *filter, const struct settings *settings,
                    bool is_whole) {
    const struct simulator_settings chosen = {
        .per_topic = settings->per_topic,
        .max_topics = lower_limit(settings->max_topics_per_client, settings->max_topics),
    };
    *timeline = (struct timeline){.is_whole = is_whole};
    return simulator_init(&timeline->simulator, filter, chosen,
                          (struct simulator_receiver){keep_answer, free_nothing, arrive, timeline});
}

/* Go to the time of a message. Without one, the first message comes now, and any other with the one before it. */
static bool advance(struct timeline *timeline, const json_t *time) {
    double s = json_number_value(time);
    if (time != NULL && (!json_is_number(time) || !(s >= 0 && s < LAST_S))) {
        return false;
    }
    if (time == NULL && timeline->simulator.now_ms == 0) {
        s = (double)clock_wall_s();
    }
    simulator_advance(&timeline->simulator, (uint64_t)(s * 1000 + 0.5));
    return true;
}

static struct sf_text text_of(const json_t *string) {
    return (struct sf_text){string == NULL ? "" : json_string_value(string), json_string_length(string)};
}

static void publish(struct timeline *timeline, json_t *described, struct sf_message *message, json_t *answer) {
    const json_t *payload = sample_message_text(described, "payload");
    const struct simulator_message published = {
        .topic = text_of(sample_message_text(described, "topic")),
        .payload = text_of(payload),
        .is_incomplete = payload == NULL && !timeline->is_whole,
        .is_retained = json_is_true(json_object_get(json_object_get(described, "attributes"), "$retain")),
        .content = message,
        .own = answer,
    };
    if (simulator_publish(&timeline->simulator, &published) == THROTTLE_DELIVER) {
        arrive(timeline, answer, timeline->simulator.now_ms);
    }
}

json_t *timeline_take(struct timeline *timeline, json_t *described, struct sf_message *message, const char **error) {
    const struct sf_filter *filter = timeline->simulator.filter;
    if (!sample_message_bind(message, described, timeline->is_whole, error)) {
        return NULL;
    }
    if (!advance(timeline, json_object_get(described, "time"))) {
        *error = "time is a number: seconds since 1970";
        return NULL;
    }
    json_t *answer = sample_message_judge(filter, message);
    if (answer != NULL) {
        publish(timeline, described, message, answer);
        timeline->failed |= sf_eval(filter, message) == SF_TRUE && !sample_message_add_payload(filter, message, answer);
    }
    return answer;
}

bool timeline_finish(struct timeline *timeline) {
    simulator_advance(&timeline->simulator, THROTTLE_NEVER);
    return !timeline->failed;
}

void timeline_end(struct timeline *timeline) {
    simulator_deinit(&timeline->simulator);
}
