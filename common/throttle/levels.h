/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The Sparkplug messages that alarms ignore because of their topic level. Only for this folder. Read throttle.h first.
 *
 * A command is not a reading: a setpoint would raise an alarm of `becomes` that no report ends. Nor do commands and
 * deaths show `silent` that a device is alive, and a host's STATE is quiet while the host is healthy.
 *
 * These messages count only if the topic filter or the expression names their level, such as NCMD, or if the topic filter
 * can match only STATE. With `becomes`, an expression names commands if it reads the topic, and contains CMD or cmd.
 */
#ifndef THROTTLE_LEVELS_H
#define THROTTLE_LEVELS_H

#include "common/throttle/state.h"

/* Note which levels the subscription asks for. */
void levels_set_topic_filter(struct throttle *throttle, const char *topic_filter);

/* Whether the throttle's alarms ignore a message. */
bool levels_ignore(const struct throttle *throttle, const struct throttle_message *message);

#endif
