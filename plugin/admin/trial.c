/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/trial.h"

#include "filter/host.h"
#include "plugin/admin/sample_message.h"
#include "plugin/message/decoding.h"
#include "util/clock.h"

static const double LAST_S = 253402300800; /* the year 10000 */

enum sf_status trial_compile(struct trial *trial, const struct sf_options *options, const char *text, size_t bytes,
                             struct sf_error *why) {
    trial->schema = sf_schema_new();
    if (trial->schema == NULL) {
        return SF_E_NOMEM;
    }
    sf_schema_set_max_payload_bytes(trial->schema, trial->settings->max_payload_bytes);
    enum sf_status status = sf_compile_delivery(trial->schema, options, text, bytes, &trial->filter, why);
    if (status != SF_OK) {
        return status;
    }
    trial->message = sf_message_new(trial->schema);
    return trial->message == NULL ? SF_E_NOMEM : SF_OK;
}

void trial_deinit(struct trial *trial) {
    sf_message_free(trial->message);
    sf_filter_unref(trial->filter);
    sf_schema_free(trial->schema);
}

/* The stricter of two limits, where 0 means no limit. */
static size_t lower_limit(size_t a, size_t b) {
    return a != 0 && (b == 0 || a < b) ? a : b;
}

struct simulator_settings trial_simulator_settings(const struct trial *trial) {
    const struct settings *settings = trial->settings;
    return (struct simulator_settings){
        .topic_filter = trial->topic_filter,
        .per_topic = settings->per_topic,
        .formats = decoding_formats(),
        .max_topics = lower_limit(settings->max_topics_per_client, settings->max_topics),
    };
}

bool trial_advance(struct simulator *simulator, const json_t *time, const char **error) {
    double s = json_number_value(time);
    if (time != NULL && (!json_is_number(time) || !(s >= 0 && s < LAST_S))) {
        *error = "time is a number: seconds since 1970";
        return false;
    }
    if (time == NULL && simulator->now_ms == 0) {
        s = (double)clock_wall_s();
    }
    simulator_advance(simulator, (uint64_t)(s * 1000 + 0.5));
    return true;
}

static struct sf_text text_of(const json_t *string) {
    return (struct sf_text){string == NULL ? "" : json_string_value(string), json_string_length(string)};
}

enum throttle_answer trial_publish(struct simulator *simulator, struct sf_message *message, json_t *described,
                                   bool is_whole, const void *own, char *reason_out) {
    const json_t *payload = sample_message_text(described, "payload");
    const struct simulator_message published = {
        .topic = text_of(sample_message_text(described, "topic")),
        .payload = text_of(payload),
        .is_incomplete = payload == NULL && !is_whole,
        .is_retained = json_is_true(json_object_get(json_object_get(described, "attributes"), "$retain")),
        .is_replay = json_is_true(json_object_get(described, "onSubscribe")),
        .content = message,
        .own = own,
        .reason_out = reason_out,
    };
    return simulator_publish(simulator, &published);
}

bool trial_add_reason(json_t *answer, enum throttle_answer state, const char *reason) {
    const char *key = state == THROTTLE_DELIVER ? "deliveryReason" : "optionsReason";
    return reason[0] == '\0' || json_object_set_new(answer, key, json_string(reason)) == 0;
}
