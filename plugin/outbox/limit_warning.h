/* SPDX-License-Identifier: BSD-3-Clause
 *
 * limit_warning: tells the operator what the limits of delivery options have cost a client. Each kind of loss is logged
 * at most once a minute. Only limit_warning_tick logs, so READ may call the other functions (docs/internals/broker.md, F15).
 */
#ifndef PLUGIN_LIMIT_WARNING_H
#define PLUGIN_LIMIT_WARNING_H

#include "common/throttle/throttle.h"
#include "plugin/broker/log.h"

enum limit_loss {
    LIMIT_NOT_REMEMBERED,
    LIMIT_ALARM_DROPPED,  /* pending copies have used up their share of memory */
    LIMIT_ALARM_NOT_KEPT, /* for the same reason, an alarm cannot be sent again if the broker has dropped it */
    LIMIT_SENT_NOT_KEPT,  /* an alarm that has left is not kept for a crash (sent_alarms.h) */
    LIMIT_NO_RESULTS,
    LIMIT_NOT_MERGED,
    LIMIT_MANY_DENIED,
    LIMIT_DENIED_NOT_KEPT,
    N_LIMIT_LOSSES
};

struct limit_warning {
    uint64_t n;                  /* losses since the last line */
    char client[LOG_TEXT_BYTES]; /* the client that had the first of these losses */
    const char *setting;         /* the limit that was reached; NULL: out of memory, or too many sent alarms */
    size_t value;                /* of that limit */
    const char *reason;          /* only for LIMIT_NO_RESULTS, which has no setting */
    char topic[LOG_TEXT_BYTES];  /* only for LIMIT_MANY_DENIED: the topic filter of the subscription */
    uint64_t quiet_until_ms;
};

struct limit_warnings {
    struct limit_warning of[N_LIMIT_LOSSES];
};

/* A message of `bytes` was beyond a limit of the client (`own`) or of `all` clients. */
void limit_warning_not_remembered(struct limit_warnings *warnings, const char *client,
                                  const struct throttle_budget *own, const struct throttle_budget *all, size_t bytes);

/* A share group had no room for `n` keys, perhaps 0, of the group that a member came from. */
void limit_warning_not_merged(struct limit_warnings *warnings, const char *client, const struct throttle_budget *own,
                              const struct throttle_budget *all, uint64_t n);

/* A share group has given the place of one key to a watchdog. */
void limit_warning_topic_given_up(struct limit_warnings *warnings, const char *client,
                                  const struct throttle_budget *all);

/* The client (`own`) or `all` clients have too few bytes left (pending_may_use). The log names the fuller limit. */
void limit_warning_few_bytes(struct limit_warnings *warnings, enum limit_loss loss, const char *client,
                             const struct throttle_budget *own, const struct throttle_budget *all);

/* A subscription to `topic` has `n` denied alarms (denied_alarms.h). false: the next line names another one. */
bool limit_warning_many_denied(struct limit_warnings *warnings, const char *client, const char *topic, size_t n);

/* A denied alarm is not tried again. `full` is the client's budget or `all`; NULL: out of memory. */
void limit_warning_denied_not_kept(struct limit_warnings *warnings, const char *client,
                                   const struct throttle_budget *full, const struct throttle_budget *all);

/* An alarm that has left is not kept for a crash, because more than `most` are kept. */
void limit_warning_many_sent(struct limit_warnings *warnings, const char *client, size_t most);

/* A client lacks results of mean:, min: or max:. `reason` is kept, so it must be a static text (common/throttle/reason.h). */
void limit_warning_no_results(struct limit_warnings *warnings, const char *client, const char *reason);

void limit_warning_tick(struct limit_warnings *warnings, uint64_t now_ms);

#endif
