/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/features/options/alarms/alarm_parts.h"

#include "filter/base/hash.h"
#include "plugin/core/broker/invariant.h"

#include <time.h>

void all_alarms_init(struct all_alarms *alarms, struct outboxes *outboxes) {
    alarms->outboxes = outboxes;
    sf_hash_make_key(alarms->active.seed);
    alarms->active.known_since_s = time(NULL);
}

void all_alarms_note_filter(struct all_alarms *alarms, const struct sf_filter *filter) {
    if (sf_filter_has_alarms(filter) && sf_filter_delivery(filter)->resolves) {
        alarms->active.known_since_s = time(NULL);
    }
}

void all_alarms_deinit(struct all_alarms *alarms) {
    struct active_alarms *active = &alarms->active;
    live_message_clear(&active->live);
    INVARIANT(active->n == 0 && active->bytes == 0 && active->messages.waiting_bytes == 0);
    INVARIANT(alarms->denied.messages.waiting_bytes == 0);
    map_deinit(&active->by_key);
    map_deinit(&active->by_id);
    map_deinit(&active->by_topic);
    map_deinit(&alarms->rollbacks.by_topic);
    map_deinit(&alarms->sent.by_key);
    map_deinit(&alarms->sent.by_topic);
}

void all_alarms_reset_counters(struct all_alarms *alarms) {
    alarms->denied.n_given_up = 0;
    alarms->active.n_untracked = 0;
    alarms->active.n_forgotten = 0;
}

void feed_alarms_init(struct feed *feed, struct all_alarms *alarms) {
    struct feed_alarms *part = feed_alarms(feed);
    part->all = alarms;
    part->denied.of_all = &alarms->denied.bytes;
    part->mark_epoch = 1;
    if (feed->alarm_outbox != NULL) {
        struct client_alarms *client = client_alarms(feed->alarm_outbox);
        client->active.of_all = &alarms->active.bytes;
        client->rollbacks.of_all = &alarms->rollbacks.bytes;
    }
}
