/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The work is calculated from the sizes, not measured, so that the same messages always give the same result.
 */
#include "plugin/deliver/retained_budget.h"

#include "plugin/broker/broker.h"

enum {
    MOST = 5000000, /* between two TICKs */
    FREE = 8000,    /* for each message: the broker needs this time to send one */
    OPERATOR = 16,  /* work for an operator */
};

static uint64_t property_bytes(const mosquitto_property *p) {
    uint64_t bytes = 0;
    for (; p != NULL && mosquitto_property_string_value_length != NULL; p = mosquitto_property_next(p)) {
        bytes +=
            mosquitto_property_identifier(p) == MQTT_PROP_USER_PROPERTY ? mosquitto_property_string_value_length(p) : 0;
    }
    return bytes;
}

/* A payload is read once, and each search goes through a text that can be all of it. */
static uint64_t work_of(const struct sf_filter *filter, const struct mosquitto_evt_acl_check *check) {
    uint64_t searches = sf_filter_searches(filter);
    uint64_t payload = sf_filter_path(filter, 0, NULL) == NULL ? 0 : check->payloadlen;
    uint64_t text = searches == 0 ? 0 : payload + property_bytes(check->properties);
    return payload + searches * text + OPERATOR * sf_filter_operators(filter);
}

bool retained_budget_allows(struct retained_budget *work, const struct sf_filter *filter,
                            const struct mosquitto_evt_acl_check *check) {
    uint64_t more = work_of(filter, check);
    more = more <= FREE ? 0 : more - FREE;
    if (more == 0 || work->done + more <= MOST) {
        work->done += more;
        return true;
    }
    if (work->unfiltered++ == 0) {
        log_text(work->client, mosquitto_client_id(check->client));
    }
    return false;
}

void retained_budget_tick(struct retained_budget *work) {
    if (work->unfiltered > 0) {
        log_notice(
            "client %s: %llu retained messages were delivered without the filter, which would have kept the broker "
            "busy for too long. They are large, or the filter has many searches.",
            work->client, (unsigned long long)work->unfiltered);
    }
    work->done = 0;
    work->unfiltered = 0;
}
