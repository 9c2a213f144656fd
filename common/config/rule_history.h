/* SPDX-License-Identifier: BSD-3-Clause
 *
 * rule_history: finds the historical values of the Sparkplug metrics that a rule reads.
 *
 * The JSON of a Sparkplug message has those in .history, so `.metrics.Secret IS NULL` does not see them. But the
 * subscriber receives them. For `read`, such a value therefore counts as a repeat of its metric.
 */
#ifndef CONFIG_RULE_HISTORY_H
#define CONFIG_RULE_HISTORY_H

#include "filter/subfilter.h"

#include <stdbool.h>

/* Compile a filter that is false if .history has a metric that `read` reads. *filter_out stays NULL if `read` is NULL,
 * or reads no metric. false: out of memory. */
bool rule_history_compile(struct sf_schema *schema, const struct sf_filter *read, struct sf_filter **filter_out)
    __attribute__((warn_unused_result));

#endif
