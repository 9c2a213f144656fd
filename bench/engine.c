/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Measures the engine for bench/README.md: evaluating filters, binding messages, compiling expressions.
 *
 * There are 256 different messages and eight different filters in one schema. Each filter matches some of the
 * messages and fails for others at different conditions.
 *
 * Evaluating: all messages are bound before. Each filter in turn evaluates 32 consecutive messages, then the next
 * 32, and so on. So neither caches nor branch predictors can adapt to one filter. The result of a filter is the mean
 * over its blocks, and each block counts with its median over all rounds, which ignores other processes. The cost of
 * reading the clock is subtracted; loop and call are included, and the row `empty call` shows what they cost.
 *
 * `mixed` changes both filter and message at each evaluation. Compare it with the mean of the eight filters below
 * the table.
 *
 * Binding is sf_message_reset and sf_message_add for five User Properties that filters read. Compiling is
 * sf_compile_delivery and sf_filter_unref, in a schema with other filters on the same properties.
 *
 * payload/100 and payload/330 read a JSON payload of about this many bytes: sf_message_reset,
 * sf_message_set_payload, and the first sf_eval, which reads the document. All payloads of a row have the same names
 * and different values.
 *
 * Everything is repeated. The table shows the median, least and greatest of the repetitions. */
#include "filter/subfilter.h"

#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    N_MESSAGES = 256,
    N_BLOCK = 32, /* consecutive messages for one filter */
    N_BLOCKS = N_MESSAGES / N_BLOCK,
    N_FILTERS = 8,
    N_COMPILED = 2,
    N_BOUND = 5,    /* properties of messages for bind/5 */
    N_PAYLOADS = 2, /* kinds of them */
    PAYLOAD_BYTES = 512,
    N_ROWS = N_FILTERS + 3 + N_COMPILED + N_PAYLOADS,
    MAX_REPETITIONS = 41,
    N_ROUNDS = 201, /* in each repetition */
    MAX_PROPERTIES = 16,
    VALUE_BYTES = 32,
};

/* A line of the result. The table prints `reach_ns` as its goal, which is not a limit; 0: there is none. */
struct row {
    const char *name;
    const char *expression;
    double reach_ns;
    double ns[MAX_REPETITIONS];
    size_t n_matches;
};

static struct row rows[N_ROWS] = {
    {.name = "region = 'BEIJING'", .expression = "sql:region = 'BEIJING'", .reach_ns = 3},
    {.name = "amount > 100 AND region = 'BEIJING'",
     .expression = "sql:amount > 100 AND region = 'BEIJING'",
     .reach_ns = 6},
    {.name = "(amount > 100 AND region = 'BEIJING') OR orderId = 'VIP001'",
     .expression = "sql:(amount > 100 AND region = 'BEIJING') OR orderId = 'VIP001'",
     .reach_ns = 8},
    {.name = "region IN ('HANGZHOU','SHANGHAI','BEIJING')",
     .expression = "sql:region IN ('HANGZHOU','SHANGHAI','BEIJING')",
     .reach_ns = 5},
    {.name = "amount BETWEEN 100 AND 200",
     .expression = "sql:amount BETWEEN 100 AND 200",
     .reach_ns = 5},
    {.name = "eight-term mix",
     .expression = "sql:(region = 'BEIJING' OR region IN ('HANGZHOU','SHANGHAI')) AND amount > 20"
                   " AND weight < 80 AND quantity BETWEEN 1 AND 20"
                   " AND (orderId STARTSWITH 'VIP' OR channel = 'web' OR priority > 6)",
     .reach_ns = 25},
    {.name = "location=roomA&value>25", .expression = "location=roomA&value>25", .reach_ns = 5},
    {.name = "eight-clause conjunction",
     .expression = "unit=celsius&site=plant-7&firmware=2.4.1&tenant=acme"
                   "&value>10&value<40&humidity>=20&battery<=95.5",
     .reach_ns = 20},
    {.name = "mixed"},
    {.name = "empty call"},
    {.name = "bind/5", .reach_ns = 300},
    {.name = "compile/amount > 100 AND region = 'BEIJING'",
     .expression = "sql:amount > 100 AND region = 'BEIJING'",
     .reach_ns = 1000},
    {.name = "compile/location=roomA&value>25",
     .expression = "location=roomA&value>25",
     .reach_ns = 1000},
    {.name = "payload/100 .temperature > 25",
     .expression = "sql:.temperature > 25",
     .reach_ns = 60},
    {.name = "payload/330 .temperature > 25",
     .expression = "sql:.temperature > 25",
     .reach_ns = 180},
};

enum {
    ROW_MIXED = N_FILTERS,
    ROW_EMPTY,
    ROW_BIND,
    ROW_COMPILE,
    ROW_PAYLOAD = ROW_COMPILE + N_COMPILED,
};

/* ---- the messages ---- */

/* The values of a property: the first text in `usual_percent` of the messages, otherwise one of the others; or a
 * number from low to high. bind/5 uses the first N_BOUND fields. */
struct field {
    const char *name;
    unsigned usual_percent;
    const char *texts[6];
    int low;
    int high;
};

static const struct field fields[] = {
    {"region",
     45,
     {"BEIJING", "HANGZHOU", "SHANGHAI", "SHENZHEN", "GUANGZHOU-NORTH", "XIAN"},
     0,
     0},
    {"amount", 0, {NULL}, 0, 250},
    {"orderId",
     20,
     {"VIP001", "VIP002-rush", "2024-0000-1187", "10045", "web-77120-a", "VIP0010"},
     0,
     0},
    {"location", 60, {"roomA", "roomB", "hall", "roomA-annex", "basement/2", "roof"}, 0, 0},
    {"value", 0, {NULL}, 5, 45},
    {"unit", 92, {"celsius", "fahrenheit", "kelvin", "Celsius", "C", "celsiu5"}, 0, 0},
    {"site", 92, {"plant-7", "plant-70", "plant-8", "office", "plant 7", "lab"}, 0, 0},
    {"firmware", 90, {"2.4.1", "2.4.0", "2.4.1-rc2", "1.9", "2.5.0", "unknown"}, 0, 0},
    {"tenant", 90, {"acme", "globex", "initech", "umbrella", "acme-test", "hooli"}, 0, 0},
    {"humidity", 0, {NULL}, 15, 90},
    {"battery", 0, {NULL}, 30, 100},
    {"weight", 0, {NULL}, 1, 90},
    {"quantity", 0, {NULL}, 1, 24},
    {"channel", 40, {"web", "app", "partner-api", "shop", "phone", "web-mobile"}, 0, 0},
    {"priority", 0, {NULL}, 0, 9},
};

#define N_FIELDS (sizeof fields / sizeof fields[0])
_Static_assert(N_FIELDS < MAX_PROPERTIES, "one more is for a name that no filter reads");

struct property {
    const char *name;
    char value[VALUE_BYTES];
    size_t name_bytes;
    size_t value_bytes;
};

struct source {
    struct property properties[MAX_PROPERTIES];
    size_t n_properties;
};

/* xorshift64. Each run has the same messages. */
static unsigned random_below(unsigned bound) {
    static uint64_t state = UINT64_C(0x9e3779b97f4a7c15);
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (unsigned)((state >> 32) % bound);
}

__attribute__((format(printf, 3, 4))) static void
set_property(struct property *property, const char *name, const char *format, ...) {
    property->name = name;
    property->name_bytes = strlen(name);
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(property->value, sizeof property->value, format, arguments);
    va_end(arguments);
    property->value_bytes = bytes < 0 ? 0 : (size_t)bytes;
}

static void make_value(struct property *property, const struct field *field) {
    if (field->texts[0]) {
        bool usual = random_below(100) < field->usual_percent;
        set_property(property, field->name, "%s", field->texts[usual ? 0 : 1 + random_below(5)]);
        return;
    }
    int whole = field->low + (int)random_below((unsigned)(field->high - field->low));
    switch (random_below(10)) {
    case 0:
        set_property(property, field->name, "%d.%03u", whole, random_below(1000));
        break;
    case 1:
        set_property(property, field->name, "%de0", whole);
        break;
    case 2:
    case 3:
    case 4:
        set_property(property, field->name, "%d.%u", whole, random_below(10));
        break;
    default:
        set_property(property, field->name, "%d", whole);
        break;
    }
    if (random_below(50) == 0) {
        set_property(property, field->name, "n/a");
    }
}

/* Fill in `n_fields` fields in random order. Without `all`, one in twenty is left out. */
static void make_source(struct source *source, size_t n_fields, bool all) {
    source->n_properties = 0;
    for (size_t i = 0; i < n_fields; i++) {
        if (all || random_below(20) != 0) {
            make_value(&source->properties[source->n_properties++], &fields[i]);
        }
    }
    if (!all) {
        set_property(&source->properties[source->n_properties++], "traceId", "%08x-%04x",
                     random_below(1u << 31), random_below(1u << 16));
    }
    for (size_t i = source->n_properties; i > 1; i--) {
        size_t other = random_below((unsigned)i);
        struct property swapped = source->properties[i - 1];
        source->properties[i - 1] = source->properties[other];
        source->properties[other] = swapped;
    }
}

/* A message of a climate sensor, alone or with data that its gateway adds. */
struct payload {
    char text[PAYLOAD_BYTES];
    size_t bytes;
};

static void make_payload(struct payload *payload, bool is_long) {
    static const char values[] = "\"humidity\":%u.%02u,\"linkquality\":%u,\"pressure\":%u,"
                                 "\"temperature\":%u.%u,\"voltage\":%u}";
    char *text = payload->text;
    int n = sprintf(text, "{\"battery\":%u,", random_below(101));
    if (is_long) {
        n += sprintf(text + n,
                     "\"device\":{\"applicationVersion\":%u,\"friendlyName\":\"living room %u\","
                     "\"ieeeAddr\":\"0x00158d000%07x\",\"manufacturerID\":%u,"
                     "\"model\":\"WSDCGQ11LM\",\"powerSource\":\"Battery\"},"
                     "\"last_seen\":\"2024-05-%02uT12:%02u:11+02:00\",\"occupancy\":%s,",
                     random_below(30), random_below(20), random_below(1u << 28), random_below(5000),
                     1 + random_below(28), random_below(60),
                     random_below(2) == 0 ? "true" : "false");
    }
    n += sprintf(text + n, values, random_below(100), random_below(100), random_below(256),
                 900 + random_below(200), random_below(40), random_below(100),
                 2000 + random_below(1200));
    payload->bytes = (size_t)n;
}

static enum sf_status bind_source(struct sf_message *message, const struct source *source) {
    enum sf_status status = sf_message_reset(message);
    for (size_t i = 0; i < source->n_properties; i++) {
        const struct property *p = &source->properties[i];
        sf_message_add(message, p->name, p->name_bytes, p->value, p->value_bytes);
    }
    return status;
}

/* ---- the workload ---- */

struct workload {
    struct sf_schema *schema;
    struct sf_filter *filters[N_FILTERS];
    struct sf_message *messages[N_MESSAGES];
    struct sf_message *rebound; /* used for every bind/5 */
    struct sf_schema *compile_schema;
    /* filters that read the same fields as the compiled ones */
    struct sf_filter *neighbours[N_COMPILED];
    struct sf_schema *payload_schema;
    struct sf_filter *payload_filter;
    struct sf_message *payload_message;
    struct payload payloads[N_PAYLOADS][N_MESSAGES];
    struct source sources[N_MESSAGES];
    struct source bound[N_MESSAGES];
    double clock_ns; /* the cost of reading the clock */
};

static struct workload workload;

/* keeps the compiler from removing the work */
static volatile unsigned sink;

static uint64_t now_ns(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000000000u + (uint64_t)time.tv_nsec;
}

/* What reading the clock costs when nothing disturbs it. */
static double clock_reading_ns(void) {
    double least = 1e9;
    for (int i = 0; i < 32; i++) {
        uint64_t start = now_ns();
        uint64_t end = start;
        for (int j = 0; j < 1000; j++) {
            end = now_ns();
        }
        double mean = (double)(end - start) / 1000;
        least = mean < least ? mean : least;
    }
    return least;
}

static bool compile_into(struct sf_schema *schema, const char *expression,
                         struct sf_filter **filter_out) {
    struct sf_error error;
    if (sf_compile(schema, NULL, expression, strlen(expression), filter_out, &error) != SF_OK) {
        fprintf(stderr, "engine: %s: %s at %zu: %s\n", expression, sf_status_name(error.code),
                error.offset, error.text);
        return false;
    }
    return true;
}

static bool prepare_filters(struct workload *w) {
    static const char *const neighbours[N_COMPILED] = {"sql:amount < 7 OR region = 'LONDON'",
                                                       "location=x&value<3"};
    w->schema = sf_schema_new();
    w->compile_schema = sf_schema_new();
    w->payload_schema = sf_schema_new();
    bool ok = w->schema && w->compile_schema && w->payload_schema &&
              compile_into(w->payload_schema, rows[ROW_PAYLOAD].expression, &w->payload_filter);
    for (size_t i = 0; ok && i < N_FILTERS; i++) {
        ok = compile_into(w->schema, rows[i].expression, &w->filters[i]);
    }
    for (size_t i = 0; ok && i < N_COMPILED; i++) {
        ok = compile_into(w->compile_schema, neighbours[i], &w->neighbours[i]);
    }
    return ok;
}

static bool prepare_messages(struct workload *w) {
    w->rebound = sf_message_new(w->schema);
    w->payload_message = sf_message_new(w->payload_schema);
    bool ok = w->rebound != NULL && w->payload_message != NULL;
    for (size_t i = 0; i < N_PAYLOADS * N_MESSAGES; i++) {
        make_payload(&w->payloads[i / N_MESSAGES][i % N_MESSAGES], i >= N_MESSAGES);
    }
    for (size_t i = 0; ok && i < N_MESSAGES; i++) {
        make_source(&w->sources[i], N_FIELDS, false);
        make_source(&w->bound[i], N_BOUND, true);
        w->messages[i] = sf_message_new(w->schema);
        ok = w->messages[i] && bind_source(w->messages[i], &w->sources[i]) == SF_OK;
    }
    if (!ok) {
        fputs("engine: out of memory\n", stderr);
    }
    return ok;
}

/* This is also the first round, in which all numbers are converted. It is not measured. */
static bool count_matches(struct workload *w) {
    bool ok = true;
    for (size_t i = 0; i < N_FILTERS; i++) {
        for (size_t j = 0; j < N_MESSAGES; j++) {
            rows[i].n_matches += sf_eval(w->filters[i], w->messages[j]) == SF_TRUE;
        }
        if (rows[i].n_matches == 0 || rows[i].n_matches == N_MESSAGES) {
            fprintf(stderr, "engine: %s: matches %zu of %d messages\n", rows[i].name,
                    rows[i].n_matches, N_MESSAGES);
            ok = false;
        }
    }
    return ok;
}

static void release(struct workload *w) {
    for (size_t i = 0; i < N_MESSAGES; i++) {
        sf_message_free(w->messages[i]);
    }
    sf_message_free(w->rebound);
    for (size_t i = 0; i < N_FILTERS; i++) {
        sf_filter_unref(w->filters[i]);
    }
    for (size_t i = 0; i < N_COMPILED; i++) {
        sf_filter_unref(w->neighbours[i]);
    }
    sf_message_free(w->payload_message);
    sf_filter_unref(w->payload_filter);
    sf_schema_free(w->payload_schema);
    sf_schema_free(w->schema);
    sf_schema_free(w->compile_schema);
}

/* ---- measuring ---- */

/* How long the same work took in each round. */
struct samples {
    uint64_t ns[N_ROUNDS];
};

static int compare_durations(const void *a, const void *b) {
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* The median ignores rounds that other processes have disturbed. */
static double median_of(struct samples *samples, size_t n_rounds) {
    qsort(samples->ns, n_rounds, sizeof samples->ns[0], compare_durations);
    size_t middle = n_rounds / 2;
    return (double)samples->ns[middle];
}

static void measure_filters(struct workload *w, size_t repetition, size_t n_rounds) {
    static struct samples samples[N_FILTERS][N_BLOCKS];
    unsigned matches = 0;
    uint64_t start = now_ns();
    for (size_t round = 0; round < n_rounds; round++) {
        for (size_t block = 0; block < N_BLOCKS; block++) {
            for (size_t turn = 0; turn < N_FILTERS; turn++) {
                /* The first filter of a block is slower: the messages are not in the cache yet. So take turns. */
                size_t i = (turn + block) % N_FILTERS;
                const struct sf_filter *filter = w->filters[i];
                for (size_t j = block * N_BLOCK; j < (block + 1) * N_BLOCK; j++) {
                    matches += (unsigned)sf_eval(filter, w->messages[j]);
                }
                uint64_t end = now_ns();
                samples[i][block].ns[round] = end - start;
                start = end;
            }
        }
    }
    sink += matches;
    for (size_t i = 0; i < N_FILTERS; i++) {
        double spent = 0;
        for (size_t block = 0; block < N_BLOCKS; block++) {
            spent += median_of(&samples[i][block], n_rounds) - w->clock_ns;
        }
        rows[i].ns[repetition] = spent / N_MESSAGES;
    }
}

static void measure_mixed(struct workload *w, size_t repetition, size_t n_rounds) {
    struct samples samples;
    unsigned matches = 0;
    for (size_t round = 0; round < n_rounds; round++) {
        uint64_t start = now_ns();
        for (size_t j = 0; j < N_MESSAGES; j++) {
            for (size_t i = 0; i < N_FILTERS; i++) {
                matches += (unsigned)sf_eval(w->filters[i], w->messages[(j + i * 37) % N_MESSAGES]);
            }
        }
        samples.ns[round] = now_ns() - start;
    }
    sink += matches;
    rows[ROW_MIXED].ns[repetition] = median_of(&samples, n_rounds) / (N_MESSAGES * N_FILTERS);
}

/* The compiler cannot see that this does nothing. */
__attribute__((noinline)) static enum sf_truth empty_call(const struct sf_filter *filter,
                                                          struct sf_message *message) {
    __asm__ volatile("" : : "r"(filter), "r"(message) : "memory");
    return SF_TRUE;
}

static void measure_empty_call(struct workload *w, size_t repetition, size_t n_rounds) {
    struct samples samples;
    unsigned matches = 0;
    for (size_t round = 0; round < n_rounds; round++) {
        uint64_t start = now_ns();
        for (size_t j = 0; j < N_MESSAGES; j++) {
            matches += (unsigned)empty_call(w->filters[0], w->messages[j]);
        }
        samples.ns[round] = now_ns() - start;
    }
    sink += matches;
    rows[ROW_EMPTY].ns[repetition] = median_of(&samples, n_rounds) / N_MESSAGES;
}

static bool measure_bind(struct workload *w, size_t repetition, size_t n_rounds) {
    struct samples samples;
    bool ok = true;
    for (size_t round = 0; round < n_rounds; round++) {
        uint64_t start = now_ns();
        for (size_t j = 0; j < N_MESSAGES; j++) {
            ok &= bind_source(w->rebound, &w->bound[j]) == SF_OK;
        }
        samples.ns[round] = now_ns() - start;
    }
    rows[ROW_BIND].ns[repetition] = median_of(&samples, n_rounds) / N_MESSAGES;
    return ok;
}

/* callgrind must find this function, and no other of this name */
__attribute__((noinline)) static enum sf_truth bench_payload(struct workload *w,
                                                             const struct payload *payload) {
    enum sf_status status = sf_message_reset(w->payload_message);
    (void)sf_message_set_payload(w->payload_message, payload->text, payload->bytes);
    return status == SF_OK ? sf_eval(w->payload_filter, w->payload_message) : SF_UNKNOWN;
}

/* Returns whether some messages matched and some did not. */
static bool measure_payloads(struct workload *w, size_t repetition, size_t n_rounds) {
    struct samples samples;
    bool ok = true;
    for (size_t i = 0; i < N_PAYLOADS; i++) {
        size_t n = 0;
        for (size_t round = 0; round < n_rounds; round++) {
            uint64_t start = now_ns();
            for (size_t j = 0; j < N_MESSAGES; j++) {
                n += bench_payload(w, &w->payloads[i][j]) == SF_TRUE;
            }
            samples.ns[round] = now_ns() - start;
        }
        ok = ok && n > 0 && n < n_rounds * N_MESSAGES;
        rows[ROW_PAYLOAD + i].ns[repetition] = median_of(&samples, n_rounds) / N_MESSAGES;
    }
    return ok;
}

/* As the plugin does for a SUBSCRIBE. callgrind must find this function too. */
__attribute__((noinline)) static bool bench_compile(struct workload *w, const char *text) {
    struct sf_filter *filter;
    bool ok =
        sf_compile_delivery(w->compile_schema, NULL, text, strlen(text), &filter, NULL) == SF_OK;
    sf_filter_unref(filter);
    return ok;
}

static bool measure_compile(struct workload *w, size_t repetition, size_t n_rounds) {
    static struct samples samples[N_COMPILED];
    bool ok = true;
    for (size_t round = 0; round < n_rounds; round++) {
        for (size_t i = 0; i < N_COMPILED; i++) {
            const char *text = rows[ROW_COMPILE + i].expression;
            uint64_t start = now_ns();
            for (size_t j = 0; j < N_BLOCK; j++) {
                ok &= bench_compile(w, text);
            }
            samples[i].ns[round] = now_ns() - start;
        }
    }
    for (size_t i = 0; i < N_COMPILED; i++) {
        rows[ROW_COMPILE + i].ns[repetition] = median_of(&samples[i], n_rounds) / N_BLOCK;
    }
    return ok;
}

static bool measure(struct workload *w, size_t n_repetitions, size_t n_rounds) {
    w->clock_ns = clock_reading_ns();
    bool ok = true;
    for (size_t i = 0; ok && i < n_repetitions; i++) {
        measure_filters(w, i, n_rounds);
        measure_mixed(w, i, n_rounds);
        measure_empty_call(w, i, n_rounds);
        ok = measure_bind(w, i, n_rounds) && measure_compile(w, i, n_rounds) &&
             measure_payloads(w, i, n_rounds);
    }
    if (!ok) {
        fputs("engine: out of memory\n", stderr);
    }
    return ok;
}

/* ---- printing ---- */

static int compare_doubles(const void *a, const void *b) {
    double x = *(const double *)a;
    double y = *(const double *)b;
    return (x > y) - (x < y);
}

/* Sorts: afterwards ns[0] is the least and ns[n - 1] the greatest. */
static double sort_and_take_median(struct row *row, size_t n_repetitions) {
    qsort(row->ns, n_repetitions, sizeof row->ns[0], compare_doubles);
    return row->ns[n_repetitions / 2];
}

/* names need no escaping in JSON */
static void print_json(size_t n_repetitions) {
    for (size_t i = 0; i < N_ROWS; i++) {
        double median = sort_and_take_median(&rows[i], n_repetitions);
        printf("%s{\"name\": \"%s\", \"ns\": %.2f, \"min\": %.2f, \"max\": %.2f}%s\n",
               i == 0 ? "[" : " ", rows[i].name, median, rows[i].ns[0],
               rows[i].ns[n_repetitions - 1], i + 1 < N_ROWS ? "," : "]");
    }
}

static void print_table(size_t n_repetitions) {
    double mean = 0;
    printf("%-60s %9s %9s %9s %9s %8s\n", "", "median ns", "min", "max", "goal", "match");
    for (size_t i = 0; i < N_ROWS; i++) {
        double median = sort_and_take_median(&rows[i], n_repetitions);
        printf("%-60s %9.2f %9.2f %9.2f", rows[i].name, median, rows[i].ns[0],
               rows[i].ns[n_repetitions - 1]);
        if (rows[i].reach_ns > 0) {
            printf(" %9.0f", rows[i].reach_ns);
        }
        if (i < N_FILTERS) {
            printf(" %6.0f %%", 100.0 * (double)rows[i].n_matches / N_MESSAGES);
            mean += median / N_FILTERS;
        }
        putchar('\n');
    }
    printf(
        "mean of the %d filters %.2f ns, to be compared with `mixed`; median of %zu repetitions\n",
        N_FILTERS, mean, n_repetitions);
}

/* ---- a fixed amount of work for callgrind, without a clock (see budget.py) ---- */

enum { N_TURNS = 20 };

static void count_evaluations(struct workload *w) {
    unsigned matches = 0;
    for (size_t turn = 0; turn < N_TURNS; turn++) {
        for (size_t i = 0; i < N_FILTERS; i++) {
            for (size_t j = 0; j < N_MESSAGES; j++) {
                matches += (unsigned)sf_eval(w->filters[i], w->messages[j]);
            }
        }
    }
    sink += matches;
    printf("%d evaluations\n",
           (N_TURNS + 1) * N_FILTERS * N_MESSAGES); /* count_matches adds one round */
}

static void count_payloads(struct workload *w) {
    unsigned matches = 0;
    for (size_t i = 0; i < N_TURNS * N_MESSAGES; i++) {
        matches += (unsigned)bench_payload(w, &w->payloads[0][i % N_MESSAGES]);
    }
    sink += matches;
    printf("%d payloads of 100 bytes\n", N_TURNS * N_MESSAGES);
}

static void count_filters(struct workload *w) {
    bool ok = true;
    for (size_t i = 0; i < N_TURNS * N_COMPILED; i++) {
        ok &= bench_compile(w, rows[ROW_COMPILE + i % N_COMPILED].expression);
    }
    sink += ok;
    printf("%d filters\n", N_TURNS * N_COMPILED);
}

static const struct {
    const char *word;
    void (*count)(struct workload *w);
} counts[] = {
    {"evaluations", count_evaluations},
    {"payloads", count_payloads},
    {"filters", count_filters},
};

static void count(struct workload *w, const char *word) {
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        if (strcmp(counts[i].word, word) == 0) {
            counts[i].count(w);
        }
    }
}

static const char usage[] =
    "usage: engine [--json] [--smoke] [--count evaluations|payloads|filters]\n"
    "  --json   print a list of {\"name\", \"ns\" (median), \"min\", \"max\"}\n"
    "  --smoke  a short run, to see that everything works; its figures mean little\n"
    "  --count  no measurement, only a fixed amount of work, for callgrind\n";

int main(int argc, char **argv) {
    static const struct option options[] = {
        {"json", no_argument, NULL, 'j'},
        {"smoke", no_argument, NULL, 's'},
        {"count", required_argument, NULL, 'c'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    size_t n_repetitions = MAX_REPETITIONS;
    size_t n_rounds = N_ROUNDS;
    bool json = false;
    const char *counted = NULL;
    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (option) {
        case 'j':
            json = true;
            break;
        case 's':
            n_repetitions = 3;
            n_rounds = 2;
            break;
        case 'c':
            counted = optarg;
            break;
        case 'h':
            fputs(usage, stdout);
            return EXIT_SUCCESS;
        default:
            fputs(usage, stderr);
            return EXIT_FAILURE;
        }
    }
    bool ok = prepare_filters(&workload) && prepare_messages(&workload) && count_matches(&workload);
    if (ok && counted != NULL) {
        count(&workload, counted);
    } else if (ok) {
        ok = measure(&workload, n_repetitions, n_rounds);
    }
    if (ok && counted == NULL) {
        (json ? print_json : print_table)(n_repetitions);
        ok = fflush(stdout) == 0;
    }
    release(&workload);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
