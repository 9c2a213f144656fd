/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The steps of a fixed history (excuses.c). They are done to both brokers and judged like the random ones. Clients 0 to 2
 * have MQTT 5 and persistent sessions. Client 0 publishes.
 */
#ifndef TEST_SCRIPT_H
#define TEST_SCRIPT_H

#include "tests/random/twin/twin.h"

#define STEP(action) ((action), script_judge())

/* Give the number of a struct subscription with these members. SUBSCRIBE also makes it. */
#define SUBSCRIPTION(its_client, its_topic, ...)                                                   \
    script_subscription(                                                                           \
        &(struct subscription){.client = (its_client), .topic = its_topic, __VA_ARGS__})
#define SUBSCRIBE(...) script_subscribe(SUBSCRIPTION(__VA_ARGS__))

#define PUBLISH(its_topic, ...)                                                                    \
    script_publish(&(struct twin_message){.topic = its_topic, __VA_ARGS__})

void script_judge(void);

void script_connect(int client, const struct wishes *wishes);

/* Those that are not connected. */
void script_connect_all(void);

/* The clients come back. `state_file` NULL: the same. */
void script_restart(bool crash, const char *state_file);

unsigned script_subscription(const struct subscription *like);
unsigned script_subscribe(unsigned id);
void script_unsubscribe(unsigned id);

unsigned script_message(const struct twin_message *like);
void script_publish(const struct twin_message *like);

/* The same, but with QoS 2 hold the PUBREL back. */
void script_hoard(const struct twin_message *like);

#endif
