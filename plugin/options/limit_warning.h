/* SPDX-License-Identifier: BSD-3-Clause
 *
 * limit_warning: tells the operator which limit keeps delivery options from remembering, at most once a minute.
 */
#ifndef PLUGIN_LIMIT_WARNING_H
#define PLUGIN_LIMIT_WARNING_H

#include "plugin/broker/log.h"
#include "throttle/throttle.h"

struct limit_warning {
    bool is_noted;
    char client[LOG_TEXT_BYTES];
    const char *setting; /* NULL: memory has run out */
    size_t value;
    uint64_t quiet_until_ms;
};

/* A message of `bytes` was beyond a limit. This does not log, so READ may call it (docs/broker.md, F15). */
void limit_warning_note(struct limit_warning *warning, const char *client, const struct throttle_budget *own,
                        const struct throttle_budget *all, size_t bytes);

void limit_warning_tick(struct limit_warning *warning, uint64_t now_ms);

#endif
