/* SPDX-License-Identifier: BSD-3-Clause
 *
 * queues: with `share_groups per_name`, the share groups of one name and topic filter form a *queue*. Only one of the
 * groups that want a job gets it. sections_share_queue says which groups belong together.
 *
 * The broker still asks about one member of each group. The first group that wants a job draws among itself and the
 * later ones, and the queue keeps the result. A draw never picks an earlier group, whose READ is over. So if the
 * result is lost, the job can arrive twice, but it does arrive.
 *
 * The first job after a change of members lists the queues of its topic filter. Without memory for that, the groups
 * stay apart.
 */
#ifndef PLUGIN_QUEUES_H
#define PLUGIN_QUEUES_H

#include "plugin/tree/sections.h"

enum { QUEUE_DEPTHS = 4 }; /* deliveries that can interrupt each other */

struct queue_job {
    uint64_t number; /* of the message: unique, and not 0 */
    size_t depth;    /* of its delivery, below QUEUE_DEPTHS */
    bool (*is_wanted)(void *user, const struct subscription *member);
    void *user;
};

/* false: queue_gives_elsewhere need not be asked. */
static inline bool queue_may_have_others(const struct section *group) {
    return group->share.queue_key != 0 && group->shared->n_sections > 1;
}

/* Call this in the READ for `member`. Returns whether it wants the job, but another group of its queue gets it. */
bool queue_gives_elsewhere(struct sections *sections, const struct subscription *member, const struct queue_job *job);

#endif
