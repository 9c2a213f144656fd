/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/limit_warning.h"

#include <stdio.h>

enum { QUIET_MS = 60 * 1000 };

void limit_warning_note(struct limit_warning *warning, const char *client, const struct throttle_budget *own,
                        const struct throttle_budget *all, size_t bytes) {
    if (warning->is_noted) {
        return;
    }
    const struct {
        const char *setting;
        size_t needed, value;
    } limits[] = {
        {"max_waiting_bytes", all->waiting_bytes + bytes, all->max_waiting_bytes},
        {"max_waiting_bytes_per_client", own->waiting_bytes + bytes, own->max_waiting_bytes},
        {"max_topics", all->n_topics + 1, all->max_topics},
        {"max_topics_per_client", own->n_topics + 1, own->max_topics},
    };
    warning->is_noted = true;
    warning->setting = NULL;
    log_text(warning->client, client);
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        if (limits[i].needed > limits[i].value) {
            warning->setting = limits[i].setting;
            warning->value = limits[i].value;
        }
    }
}

void limit_warning_tick(struct limit_warning *warning, uint64_t now_ms) {
    if (!warning->is_noted || now_ms < warning->quiet_until_ms) {
        return;
    }
    char reason[96] = "the broker is out of memory";
    if (warning->setting != NULL) {
        snprintf(reason, sizeof reason, "plugin_opt_%s allows %zu", warning->setting, warning->value);
    }
    log_warning(
        "client %s: its filters with options cannot remember more, because %s. Messages arrive at once instead, "
        "and silent: and becomes:<time> watch no further topics. One client is named each minute; "
        "$SYS/broker/subscription-filter/messages/beyondLimit counts the messages.",
        warning->client, reason);
    warning->is_noted = false;
    warning->quiet_until_ms = now_ms + QUIET_MS;
}
