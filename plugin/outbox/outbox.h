/* SPDX-License-Identifier: BSD-3-Clause
 *
 * outbox: the state of one client that uses delivery options, and what all such clients share. Each part names the
 * module that writes it.
 */
#ifndef PLUGIN_OUTBOX_H
#define PLUGIN_OUTBOX_H

#include "common/throttle/throttle.h"
#include "common/util/map.h"
#include "plugin/broker/qos_upgrade.h"
#include "plugin/outbox/flow.h"
#include "plugin/outbox/landmarks.h"
#include "plugin/outbox/limit_warning.h"
#include "plugin/outbox/queue_estimate.h"

struct pending;
struct permissions;
struct schedule;
struct sent_alarm;
struct session;
struct subscription;

/* The copies for a client. */
struct pending_queue {
    struct pending *handed;        /* in the order of the broker's queue */
    struct pending *to_probe;      /* handed ones that access control may have denied */
    struct pending *unsent_alarms; /* of all schedules with this alarm_outbox, in their order */
    uint32_t n_in_window;          /* PENDING_HANDED_IN_WINDOW */
};

/* Callbacks for changes of watchdogs and alarms. They can be called during a delivery. Zeroed: there are none. */
struct alarm_observer {
    /* `alarm` has got or lost its message. If `alarm` is NULL, the watchdog of `key` was armed or disarmed. Replacing
     * the message of an armed watchdog is not reported. */
    void (*on_change)(void *user, struct schedule *schedule, uint64_t key, const struct pending *alarm);
    void (*on_hand_over)(void *user, const struct pending *alarm); /* not for share groups */
    void (*on_sent)(void *user, const struct sent_alarm *alarm);   /* it is kept, or has lost its message */
    void (*on_end)(void *user, struct schedule *schedule);
    void *user;
};

/* The last message that READ has allowed for a client. A READ with another topic address, or after another event, is
 * for a new message. A will can reuse the address without an event; then a dropped copy for an MQTT 3 client counts as
 * delivered (tests/rare-cases.md). */
struct last_read {
    const char *topic; /* only compared */
    uint64_t event;    /* queue_entry.event */
    bool has_left;
};

/* What is known about a client's queue in the broker. */
struct queue_watch {
    struct queue_estimate estimate;
    struct last_read last_read;
    uint64_t replays_read_ms; /* when a slow client will have read the retained messages of its SUBSCRIBEs */
};

/* What is on its way to one client. */
struct outbox {
    struct pending_queue copies;   /* pending.c */
    struct queue_watch watch;      /* traffic.c and replays.c; scheduler.c starts the estimate */
    struct flow flow;              /* flow.c */
    struct throttle_budget budget; /* common/throttle/ and pending.c; scheduler.c when a group gets another payer */
    struct schedule *ready;        /* turns.c: schedules with unsent copies; they take turns */
    struct sent_alarm *restored;   /* sent_alarms.c: to send again when the client returns, in their order */
    bool has_alarms_with_per;      /* scheduler.c: a schedule with this alarm_outbox has had per: */

    /* outbox.c writes the rest */
    struct outboxes *outboxes;
    struct session *session;
    struct outbox *prev, *next;               /* utlist: outboxes.active; prev NULL: not in it */
    struct outbox *prev_review, *next_review; /* utlist: outboxes.to_review; prev_review NULL: not in it */
};

/* The client that is reconnecting now, while the broker lists its queue. */
struct returning_client {
    struct outbox *outbox;  /* NULL: there is none */
    bool may_have_inflight; /* it may have unacknowledged messages */
};

/* The alarms that are kept for a crash or a broken connection (sent_alarms.h). */
struct sent_alarms {
    struct broker_saves *saves; /* NULL: there is no journal */
    const char *folder;         /* for broker_saves_look */
    uint64_t looked_at;         /* handover.order of the last copy that caused a look */
    struct map by_key;          /* (schedule, key) -> its alarm */
    struct map by_topic;        /* (schedule, topic hash) -> a list of alarms; only with per: */
    struct sent_alarm *unsaved; /* the oldest first */
    size_t n_unsaved;
    size_t bytes; /* of their messages */
};

enum { DENIED_RETRIES = 6 };

/* The alarms that are kept after a denial (denied_alarms.h). */
struct denied_alarms {
    struct sent_alarm *lists[DENIED_RETRIES]; /* by n_denials - 1, so each is in the order of due_ms */
    size_t bytes;                             /* the sum of their sent_alarms_bytes */
    struct throttle_budget messages;          /* counts their messages in place of the common budget */
    uint64_t n_given_up;
};

/* What all outboxes share. */
struct outboxes {
    const struct permissions *permissions; /* modules.c; NULL: there are no rules */
    struct sent_alarms sent;               /* sent_alarms.c; modules.c sets it up */
    struct denied_alarms denied;           /* sent_alarms.c and denied_alarms.c */

    /* scheduler.c */
    struct throttle_host host; /* common/throttle/, pending.c, deferred_message.c and group_merge.c count in host.all */
    struct throttle_budget client_limits;
    struct queue_size queue_limit; /* zeros: not measured yet */
    enum qos_upgrade upgrade;
    struct alarm_observer observer;
    struct limit_warnings warnings; /* also ordering.c, confirm.c, group_merge.c and sent_alarms.c */

    /* pending.c. Callers of pending_hand_over reserve room in by_identity, and confirm_settle clears `last` */
    struct map by_key;      /* (schedule or alarm_outbox, key) -> the newest copy */
    struct map by_identity; /* (outbox, identity) -> the copy that was handed over last */
    struct pending *last;   /* the copy just handed over, until confirm_settle; it may leave at once. NULL: none */
    struct pending *spare;  /* memory for the next copy; NULL: none */

    /* outbox.c */
    size_t n;
    struct outbox *active;    /* outboxes that may have something to send; they take turns */
    uint32_t n_in_turn;       /* copies that the first active outbox has sent in its turn */
    struct outbox *to_review; /* outboxes with copies that did not leave at once */

    /* traffic.c */
    struct returning_client returning;
    uint64_t subscribed_ms;     /* the time of the last SUBSCRIBE */
    uint64_t n_reads;           /* READs allowed for clients with an outbox; confirm.c resets it at each handover */
    struct landmarks landmarks; /* noted only while an outbox is to be reviewed */

    uint64_t reviewed_ms; /* retry.c */
    bool has_long_queue;  /* confirm.c and ordering.c: a queue may have reached queue_limit, so measure further */
};

/* The outbox of a session. A missing one is added. NULL: out of memory. */
struct outbox *outbox_get(struct outboxes *outboxes, struct session *session) __attribute__((warn_unused_result));

/* Free an outbox without copies. */
void outbox_free(struct outbox *outbox);

/* Add the outbox to the active ones, if it has copies to send or to probe. */
void outbox_wake(struct outbox *outbox);

/* Remove the outbox from the active ones, which ends its turn. */
void outbox_rest(struct outbox *outbox);

/* Count a copy that the first active outbox has sent. After TURN copies, the next client has its turn. */
void outbox_count_sent(struct outbox *outbox);

/* Add the outbox to those that retry.c looks after, or remove it. */
void outbox_set_review(struct outbox *outbox, bool needs_review);

/* Whether the outbox is waiting for its turn to send. */
static inline bool outbox_is_active(const struct outbox *outbox) {
    return outbox->prev != NULL;
}

/* The QoS with which a message leaves for a subscription. */
uint8_t outbox_qos(const struct outboxes *outboxes, uint8_t qos, const struct subscription *subscription);

#endif
