/* SPDX-License-Identifier: BSD-3-Clause
 *
 * READ and TICK must not take longer with many schedules. So schedules are filed by the time at which their next message is
 * due, as in a calendar: each TICK looks only at the slots that have passed since the last one.
 */
#include "plugin/deliver/scheduler.h"

#include "filter/base/hash.h"
#include "filter/host.h"
#include "plugin/broker/broker.h"
#include "plugin/store/subscriptions.h"
#include "util/clock.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

/* ---- deferred messages ---- */

static size_t properties_bytes(const mosquitto_property *properties) {
    return mosquitto_property_get_length_all == NULL ? 0 : mosquitto_property_get_length_all(properties);
}

static size_t deferred_bytes(const struct mosquitto_evt_acl_check *check, size_t topic_bytes) {
    /* a property takes about four times its length, and the block of a short one more */
    return sizeof(struct deferred_message) + topic_bytes + 1 + check->payloadlen +
           4 * properties_bytes(check->properties);
}

void scheduler_sent(struct scheduler *scheduler, struct deferred_message *deferred) {
    DL_APPEND(scheduler->sent, deferred);
    deferred->schedule->n_sent++;
}

void scheduler_not_sent(struct scheduler *scheduler, struct deferred_message *deferred) {
    DL_DELETE(scheduler->sent, deferred);
    deferred->schedule->n_sent--;
}

/* Free the deferred messages of a schedule that are on their way: all, or those with this key. */
static void call_back(struct schedule *schedule, const uint64_t *key) {
    struct deferred_message *deferred, *next;
    if (schedule->n_sent == 0) {
        return;
    }
    DL_FOREACH_SAFE(schedule->scheduler->sent, deferred, next) {
        if (deferred->schedule == schedule && (key == NULL || deferred->key == *key)) {
            scheduler_not_sent(schedule->scheduler, deferred);
            schedule->scheduler->host.free(deferred);
        }
    }
}

/* ---- the calendar ---- */

static void unfile(struct schedule *schedule) {
    if (schedule->list != NULL) {
        DL_DELETE(*schedule->list, schedule);
        schedule->scheduler->n_filed--;
        schedule->list = NULL;
    }
}

static void file(struct schedule *schedule, struct schedule **list, uint64_t due_ms) {
    unfile(schedule);
    DL_APPEND(*list, schedule);
    schedule->scheduler->n_filed++;
    schedule->list = list;
    schedule->filed_ms = due_ms;
}

/* The next message of a schedule may be due at another time. Looking too early does no harm. */
static void refile(struct schedule *schedule) {
    struct scheduler *scheduler = schedule->scheduler;
    uint64_t due_ms = throttle_next_ms(schedule->throttle);
    if (due_ms == THROTTLE_NEVER || (schedule->list != NULL && schedule->filed_ms <= due_ms)) {
        return;
    }
    uint64_t slot = due_ms / SCHEDULER_SLOT_MS + 1;
    slot = slot <= scheduler->slot ? scheduler->slot + 1 : slot;
    slot = slot > scheduler->slot + N_SCHEDULER_SLOTS ? scheduler->slot + N_SCHEDULER_SLOTS : slot;
    file(schedule, &scheduler->slots[slot % N_SCHEDULER_SLOTS], due_ms);
}

/* Open the slots whose time has come. */
static void open_slots(struct scheduler *scheduler, uint64_t now_ms) {
    uint64_t last = now_ms / SCHEDULER_SLOT_MS;
    if (last > scheduler->slot + N_SCHEDULER_SLOTS) {
        scheduler->slot = last - N_SCHEDULER_SLOTS;
    }
    while (scheduler->slot < last) {
        struct schedule **slot = &scheduler->slots[++scheduler->slot % N_SCHEDULER_SLOTS];
        while (*slot != NULL) {
            file(*slot, &scheduler->due, 0);
        }
    }
}

static bool is_any_online(const struct section *group) {
    const struct subscription *member = group->members;
    while (member != NULL && member->session->is_offline) {
        member = member->next;
    }
    return member != NULL;
}

/* Tell a schedule whether its client, or any member of its group, is online. */
static void check_online(struct schedule *schedule, uint64_t now_ms) {
    bool is_online =
        schedule->group != NULL ? is_any_online(schedule->group) : !schedule->subscription->session->is_offline;
    throttle_set_online(schedule->throttle, is_online, now_ms);
}

/* A client has come or gone. */
static void refresh(struct schedule *schedule) {
    check_online(schedule, (uint64_t)clock_ms());
    refile(schedule);
}

struct deferred_message *scheduler_due(struct scheduler *scheduler) {
    uint64_t now_ms = (uint64_t)clock_ms();
    if (scheduler->n_filed == 0) {
        scheduler->slot = now_ms / SCHEDULER_SLOT_MS;
        return NULL;
    }
    open_slots(scheduler, now_ms);
    struct schedule *schedule;
    while ((schedule = scheduler->due) != NULL) {
        check_online(schedule, now_ms);
        struct deferred_message *deferred = throttle_due(schedule->throttle, now_ms);
        unfile(schedule);
        if (deferred != NULL) {
            deferred->schedule = schedule;
            deferred->key = throttle_last_key(schedule->throttle);
            file(schedule, &scheduler->due, 0); /* behind the others */
            return deferred;
        }
        refile(schedule);
    }
    return NULL;
}

int scheduler_next_ms(const struct scheduler *scheduler) {
    if (scheduler->n_filed == 0) {
        return -1;
    }
    int slots = 0;
    while (scheduler->due == NULL && slots < 100 / SCHEDULER_SLOT_MS &&
           scheduler->slots[(scheduler->slot + 1 + (uint64_t)slots) % N_SCHEDULER_SLOTS] == NULL) {
        slots++;
    }
    return scheduler->due != NULL ? 1 : (slots + 1) * SCHEDULER_SLOT_MS;
}

/* ---- schedules ---- */

void scheduler_init(struct scheduler *scheduler, void *(*copy)(const void *check), void (*free)(void *deferred)) {
    scheduler->host.copy = copy;
    scheduler->host.free = free;
    sf_hash_make_key(scheduler->host.key);
    scheduler_limit(scheduler, (struct scheduler_limits){0}, (struct scheduler_limits){0});
    scheduler->slot = (uint64_t)clock_ms() / SCHEDULER_SLOT_MS;
}

static struct schedule **place_of(struct subscription *subscription) {
    return subscription->section->shared == NULL ? &subscription->schedule : &subscription->section->schedule;
}

/* The budget of a client, or a new one for a share group. NULL: out of memory. */
static struct throttle_budget *get_budget(const struct scheduler *scheduler, const struct subscription *subscription) {
    struct throttle_budget *budget = subscription->section->shared == NULL ? subscription->session->budget : NULL;
    if (budget == NULL && (budget = malloc(sizeof *budget)) != NULL) {
        *budget = scheduler->client;
    }
    return budget;
}

static struct schedule *new_schedule(struct scheduler *scheduler, struct subscription *subscription) {
    struct schedule *schedule = calloc(1, sizeof *schedule);
    struct throttle_budget *budget = schedule == NULL ? NULL : get_budget(scheduler, subscription);
    if (budget == NULL) {
        free(schedule);
        return NULL;
    }
    bool is_group = subscription->section->shared != NULL;
    schedule->scheduler = scheduler;
    schedule->filter = sf_filter_ref(subscription->terms.filter);
    schedule->subscription = is_group ? NULL : subscription;
    schedule->group = is_group ? subscription->section : NULL;
    schedule->own = is_group ? budget : NULL;
    if (!is_group) {
        subscription->session->budget = budget;
    }
    schedule->throttle = throttle_new(schedule->filter, &scheduler->host, budget);
    if (schedule->throttle == NULL) {
        schedule_end(schedule);
        return NULL;
    }
    check_online(schedule, (uint64_t)clock_ms());
    return schedule;
}

void schedule_end(struct schedule *schedule) {
    if (schedule == NULL) {
        return;
    }
    call_back(schedule, NULL);
    unfile(schedule);
    throttle_free(schedule->throttle);
    sf_filter_unref(schedule->filter);
    free(schedule->own);
    free(schedule);
}

struct subscription *schedule_receiver(struct schedule *schedule) {
    if (schedule->group == NULL) {
        return schedule->subscription;
    }
    struct subscription *member = schedule->group->members;
    if (member == NULL) {
        return NULL;
    }
    uint32_t n = schedule->group->n_members;
    bool prefers_online = is_any_online(schedule->group);
    for (uint32_t i = schedule->turn++ % n; i > 0; i--) {
        member = member->next;
    }
    while (prefers_online && member->session->is_offline) {
        member = member->next == NULL ? schedule->group->members : member->next;
    }
    return member;
}

/* ---- READ ---- */

/* Remember who was the first beyond a limit. READ must not log (docs/broker.md, F15). */
static void note_beyond(struct scheduler *scheduler, const struct schedule *schedule, const char *client) {
    const struct throttle_budget *all = &scheduler->host.all;
    const struct throttle_budget *own = schedule->own != NULL ? schedule->own : schedule->subscription->session->budget;
    bool is_own_topics = own->n_topics >= own->max_topics, is_all_topics = all->n_topics >= all->max_topics;
    bool is_own_bytes = own->max_waiting_bytes - own->waiting_bytes <= all->max_waiting_bytes - all->waiting_bytes;
    log_text(scheduler->beyond_client, client);
    scheduler->beyond_limit = is_own_topics   ? "max_topics_per_client"
                              : is_all_topics ? "max_topics"
                              : is_own_bytes  ? "max_waiting_bytes_per_client"
                                              : "max_waiting_bytes";
    scheduler->beyond_value = is_own_topics   ? own->max_topics
                              : is_all_topics ? all->max_topics
                              : is_own_bytes  ? own->max_waiting_bytes
                                              : all->max_waiting_bytes;
}

/* The message as throttle/ needs it. What it has calculated for the last subscriber is still there for this one. */
static struct throttle_message *describe(struct scheduler *scheduler, const struct subscription *subscription,
                                         struct sf_message *content, const struct mosquitto_evt_acl_check *check,
                                         uint64_t number) {
    struct throttle_message *message = &scheduler->message;
    if (scheduler->message_number != number) {
        scheduler->message_number = number;
        *message = (struct throttle_message){.topic_bytes = strlen(check->topic), .payload_bytes = check->payloadlen};
        message->copy_bytes = deferred_bytes(check, message->topic_bytes);
    }
    message->topic = check->topic;
    message->payload = check->payload;
    message->content = content;
    message->own = check;
    message->needs_client = check->qos == 0 || MQTT_SUB_OPT_GET_QOS(subscription->terms.options) == 0;
    return message;
}

bool scheduler_take(struct scheduler *scheduler, struct subscription *subscription, enum sf_truth truth,
                    struct sf_message *content, const struct mosquitto_evt_acl_check *check, uint64_t number) {
    struct schedule **place = place_of(subscription);
    if (*place == NULL && (*place = new_schedule(scheduler, subscription)) == NULL) {
        return truth == SF_TRUE;
    }
    struct schedule *schedule = *place;
    uint64_t beyond = scheduler->host.all.counts.beyond_limit;
    enum throttle_answer answer = throttle_take(
        schedule->throttle, describe(scheduler, subscription, content, check, number), truth, (uint64_t)clock_ms());
    if (answer == THROTTLE_DELIVER) {
        uint64_t key = throttle_last_key(schedule->throttle);
        call_back(schedule, &key); /* an older message must not come after this one */
    } else if (answer == THROTTLE_WAIT) {
        refile(schedule);
    }
    if (scheduler->host.all.counts.beyond_limit != beyond && scheduler->beyond_limit == NULL) {
        note_beyond(scheduler, schedule, subscription->session->id);
    }
    return answer == THROTTLE_DELIVER;
}

void scheduler_restore(struct scheduler *scheduler, struct subscription *subscription, struct sf_message *content,
                       const struct mosquitto_evt_acl_check *check, uint64_t left_ms) {
    struct schedule **place = place_of(subscription);
    bool is_new = subscription->remembers && *place == NULL;
    *place = is_new ? new_schedule(scheduler, subscription) : *place;
    if (*place != NULL) {
        scheduler->message_number = 0;
        struct throttle_message *message = describe(scheduler, subscription, content, check, UINT64_MAX);
        if (throttle_restore((*place)->throttle, message, (uint64_t)clock_ms(), left_ms)) {
            refile(*place);
        }
    }
}

/* ---- for operators ---- */

static void set_limits(struct throttle_budget *budget, struct scheduler_limits limits) {
    budget->max_topics = limits.topics == 0 ? SIZE_MAX : limits.topics;
    budget->max_waiting_bytes = limits.waiting_bytes == 0 ? SIZE_MAX : limits.waiting_bytes;
}

void scheduler_limit(struct scheduler *scheduler, struct scheduler_limits client, struct scheduler_limits all) {
    set_limits(&scheduler->client, client);
    set_limits(&scheduler->host.all, all);
}

const struct throttle_counts *scheduler_counts(const struct subscription *subscription) {
    static const struct throttle_counts none;
    const struct schedule *schedule =
        subscription->schedule != NULL ? subscription->schedule : subscription->section->schedule;
    return !subscription->remembers ? NULL : schedule == NULL ? &none : throttle_counts(schedule->throttle);
}

void scheduler_reset_counters(struct scheduler *scheduler, const struct session *sessions) {
    scheduler->host.all.counts = (struct throttle_counts){.waiting = scheduler->host.all.counts.waiting};
    for (struct subscription *s = subscriptions_first(sessions); s != NULL; s = subscription_after(s)) {
        struct schedule *schedule = *place_of(s);
        if (schedule != NULL) {
            throttle_reset_counts(schedule->throttle);
        }
    }
}

/* ---- when the state ends ---- */

struct schedule *scheduler_leave_group(const struct subscription *member) {
    struct section *group = member->section;
    struct schedule *schedule = group->n_members == 1 ? group->schedule : NULL;
    group->schedule = schedule == NULL ? group->schedule : NULL;
    return schedule;
}

void scheduler_join_group(struct schedule *schedule, struct section *group) {
    if (schedule == NULL || group->schedule != NULL) {
        schedule_end(schedule); /* the group has a schedule of its own */
        return;
    }
    schedule->group = group;
    group->schedule = schedule;
}

void scheduler_subscribed(struct subscription *subscription) {
    struct schedule *schedule = *place_of(subscription);
    if (schedule != NULL && schedule->group == NULL) {
        throttle_forget(schedule->throttle);
    } else if (schedule != NULL) { /* others remember too; but they may all be offline */
        refresh(schedule);
    }
}

bool scheduler_end_every(struct subscription *subscription, bool is_ending) {
    struct schedule *schedule = *place_of(subscription);
    if (schedule == NULL) {
        return false;
    }
    schedule->is_ending = is_ending;
    bool is_due = throttle_end_every(schedule->throttle, is_ending);
    refile(schedule);
    return is_ending && (is_due || schedule->n_sent > 0);
}

void scheduler_set_online(struct session *session, bool is_online) {
    session->is_offline = !is_online;
    for (struct subscription *s = session->subscriptions; s != NULL; s = s->next_of_session) {
        struct schedule *schedule = s->state == SUBSCRIPTION_HELD ? *place_of(s) : NULL;
        if (schedule != NULL) {
            refresh(schedule);
        }
    }
}

void scheduler_reload(struct session *sessions) {
    for (struct subscription *s = subscriptions_first(sessions); s != NULL; s = subscription_after(s)) {
        if (s->state == SUBSCRIPTION_HELD && *place_of(s) != NULL) {
            throttle_forget((*place_of(s))->throttle);
        }
    }
}
