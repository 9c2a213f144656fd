/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The whole plugin in the small broker, for the targets that fuzz its files and requests. As after a restart, the
 * broker has sessions for the clients a and b, with subscriptions to t, t/+, spBv1.0/# and $share/g/t. */
#ifndef TESTS_FUZZ_PLUGIN_WORLD_H
#define TESTS_FUZZ_PLUGIN_WORLD_H

#include "filter/base/text.h"

#include <jansson.h>
#include <stdbool.h>

#define TEXT(literal) ((struct sf_text){literal, sizeof(literal) - 1})

/* Write the config_file and the state file. `state` NULL: there is none. `input` is printed if something is wrong. */
void world_begin(struct sf_text input, struct sf_text config_file, const struct sf_text *state);

/* End the process if `is_right` is false. */
void world_check(bool is_right, const char *fault);

/* false: the plugin has refused to start, and has logged why. */
bool world_start(void);

/* Clients connect, subscribe and publish. */
void world_use(void);

/* SIGHUP, and the TICK that logs its result. */
void world_reload(void);

/* The one answer to a control request. New. */
json_t *world_ask(struct sf_text request);

/* An orderly stop. The files stay. */
void world_stop(void);

#endif
