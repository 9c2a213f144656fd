/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/support/reference/list_reference.h"

#include <stdlib.h>
#include <string.h>

#include "tests/support/engine.h"

static const char *const expressions[] = {
    "sql:.a[a:'x'].b > 3",
    "sql:.a[a:7].b > 3",
    "sql:.a[a:'7.0'].b IS NULL",
    "sql:.a[a:0].b = 'x'",
    "sql:.a[a:'it''s'].b <> 7",
    "sql:.a[a:'null'] IS NULL",
    "sql:.a[a:'true'] IS NULL",
    "sql:.a[a:'1e999'] IS NULL",
    "sql:.a[a:'\xC3\xA9'] IS NULL",
    "sql:.a[a:'099999999999999999999'] IS NULL",
    "sql:.a[b:7].a = 'x'",
    "sql:.a[b:'x'].a[a:7] IS NULL",
    "sql:.a[\"q\"\"\":7] IS NULL",
    "sql:.a[\"a name of seventeen\":7] IS NULL",
    "sql:.b[a:7].b > 3",
    "sql:.b[a:'x'] IS NULL",
    "sql:[a:7].b > 3",
    "sql:[a:'x'] IS NULL",
    "sql:.a[*].b = 'x'",
    "sql:.a[*].\"q\"\"\" > 3",
    "sql:.a[*][a:7].b > 3",
    "sql:.a[*].b[1] > 3",
    "sql:.a[*].b.a = 'x'",
    "sql:ANY(.a[*].a = 'x' AND .a[*].b > 3)",
    "sql:ANY(.a[*].b = 'null' AND .a[*].a > 3)",
    "sql:ANY(.a[*].a = '1800000000000' AND .a[*].b IS NULL)",
    "sql:ANY(.a[*].a <> 'x' AND .a[*].b + 1 > 3)",
    "sql:ANY(.a[*].a = 'x' OR .a[*].b > 3)",
    "sql:ANY(NOT (.a[*].a = 'x' AND .a[*].b > 3))",
    "sql:ANY((.a[*].a = 'x') IS NULL AND .a[*].b > 3)",
    "sql:ANY(.a[*].b = '7' AND (.a[*].a = 'x' OR .a[*].a > 3))",
    "sql:ANY(.a[*][*] = 'x')",
};
enum { N_FILTERS = sizeof expressions / sizeof expressions[0] };
enum { MAX_BYTES_FOR_ANY = 500 }; /* the reference reads the payload again for each element */

/* They live until the program ends, so that each payload meets what the one before has left. */
static struct sf_filter *filters[N_FILTERS];
static struct ref_filter *references[N_FILTERS];
static struct sf_message *message;

static void must(bool condition) {
    if (!condition) {
        abort();
    }
}

static void prepare(void) {
    const struct sf_options options = SF_OPTIONS_INIT;
    struct sf_schema *schema = sf_schema_new();
    must(schema != NULL);
    for (size_t i = 0; i < N_FILTERS; i++) {
        const size_t bytes = strlen(expressions[i]);
        must(sf_compile(schema, &options, expressions[i], bytes, &filters[i], NULL) == SF_OK);
        must(ref_parse(&options, expressions[i], bytes, &references[i]) == 0);
    }
    message = sf_message_new(schema);
    must(message != NULL);
}

const char *list_disagreement(const char *payload, size_t bytes) {
    if (message == NULL) {
        prepare();
    }
    const struct ref_message source = {.payload = {payload, bytes}};
    must(engine_bind(message, &source));
    for (size_t k = 0; k < N_FILTERS; k++) {
        const size_t i = (bytes + k) % N_FILTERS; /* the first selector on a list indexes it */
        if (bytes > MAX_BYTES_FOR_ANY && strstr(expressions[i], "ANY") != NULL) {
            continue;
        }
        const enum sf_truth truth = sf_eval(filters[i], message);
        const bool is_repeated = sf_repeated_name(filters[i], message) != NULL;
        if (truth != ref_eval(references[i], &source) ||
            is_repeated != ref_has_repeated(references[i], &source)) {
            return expressions[i];
        }
    }
    return NULL;
}
