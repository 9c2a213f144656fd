/* SPDX-License-Identifier: BSD-3-Clause */
#include "dryrun/simulator.h"

#include "filter/base/hash.h"
#include "filter/host.h"

/* The wait of a deferred message has ended. */
static void receive(struct simulator *simulator, const struct throttle_ticket *ticket, void *deferred, uint64_t at_ms) {
    const char *reason = simulator->reason_to_free;
    if (!ticket->is_repeat) {
        simulator->receiver.receive(simulator->receiver.user, deferred, at_ms);
    }
    simulator->reason_to_free =
        ticket->is_repeat ? THROTTLE_REASON_WHEN_DUE : throttle_reason_to_arrive(simulator->throttle);
    simulator->receiver.free(deferred);
    simulator->reason_to_free = reason;
}

static void receive_early(void *user, const struct throttle_ticket *ticket, void *deferred) {
    struct simulator *simulator = user;
    receive(simulator, ticket, deferred, simulator->now_ms);
}

bool simulator_init(struct simulator *simulator, struct sf_filter *filter, struct simulator_settings settings,
                    struct simulator_receiver receiver) {
    const struct throttle_budget budget = {
        .max_topics = settings.max_topics == 0 ? SIZE_MAX : settings.max_topics,
        .max_waiting_bytes = SIZE_MAX,
    };
    *simulator = (struct simulator){
        .filter = filter,
        .receiver = receiver,
        .host = {.copy = receiver.copy,
                 .free = receiver.free,
                 .all = budget,
                 .per_topic = settings.per_topic,
                 .formats = settings.formats},
        .budget = budget,
    };
    if (filter == NULL || sf_filter_delivery(filter) == NULL) {
        return true;
    }
    sf_hash_make_key(simulator->host.key);
    simulator->throttle = throttle_new(filter, &simulator->host, &simulator->budget);
    if (simulator->throttle != NULL) {
        throttle_on_early(simulator->throttle, receive_early, simulator);
        throttle_set_topic_filter(simulator->throttle, settings.topic_filter);
    }
    return simulator->throttle != NULL;
}

void simulator_deinit(struct simulator *simulator) {
    throttle_free(simulator->throttle);
}

uint64_t simulator_next_ms(const struct simulator *simulator) {
    return simulator->throttle == NULL ? THROTTLE_NEVER : throttle_next_ms(simulator->throttle);
}

void simulator_list_deferred(const struct simulator *simulator, throttle_save_fn *visit, void *user) {
    if (simulator->throttle != NULL) {
        throttle_save(simulator->throttle, simulator->now_ms, visit, user);
    }
}

void simulator_advance(struct simulator *simulator, uint64_t now_ms) {
    if (now_ms > simulator->now_ms) {
        simulator->now_ms = now_ms;
    }
    simulator->reason_to_free = THROTTLE_REASON_WHEN_DUE;
    for (uint64_t due_ms; (due_ms = simulator_next_ms(simulator)) < simulator->now_ms;) {
        void *deferred = throttle_due(simulator->throttle, due_ms);
        if (deferred != NULL) {
            receive(simulator, throttle_ticket(simulator->throttle), deferred, due_ms);
        }
    }
}

enum throttle_answer simulator_publish(struct simulator *simulator, const struct simulator_message *message) {
    enum sf_truth truth = simulator->filter == NULL ? SF_TRUE : sf_eval(simulator->filter, message->content);
    if (message->reason_out != NULL) {
        message->reason_out[0] = '\0';
    }
    if (simulator->throttle == NULL) {
        return truth == SF_TRUE ? THROTTLE_DELIVER : THROTTLE_DROP;
    }
    struct throttle_message offered = {
        .topic = message->topic.data,
        .topic_bytes = message->topic.bytes,
        .payload = message->payload.data,
        .payload_bytes = message->payload.bytes,
        .content = message->content,
        .own = message->own,
        .is_retained = message->is_retained && !message->is_incomplete,
        .is_replay = message->is_replay,
        .payload_hash = message->is_incomplete ? ++simulator->n_incomplete : 0,
    };
    if (message->reason_out != NULL) {
        simulator->reason_to_free = throttle_reason_to_replace(simulator->throttle, &offered, truth);
        throttle_write_reason_to_deliver(simulator->throttle, &offered, message->reason_out);
    }
    enum throttle_answer answer = throttle_take(simulator->throttle, &offered, truth, simulator->now_ms);
    if (message->reason_out != NULL && answer != THROTTLE_DELIVER) {
        throttle_write_reason(simulator->throttle, &offered, truth, answer, message->reason_out);
    }
    return answer;
}
