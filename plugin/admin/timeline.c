/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/timeline.h"

#include "plugin/admin/sample_message.h"

/* The simulator's "copy" of a deferred message is just a pointer to its answer, so that arrive() can add the time. */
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

bool timeline_begin(struct timeline *timeline, const struct trial *trial, bool is_whole) {
    *timeline = (struct timeline){.is_whole = is_whole};
    return simulator_init(&timeline->simulator, trial->filter, trial_simulator_settings(trial),
                          (struct simulator_receiver){keep_answer, free_nothing, arrive, timeline});
}

json_t *timeline_take(struct timeline *timeline, json_t *described, struct sf_message *message, const char **error) {
    const struct sf_filter *filter = timeline->simulator.filter;
    if (!sample_message_bind(message, described, timeline->is_whole, error)) {
        return NULL;
    }
    if (!trial_advance(&timeline->simulator, json_object_get(described, "time"), error)) {
        return NULL;
    }
    json_t *answer = sample_message_judge(filter, message);
    if (!timeline->is_whole) { /* testDelivery adds "decoded" itself, once for all subscriptions */
        sample_message_add_decoded(described, answer);
    }
    if (answer != NULL) {
        char reason[THROTTLE_REASON_BYTES];
        enum throttle_answer state =
            trial_publish(&timeline->simulator, message, described, timeline->is_whole, answer, reason);
        if (state == THROTTLE_DELIVER) {
            arrive(timeline, answer, timeline->simulator.now_ms);
        } else {
            timeline->failed |= !trial_add_reason(answer, state, reason);
        }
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
