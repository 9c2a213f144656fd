/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/results.h"

#include "throttle/reason.h"

#include <stdlib.h>

static void miss(const struct throttle *throttle, const char *reason) {
    throttle->records.host->miss_results(throttle->user, reason);
}

void results_count_beyond_limit(struct throttle *throttle) {
    COUNT(&throttle->records, beyond_limit, 1);
    if (has_aggregates(throttle)) {
        miss(throttle, THROTTLE_MISSED_AT_LIMIT);
    }
}

/* ---- reading ----------------------------------------------------------------------------------------------------- */

static void report_fault(const struct throttle *throttle, const struct throttle_message *message,
                         const struct readings *readings) {
    if (readings->decoded != 0) {
        miss(throttle, THROTTLE_MISSED_DECODED);
    } else if (sf_message_decoding_fault(message->content) == NULL) { /* else it may be a death */
        bool is_too_long = message->payload_bytes > sf_filter_max_payload_bytes(throttle->filter);
        miss(throttle, is_too_long ? THROTTLE_MISSED_TOO_LONG : THROTTLE_MISSED_BROKEN);
    }
}

const struct readings *results_read(struct throttle *throttle, struct throttle_message *message,
                                    struct readings *uncached) {
    static const struct readings nothing;
    struct sample_cache *cache = message->cache;
    struct readings *readings = cache == NULL ? uncached : &cache->readings;
    if (message->is_replay) {
        return &nothing;
    }
    if (cache == NULL || cache->aggregated != throttle->delivery) {
        aggregates_read(throttle->delivery, message->content, readings);
    }
    if (cache != NULL) {
        cache->aggregated = throttle->delivery;
    }
    if ((readings->unreadable | readings->decoded) != 0) {
        report_fault(throttle, message, readings);
    }
    throttle->has_numbers = true;
    return readings;
}

void results_report_unread(struct throttle *throttle, struct throttle_message *message) {
    struct readings uncached;
    if (has_aggregates(throttle)) {
        (void)results_read(throttle, message, &uncached);
    }
}

/* ---- the end of an interval -------------------------------------------------------------------------------------- */

/* NULL: no copy could be made. */
static void *copy_with(struct throttle *throttle, const void *deferred, struct rewrite_edit *edits,
                       size_t n_edits) {
    const struct throttle_host *host = throttle->records.host;
    const struct sf_text payload = host->payload_of(deferred);
    const size_t bytes = rewrite_plan(payload.bytes, edits, &n_edits);
    /* Rules and get: could not read a longer payload. A rule would deny it, and get: would deliver it whole. */
    if (bytes > sf_filter_max_payload_bytes(throttle->filter)) {
        miss(throttle, THROTTLE_MISSED_TOO_LONG);
        return NULL;
    }
    char *text = malloc(bytes + 1);
    void *copy = NULL;
    if (text != NULL) {
        rewrite_apply(payload, edits, n_edits, text);
        copy = host->with_payload(deferred, (struct sf_text){text, bytes});
    }
    free(text);
    if (copy == NULL) {
        results_count_beyond_limit(throttle);
    }
    return copy;
}

void *results_take(struct throttle *throttle, struct record *record, uint64_t now_ms) {
    struct rewrite_edit edits[SF_MAX_AGGREGATES];
    const size_t n_edits =
        aggregates_close(aggregates_of(throttle, record), throttle->delivery, now_ms, edits);
    return n_edits == 0 ? NULL : copy_with(throttle, record->deferral->message, edits, n_edits);
}

void results_forget(const struct throttle *throttle, struct record *record) {
    struct aggregates *aggregates = aggregates_of(throttle, record);
    if (aggregates->owed != 0) {
        miss(throttle, THROTTLE_MISSED_REGROUPED);
    }
    memset(aggregates, 0, throttle->records.aggregates_bytes);
}
