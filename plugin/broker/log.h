/* SPDX-License-Identifier: BSD-3-Clause
 *
 * log: writes to the broker's log. Text from clients goes through log_text first.
 */
#ifndef PLUGIN_LOG_H
#define PLUGIN_LOG_H

#include "plugin/broker/broker.h"
#include "plugin/broker/invariant.h"
#include "util/log_text.h"

#define PLUGIN_NAME "subscription-filter"

#define log_at(...) (NOT_DURING_DELIVERY(), mosquitto_log_printf(__VA_ARGS__))

/* A line in the broker's log. Errors and warnings say so, as the broker's own do: the log does not show the level. */
#define log_error(...)   log_at(MOSQ_LOG_ERR, "Error: " PLUGIN_NAME ": " __VA_ARGS__)
#define log_warning(...) log_at(MOSQ_LOG_WARNING, "Warning: " PLUGIN_NAME ": " __VA_ARGS__)
#define log_notice(...)  log_at(MOSQ_LOG_NOTICE, PLUGIN_NAME ": " __VA_ARGS__)

#endif
