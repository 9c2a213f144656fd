/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Measures what it costs to hold back a message because of an option, or because of a filter. Both read a JSON payload
 * of 100 bytes. Messages come on 1,000 topics in turn; one row has 100,000. The rows take turns too, so that other
 * processes disturb all of them.
 *
 * "--count NAME" measures nothing: it sends each topic of the row with this name two messages, for budget.py. */
#include "common/throttle/throttle.h"
#include "filter/base/hash.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Short blocks: the median is one that no other process has interrupted. */
enum { N_REPETITIONS = 4001, N_MESSAGES = 100, MAX_TOPICS = 100000 };

static const char payload[] = "{\"battery\":97,\"humidity\":48.25,\"linkquality\":120,"
                              "\"pressure\":1003,\"temperature\":21.5,\"voltage\":3000}";
static const char list[] = "{\"gateways\":[{\"id\":\"a84041\",\"rssi\":-117},"
                           "{\"id\":\"a84042\",\"rssi\":-92},{\"id\":\"a84043\",\"rssi\":-64}]}";

static struct row {
    const char *name;
    const char *filter;
    int n_topics;
    const char *payload;
    bool is_delivered;
    size_t payload_bytes;
    struct sf_schema *schema;
    struct sf_filter *compiled;
    struct sf_message *message;
    struct throttle *throttle; /* NULL: the filter has no options */
    double ns[N_REPETITIONS];
} rows[] = {
    {"held back by a filter", ".temperature>25", 1000, payload},
    {"held back by changed:.temperature", "changed:.temperature", 1000, payload},
    {"held back by changed", "changed", 1000, payload},
    {"held back by changed:.temperature&by:0.5", "changed:.temperature&by:0.5", 1000, payload},
    {"accepted by spike:.temperature:5", "spike:.temperature:5", 1000, payload, true},
    {"replaces what waits for every:1m", "every:1m", 1000, payload},
    {"counted by every:1m&mean:.temperature", "every:1m&mean:.temperature", 1000, payload},
    {"held back by changed:.temperature, 100,000 topics", "changed:.temperature", MAX_TOPICS,
     payload},
    {"held back by .gateways[*].rssi>-50, 3 elements", ".gateways[*].rssi>-50", 1000, list},
};

enum { N_ROWS = sizeof rows / sizeof rows[0] };

static char topics[MAX_TOPICS][32];
static struct throttle_budget budget = {.max_topics = SIZE_MAX, .max_waiting_bytes = SIZE_MAX};

static void *copy(const void *own) {
    return strdup(own);
}

static struct throttle_host host = {.copy = copy, .free = free};

static bool open_row(struct row *row) {
    row->payload_bytes = strlen(row->payload);
    row->schema = sf_schema_new();
    if (row->schema == NULL ||
        sf_compile_delivery(row->schema, NULL, row->filter, strlen(row->filter), &row->compiled,
                            NULL) != SF_OK) {
        return false;
    }
    row->message = sf_message_new(row->schema);
    bool has_options = strchr(row->filter, '>') == NULL;
    if (has_options) {
        row->throttle = throttle_new(row->compiled, &host, &budget);
    }
    return row->message != NULL && (!has_options || row->throttle != NULL);
}

/* callgrind must find this function, and no other of this name */
__attribute__((noinline)) static bool bench_message(struct row *row, int i) {
    const char *topic = topics[i % row->n_topics];
    if (sf_message_reset(row->message) != SF_OK) {
        return false;
    }
    (void)sf_message_set_payload(row->message, row->payload, row->payload_bytes);
    enum sf_truth truth = sf_eval(row->compiled, row->message);
    if (row->throttle == NULL) {
        return truth == SF_TRUE;
    }
    struct throttle_message message = {
        .topic = topic,
        .topic_bytes = strlen(topic),
        .payload = row->payload,
        .payload_bytes = row->payload_bytes,
        .content = row->message,
        .own = row->payload,
        .deferred_bytes = row->payload_bytes + 1,
    };
    struct throttle_ticket ticket;
    return throttle_take(row->throttle, &message, truth, 1000, &ticket).answer == THROTTLE_DELIVER;
}

/* Returns false if the messages did not fare as the row says. */
static bool measure(struct row *row, int n_messages, size_t repetition) {
    struct timespec start;
    struct timespec end;
    int n_delivered = 0;
    clock_gettime(CLOCK_MONOTONIC, &start);
    for (int i = 0; i < n_messages; i++) {
        n_delivered += bench_message(row, i + (int)repetition * n_messages) ? 1 : 0;
    }
    clock_gettime(CLOCK_MONOTONIC, &end);
    row->ns[repetition] =
        ((double)(end.tv_sec - start.tv_sec) * 1e9 + (double)(end.tv_nsec - start.tv_nsec)) /
        n_messages;
    return n_delivered == (row->is_delivered ? n_messages : 0);
}

static int compare(const void *a, const void *b) {
    const double *left = a;
    const double *right = b;
    return (*left > *right) - (*left < *right);
}

static void print_row(struct row *row, size_t n, bool json) {
    qsort(row->ns, n, sizeof row->ns[0], compare);
    double median = row->ns[n / 2];
    double last = row->ns[n - 1];
    if (json) {
        printf("%s{\"name\": \"%s\", \"ns\": %.1f, \"min\": %.1f, \"max\": %.1f}",
               row == rows ? "[" : ",\n", row->name, median, row->ns[0], last);
    } else {
        printf("%-50s %7.1f ns  (%.1f to %.1f)\n", row->name, median, row->ns[0], last);
    }
    fputs(json && row + 1 == rows + N_ROWS ? "]\n" : "", stdout);
}

static void close_row(struct row *row) {
    throttle_free(row->throttle);
    sf_message_free(row->message);
    sf_filter_unref(row->compiled);
    sf_schema_free(row->schema);
}

/* Open a row, and send a first message to each topic, which may arrive. */
static bool start_row(struct row *row) {
    bool ok = open_row(row);
    for (int topic = 0; ok && topic < row->n_topics; topic++) {
        (void)bench_message(row, topic);
    }
    return ok;
}

static bool measure_rows(size_t n_repetitions, bool json) {
    bool ok = true;
    for (size_t i = 0; i < N_ROWS && ok; i++) {
        ok = start_row(&rows[i]);
    }
    for (size_t repetition = 0; repetition < n_repetitions; repetition++) {
        for (size_t i = 0; i < N_ROWS && ok; i++) {
            ok = measure(&rows[i], N_MESSAGES, repetition);
        }
    }
    for (size_t i = 0; i < N_ROWS && ok; i++) {
        print_row(&rows[i], n_repetitions, json);
    }
    return ok;
}

static bool count_row(const char *name) {
    size_t i = 0;
    while (i < N_ROWS && strcmp(rows[i].name, name) != 0) {
        i++;
    }
    bool ok = i < N_ROWS && start_row(&rows[i]);
    for (int topic = 0; ok && topic < rows[i].n_topics; topic++) {
        ok = bench_message(&rows[i], topic) == rows[i].is_delivered;
    }
    printf("%d messages\n", ok ? 2 * rows[i].n_topics : 0);
    return ok;
}

int main(int argc, char **argv) {
    bool json = false;
    bool smoke = false;
    const char *counted = NULL;
    for (int i = 1; i < argc; i++) {
        json |= strcmp(argv[i], "--json") == 0;
        smoke |= strcmp(argv[i], "--smoke") == 0;
        counted = strcmp(argv[i], "--count") == 0 ? argv[i + 1] : counted;
    }
    host.all = budget;
    sf_hash_make_key(host.key);
    for (int i = 0; i < MAX_TOPICS; i++) {
        snprintf(topics[i], sizeof topics[i], "zigbee2mqtt/device %d", i);
    }
    bool ok = counted != NULL ? count_row(counted) : measure_rows(smoke ? 3 : N_REPETITIONS, json);
    for (size_t i = 0; i < N_ROWS; i++) {
        close_row(&rows[i]);
    }
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
