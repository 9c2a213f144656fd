/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What clients publish and subscribe to (see twin.h). There are few filters, so that a few lines can say what they mean;
 * the language has tests of its own.
 */
#include "tests/random/twin/twin.h"

#include <mosquitto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

unsigned below(unsigned n) {
    return (unsigned)(test_random(&run.random) % n);
}

bool often(unsigned percent) {
    return below(100) < percent;
}

/* ---- filters --------------------------------------------------------------------------------------------------- */

/* k and n are the User Properties of these names, -1 when the message has none. */

static bool always(int k, int n) {
    (void)k, (void)n;
    return true;
}

static bool k_is_1(int k, int n) {
    (void)n;
    return k == 1;
}

static bool k_is_2(int k, int n) {
    (void)n;
    return k == 2;
}

static bool n_above_3(int k, int n) {
    (void)k;
    return n > 3;
}

static bool k_is_1_or_n_is_0(int k, int n) {
    return k == 1 || n == 0;
}

static bool k_is_absent(int k, int n) {
    (void)n;
    return k == -1;
}

const struct filter filters[] = {
    {NULL, always}, /* NO_FILTER */
    {"k=1", k_is_1},
    {"k=2", k_is_2},
    {"sql:n > 3", n_above_3},
    {"sql:k = '1' OR n = 0", k_is_1_or_n_is_0},
    {"sql:k IS NULL", k_is_absent},
    {"sql:k =", NULL},
};
const unsigned n_filters = N_ROWS(filters) - 1;
_Static_assert(N_ROWS(filters) <= MAX_FILTERS, "a token counts the copies for each filter");

unsigned pool_filter(void) {
    return !run.has_plugin ? NO_FILTER : 1 + below(n_filters - 1);
}

const char *pool_defaults(void) {
    static char text[256];
    snprintf(text, sizeof text,
             "\"subscriptions\": [{\"name\": \"d\", \"for\": \"$clientid IN ('c0', 'c1', 'c2')\","
             " \"topic\": \"%s\", \"filter\": \"k=1\"}]",
             with_root("a/+"));
    return text;
}

unsigned pool_default_filter(const struct subscription *subscription) {
    bool is_covered = strcmp(subscription->topic, with_root("a/b")) == 0 ||
                      strcmp(subscription->topic, with_root("a/+")) == 0;
    bool gets_it = has(DEFAULTS) && run.has_plugin && subscription->client <= 2 && is_covered &&
                   subscription->group[0] == '\0';
    return gets_it ? 1 : NO_FILTER;
}

bool holds(unsigned filter, unsigned message) {
    return filters[filter].holds(run.messages[message].k, run.messages[message].n);
}

/* ---- topics ---------------------------------------------------------------------------------------------------- */

bool matches(const char *topic_filter, unsigned message) {
    bool result = false;
    return mosquitto_topic_matches_sub(topic_filter, run.messages[message].topic, &result) == 0 &&
           result;
}

static const char *random_topic(void) {
    static const char *const topics[] = {
        "a/b", "a/b", "a/b", "a/b",      "a/b/c",   "a/b/c", "a/c",
        "a/c", "a",   "b",   "$other/x", "a/b?k=1", "/b",    "a//b",
    };
    return has(CROWD | TURNS | QUEUES) && often(has(CROWD) ? 80 : 40) ? "a/b" : ONE_OF(topics);
}

const char *pool_topic_filter(int protocol) {
    static const char *const all[] = {
        "a/b", "a/b",   "a/b",   "a/+", "a/+",      "a/#",      "a/#",      "#", "#",  "+/b",
        "+/+", "a/b/#", "a/b/c", "a",   "$other/#", "$other/x", "$other/+", "+", "/+", "a//+",
    };
    if (has(CROWD | QUEUES) && often(80)) {
        return with_root("a/b");
    }
    /* In MQTT 3.1.1 what looks like an expression is part of the topic. */
    return with_root(protocol < 5 && often(20) ? "a/b?k=1" : ONE_OF(all));
}

const char *pool_group(void) {
    static const char *const groups[] = {"", "", "g", "g", "h"};
    if (has(QUEUES) && often(50)) {
        return "g";
    }
    return has(SHARES) && (!has(TURNS | PREFIXES) || often(has(PREFIXES) ? 40 : 60))
               ? ONE_OF(groups)
               : "";
}

unsigned new_subscription(void) {
    if (run.n_subscriptions == run.subscriptions_room) {
        run.subscriptions_room = run.subscriptions_room * 2 + 64;
        run.subscriptions =
            realloc(run.subscriptions, run.subscriptions_room * sizeof *run.subscriptions);
        REQUIRE(run.subscriptions != NULL, "out of memory");
    }
    run.subscriptions[run.n_subscriptions] = (struct subscription){.client = NOBODY};
    return (unsigned)run.n_subscriptions++;
}

void write_subscription(enum side side, const struct subscription *subscription, unsigned filter,
                        char out[TEXT_BYTES]) {
    const char *group = subscription->group;
    const char *topic = subscription->topic;
    const char *text = side == PLAIN ? NULL : filters[filter].text;
    char *at = out;
    *at = '\0';
    if (group[0] != '\0') {
        /* Members with different filters are different groups: without the plugin they have
         * different names. */
        at += side == PLAIN && filter != NO_FILTER ? sprintf(at, "$share/%s-%u/", group, filter)
                                                   : sprintf(at, "$share/%s/", group);
    }
    size_t bytes = strlen(topic);
    char last = topic[bytes - 1];
    const char *option = has(CHANGED) ? "changed&" : "";
    if (text == NULL) {
        strcpy(at, topic);
        if (side == PLAIN && allows_several(subscription)) {
            write_twin_root(at, prefix_of(subscription));
        }
    } else if (subscription->has_prefix) {
        sprintf(at, "?%s%s/%s", option, text, topic);
    } else if (last == '#' || last == '+') { /* it may only stand alone in its level */
        sprintf(at, "%.*s%%%02X?%s%s", (int)bytes - 1, topic, (unsigned)last, option, text);
    } else {
        sprintf(at, "%s?%s%s", topic, option, text);
    }
}

/* ---- messages -------------------------------------------------------------------------------------------------- */

unsigned new_message(int protocol) {
    if (run.n_messages == run.messages_room) {
        run.messages_room = run.messages_room * 2 + 64;
        run.messages = realloc(run.messages, run.messages_room * sizeof *run.messages);
        REQUIRE(run.messages != NULL, "out of memory");
    }
    unsigned number = (unsigned)run.n_messages++;
    struct twin_message *message = &run.messages[number];
    *message = (struct twin_message){
        .first_of = NOBODY,
        .qos = (int)below(3),
        .retain = often(has(RETAINED) ? 60 : 15) && !has(CHANGED),
        .k = protocol == 5 && often(80) ? 1 + (int)below(3) : -1,
        .n = protocol == 5 && often(80) ? (int)below(8) : -1,
    };
    strcpy(message->topic, with_root(random_topic()));
    snprintf(message->payload, sizeof message->payload, "%u", number);
    return number;
}

unsigned new_clearing_message(int protocol) {
    unsigned number = new_message(protocol);
    run.messages[0] = run.messages[number];
    run.n_messages--;
    run.messages[0].payload[0] = '\0';
    run.messages[0].retain = true;
    run.messages[0].qos = 0; /* it waits for nobody, so there is only one at a time */
    return 0;
}

struct publish publish_of(unsigned number) {
    static char values[2][12];
    static const char *user[5];
    const struct twin_message *message = &run.messages[number];
    size_t used = 0;
    if (message->k >= 0) {
        snprintf(values[0], sizeof values[0], "%d", message->k);
        user[used++] = "k";
        user[used++] = values[0];
    }
    if (message->n >= 0) {
        snprintf(values[1], sizeof values[1], "%d", message->n);
        user[used++] = "n";
        user[used++] = values[1];
    }
    user[used] = NULL;
    return (struct publish){
        .topic = message->topic,
        .payload = message->payload,
        .qos = message->qos,
        .retain = message->retain,
        .user = user,
    };
}

void note_message(unsigned number) {
    const struct twin_message *message = &run.messages[number];
    note(" #%u on %s, qos %d%s", number, message->topic, message->qos,
         message->retain ? ", retain" : "");
    if (message->k >= 0) {
        note(", k=%d", message->k);
    }
    if (message->n >= 0) {
        note(", n=%d", message->n);
    }
    note(";");
}
