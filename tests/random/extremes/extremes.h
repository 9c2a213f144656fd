/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The twin rule with extreme values. Each run draws a configuration: mount point, bridge prefix, rules, default filter,
 * format, limits and persistence. Then it draws what clients do, and the length of every text that they send: mostly
 * 0, 1 or a limit ± 1. A broker without the plugin gets the same, and is the judge: with the plugin, exactly those of
 * its copies must arrive that filters and rules allow, byte for byte.
 *
 * ../twin draws the order of events instead, with short texts. Here that order is simple, so that every message which
 * satisfies an expression arrives, whatever the delivery options: a step has at most two messages, and then all
 * timers run out. Some runs write most filters as ?filter/topic. Their copies must have that prefix.
 *
 *     draw.c      texts, the configuration, messages and filters
 *     brokers.c   the brokers, the bridges and time
 *     steps.c     what clients and the operator do
 *     judge.c     whether the copies are right
 */
#ifndef TEST_EXTREMES_H
#define TEST_EXTREMES_H

#include "tests/random/twin/wire.h"

enum side { PLAIN, FILTERING, SIDES };

enum {
    LONGEST = 65535,       /* string in MQTT */
    CONNECT_BYTES = 99900, /* for its texts: Mosquitto takes 100,000 in all */
    MAX_PROPERTIES = 256,
    MAX_SLASHES = 200, /* Mosquitto's limit */
    READERS = 3,
    WRITER = READERS, /* the last client, which has no subscriptions */
    CLIENTS,
    TOPICS = 4,
    STEPS = 40,
    MAX_SENT = 4 * STEPS, /* messages, and subscriptions */
    MAX_COPIES = 256,     /* for one client in one step */
};

struct configuration {
    const char *mount; /* of all clients; "": none */
    const char
        *prefix; /* what the bridge puts between the mount point and its topics; NULL: no bridge */
    enum { NO_STORE, DATABASE, SQLITE_STORE } store;
    bool has_rules; /* read: x is 1, or r is the user name. write: there is no w */
    bool has_format;
    bool filters_retained;
    bool names_publisher;
    size_t max_expression_bytes;
    size_t max_payload_bytes;
    const struct filter *default_filter; /* NULL: none */
};

/* It is satisfied if the User Property x is 1, or the field "timestamp" in the payload. */
struct filter {
    const char *text; /* follows the '?' */
    bool reads_payload;
    bool has_options;
    bool is_alarm;
    bool is_deferred_alarm; /* it has the QoS of the subscription */
    bool is_watchdog;       /* it adds a User Property */
};

/* Its number is its index, and its User Property n. */
struct sent_message {
    struct publish publish;
    bool is_match; /* x and "timestamp" are 1 */
    bool is_denied;
    size_t n_properties;  /* User Properties */
    const char *for_user; /* r */
    enum { READABLE, TOO_LONG, WITHOUT_FIELDS, MAYBE_READABLE } payload;
};

/* Its Subscription Identifier is its index. */
struct subscription {
    const char *plain;           /* without the filter */
    const struct filter *filter; /* NULL: none */
    int qos;
    const char *name;   /* what its UNSUBSCRIBE must say to the plugin */
    const char *prefix; /* such as ?filter/; "": none */
    int holder;         /* the reader that has it; -1: none has */
};

struct received_copy {
    unsigned message;
    unsigned subscription;
    int qos;
    bool retain;
    struct fields topic, properties, payload;
};

/* A client on one broker. */
struct connection {
    struct wire wire; /* first */
    struct received_copy copies[MAX_COPIES];
    size_t n_copies;
};

struct twin_client {
    struct connection on[SIDES];
    const char *id;
    const char *username; /* NULL: none */
    bool gets_value;      /* all its subscriptions have get:, since one would affect the others */
};

struct run {
    uint64_t seed;
    uint64_t random;
    bool has_prefixes;
    struct fields blocks; /* pointers to what `keep_block` has got */
    struct configuration configuration;
    const char *topics[TOPICS]; /* as clients write them. The first one can come over the bridge */
    struct broker *brokers[SIDES];
    struct broker *remote; /* at the other end of both bridges */
    struct wire remote_writer;
    struct client *admins[SIDES];
    struct client *bridge_watchers[SIDES];
    unsigned n_bridge_fences;
    struct twin_client clients[CLIENTS];
    struct sent_message messages[MAX_SENT]; /* from 1 */
    unsigned n_messages;
    struct subscription subscriptions[MAX_SENT]; /* from 1 */
    unsigned n_subscriptions;
    size_t n_prefixed; /* copies with a prefix that had to arrive */
    unsigned step;
    const char *step_name;
    unsigned restart_step; /* the last one; 0: none */
};

extern struct run run;

/* A wrong result does not end the run, because a crash may follow. Only the first one is reported. */
#define EXPECT(condition, ...) CHECK((condition) || test_has_failed(), __VA_ARGS__)

/* ---- draw.c ---- */

unsigned below(size_t n);
bool often(unsigned percent);

/* All texts live until the run ends. */
void *keep_block(void *block);
const char *text_of(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* `head` and more, with a drawn length up to `most`. It may have any character that a client identifier can have. */
const char *draw_text(const char *head, size_t most);

/* The configuration, the topics and the clients' names. */
void draw_run(void);

/* A new message with at least this QoS. */
struct sent_message *draw_message(const char *topic, int least_qos);

/* A topic filter that matches one of the topics. */
const char *draw_topic_filter(void);

/* A filter that differs from all others. It has up to `room` bytes, which must be at least FILTER_BYTES. */
enum { FILTER_BYTES = 100 };
const struct filter *draw_filter(bool gets_value, size_t room);

/* ---- brokers.c ---- */

void brokers_start(void);

/* Stop both and start them again. No client may be connected. */
void brokers_restart(void);

/* Publish on the remote broker, and return when both bridges have brought the message. */
void publish_over_bridge(const struct publish *publish);

/* Return when the brokers have nothing more for any client. */
void settle(void);

/* The same, after all timers of delivery options have run out. */
void let_time_pass(void);

/* ---- steps.c ---- */

void connect_all(void);
void take_step(void);

/* ---- judge.c ---- */

/* For wire.on_message. */
void collect(struct wire *wire, const struct wire_message *message,
             const struct wire_content *content);

/* Compare what the clients have got, and forget it. Returns the number of copies that had to arrive. */
size_t judge(void);

void forget_copies(struct connection *connection);

#endif
