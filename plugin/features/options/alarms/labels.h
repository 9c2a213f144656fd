/* SPDX-License-Identifier: BSD-3-Clause
 *
 * labels: sends the starts and the end of an active alarm. Read resolve.h first.
 *
 * Only a deferred copy can get properties of its own, so all copies with a *label* (enum alarm_label) are deferred. The key
 * of their ticket is the alarm's ID. So what the outbox does for the copies of one key, it does for one ID: they stay in
 * order, they are sent again if they are lost or denied, and sent_alarms.h keeps the last one for a crash.
 *
 * Each ID is a new key, so no newer copy replaces those of a flapping device. Instead, an active alarm has at most one
 * unsent start, and an end is always sent if the client may know the ID. The rest is the *backlog*: untracked starts, and
 * alarms that have ended before their start has left. It can take three quarters of max_waiting_bytes_per_client. Beyond
 * that, a start and its end are dropped together.
 */
#ifndef PLUGIN_LABELS_H
#define PLUGIN_LABELS_H

#include "plugin/features/options/alarms/active.h"

/* The ticket of a copy with a label. `raised_key` is the throttle's key for a start, and 0 for an end. */
struct throttle_ticket labels_ticket(uint64_t id, enum alarm_label label, uint64_t raised_key);

/* Send the alarm's message as a start, unless one is unsent already. Returns that copy. NULL: out of memory. */
struct pending *labels_send_start(const struct alarm *alarm, struct deferred_message *message);

/* Send a start for a SUBSCRIBE, unless one is on its way. */
void labels_repeat(const struct alarm *alarm);

/* Send a start for a key without an active alarm. Returns the copy. NULL: the backlog is full, or out of memory. */
struct pending *labels_send_untracked(struct feed *feed, uint64_t key, struct deferred_message *message);

/* Send an alarm's end with this message, if the client needs it. Then free the alarm. */
void labels_end(struct alarm *alarm, enum alarm_label label, struct deferred_message *message);

/* ---- copies ---- */

/* The properties of a copy's message, plus alarm_state, alarm_id and alarm_reason. The publisher's own are left out
 * if they have one of these names. false: out of memory. Free *list_out in any case. */
bool labels_copy_properties(const struct pending *copy, mosquitto_property **list_out)
    __attribute__((warn_unused_result));

/* Free an unsent copy if it is an end, and its client has MQTT 3, where it would look like an alarm. Only a default
 * filter or a resumed session gives such a client `resolve`. Returns whether it was freed. */
bool labels_withhold(struct pending *copy) __attribute__((warn_unused_result));

/* A copy with a label has left the broker. Call this before sent_alarms_keep. */
void labels_left(const struct pending *copy);

/* ---- restarts ---- */

/* The label's name in the state file. */
const char *labels_name(enum alarm_label label);

/* LABEL_NONE: `name` is NULL or unknown. */
enum alarm_label labels_find(const char *name);

/* Whether the alarm with this ID has ended, and that end is pending or kept. */
bool labels_has_end(const struct feed *feed, uint64_t id);

/* If a restart has kept the start of this ID for the client's return, make it an unsent copy now. Call this before
 * the end is queued, so that the start comes first. */
void labels_resend_start(const struct feed *feed, uint64_t id);

#endif
