/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/sys_topics.h"

#include "config/fingerprint.h"
#include "plugin/broker/broker.h"
#include "plugin/broker/decoding.h"

#include <inttypes.h>
#include <stdio.h>

#define PREFIX "$SYS/broker/subscription-filter/"

/* false: out of memory. */
static bool publish(const char *topic, uint64_t value) {
    char text[24];
    int bytes = snprintf(text, sizeof text, "%" PRIu64, value);
    return mosquitto_broker_publish_copy(NULL, topic, bytes, text, 0, true, NULL) == MOSQ_ERR_SUCCESS;
}

static void publish_counters(struct sys_topics *sys, const struct status *status) {
    const struct formats *formats = decoding_formats();
    const struct {
        const char *topic;
        uint64_t value;
    } rows[] = {
        {PREFIX "enabled", status->settings->live.enabled == FILTERING_ON},
        {PREFIX "subscriptions/count", status->store->subscriptions.n_held},
        {PREFIX "subscriptions/notGiven", status->defaults->missing},
        {PREFIX "filters/count", sf_schema_filters(status->schema)},
        {PREFIX "messages/passed", status->counts->passed},
        {PREFIX "messages/dropped", status->counts->dropped},
        {PREFIX "messages/droppedBytes", delivery_dropped_bytes(status->counts)},
        {PREFIX "messages/unknown", status->counts->unknown},
        {PREFIX "messages/undecided", status->counts->undecided},
        {PREFIX "messages/payloadTooLong", status->counts->too_long},
        {PREFIX "messages/retainedHeldBack", status->counts->retained_held_back},
        {PREFIX "messages/waiting", status->throttle_counts->waiting},
        {PREFIX "messages/unchanged", status->throttle_counts->unchanged},
        {PREFIX "messages/late", status->throttle_counts->late},
        {PREFIX "messages/beyondLimit", status->throttle_counts->beyond_limit},
        {PREFIX "messages/decoded", formats->n_decoded},
        {PREFIX "messages/undecodable", formats->n_undecodable},
        {PREFIX "births/count", formats->births.count},
        {PREFIX "births/bytes", formats->births.bytes},
        {PREFIX "refused/count", status->refusals->count},
        {PREFIX "notes/count", status->notes->count},
        {PREFIX "config/version",
         config_fingerprint(status->settings, status->permissions->rules, status->defaults->default_filters)},
        {PREFIX "config/rejected", status->is_config_rejected},
        {PREFIX "stateFile/failed", state_file_error(status->store->file) != 0},
        {PREFIX "selfCheck/failed", status->self_check_failure != NULL},
    };
    _Static_assert(sizeof rows / sizeof rows[0] == SYS_TOPICS, "one value is kept for each row");
    for (size_t i = 0; i < SYS_TOPICS; i++) {
        uint64_t value = rows[i].value;
        if (!sys->published || value != sys->values[i]) {
            sys->values[i] = publish(rows[i].topic, value) ? value : ~value; /* out of memory: again next time */
        }
    }
}

static bool publish_for_rule(const struct rule *rule, const char *name, uint64_t value) {
    char topic[sizeof PREFIX + RULE_NAME_BYTES + 32];
    snprintf(topic, sizeof topic, PREFIX "rules/%s/%s", rule->name, name);
    return publish(topic, value);
}

/* Publish how much each rule has denied. The topics of a removed rule keep their last values until the broker ends. */
static void publish_rules(struct permissions *permissions) {
    for (size_t i = 0; permissions->rules != NULL && i < permissions->rules->n; i++) {
        const struct rule *rule = &permissions->rules->list[i];
        struct rule_denials *denials = &permissions->denials[i];
        uint64_t value = denials->read.count + denials->write.count;
        if (!denials->is_published || denials->published != value) {
            denials->is_published =
                publish_for_rule(rule, "denied", value) && publish_for_rule(rule, "deniedWrites", denials->write.count);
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
    publish_counters(sys, status);
    publish_rules(permissions);
    sys->published = true;
    sys->published_at_s = now_s;
}
