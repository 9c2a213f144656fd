/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/sys_topics.h"

#include "config/fingerprint.h"
#include "plugin/broker/broker.h"

#include <inttypes.h>
#include <stdio.h>

#define PREFIX "$SYS/broker/subscription-filter/"

static uint64_t enabled(const struct status *status) {
    return status->settings->live.enabled == FILTERING_ON;
}

static uint64_t subscriptions(const struct status *status) {
    return status->store->subscriptions.n_held;
}

static uint64_t filters(const struct status *status) {
    return sf_schema_filters(status->schema);
}

static uint64_t passed(const struct status *status) {
    return status->counts->passed;
}

static uint64_t dropped(const struct status *status) {
    return status->counts->dropped;
}

static uint64_t unknown(const struct status *status) {
    return status->counts->unknown;
}

static uint64_t waiting(const struct status *status) {
    return status->throttle_counts->waiting;
}

static uint64_t unchanged(const struct status *status) {
    return status->throttle_counts->unchanged;
}

static uint64_t late(const struct status *status) {
    return status->throttle_counts->late;
}

static uint64_t beyond_limit(const struct status *status) {
    return status->throttle_counts->beyond_limit;
}

static uint64_t refused(const struct status *status) {
    return status->refusals->count;
}

static uint64_t notes(const struct status *status) {
    return status->notes->count;
}

static uint64_t version(const struct status *status) {
    return config_fingerprint(status->settings, status->permissions->rules, status->defaults->default_filters);
}

/* clang-format off */
static const struct {
    const char *topic;
    uint64_t (*value)(const struct status *status);
} topics[SYS_TOPICS] = {
    {PREFIX "enabled", enabled},
    {PREFIX "subscriptions/count", subscriptions},
    {PREFIX "filters/count", filters},
    {PREFIX "messages/passed", passed},
    {PREFIX "messages/dropped", dropped},
    {PREFIX "messages/unknown", unknown},
    {PREFIX "refused/count", refused},
    {PREFIX "notes/count", notes},
    {PREFIX "config/version", version},
    {PREFIX "messages/waiting", waiting},
    {PREFIX "messages/unchanged", unchanged},
    {PREFIX "messages/late", late},
    {PREFIX "messages/beyondLimit", beyond_limit},
};
/* clang-format on */

/* false: out of memory. */
static bool publish(const char *topic, uint64_t value) {
    char text[24];
    int bytes = snprintf(text, sizeof text, "%" PRIu64, value);
    return mosquitto_broker_publish_copy(NULL, topic, bytes, text, 0, true, NULL) == MOSQ_ERR_SUCCESS;
}

/* Publish how much each rule has denied. The topic of a removed rule keeps its last value until the broker ends. */
static void publish_rules(struct permissions *permissions) {
    for (size_t i = 0; permissions->rules != NULL && i < permissions->rules->n; i++) {
        char topic[sizeof PREFIX + RULE_NAME_BYTES + 32];
        struct rule_denials *denials = &permissions->denials[i];
        uint64_t value = denials->read.count + denials->write.count;
        snprintf(topic, sizeof topic, PREFIX "rules/%s/denied", permissions->rules->list[i].name);
        if (!denials->is_published || denials->published != value) {
            denials->is_published = publish(topic, value);
            denials->published = value;
        }
    }
}

void sys_topics_tick(struct sys_topics *sys, const struct status *status, struct permissions *permissions,
                     time_t now_s) {
    time_t interval_s = (time_t)status->settings->sys_interval_s;
    bool is_early = now_s - sys->published_at_s < interval_s && now_s >= sys->published_at_s;
    if (interval_s == 0 || (sys->published && is_early)) {
        return;
    }
    for (size_t i = 0; i < SYS_TOPICS; i++) {
        uint64_t value = topics[i].value(status);
        if (sys->published && value == sys->values[i]) {
            continue;
        }
        sys->values[i] = publish(topics[i].topic, value) ? value : ~value; /* out of memory: again next time */
    }
    publish_rules(permissions);
    sys->published = true;
    sys->published_at_s = now_s;
}
