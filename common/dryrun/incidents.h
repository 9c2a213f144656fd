/* SPDX-License-Identifier: BSD-3-Clause
 *
 * incidents: the active alarms of a simulator whose filter has `resolve`. The broker's are in
 * plugin/features/options/alarms/, and both leave the decisions to common/throttle/recovery.h. A dry run has no restarts
 * and no edits, so its IDs simply count from 1.
 */
#ifndef DRYRUN_INCIDENTS_H
#define DRYRUN_INCIDENTS_H

#include "common/throttle/recovery.h"

/* The start or end of an alarm, with the values of its User Properties. The texts are static. */
struct incident_event {
    const char *state;
    const char *reason; /* NULL: it is a start */
    uint64_t id;
};

/* Set the first five members, and zero the rest. */
struct incidents {
    struct throttle *throttle;
    const struct sf_delivery *delivery;
    /* The host's limits also apply to the active alarms. Beyond them, a start is untracked. */
    const struct throttle_host *host;
    void (*report)(void *user, const struct incident_event *event);
    void *user;
    struct incident *by_key;         /* uthash */
    struct incident_topic *by_topic; /* uthash */
    size_t bytes;
    uint64_t last_id;
};

void incidents_deinit(struct incidents *incidents);

/* What a message has done to the active alarms. */
enum incident_step {
    INCIDENT_NONE,
    INCIDENT_STAYS, /* its key has an active alarm, which it does not end */
    INCIDENT_RECOVERED,
    INCIDENT_RETIRED,
};

/* Report the starts and ends that a message brings. Call this after throttle_take, with its ticket. `report.key` need not
 * be set. */
enum incident_step incidents_take(struct incidents *incidents, struct recovery_report report,
                                  const struct throttle_ticket *ticket);

/* Report the start of an alarm that throttle_due has returned. A NUL follows its topic. `alarm.is_retained` need not
 * be set. */
void incidents_take_due(struct incidents *incidents, struct recovery_alarm alarm, const struct throttle_ticket *ticket);

#endif
