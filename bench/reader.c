/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The engine on any payloads, for payloads.py and budget.py. It uses the shared library, so that LD_PRELOAD can choose
 * another version.
 *
 *     reader FILTER… < PAYLOADS
 *
 * Each payload ends with a NUL. It prints how many payloads it has read, how often a filter has matched, and the CPU
 * time for each payload in µs. */
#include "filter/subfilter.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { MAX_FILTERS = 100, MAX_PAYLOADS = 1000, MAX_PAYLOAD_BYTES = 1 << 20 };

static struct sf_filter *filters[MAX_FILTERS];
static size_t n_filters;
static struct {
    char *text;
    size_t bytes;
} payloads[MAX_PAYLOADS];
static size_t n_payloads;

static void require(bool condition, const char *fault) {
    if (!condition) {
        fprintf(stderr, "reader: %s\n", fault);
        exit(EXIT_FAILURE);
    }
}

static void read_payloads(void) {
    char *text = NULL;
    size_t room = 0;
    while (getdelim(&text, &room, '\0', stdin) > 0) {
        require(n_payloads < MAX_PAYLOADS, "too many payloads");
        payloads[n_payloads].text = text;
        payloads[n_payloads++].bytes = strlen(text);
        text = NULL;
    }
    free(text);
}

static size_t count_matches(struct sf_message *message) {
    size_t n = 0;
    for (size_t i = 0; i < n_payloads; i++) {
        require(sf_message_reset(message) == SF_OK, "out of memory");
        (void)sf_message_set_payload(message, payloads[i].text, payloads[i].bytes);
        for (size_t k = 0; k < n_filters; k++) {
            n += sf_eval(filters[k], message) == SF_TRUE;
        }
    }
    return n;
}

/* budget.py counts the instructions in this function. */
__attribute__((noinline)) static double measure_us(struct sf_message *message) {
    const clock_t start = clock();
    (void)count_matches(message);
    return (double)(clock() - start) * 1e6 / CLOCKS_PER_SEC / (double)n_payloads;
}

int main(int argc, char **argv) {
    require(argc > 1 && argc - 1 <= MAX_FILTERS, "give 1 to 100 filters");
    struct sf_schema *schema = sf_schema_new();
    require(schema != NULL, "out of memory");
    sf_schema_set_max_payload_bytes(schema, MAX_PAYLOAD_BYTES);
    for (int i = 1; i < argc; i++) {
        struct sf_error error;
        require(sf_compile(schema, NULL, argv[i], strlen(argv[i]), &filters[n_filters++], &error) ==
                    SF_OK,
                error.text);
    }
    struct sf_message *message = sf_message_new(schema);
    require(message != NULL, "out of memory");
    read_payloads();
    const size_t n_matches = count_matches(message); /* this also warms the caches */
    printf("%zu %zu %f\n", n_payloads, n_matches, measure_us(message));
    sf_message_free(message);
    while (n_filters > 0) {
        sf_filter_unref(filters[--n_filters]);
    }
    sf_schema_free(schema);
    return EXIT_SUCCESS;
}
