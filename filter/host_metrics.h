/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The quality of Sparkplug metrics, for delivery options. Read host_evidence.h first.
 *
 * In Sparkplug's JSON, .metrics.Temp and .quality.Temp are one *reading*. It is good if it has no quality, or one from
 * 192 to 255. A broken sensor often reports 0 with a bad quality, which must not look like the end of an overheat. And
 * the JSON omits the quality 192, so only the metric tells a good reading from a message about other metrics.
 *
 * These functions look at both fields, whichever of them a filter names. They do not change whether a message satisfies
 * a condition: a bad reading can raise an alarm, because a missed one is worse than a false one.
 *
 * Call them only for Sparkplug messages, and only if sf_delivery.metrics is set. */
#ifndef SUBFILTER_HOST_METRICS_H
#define SUBFILTER_HOST_METRICS_H

#include "filter/host_evidence.h"

enum sf_metric {
    SF_METRIC_UNKNOWN, /* the field belongs to no metric, or the message cannot be read */
    SF_METRIC_ABSENT,
    SF_METRIC_GOOD,
    SF_METRIC_NULL, /* its quality is good, but it has no value */
    SF_METRIC_BAD,
};

/* What the message has of the metric to which a field of `changed` or `unless:changed` belongs. */
enum sf_metric sf_metrics_read(const struct sf_delivery *delivery, struct sf_message *message,
                               uint32_t slot);

/* Whether such a field is the quality of a metric. */
bool sf_metrics_is_quality(const struct sf_delivery *delivery, uint32_t slot);

/* Correct the results of sf_comparisons_read. A bad reading re-arms, but cancels no wait. A message without a metric
 * keeps the results of the comparisons of its quality. */
void sf_metrics_correct_updates(const struct sf_delivery *delivery, struct sf_message *message,
                                struct sf_comparison_update *updates);

/* Correct the results of sf_evidence_read. A bad reading is no evidence, and an omitted quality of a good one is. */
void sf_metrics_correct_evidence(const struct sf_delivery *delivery, struct sf_message *message,
                                 struct sf_evidence *evidence);

#endif
