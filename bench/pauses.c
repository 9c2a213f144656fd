/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How long the broker is busy while clients wait: the worst that one other client can make it do, what many do at once, and the
 * state file. Each step ends when the broker has answered a PINGREQ, and its length is the CPU time that the broker's process
 * has used, so that other processes do not count. Shown are the least, the median and the longest of the steps.
 *
 * `--json` prints a list of objects, `--smoke` runs everything shortly, `--filter PATH` measures another build of the plugin.
 */
#include "bench/wire.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    MAX_STEPS = 200000,
    EXPRESSION_BYTES = 65000,
    MESSAGE_BYTES = 65000,
    PACKET_BYTES = 2 * MESSAGE_BYTES
};

static bool smoke;
static bool json;
static bool printed;

static double steps_ms[MAX_STEPS];
static size_t n_steps;

static int ascending(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static void add_step(const struct bench_broker *broker, uint64_t start_ns) {
    if (n_steps < MAX_STEPS) {
        steps_ms[n_steps++] = (double)(broker_cpu_ns(broker) - start_ns) / 1e6;
    }
}

static void print_steps(const char *name) {
    qsort(steps_ms, n_steps, sizeof(double), ascending);
    double least = steps_ms[0], median = steps_ms[n_steps / 2], longest = steps_ms[n_steps - 1];
    if (json) {
        printf("%s{\"name\": \"%s\", \"ns\": %.0f, \"min\": %.0f, \"max\": %.0f}",
               printed ? ",\n " : "[", name, median * 1e6, least * 1e6, longest * 1e6);
    } else {
        printf("%-58s %9.2f %9.2f %9.2f\n", name, least, median, longest);
    }
    printed = true;
    fflush(stdout);
    n_steps = 0;
}

/* ---- topics ---- */

enum { TOPICS_EACH = 1000, CHANGES = 7 };

/* The topic filters of one client, `times` each, with another filter each time. They are short, because the broker takes
 * SUBSCRIBE packets of 100 KB at most. */
static const char *const *client_topics(size_t client, size_t times, size_t value,
                                        bool has_filters) {
    static char text[CHANGES * TOPICS_EACH][64];
    static const char *topics[CHANGES * TOPICS_EACH];
    for (size_t i = 0; i < times * TOPICS_EACH; i++) {
        int n = snprintf(text[i], sizeof text[i], "%zu/%zu", client, i % TOPICS_EACH);
        if (has_filters) {
            snprintf(text[i] + n, sizeof text[i] - (size_t)n, "?r=%zu", value + i / TOPICS_EACH);
        }
        topics[i] = text[i];
    }
    return topics;
}

/* ---- one client's filters and one message ---- */

struct attack {
    const char *name;
    const char *start;   /* of each filter */
    const char *part;    /* repeated; @ becomes the numbers of the filter and of the part */
    const char *between; /* two parts */
    size_t n_parts;
    const char
        *property;     /* of the message: a name, with the value below; NULL: it is the payload */
    const char *value; /* repeated until the message has 65 KB */
    size_t n_properties;
};

/* As many as it takes to make a text as long as each value of 250 properties: then all of it is compared. */
#define X49 "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
#define X   X49 X49 X49 X49 X49

static const struct attack attacks[] = {
    {"LIKE with _", "sql:p LIKE ",
     "'%aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa_b@%'", "", 1, "p", "a", 1},
    {"LIKE in the payload, lower case", "sql:LOWER($payload) LIKE ",
     "'%aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa_b@%'", "", 1, NULL, "A", 0},
    {"CONTAINS", "sql:p CONTAINS ",
     "'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab@'", "", 1, "p", "a", 1},
    {"480 clauses, 250 properties of one name", "", "p=@", "&", 480, "p", "z", 250},
    {"10 clauses with long texts, the same", "", "p=" X "@", "&", 10, "p", "x", 250},
    {"400 comparisons with numbers, the same", "", "p<1@", "&", 400, "p", "9", 250},
    {"JSON, 140 paths in each filter", "sql:", ".a@.b = 1", " OR ", 140, NULL,
     "{\"a101\":{\"b\":7}},", 0},
};

/* Subscribe to as many filters as the default limits allow to one client, each in a share group of its own. */
static size_t subscribe_costly(struct bench_broker *broker, size_t client,
                               const struct attack *attack) {
    static char text[EXPRESSION_BYTES];
    size_t n = 0;
    for (bool accepted = true; accepted && n < (smoke ? 2 : 1000); n += accepted) {
        int used = snprintf(text, sizeof text, "$share/g%zu/t?%s", n, attack->start);
        for (size_t k = 0; k < attack->n_parts; k++) {
            int head = (int)strcspn(attack->part, "@");
            used += snprintf(text + used, sizeof text - (size_t)used, "%s%.*s%zu0%zu%s",
                             k == 0 ? "" : attack->between, head, attack->part, n, k,
                             attack->part + head + 1);
        }
        accepted = broker_try_subscribe(broker, client, text);
    }
    return n;
}

/* Write `part` as often as it fits into `bytes` bytes, and a NUL. Returns the end. */
static char *repeat(char *text, const char *part, size_t bytes) {
    size_t n = strlen(part);
    for (; bytes >= n; bytes -= n) {
        memcpy(text, part, n);
        text += n;
    }
    *text = '\0';
    return text;
}

static void bench_attack(const char *plugin, const struct attack *attack) {
    static uint8_t packet[PACKET_BYTES];
    static char payload[MESSAGE_BYTES + 3], value[MESSAGE_BYTES];
    static const char *properties[2 * 256 + 1];
    struct bench_broker broker;
    broker_start(&broker, BENCH_BROKER, plugin);
    size_t publisher = broker_connect(&broker);
    size_t n_filters = subscribe_costly(&broker, broker_connect(&broker), attack);
    payload[0] = '\0';
    if (attack->property == NULL) {
        payload[0] = '[';
        strcpy(repeat(payload + 1, attack->value, MESSAGE_BYTES - 10), "0]");
    } else {
        repeat(value, attack->value, (MESSAGE_BYTES - 1000) / attack->n_properties - 6);
        for (size_t i = 0; i < 2 * attack->n_properties; i += 2) {
            properties[i] = attack->property;
            properties[i + 1] = value;
        }
    }
    size_t bytes = wire_publish(packet, sizeof packet, "t", properties, payload);
    const uint8_t *packets[] = {packet};
    for (size_t i = 0; i < (smoke ? 2 : 20); i++) {
        uint64_t start = broker_cpu_ns(&broker);
        (void)broker_publish(&broker, publisher, packets, &bytes, 1, 1);
        add_step(&broker, start);
    }
    char name[128];
    snprintf(name, sizeof name, "%s (%zu filters)", attack->name, n_filters);
    print_steps(name);
    broker_stop(&broker);
}

/* ---- the state file ---- */

enum { AT_ONCE = 10, PER_CLIENT = 200 };

static void subscribe_some(struct bench_broker *broker, size_t client, size_t first, size_t value) {
    char text[AT_ONCE][96];
    const char *filters[AT_ONCE];
    for (size_t i = 0; i < AT_ONCE; i++) {
        snprintf(text[i], sizeof text[i], "plant/%zu/sensor/%zu?location=room%zu", client % 10,
                 first + i, value);
        filters[i] = text[i];
    }
    uint64_t start = broker_cpu_ns(broker);
    broker_subscribe(broker, client, filters, AT_ONCE);
    add_step(broker, start);
}

static off_t state_file_bytes(const struct bench_broker *broker) {
    char path[128];
    struct stat file;
    snprintf(path, sizeof path, "%s/subscription-filter.jsonl", broker->folder);
    return stat(path, &file) == 0 ? file.st_size : 0;
}

/* Many filters, then changes until the state file has been written anew. */
static void bench_state_file(const char *plugin) {
    struct bench_broker broker;
    size_t n_clients = smoke ? 10 : 1000;
    broker_start(&broker, BENCH_BROKER, plugin);
    for (size_t i = 0; i < n_clients; i++) {
        (void)broker_connect(&broker);
    }
    for (size_t i = 0; i < n_clients * PER_CLIENT; i += AT_ONCE) {
        subscribe_some(&broker, i / PER_CLIENT, i % PER_CLIENT, i % 100);
    }
    char name[128];
    snprintf(name, sizeof name, "subscribe with %d filters, until there are %zu", AT_ONCE,
             n_clients * PER_CLIENT);
    print_steps(name);
    off_t before = state_file_bytes(&broker), now = before;
    for (size_t i = 0; now >= before && i < (smoke ? 2 : MAX_STEPS); i++) {
        subscribe_some(&broker, i % n_clients, 0, i);
        before = now;
        now = state_file_bytes(&broker);
    }
    print_steps("change 10 filters, until the state file is written anew");
    broker_stop(&broker);
}

/* Every subscription is on a topic of its own: tables grow with them, in the broker too. */
static void bench_topics(const char *name, const char *plugin) {
    struct bench_broker broker;
    size_t n_clients = smoke ? 2 : 200;
    broker_start(&broker, BENCH_BROKER, plugin);
    for (size_t i = 0; i < n_clients; i++) {
        size_t client = broker_connect(&broker);
        const char *const *topics = client_topics(client, 1, 0, plugin != NULL);
        for (size_t k = 0; k < TOPICS_EACH; k += AT_ONCE) {
            uint64_t start = broker_cpu_ns(&broker);
            broker_subscribe(&broker, client, topics + k, AT_ONCE);
            add_step(&broker, start);
        }
    }
    char row[128];
    snprintf(row, sizeof row, "%s: subscribe to %d of %zu topics", name, AT_ONCE,
             n_clients * TOPICS_EACH);
    print_steps(row);
    broker_stop(&broker);
}

/* ---- restarts ---- */

/* No filter anywhere: sessions come back, and one client subscribes again to all it has. */
static void bench_restart(const char *name, const char *plugin) {
    enum { N_TOPICS = 3000 };
    static char text[N_TOPICS][64];
    static const char *topics[N_TOPICS];
    char row[128];
    struct bench_broker broker;
    size_t n_clients = smoke ? 10 : 1000;
    for (size_t i = 0; i < N_TOPICS; i++) {
        snprintf(text[i], sizeof text[i], "plant/%zu/sensor/%zu", i % 10, i);
        topics[i] = text[i];
    }
    broker_start(&broker, BENCH_BROKER, plugin);
    for (size_t i = 0; i < n_clients; i++) {
        broker_subscribe(&broker, broker_connect(&broker), topics, i == 0 ? N_TOPICS : 10);
    }
    for (size_t i = 0; i < (smoke ? 1 : 10); i++) {
        broker_restart(&broker);
        (void)broker_connect(&broker);
        add_step(&broker, 0);
    }
    snprintf(row, sizeof row, "%s: restart with %zu sessions", name, n_clients);
    print_steps(row);
    for (size_t i = 0; i < (smoke ? 1 : 10); i++) {
        uint64_t start = broker_cpu_ns(&broker);
        broker_subscribe(&broker, 0, topics, N_TOPICS);
        add_step(&broker, start);
    }
    snprintf(row, sizeof row, "%s: subscribe again to %d topics", name, N_TOPICS);
    print_steps(row);
    broker_stop(&broker);
}

/* Kept sessions, each with filters of its own on the same few topic filters. Whenever the broker adds a subscription, it looks
 * for its client among all subscribers of the topic filter. */
static void bench_sessions(const char *name, const char *plugin) {
    enum { N_TOPICS = 4 };
    struct bench_broker broker;
    size_t n_clients = smoke ? 10 : 5000;
    broker_start(&broker, BENCH_BROKER, plugin);
    for (size_t i = 0; i < n_clients; i++) {
        char text[N_TOPICS][64];
        const char *topics[N_TOPICS];
        for (size_t k = 0; k < N_TOPICS; k++) {
            snprintf(text[k], sizeof text[k], plugin == NULL ? "plant/%zu" : "plant/%zu?v=%zu", k,
                     i);
            topics[k] = text[k];
        }
        broker_subscribe(&broker, broker_connect(&broker), topics, N_TOPICS);
    }
    for (size_t i = 0; i < (smoke ? 1 : 5); i++) {
        broker_restart(&broker);
        (void)broker_connect(&broker);
        add_step(&broker, 0);
    }
    char row[128];
    snprintf(row, sizeof row, "%s: restart with %zu sessions on %d topics", name, n_clients,
             N_TOPICS);
    print_steps(row);
    broker_stop(&broker);
}

/* ---- new rules ---- */

static void write_rule(int file, size_t number) {
    if (ftruncate(file, 0) != 0 || lseek(file, 0, SEEK_SET) != 0 ||
        dprintf(
            file,
            "{\"rules\": [{\"name\": \"r\", \"topic\": \"#\", \"read\": \"p%zu = $username\"}]}",
            number) < 0) {
        perror("bench: cannot write a rule");
        exit(1);
    }
}

/* Each new rule moves all members into other share groups. */
static void bench_reload(const char *plugin) {
    enum { N_GROUPS = 8 };
    char path[] = "/tmp/bench-rules-XXXXXX", text[2 * PATH_MAX];
    struct bench_broker broker;
    size_t n_members = smoke ? 16 : 8000;
    int file = mkstemp(path);
    write_rule(file, 0);
    snprintf(text, sizeof text, "%s\nplugin_opt_config_file %s", plugin, path);
    broker_start(&broker, BENCH_BROKER, text);
    for (size_t i = 0; i < n_members; i++) {
        snprintf(text, sizeof text, "$share/g%zu/jobs?size>1", i % N_GROUPS);
        broker_subscribe(&broker, broker_connect(&broker), (const char *[]){text}, 1);
    }
    for (size_t i = 1; i <= (smoke ? 1 : 5); i++) {
        write_rule(file, i);
        uint64_t start = broker_cpu_ns(&broker);
        broker_reload(&broker, 0);
        add_step(&broker, start);
    }
    snprintf(text, sizeof text, "a new rule for %zu members of share groups", n_members);
    print_steps(text);
    broker_stop(&broker);
    close(file);
    unlink(path);
}

/* ---- late copies ---- */

enum { PUBLISHER, READER, LATE_TOPICS = 20000, LATE_AFTER_S = 2 };

static double now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

/* Start a broker, and send two messages on each topic: the second one waits. Returns the bytes that READER has still to get, and
 * when the first of them are due. */
static uint64_t start_waiting(struct bench_broker *broker, const char *plugin, size_t n_topics,
                              double *due_ms_out) {
    static uint8_t bytes[LATE_TOPICS][32];
    static const uint8_t *packets[LATE_TOPICS];
    static size_t lengths[LATE_TOPICS];
    char text[32];
    uint64_t total = 0;
    for (size_t i = 0; i < n_topics; i++) {
        snprintf(text, sizeof text, "late/%zu", i);
        lengths[i] = wire_publish(bytes[i], sizeof bytes[i], text, (const char *[]){NULL}, "21.5");
        packets[i] = bytes[i];
        total += 2 * lengths[i];
    }
    broker_start(broker, BENCH_BROKER, plugin);
    (void)broker_connect(broker);
    snprintf(text, sizeof text, "late/%%23?every:%ds", LATE_AFTER_S);
    broker_subscribe(broker, broker_connect(broker), (const char *[]){text}, 1);
    *due_ms_out = now_ms() + LATE_AFTER_S * 1e3;
    return total - broker_publish(broker, PUBLISHER, packets, lengths, n_topics, 2 * n_topics);
}

/* How long others wait while late copies are sent; and, by the clock, how late the last one is if nobody wakes the broker. */
static void bench_late(const char *plugin) {
    struct bench_broker broker;
    size_t n_topics = smoke ? 10 : LATE_TOPICS;
    char row[128];
    double due_ms;
    uint64_t left = start_waiting(&broker, plugin, n_topics, &due_ms);
    do {
        uint64_t start = broker_cpu_ns(&broker);
        uint64_t got = broker_ping(&broker, PUBLISHER);
        left -= got;
        if (got > 0 || left == 0) {
            add_step(&broker, start);
        }
    } while (left > 0);
    snprintf(row, sizeof row, "%zu late copies: others wait", n_topics);
    print_steps(row);
    broker_stop(&broker);

    broker_await(&broker, READER, start_waiting(&broker, plugin, n_topics, &due_ms));
    steps_ms[n_steps++] = now_ms() - due_ms;
    snprintf(row, sizeof row, "%zu late copies: the last one, by the clock", n_topics);
    print_steps(row);
    broker_stop(&broker);
}

/* ---- many clients at once ---- */

/* What each of `n_clients` does, all in one turn of the broker's loop. */
struct crowd {
    const char *name;
    size_t n_clients;
    void (*add)(struct bench_packets *packets, size_t client, bool has_filters);
};

static void add_end(struct bench_packets *packets, size_t client, bool has_filters) {
    (void)has_filters;
    packets_add_end(packets, client);
}

static void add_unsubscribe(struct bench_packets *packets, size_t client, bool has_filters) {
    (void)has_filters;
    packets_add_request(packets, client, client_topics(client, 1, 0, false), TOPICS_EACH, false);
}

static void add_changes(struct bench_packets *packets, size_t client, bool has_filters) {
    packets_add_request(packets, client, client_topics(client, CHANGES, 1, has_filters),
                        CHANGES * TOPICS_EACH, true);
}

static const struct crowd crowds[] = {
    {"40 clients with 1,000 subscriptions end their sessions", 40, add_end},
    {"40 clients unsubscribe from 1,000 topics", 40, add_unsubscribe},
    {"10 clients change 1,000 subscriptions, 7 times each", 10, add_changes},
};

static void bench_crowd(const struct crowd *crowd, const char *name, const char *plugin) {
    bool has_filters = plugin != NULL;
    for (size_t run = 0; run < (smoke ? 1 : 5); run++) {
        struct bench_broker broker;
        struct bench_packets packets = {0};
        broker_start(&broker, BENCH_BROKER, plugin);
        (void)broker_connect(&broker); /* so it has started, and does not miss the signal to end */
        broker_restart(&broker);       /* now it has saved its sessions once, as most have */
        size_t bystander = broker_connect(&broker);
        for (size_t i = 0; i < (smoke ? 2 : crowd->n_clients); i++) {
            size_t client = broker_connect(&broker);
            broker_subscribe(&broker, client, client_topics(client, 1, 0, has_filters),
                             TOPICS_EACH);
            crowd->add(&packets, client, has_filters);
        }
        steps_ms[n_steps++] = (double)broker_send_together(&broker, &packets, bystander) / 1e6;
        broker_stop(&broker);
    }
    char row[128];
    snprintf(row, sizeof row, "%s: %s", name, crowd->name);
    print_steps(row);
}

int main(int argc, char **argv) {
    const char *plugin = BENCH_FILTER;
    struct rlimit files;
    for (int i = 1; i < argc; i++) {
        smoke |= strcmp(argv[i], "--smoke") == 0;
        json |= strcmp(argv[i], "--json") == 0;
        plugin = strcmp(argv[i - 1], "--filter") == 0 ? argv[i] : plugin;
    }
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
    if (!json) {
        printf("%-58s %9s %9s %9s\n", "CPU time of the broker in ms", "least", "median", "longest");
    }
    for (size_t i = 0; i < sizeof attacks / sizeof attacks[0]; i++) {
        bench_attack(plugin, &attacks[i]);
    }
    bench_state_file(plugin);
    bench_topics("no plugin", NULL);
    bench_topics("filters", plugin);
    for (size_t i = 0; i < sizeof crowds / sizeof crowds[0]; i++) {
        bench_crowd(&crowds[i], "no plugin", NULL);
        bench_crowd(&crowds[i], "filters", plugin);
    }
    bench_restart("pass", BENCH_PASS);
    bench_restart("filter", plugin);
    bench_sessions("no plugin", NULL);
    bench_sessions("filters", plugin);
    bench_reload(plugin);
    bench_late(plugin);
    if (json) {
        printf("]\n");
    }
    return 0;
}
