/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/outbox.h"

#include "plugin/broker/broker.h"
#include "plugin/broker/invariant.h"
#include "plugin/store/subscriptions.h"

#include <stdlib.h>

#include <utlist.h>

/* Copies in a row for one client. Going on to the next makes the broker search the subscriptions of both. */
enum { TURN = 256 };

struct outbox *outbox_get(struct outboxes *outboxes, struct session *session) {
    if (session->outbox == NULL && (session->outbox = malloc(sizeof *session->outbox)) != NULL) {
        *session->outbox =
            (struct outbox){.outboxes = outboxes, .session = session, .budget = outboxes->client_limits, .window = 1};
    }
    return session->outbox;
}

void outbox_wake(struct outbox *outbox) {
    if (outbox->prev_active == NULL && (outbox->ready != NULL || outbox->to_probe != NULL)) {
        DL_APPEND2(outbox->outboxes->active, outbox, prev_active, next_active);
    }
}

static void end_turn(struct outbox *outbox) {
    if (outbox->prev_active != NULL) {
        DL_DELETE2(outbox->outboxes->active, outbox, prev_active, next_active);
        outbox->prev_active = NULL;
        outbox->outboxes->n_in_turn = 0;
    }
}

void outbox_free(struct outbox *outbox) {
    INVARIANT(outbox->handed == NULL && outbox->ready == NULL);
    INVARIANT(outbox->budget.n_topics == 0 && outbox->budget.waiting_bytes == 0);
    end_turn(outbox);
    free(outbox);
}

uint8_t outbox_qos(const struct outboxes *outboxes, uint8_t qos, uint8_t max_qos) {
    return qos < max_qos && !outboxes->upgrades_qos ? qos : max_qos;
}

/* ---- receivers ---- */

/* The copy that was handed over last does not count yet. Usually it leaves at once, and the client's turn goes on. */
static bool is_open(const struct outbox *outbox) {
    const struct pending *last = outbox->outboxes->last;
    uint32_t n_queued = outbox->n_in_window - (last != NULL && last->outbox == outbox && last->is_in_window);
    return outbox->session->is_offline || (!outbox->is_congested && n_queued < outbox->window);
}

/* How well a subscription can take the next copy. Higher is better. */
enum fitness { UNFIT, OFFLINE, BUSY, READY };

/* Alarms wait here for an offline client, where no queue overflows. So does QoS 0 for a group: any member may return. */
static enum fitness fitness_of(const struct schedule *schedule, const struct subscription *subscription) {
    const struct outbox *outbox = outbox_get(schedule->outboxes, subscription->session);
    if (outbox == NULL || (!schedule->is_ending && pending_is_blocked(schedule->unsent))) {
        return UNFIT;
    }
    if (!outbox->session->is_offline) {
        return is_open(outbox) ? READY : BUSY;
    }
    uint8_t max_qos = MQTT_SUB_OPT_GET_QOS(subscription->terms.options);
    bool is_qos0 = outbox_qos(schedule->outboxes, schedule->unsent->message->qos, max_qos) == 0;
    bool waits = (schedule->has_alarms && !schedule->is_ending) || (schedule->group != NULL && is_qos0);
    return waits ? UNFIT : OFFLINE;
}

static struct subscription *find_fittest(const struct schedule *schedule) {
    const struct section *group = schedule->group;
    if (group == NULL) {
        return fitness_of(schedule, schedule->subscription) == UNFIT ? NULL : schedule->subscription;
    }
    struct subscription *member = group->members, *fittest = NULL;
    for (uint32_t i = member == NULL ? 0 : schedule->turn % group->n_members; i > 0; i--) {
        member = member->next;
    }
    enum fitness best = UNFIT;
    for (uint32_t i = 0; member != NULL && i < group->n_members && best != READY; i++) {
        enum fitness fitness = fitness_of(schedule, member);
        if (fitness > best) {
            best = fitness;
            fittest = member;
        }
        member = member->next == NULL ? group->members : member->next;
    }
    return fittest;
}

struct subscription *outbox_receiver(struct schedule *schedule) {
    struct subscription *receiver = find_fittest(schedule);
    schedule->turn++;
    return receiver != NULL && is_open(receiver->session->outbox) ? receiver : NULL;
}

bool outbox_is_anybody_online(const struct schedule *schedule) {
    if (schedule->group == NULL) {
        return !schedule->subscription->session->is_offline;
    }
    const struct subscription *member = schedule->group->members;
    while (member != NULL && member->session->is_offline) {
        member = member->next;
    }
    return member != NULL;
}

/* ---- turns ---- */

void outbox_delist(struct schedule *schedule) {
    if (schedule->ready_in != NULL) {
        DL_DELETE2(schedule->ready_in->ready, schedule, prev_ready, next_ready);
        schedule->ready_in = NULL;
    }
}

void outbox_enlist(struct schedule *schedule) {
    const struct subscription *receiver = schedule->unsent == NULL ? NULL : find_fittest(schedule);
    if (receiver == NULL) {
        outbox_delist(schedule);
        return;
    }
    struct outbox *outbox = receiver->session->outbox;
    if (schedule->ready_in != outbox) {
        outbox_delist(schedule);
        DL_APPEND2(outbox->ready, schedule, prev_ready, next_ready);
        schedule->ready_in = outbox;
    }
    if (is_open(outbox)) {
        outbox_wake(outbox);
    }
}

static struct pending *next_probe(const struct outbox *outbox) {
    struct pending *pending = outbox->session->is_offline || outbox->is_congested ? NULL : outbox->to_probe;
    while (pending != NULL && pending->publication != NULL) {
        pending = pending->next_probe;
    }
    return pending;
}

/* The subscriptions of a client take turns too. */
static struct pending *next_unsent(struct outbox *outbox) {
    while (outbox->ready != NULL && is_open(outbox)) {
        struct schedule *schedule = outbox->ready;
        struct pending *pending = schedule->unsent;
        while (pending != NULL && pending->publication != NULL) {
            pending = pending->next;
        }
        outbox_delist(schedule);
        if (pending != NULL) {
            outbox_enlist(schedule);
            return pending;
        }
    }
    return NULL;
}

struct pending *outbox_next(struct outboxes *outboxes) {
    struct pending *pending = NULL;
    while (pending == NULL && outboxes->active != NULL) {
        struct outbox *outbox = outboxes->active;
        pending = next_probe(outbox);
        if (pending == NULL) {
            pending = next_unsent(outbox);
        }
        if (pending == NULL) {
            end_turn(outbox);
        } else if (++outboxes->n_in_turn == TURN) {
            end_turn(outbox);
            outbox_wake(outbox);
        }
    }
    return pending;
}
