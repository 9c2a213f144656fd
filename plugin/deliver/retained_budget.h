/* SPDX-License-Identifier: BSD-3-Clause
 *
 * retained_budget: how much work filters may do for the retained messages of new subscriptions (option `retained`). The broker
 * sends all of them at once, and serves nobody else meanwhile. So between two TICKs, filters can use about 10 ms more than
 * the broker needs anyway to send such messages. After that, long messages are delivered unfiltered.
 */
#ifndef PLUGIN_RETAINED_BUDGET_H
#define PLUGIN_RETAINED_BUDGET_H

#include "filter/subfilter.h"
#include "plugin/broker/log.h"

#include <stdbool.h>
#include <stdint.h>

struct mosquitto_evt_acl_check;

struct retained_budget {
    uint64_t done;               /* since the last TICK; a unit takes about a nanosecond */
    uint64_t unfiltered;         /* messages since then */
    char client[LOG_TEXT_BYTES]; /* that got the first of them */
};

/* Whether `filter` may decide about one more retained message. The work is counted. */
bool retained_budget_allows(struct retained_budget *work, const struct sf_filter *filter,
                            const struct mosquitto_evt_acl_check *check);

/* Tell the log about unfiltered messages, and start counting again. Call this at each TICK. */
void retained_budget_tick(struct retained_budget *work);

#endif
