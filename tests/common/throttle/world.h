/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A subscription with options, and a clock that the test moves. Scripts are steps separated by "; ":
 *
 *     0 a 21       after 0 seconds the topic a gets {"t":21}
 *     10 a ON      anything that is not a number is the payload itself; "-" is an empty one
 *     10 +a 21     the message is retained; *a: it is replayed for a SUBSCRIBE; ^a or ^+a: it is a will
 *     60           the time passes, and nothing else happens
 *     60 !forget   the client subscribes again; !reload: SIGHUP
 *     60 !lost     the last message does not arrive after all
 *     60 !denied   the host will try it again
 *     60 !sent     it has waited in the host, and leaves only now
 *     60 !mirror   the subscriber retains retained messages from now on; !qos0: a broken connection can lose messages
 *     60 !broken   the connection has been dead since this second began
 *     60 !merge    new rules give the subscriber another share group, which learns what the old one knows
 *     60 !reset    the throttle forgets everything, as at a restart; the active alarms of `resolve` stay
 *     60 !acl      a reload brings an ACL, so topics are no longer joined
 *     60 !end      the operator is about to take the filter away; !stay: not after all
 *
 * What the subscriber gets is written in the same way. With `resolve`, it is "10 firing 1" or "20 recovered 1". */
#ifndef TEST_WORLD_H
#define TEST_WORLD_H

#include "common/dryrun/incidents.h"
#include "common/throttle/throttle.h"
#include "filter/parse/options.h"

struct world {
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message;
    struct throttle_host host;
    struct throttle_budget budget;
    struct throttle *throttle;
    struct incidents incidents; /* only with `resolve` */
    uint64_t now_ms;
    char got[4096];
    struct throttle_ticket ticket;   /* of the last message that came or was due */
    struct throttle_effects effects; /* of the last message */
    size_t n_copies;                 /* that live now */
    bool is_mirror, is_qos0;
};

/* Open a subscription to `filter`, which is valid. It is closed after the case. There is one at a time. */
struct world *world_open(const char *filter);

/* Let the time pass, and write down what was deferred and is due. */
void world_wait(struct world *world, uint64_t now_ms);

/* A message as a script writes it. It lives until the next one. */
struct throttle_message *world_message(const char *topic, const char *payload);

/* A message comes now. It is written down if it is delivered at once. */
enum throttle_answer world_send(struct world *world, const char *topic, const char *payload);

/* Let a message wait again. */
bool world_restore(struct world *world, const char *topic, const char *payload, uint64_t left_ms);

/* The ticket of a message that was due before a restart. */
struct throttle_ticket world_restore_due(struct world *world, const char *topic,
                                         const char *payload);

/* Run a script. Returns what the subscriber got; it is valid until the next call. */
const char *world_run(struct world *world, const char *script);

#endif
