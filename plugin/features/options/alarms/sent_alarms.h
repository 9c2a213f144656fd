/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sent_alarms: keeps an alarm after it has left, so that a crash of the broker cannot lose it. Read outbox.h first.
 *
 * An alarm with QoS 1 or 2 may still be unacknowledged when the broker crashes, and no event says whether it is
 * (docs/internals/broker.md, F68). So it stays in the journal (plugin/features/options/outbox_state/alarm_journal.h)
 * until the broker has saved its queues. After a crash it is sent again, and the client may get it twice. Alarms of
 * a session that the broker will not save are not kept.
 *
 *     pending copy -- MESSAGE_OUT --> unsaved -- crash --> restored -- CONNECT --> pending copy
 *                                        +-- the broker saves, or a limit is reached --> gone
 *
 * An alarm should not be repeated after its end (ended.h), so only the newest of a key is kept, and only until it ends.
 * A restored alarm waits here for its client, because as a pending copy it would hold up newer alarms. In a share
 * group, which has no one client to wait for, it becomes a pending copy at once.
 *
 * With `resolve`, the key is the alarm's ID. So its end replaces its start here, and is kept in the same way.
 *
 * These alarms never take the place of a watchdog or another message. They count neither against the limits of delivery
 * options, nor against the broker's memory_limit. Instead, the oldest unsaved ones are forgotten when they are too
 * many, or take more than half of the memory that those limits leave free.
 *
 * The same tables have two more uses:
 *
 * - They hold the alarms that access control has denied (denied_alarms.h). A restart makes them restored ones.
 * - If a client has a prefix, as in ?becomes&.a=1/t, and further subscriptions, a reconnect can mix up their copies of
 *   one message. An alarm is *mistaken* if it arrives as another subscription's copy, and so misses its callback. If
 *   that can happen, we keep it among the unsaved ones while it stands, even without a journal, to send it again
 *   (plugin/features/prefix/doubted_alarms.h). This too needs a session that the broker would save
 *   (tests/rare-cases.md).
 */
#ifndef PLUGIN_SENT_ALARMS_H
#define PLUGIN_SENT_ALARMS_H

#include "plugin/features/options/alarms/alarm_parts.h"

/* The state says which list has the alarm, and how it holds its message. It never changes. */
enum sent_state {
    SENT_UNSAVED,  /* in sent_alarms.unsaved; the message is pinned */
    SENT_RESTORED, /* in client_alarms.restored; the message is a reference */
    SENT_DENIED,   /* in denied_alarms.lists; the message is a reference */
};

struct sent_alarm {
    struct feed *feed;
    struct throttle_ticket ticket;
    struct deferred_message *message;
    struct charge charge;
    uint64_t topic_hash; /* if it is in sent_alarms.by_topic; otherwise 0 */
    uintptr_t identity;  /* handover.identity, if it may be mistaken; otherwise 0 */
    enum sent_state state : 8;
    bool is_only_for_doubt; /* it is kept only because it may be mistaken; the journal omits it */
    union {
        uint32_t save;      /* SENT_UNSAVED: broker_saves.number when it left */
        unsigned n_denials; /* SENT_DENIED: 1 to DENIED_RETRIES */
    };
    uint64_t due_ms;                                  /* SENT_DENIED: when it is tried again */
    struct sent_alarm *prev, *next;                   /* utlist: the list of its state */
    struct sent_alarm *prev_sibling, *next_sibling;   /* utlist: feed_alarms.sent */
    struct sent_alarm *prev_of_topic, *next_of_topic; /* utlist: a value of sent_alarms.by_topic */
};

/* Whether the alarms of a feed can share their message with a copy that has another prefix. */
bool sent_alarms_may_be_mistaken(const struct feed *feed);

/* Turn an alarm into an unsent copy, unless its key has a newer one. Either way, `sent` is freed. This cannot fail, so
 * call pending_reserve first. */
void sent_alarms_repeat(struct sent_alarm *sent);

/* Keep a copy that has left with `qos`, if it is a standing alarm that needs it (see above). Call this before the copy
 * is freed. */
void sent_alarms_keep(const struct pending *copy, uint8_t qos);

/* Let `feed` also keep the unsaved alarms of `from`, which is about to end. If memory runs out, a crash can lose them. */
void sent_alarms_merge(struct feed *feed, const struct feed *from);

/* The memory that a denied alarm with this message takes. */
static inline size_t sent_alarms_bytes(const struct feed *feed, const struct deferred_message *message) {
    return sizeof(struct sent_alarm) + message->bytes + feed->name_bytes;
}

/* Keep an alarm that has been denied 1 to DENIED_RETRIES times, until `due_ms`. The caller keeps its reference to
 * `message`. false: out of memory. */
bool sent_alarms_keep_denied(struct feed *feed, const struct throttle_ticket *ticket, struct deferred_message *message,
                             unsigned n_denials, uint64_t due_ms) __attribute__((warn_unused_result));

/* Set is_detached in an alarm, and give it a key that no message has. Then only a deletion of its topic ends it.
 * Without memory, nothing changes. */
void sent_alarms_detach(struct sent_alarm *sent);

/* Keep an alarm from the state file. false: out of memory. */
bool sent_alarms_restore(struct feed *feed, const struct throttle_ticket *ticket, struct live_message *live)
    __attribute__((warn_unused_result));

/* Turn the client's restored alarms into unsent copies. Call this when it has connected. */
void sent_alarms_resend(struct outbox *outbox);

/* The alarm of a key. NULL: there is none. */
struct sent_alarm *sent_alarms_find(const struct feed *feed, uint64_t key);

/* The alarm that sent_alarms_keep has made of a copy. NULL: there is none. */
struct sent_alarm *sent_alarms_find_kept(const struct pending *copy);

/* The alarm of a key, but only if it is a denied one. */
struct sent_alarm *sent_alarms_find_denied(const struct feed *feed, uint64_t key);

/* Tell the alarm observer about one sent alarm, or about all of a feed. */
void sent_alarms_report(const struct sent_alarm *sent);
void sent_alarms_report_all(const struct feed *feed);

/* Forget an alarm. NULL is allowed. */
void sent_alarms_drop(struct sent_alarm *sent);

/* Forget the alarms of a topic (sample_topic) whose retained message was deleted. This goes by topic, because after a
 * crash the throttle does not know their keys. */
void sent_alarms_retire(const struct feed *feed, uint64_t topic_hash);

/* Forget the alarms that the broker has saved, and those that deferred messages leave no room for. Call this at
 * TICK. */
void sent_alarms_tick(struct all_alarms *alarms);

#endif
