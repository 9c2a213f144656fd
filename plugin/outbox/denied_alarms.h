/* SPDX-License-Identifier: BSD-3-Clause
 *
 * denied_alarms: tries a standing alarm again after access control has denied it. An authorization plugin whose backend
 * is down cannot be told from an ACL that hides the topic, so both get DENIED_RETRIES tries in about 15 minutes.
 *
 *     pending copy -- its probe is denied --> denied -- after a delay --> pending copy
 *                                               +-- it ends, or its key has a newer alarm --> gone
 *
 * A denied alarm is kept in the tables of sent_alarms.h, which end it and save it. Most denied alarms are hidden for
 * good, so they have memory limits of their own, and only a few are tried at a time. The log names a subscription
 * that has many.
 */
#ifndef PLUGIN_DENIED_ALARMS_H
#define PLUGIN_DENIED_ALARMS_H

#include "plugin/outbox/pending.h"

/* Access control has denied the probe of a handed copy. Settle the copy, and keep it if it is a standing alarm. */
void denied_alarms_take(struct pending *copy, uint64_t now_ms);

enum give_up_reason {
    GIVE_UP_ENDED,
    GIVE_UP_NO_RETRY, /* its tries are used up, it may have ended, or there is no room for it */
};

/* The denied alarm of a key will not be tried again: count it. If it has not ended, the key's next report can raise it
 * again. The caller frees the alarm or its copy. */
void denied_alarms_give_up(const struct schedule *schedule, uint64_t key, enum give_up_reason reason);

/* A key has a newer alarm: forget its denied one, or the retry that has not been sent yet. */
void denied_alarms_replace(const struct schedule *schedule, uint64_t key);

/* Keep a share group's denied alarm from the state file. Its tries begin anew. false: out of memory. */
bool denied_alarms_restore(struct schedule *schedule, const struct throttle_ticket *ticket, struct live_message *live,
                           uint64_t now_ms) __attribute__((warn_unused_result));

/* Give a share group the denied alarms of another one. Their tries begin anew. */
void denied_alarms_merge(struct schedule *schedule, const struct schedule *from, uint64_t now_ms);

/* Turn a few denied alarms that are due into unsent copies. Call this every RETRY_REVIEW_MS. */
void denied_alarms_retry(struct outboxes *outboxes, uint64_t now_ms);

#endif
