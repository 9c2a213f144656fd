/* SPDX-License-Identifier: BSD-3-Clause
 *
 * active: the active alarms, with their tables and their memory. Read resolve.h first, which decides when one begins and
 * ends.
 *
 * Active alarms count against limits of their own, so that they displace no watchdog. The limits are as large as
 * max_waiting_bytes_per_client and max_waiting_bytes. Each alarm counts with its whole message, even if subscribers share
 * the message.
 */
#ifndef PLUGIN_ACTIVE_H
#define PLUGIN_ACTIVE_H

#include "common/throttle/recovery.h"
#include "plugin/features/options/alarms/alarm_parts.h"

/*     raised -- a start leaves --> delivered -- edit --> unconfirmed -- a report shows the fault --> delivered
 *
 * A restart makes every alarm unconfirmed. */
enum alarm_phase {
    ALARM_RAISED,      /* the client does not know the ID, so it needs no end unless a start is on its way */
    ALARM_DELIVERED,   /* a start has left the broker */
    ALARM_UNCONFIRMED, /* a start may have left, but no report has shown the fault since a restart or an edit */
};

struct alarm {
    struct feed *feed;
    uint64_t id;
    int64_t since_s; /* when it was raised, as from time() */
    enum alarm_phase phase;
    bool is_outdated; /* a crash or a limit may have lost newer reports than `message` */
    /* A packed reference: the last report of the fault, or for `silent` the last sign of life. */
    struct deferred_message *message;
    struct recovery *recovery;
    uint64_t key;        /* the throttle's */
    uint64_t topic_hash; /* if it is in active_alarms.by_topic; otherwise 0 */
    struct charge charge;

    struct alarm *prev, *next;                   /* utlist: active_alarms.list */
    struct alarm *prev_sibling, *next_sibling;   /* utlist: feed_alarms.active */
    struct alarm *prev_of_topic, *next_of_topic; /* utlist: a value of active_alarms.by_topic */
    struct alarm *prev_with_per, *next_with_per; /* utlist: client_alarms.with_per; prev NULL: not in it */
};

/* ---- IDs and messages ---- */

enum { ALARM_ID_BYTES = 17 };

void alarm_write_id(uint64_t id, char text_out[ALARM_ID_BYTES]);

/* The ID of the alarm that a message raises for a key. Subscriptions with the same filter get the same ID, so that
 * redundant pagers agree. An equal later message has another number, and so gives another ID. */
uint64_t alarm_make_id(const struct feed *feed, uint64_t key, const struct deferred_message *message);

/* A new reference to a packed copy of a message, which counts against no limit by itself. Calls with the same `number`
 * share one. NULL: out of memory. */
struct deferred_message *alarm_pack(struct all_alarms *alarms, const struct mosquitto_evt_acl_check *check,
                                    uint64_t number) __attribute__((warn_unused_result));

/* Like alarm_pack, for a message from feed_describe. */
struct deferred_message *alarm_pack_live(struct all_alarms *alarms, const struct throttle_message *message)
    __attribute__((warn_unused_result));

/* ---- finding ---- */

/* NULL: there is none. */
struct alarm *alarm_of_key(const struct feed *feed, uint64_t key);
struct alarm *alarm_with_id(const struct feed *feed, uint64_t id);

/* Any alarm whose message has this sample_topic, in constant time. NULL: there is none. */
struct alarm *alarm_of_topic(const struct feed *feed, uint64_t topic_hash);

/* ---- changing ---- */

/* The memory that an alarm of this feed takes with this message. */
size_t alarm_bytes(const struct feed *feed, const struct deferred_message *message);

/* Whether the limits of the feed's client, and those of all clients, allow `bytes` more. The alarm that crosses
 * a limit still fits, so that a large one is not the first to go untracked. */
bool alarm_fits_client(const struct feed *feed, size_t bytes);
bool alarm_fits(const struct feed *feed, size_t bytes);

/* Add a copy of `model`, even beyond the limits. Its members from topic_hash on must be zero. If the key has an alarm
 * already, the caller must end that one afterwards. The new alarm takes a reference to the message, and takes over
 * `recovery`. NULL: out of memory, and the caller keeps `recovery`. */
struct alarm *alarm_add(const struct alarm *model) __attribute__((warn_unused_result));

/* Free an alarm without sending its end. NULL is allowed. */
void alarm_drop(struct alarm *alarm);

/* Give an alarm a newer message, if there is room. The caller keeps its reference. */
void alarm_set_message(struct alarm *alarm, struct deferred_message *message);

/* Remove an alarm from the tables by key and by topic. Then call alarm_move or alarm_drop. */
void alarm_unfile(struct alarm *alarm);

/* Give an alarm to a feed of the same client, or to its own, under a key that has no alarm there. It takes over
 * `recovery`. false: out of memory, and nothing has changed. */
bool alarm_move(struct alarm *alarm, struct feed *feed, uint64_t key, struct recovery *recovery)
    __attribute__((warn_unused_result));

/* Tell the alarm observer that the alarm has changed. */
void alarm_report(const struct alarm *alarm);

/* ---- the whole ---- */

/* Put the oldest alarms first. Call this after a restart: the state file has them in the order of their changes. */
void active_alarms_sort(struct all_alarms *alarms);

#endif
