/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/traffic.h"

#include "plugin/broker/quirks.h"
#include "plugin/options/turns.h"
#include "plugin/store/subscriptions.h"
#include "util/clock.h"

#include <string.h>

/* ---- messages ---- */

/* The outbox of a registered client. NULL: it has none. */
static struct outbox *find_outbox(const struct scheduler *scheduler, const struct mosquitto *client) {
    uint32_t hash = mosquitto_client_id_hashv(client);
    if (!client_set_may_have(scheduler->subscriptions->clients, hash)) {
        return NULL;
    }
    const struct session *session = session_find(scheduler->subscriptions, mosquitto_client_id(client), hash);
    return session == NULL ? NULL : session->outbox;
}

void traffic_expect_replays(struct scheduler *scheduler) {
    scheduler->subscribed_at = scheduler->subscriptions->changes;
}

void traffic_allowed(struct scheduler *scheduler, const struct mosquitto_evt_acl_check *check, uint64_t order) {
    struct outbox *returning = scheduler->outboxes.returning;
    bool is_listed = returning != NULL && !quirk_is_registered(check->client) &&
                     strcmp(returning->session->id, mosquitto_client_id(check->client)) == 0;
    struct outbox *outbox = is_listed ? returning : find_outbox(scheduler, check->client);
    if (outbox == NULL) {
        return;
    }
    uint64_t event = scheduler->subscriptions->changes;
    const struct backlog_entry entry = {
        .landmark = {check->topic, is_listed ? 0 : order},
        .bytes = check->payloadlen,
        .event = event,
        .is_old = is_listed || (check->retain && event == scheduler->subscribed_at),
    };
    confirm_allowed(outbox, check, &entry);
}

bool traffic_left(struct scheduler *scheduler, const struct mosquitto_evt_message *event) {
    struct outbox *outbox = find_outbox(scheduler, event->client);
    if (outbox == NULL) {
        return false;
    }
    confirm_left(outbox, event);
    return outbox_is_active(outbox);
}

/* ---- connections ---- */

/* The broker notices a dead connection after one and a half keepalives. Losable messages since then may be lost. */
static uint64_t dead_since_ms(const struct mosquitto *client) {
    uint64_t now_ms = (uint64_t)clock_ms();
    uint64_t dead_ms = (uint64_t)mosquitto_client_keepalive(client) * 2 * 1000;
    return dead_ms == 0 || dead_ms > now_ms ? 0 : now_ms - dead_ms;
}

static void change_connection(struct session *session, const struct mosquitto *client, bool is_broken) {
    for (struct subscription *s = session->subscriptions; s != NULL; s = s->next_of_session) {
        struct schedule *schedule = s->state == SUBSCRIPTION_HELD ? scheduler_find(s) : NULL;
        if (schedule != NULL && is_broken) {
            throttle_lost_since(schedule->throttle, dead_since_ms(client));
        }
        if (schedule != NULL) {
            turns_enlist(schedule);
        }
    }
}

void traffic_returning(struct scheduler *scheduler, struct session *session) {
    const struct subscription *s = session->outbox == NULL ? session->subscriptions : NULL;
    while (s != NULL && !s->remembers) {
        s = s->next_of_session;
    }
    struct outbox *outbox = s == NULL ? session->outbox : outbox_get(&scheduler->outboxes, session);
    if (outbox != NULL) {
        confirm_returning(outbox);
    }
}

void traffic_connected(struct session *session, const struct mosquitto *client) {
    bool was_offline = session->is_offline;
    session->is_offline = false;
    if (session->outbox != NULL) {
        confirm_online(session->outbox);
    }
    change_connection(session, client, !was_offline);
}

void traffic_disconnected(struct session *session, const struct mosquitto *client, bool is_broken) {
    if (session->outbox != NULL) {
        confirm_offline(session->outbox); /* also ends a return that has broken off before CONNECT */
    }
    if (!session->is_offline) {
        session->is_offline = true;
        change_connection(session, client, is_broken);
    }
}
