/* SPDX-License-Identifier: BSD-3-Clause
 *
 * filter_costs: how much work the filters of one client can be for each message. Equal filters are evaluated once, so
 * they count once.
 *
 * One SUBSCRIBE can have thousands of entries. So the sum for the last session is kept, and subscriptions.c reports
 * each change.
 */
#ifndef PLUGIN_FILTER_COSTS_H
#define PLUGIN_FILTER_COSTS_H

#include "filter/subfilter.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct session; /* only compared */

struct filter_cost {
    size_t searches;  /* as sf_filter_searches counts them */
    size_t operators; /* as sf_filter_operators does */
};

struct filter_costs {
    const struct session *session; /* the last session; NULL: none */
    struct filter_cost sum;        /* of its filters */
    struct filter_count *counted;  /* by filter id */
    size_t n_counted;
    uint32_t round; /* changes with the session */
};

void filter_costs_deinit(struct filter_costs *costs);

/* Count the filters of another session from now on. Call filter_costs_held for each. */
void filter_costs_begin(struct filter_costs *costs, const struct session *session);

/* `session` has one more subscription with `filter`, or one less. */
void filter_costs_held(struct filter_costs *costs, const struct session *session, const struct sf_filter *filter);
void filter_costs_not_held(struct filter_costs *costs, const struct session *session, const struct sf_filter *filter);

/* What the filters of this session will cost with `filter`. It replaces `replaced`; NULL: it is added. false: out of
 * memory. */
bool filter_costs_with(struct filter_costs *costs, const struct sf_filter *filter, const struct sf_filter *replaced,
                       struct filter_cost *sum) __attribute__((warn_unused_result));

/* `session` is about to be freed. */
void filter_costs_forget(struct filter_costs *costs, const struct session *session);

#endif
