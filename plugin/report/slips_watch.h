/* SPDX-License-Identifier: BSD-3-Clause
 *
 * slips_watch: finds the mistakes (slips.h) that only show in a subscription's first messages, or in the lack of any.
 *
 * Filters see messages before access control by topic does. So a note that depends on a message, or on the lack of one,
 * reaches the client only with `plugin_opt_notes messages`. */
#ifndef PLUGIN_SLIPS_WATCH_H
#define PLUGIN_SLIPS_WATCH_H

#include "common/config/settings.h"
#include "filter/subfilter.h"
#include "plugin/report/note_queue.h"

struct mosquitto_evt_acl_check;
struct subscription;
struct subscriptions;

/* SLIPS_WATCHED: slips_watch looks at this many copies that a new filter holds back because of a missing value. */
enum { SLIPS_WATCHED = 30, SLIPS_NEWCOMERS = 32 };

/* A new subscription that has got nothing yet. Each TICK checks the counters of one, because slips_watch is not called
 * if no message comes, or if the filter's guard (host.h) excludes all of them. */
struct newcomer {
    char *client;     /* owned, like `text`; NULL: no newcomer */
    char *text;       /* the subscription as the broker stores it */
    uint32_t hash;    /* of the session */
    int64_t since_ms; /* clock_ms */
    bool is_told;     /* the client has got the note that no message has come */
};

struct slips_watch {
    struct note_queue *notes;
    const struct settings *settings;
    const struct subscriptions *subscriptions;
    struct newcomer newcomers[SLIPS_NEWCOMERS]; /* a ring; each TICK looks at one */
    unsigned next_newcomer;
    unsigned looked_at;
    size_t work;      /* bytes of payloads since the last TICK, about */
    size_t fit_work;  /* the same for sf_filter_fit, which also examines right filters and must not crowd out notes */
    size_t size_work; /* the same for parsing the filters that hold back a long payload */
};

/* A subscription has been made. */
void slips_watch_begin(struct slips_watch *watch, struct subscription *subscription);

/* Call this at each TICK. */
void slips_watch_tick(struct slips_watch *watch);

void slips_watch_deinit(struct slips_watch *watch);

/* Add a note that get: of this subscription has affected a copy for another subscription of the client: the copy had
 * only the value (`has_value`), or was held back because the value is missing. It can be called in the middle of a
 * delivery. */
void slips_note_value(struct slips_watch *watch, const struct subscription *subscription, bool has_value);

/* The filter of a subscription, whose `watched` is not 0, has held back a message because a value is missing. After the first
 * such message the client learns why. If the payload has the field that was probably meant, everybody does: at once for a
 * User Property, and after twenty messages for any field. It can be called in the middle of a delivery. */
void slips_watch(struct slips_watch *watch, struct subscription *subscription, struct sf_message *message,
                 const struct mosquitto_evt_acl_check *check);

/* The filter of a subscription that `is_examined` has given `truth`. If it compares a list as one text, or has [*] on an
 * object, add a note: at once if the message matches, otherwise after twenty messages. The first message that has all
 * fields in the right forms ends that search. For key-value, this also calls slips_watch_operands.
 *
 * A guard (host.h) hides copies from this function, but not those of the first member that compares a field. The work
 * between two TICKs is limited. It can be called in the middle of a delivery. */
void slips_examine(struct slips_watch *watch, struct subscription *subscription, struct sf_message *message,
                   const struct mosquitto_evt_acl_check *check, enum sf_truth truth);

/* Add the note of sf_filter_write_operand_note, once. Call this if the filter is unknown for a message, and
 * `operand_checks` is not 0. It can be called in the middle of a delivery. */
void slips_watch_operands(struct slips_watch *watch, struct subscription *subscription, struct sf_message *message,
                          const struct mosquitto_evt_acl_check *check);

/* The filter of a subscription that `watches_selector` has run. If several elements fit a [key:value], add a note. That
 * ends the watch, and so do a thousand messages. It can be called in the middle of a delivery. */
void slips_watch_selector(struct slips_watch *watch, struct subscription *subscription, struct sf_message *message);

/* The filter of a subscription is unknown for a message. If max_payload_bytes is the cause, tell the operator, and set
 * `told_size`. It can be called in the middle of a delivery. */
void slips_note_size(struct slips_watch *watch, struct subscription *subscription, struct sf_message *message,
                     const struct mosquitto_evt_acl_check *check);

/* A filter with delivery options has given `truth`, and `per_found` is not PER_LINT_ALL. Add a note if enough messages have
 * lacked a field of per:, and none has had it. It can be called in the middle of a delivery. */
void slips_watch_per(struct slips_watch *watch, struct subscription *subscription, struct sf_message *message,
                     const struct mosquitto_evt_acl_check *check, enum sf_truth truth);

/* The filter of a subscription delivers its first message. Add a note if it matched only because of the form of a
 * value, as a list does in .tags!=a: then all other messages will match too. It can be called in the middle of a
 * delivery. */
void slips_first_delivery(struct slips_watch *watch, const struct subscription *subscription,
                          struct sf_message *message, const struct mosquitto_evt_acl_check *check);

#endif
