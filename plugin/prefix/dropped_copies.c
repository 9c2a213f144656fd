/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/prefix/dropped_copies.h"

#include "plugin/broker/queue_limit.h"

/* A model can rightly have more copies than max_queued_messages: the broker adds a connected client's in-flight window to that
 * limit, and a restart puts the sent copies among the queued ones. */
enum { MARGIN = QUEUE_MODEL_MAX_SENT + 64 };

/* The broker logs a line when the test fills a queue. So the test grows only with the models. */
static void try_longer_queue(struct dropped_copies *dropped) {
    const uint32_t n_tried = 2 * dropped->n_fitting + MARGIN;
    const uint32_t n_accepted = (uint32_t)queue_limit_measure(n_tried).messages;
    const bool has_failed = n_accepted == 0 || n_accepted < dropped->n_fitting;
    dropped->n_fitting = has_failed ? QUEUE_MODEL_MAX_UNSENT : n_accepted;
    dropped->is_limit = n_accepted < n_tried;
}

void dropped_copies_tick(struct dropped_copies *dropped) {
    if (!dropped->knows_qos0) {
        dropped->knows_qos0 = true;
        dropped->drops_qos0 = queue_drops_qos0();
    }
    while (!dropped->is_limit && dropped->longest >= dropped->n_fitting + MARGIN) {
        try_longer_queue(dropped);
    }
}

void dropped_copies_add(struct dropped_copies *dropped, struct queue_model *model, const struct noted_copy *copy) {
    if (copy->qos == 0 && dropped->drops_qos0) {
        return;
    }
    if (model->queued.n > dropped->longest) {
        dropped->longest = model->queued.n;
    }
    const bool seems_full = dropped->is_limit && model->queued.n >= dropped->n_fitting + MARGIN;
    if (seems_full || !queue_counts_have_room_for_offline(model->counts)) {
        queue_model_add_if_begun(model, copy);
    } else {
        queue_model_add(model, copy);
    }
}
