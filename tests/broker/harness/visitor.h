/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Somebody who looks at the broker's HTTP API while a test runs. The broker answers in a thread of its own, and asks the
 * plugins from there.
 */
#ifndef TEST_VISITOR_H
#define TEST_VISITOR_H

#include "tests/broker/harness/harness.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include <pthread.h>

/* Lines of a configuration: an HTTP listener on the second port. Not every broker is built with it. */
#define HTTP_LISTENER "listener @PORT2@ 127.0.0.1\nprotocol http_api\nallow_anonymous true\n"

/* GET `path` from the second port; the whole answer. false: it could not be sent. */
bool http_get(struct broker *broker, const char *path, char *answer, size_t max);

struct visitor {
    struct broker *broker;
    pthread_t thread;
    atomic_bool leaves;
};

/* Send one GET after another, beside the clients of the test, until visitor_leave. `visitor` stays where it is. */
void visitor_come(struct visitor *visitor, struct broker *broker);
void visitor_leave(struct visitor *visitor);

#endif
