/* SPDX-License-Identifier: BSD-3-Clause
 *
 * trial: a filter that a command tries. It has a schema of its own, so that the filters of clients stay as they are.
 */
#ifndef PLUGIN_TRIAL_H
#define PLUGIN_TRIAL_H

#include "config/settings.h"
#include "dryrun/simulator.h"

#include <jansson.h>

/* Initialize `settings`, and leave the rest zero. */
struct trial {
    const struct settings *settings;
    const char *topic_filter; /* borrowed until the simulator has begun; NULL: not known */
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message;
};

/* Call trial_deinit whatever it returns. */
SF_MUST_CHECK enum sf_status trial_compile(struct trial *trial, const struct sf_options *options, const char *text,
                                           size_t bytes, struct sf_error *why);
void trial_deinit(struct trial *trial);

/* The settings with which a simulator behaves like one client of this broker. */
struct simulator_settings trial_simulator_settings(const struct trial *trial);

/* Advance the simulator to `time`, in seconds since 1970. NULL means the present for the first message, and no change
 * for later ones. false: see *error. */
SF_MUST_CHECK bool trial_advance(struct simulator *simulator, const json_t *time, const char **error);

/* Publish a message that sample_message_bind has bound with these arguments. `own`, `reason_out`: see
 * simulator_message. */
SF_MUST_CHECK enum throttle_answer trial_publish(struct simulator *simulator, struct sf_message *message,
                                                 json_t *described, bool is_whole, const void *own, char *reason_out);

/* Add "deliveryReason" to the answer for a delivered message, or else "optionsReason". An empty `reason` adds nothing.
 * false: out of memory. */
SF_MUST_CHECK bool trial_add_reason(json_t *answer, enum throttle_answer state, const char *reason);

#endif
