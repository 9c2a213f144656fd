/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/common/throttle/world.h"

#include "filter/base/hash.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct world world;

static void close_world(void *user) {
    (void)user;
    incidents_deinit(&world.incidents);
    throttle_free(world.throttle);
    free(world.host.deletions);
    CHECK(world.n_copies == 0, "%zu messages were not freed", world.n_copies);
    CHECK(world.budget.n_topics == 0 && world.budget.waiting_bytes == 0 &&
              world.budget.counts.waiting == 0,
          "the budget still has %zu topics and %zu bytes", world.budget.n_topics,
          world.budget.waiting_bytes);
    sf_message_free(world.message);
    sf_filter_unref(world.filter);
    sf_schema_free(world.schema);
    world = (struct world){0};
}

static void *copy_message(const void *own) {
    char *copy = strdup(own);
    world.n_copies += copy == NULL ? 0 : 1;
    return copy;
}

static void free_message(void *copy) {
    world.n_copies--;
    free(copy);
}

/* Write down a message, which is "topic payload". */
static void write_down(const char *text) {
    size_t n = strlen(world.got);
    snprintf(world.got + n, sizeof world.got - n, "%s%llu %s", n == 0 ? "" : "; ",
             (unsigned long long)(world.now_ms / 1000), text);
}

static void send_early(void *user, const struct throttle_ticket *ticket, void *copy) {
    (void)user;
    if (!ticket->is_repeat) {
        write_down(copy);
    }
    free_message(copy);
}

static void write_event(void *user, const struct incident_event *event) {
    (void)user;
    char text[64];
    snprintf(text, sizeof text, "%s %llu", event->reason == NULL ? event->state : event->reason,
             (unsigned long long)event->id);
    write_down(text);
}

static bool resolves(void) {
    return sf_filter_delivery(world.filter)->resolves;
}

/* Write down a deferred message that is due. */
static void write_due(char *copy) {
    if (!resolves()) {
        write_down(copy);
        return;
    }
    char *blank = strchr(copy, ' ');
    *blank = '\0';
    const struct recovery_alarm alarm = {sf_text_of(copy), sf_text_of(blank + 1)};
    incidents_take_due(&world.incidents, alarm, &world.ticket);
}

struct world *world_open(const char *filter) {
    struct sf_error error;
    if (world.schema != NULL) {
        close_world(NULL);
    } else {
        test_defer(close_world, NULL);
    }
    world.schema = sf_schema_new();
    REQUIRE(sf_compile_delivery(world.schema, NULL, filter, strlen(filter), &world.filter,
                                &error) == SF_OK,
            "%s: %s", filter, error.text);
    world.message = sf_message_new(world.schema);
    world.budget = (struct throttle_budget){.max_topics = 1000000, .max_waiting_bytes = 1 << 30};
    world.host =
        (struct throttle_host){.copy = copy_message, .free = free_message, .all = world.budget};
    sf_hash_make_key(world.host.key);
    world.throttle = throttle_new(world.filter, &world.host, &world.budget);
    REQUIRE(world.message != NULL && world.throttle != NULL, "out of memory");
    throttle_on_early(world.throttle, send_early, NULL);
    world.incidents = (struct incidents){.throttle = world.throttle,
                                         .delivery = sf_filter_delivery(world.filter),
                                         .host = &world.host,
                                         .report = write_event};
    return &world;
}

void world_wait(struct world *w, uint64_t now_ms) {
    for (uint64_t next;
         (next = throttle_next_ms(w->throttle)) <= now_ms && next != THROTTLE_NEVER;) {
        w->now_ms = next > w->now_ms ? next : w->now_ms;
        char *copy = throttle_due(w->throttle, w->now_ms, &w->ticket);
        if (copy != NULL) {
            if (!w->ticket.is_repeat) {
                write_due(copy);
            }
            free_message(copy);
        }
    }
    w->now_ms = now_ms;
}

struct throttle_message *world_message(const char *topic, const char *payload) {
    static char json[10000];
    static char own[10200];
    static struct throttle_message message;
    bool is_will = topic[0] == '^';
    topic += is_will;
    bool is_replay = topic[0] == '*';
    bool is_retained = is_replay || topic[0] == '+';
    topic += is_retained;
    bool is_empty = strcmp(payload, "-") == 0;
    bool is_number = !is_empty && strspn(payload, "-.0123456789") == strlen(payload);
    snprintf(json, sizeof json, is_number ? "{\"t\":%s}" : "%s", is_empty ? "" : payload);
    snprintf(own, sizeof own, "%s %s", topic, payload);
    REQUIRE(sf_message_reset(world.message) == SF_OK, "out of memory");
    sf_message_set_topic(world.message, topic, strlen(topic));
    (void)sf_message_set_payload(world.message, json, strlen(json));
    sf_message_set_payload_bytes(world.message, strlen(json));
    message = (struct throttle_message){
        .topic = topic,
        .topic_bytes = strlen(topic),
        .payload = json,
        .payload_bytes = strlen(json),
        .content = world.message,
        .own = own,
        .deferred_bytes = strlen(own) + 1,
        .is_retained = is_retained,
        .is_replay = is_replay,
        .is_will = is_will,
        .is_mirrored = is_retained && world.is_mirror,
        .is_losable = world.is_qos0,
    };
    return &message;
}

enum throttle_answer world_send(struct world *w, const char *topic, const char *payload) {
    struct throttle_message *message = world_message(topic, payload);
    const struct throttle_counts before = w->budget.counts;
    enum sf_truth truth = sf_eval(w->filter, w->message);
    if (!throttle_selects(w->throttle, message, &truth)) {
        return THROTTLE_DROP;
    }
    const struct throttle_result result =
        throttle_take(w->throttle, message, truth, w->now_ms, &w->ticket);
    w->effects = result.effects;
    CHECK(w->effects.is_beyond_limit == (w->budget.counts.beyond_limit != before.beyond_limit),
          "%s %s: is_beyond_limit disagrees with the counter", topic, payload);
    CHECK(w->effects.changes_deferred || w->budget.counts.waiting == before.waiting,
          "%s %s: a deferred message has come or gone unreported", topic, payload);
    if (resolves()) {
        const struct recovery_report report = {
            .message = message, .truth = truth, .answer = result.answer, .now_ms = w->now_ms};
        (void)incidents_take(&w->incidents, report, &w->ticket);
    } else if (result.answer == THROTTLE_DELIVER) {
        write_down(message->own);
    }
    return result.answer;
}

bool world_restore(struct world *w, const char *topic, const char *payload, uint64_t left_ms) {
    return throttle_restore(w->throttle, world_message(topic, payload), w->now_ms,
                            &(struct throttle_saved){.left_ms = left_ms},
                            &w->ticket) == THROTTLE_OK;
}

struct throttle_ticket world_restore_due(struct world *w, const char *topic, const char *payload) {
    throttle_restore_due(w->throttle, world_message(topic, payload), w->now_ms, &w->ticket);
    return w->ticket;
}

static void *share_message(void *copy) {
    return copy_message(copy);
}

static void replace_throttle(bool merges) {
    struct throttle *old = world.throttle;
    world.throttle = throttle_new(world.filter, &world.host, &world.budget);
    REQUIRE(world.throttle != NULL, "out of memory");
    throttle_on_early(world.throttle, send_early, NULL);
    world.incidents.throttle = world.throttle;
    if (merges) {
        throttle_merge(world.throttle, old, share_message);
    }
    throttle_free(old);
}

static void take_event(const char *event) {
    uint64_t key = world.ticket.key;
    if (strcmp(event, "!forget") == 0) {
        throttle_forget(world.throttle);
    } else if (strcmp(event, "!end") == 0 || strcmp(event, "!stay") == 0) {
        (void)!throttle_end_every(world.throttle, event[1] == 'e');
    } else if (strcmp(event, "!reload") == 0) {
        throttle_forget_values(world.throttle);
    } else if (strcmp(event, "!acl") == 0) {
        world.host.per_topic = PER_TOPIC_DEVICE;
        world.host.has_switched = true;
    } else if (strcmp(event, "!sent") == 0) {
        throttle_sent(world.throttle, key, world.now_ms);
    } else if (strcmp(event, "!mirror") == 0) {
        world.is_mirror = true;
    } else if (strcmp(event, "!qos0") == 0) {
        world.is_qos0 = true;
    } else if (strcmp(event, "!broken") == 0) {
        throttle_lost_since(world.throttle, world.now_ms, THROTTLE_ANY_RECEIVER);
    } else if (strcmp(event, "!merge") == 0 || strcmp(event, "!reset") == 0) {
        replace_throttle(event[1] == 'm');
    } else if (strcmp(event, "!denied") == 0) {
        throttle_suspend(world.throttle, key);
    } else {
        REQUIRE(strcmp(event, "!lost") == 0, "unknown step %s", event);
        throttle_lost(world.throttle, key);
    }
}

static void take_step(char *step) {
    char *topic = strchr(step, ' ');
    char *payload = topic == NULL ? NULL : strchr(topic + 1, ' ');
    world_wait(&world, strtoull(step, NULL, 10) * 1000);
    if (payload != NULL) {
        *payload = '\0';
        (void)world_send(&world, topic + 1, payload + 1);
    } else if (topic != NULL) {
        take_event(topic + 1);
    }
}

const char *world_run(struct world *w, const char *script) {
    char steps[4096];
    w->got[0] = '\0';
    snprintf(steps, sizeof steps, "%s", script);
    for (char *step = steps, *next; step != NULL; step = next) {
        next = strstr(step, "; ");
        if (next != NULL) {
            *next = '\0';
            next += 2;
        }
        take_step(step);
    }
    return w->got;
}
