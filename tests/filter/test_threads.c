/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What subfilter.h says about threads: under a readers-writer lock, some threads evaluate filters while another one
 * compiles and releases filters. The test is built a second time with the thread sanitizer, which also finds races
 * that do no harm. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/engine.h"
#include "tests/support/reference/generator.h"
#include "tests/support/runner.h"

enum {
    N_READERS = 3,
    N_FILTERS = 40,  /* that stay */
    N_CHANGING = 16, /* that come and go */
    N_MESSAGES = 300,
};

static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
static struct sf_schema *schema;
static struct sf_filter *filters[N_FILTERS];

struct reader {
    pthread_t thread;
    struct sf_message *message;
    struct ref_filter *references[N_FILTERS]; /* its own: ref_eval writes to them */
    struct generated_message generated;
    uint64_t state;
    size_t n_wrong;
    size_t n_pairs;
};

static struct reader readers[N_READERS];

static void evaluate(struct reader *reader, size_t i) {
    enum sf_truth truth = sf_eval(filters[i], reader->message);
    enum sf_truth expected = ref_eval(reader->references[i], &reader->generated.message);
    size_t bytes = 0;
    const char *text = sf_filter_text(filters[i], &bytes);
    reader->n_wrong += truth == expected && strlen(text) == bytes ? 0 : 1;
    reader->n_pairs++;
}

/* Unlock after each message, so that the writer gets its turn. */
static void *read_filters(void *user) {
    struct reader *reader = user;
    for (size_t i = 0; i < N_MESSAGES; i++) {
        generate_message(&reader->state, &reader->generated);
        pthread_rwlock_rdlock(&lock);
        if (engine_bind(reader->message, &reader->generated.message)) {
            for (size_t k = 0; k < N_FILTERS; k++) {
                evaluate(reader, k);
            }
        }
        pthread_rwlock_unlock(&lock);
    }
    ref_end_thread();
    return NULL;
}

struct writer {
    pthread_t thread;
    uint64_t state;
};

static void *change_filters(void *user) {
    struct writer *writer = user;
    static struct generated_expression expression;
    struct sf_filter *changing[N_CHANGING] = {NULL};
    for (size_t i = 0; i < 4 * N_MESSAGES; i++) {
        struct sf_filter **filter = &changing[i % N_CHANGING];
        generate_expression(test_random(&writer->state), test_random(&writer->state), &expression);
        pthread_rwlock_wrlock(&lock);
        sf_filter_unref(*filter);
        if (sf_compile(schema, NULL, expression.text, expression.bytes, filter, NULL) != SF_OK) {
            *filter = sf_filter_ref(filters[i % N_FILTERS]);
        }
        pthread_rwlock_unlock(&lock);
    }
    for (size_t i = 0; i < N_CHANGING; i++) {
        pthread_rwlock_wrlock(&lock);
        sf_filter_unref(changing[i]);
        pthread_rwlock_unlock(&lock);
    }
    return NULL;
}

static void close_all(void *user) {
    (void)user;
    for (size_t i = 0; i < N_READERS; i++) {
        sf_message_free(readers[i].message);
        for (size_t k = 0; k < N_FILTERS; k++) {
            ref_free(readers[i].references[k]);
        }
    }
    for (size_t i = 0; i < N_FILTERS; i++) {
        sf_filter_unref(filters[i]);
    }
    sf_schema_free(schema);
}

static void compile_filters(uint64_t *state) {
    struct sf_options options = SF_OPTIONS_INIT;
    options.max_expression_bytes = GENERATOR_MAX_BYTES;
    static struct generated_expression expression;
    for (size_t n = 0; n < N_FILTERS;) {
        generate_expression(test_random(state), test_random(state), &expression);
        if (sf_compile(schema, &options, expression.text, expression.bytes, &filters[n], NULL) !=
            SF_OK) {
            continue;
        }
        for (size_t i = 0; i < N_READERS; i++) {
            struct ref_filter **reference = &readers[i].references[n];
            REQUIRE(ref_parse(&options, expression.text, expression.bytes, reference) == 0, "%.*s",
                    (int)expression.bytes, expression.text);
        }
        n++;
    }
}

/* Threads that already run use what would be freed if the test ended. */
static void start(pthread_t *thread, void *(*function)(void *), void *user) {
    if (pthread_create(thread, NULL, function, user) != 0) {
        abort();
    }
}

static void test_threads_read_while_filters_come_and_go(void) {
    uint64_t state = test_seed();
    schema = sf_schema_new();
    REQUIRE(schema != NULL, "%s", "memory");
    test_defer(close_all, NULL);
    compile_filters(&state);
    struct writer writer = {.state = test_random(&state)};
    for (size_t i = 0; i < N_READERS; i++) {
        readers[i].state = test_random(&state);
        readers[i].message = sf_message_new(schema);
        REQUIRE(readers[i].message != NULL, "%s", "memory");
    }
    start(&writer.thread, change_filters, &writer);
    for (size_t i = 0; i < N_READERS; i++) {
        start(&readers[i].thread, read_filters, &readers[i]);
    }
    pthread_join(writer.thread, NULL);
    for (size_t i = 0; i < N_READERS; i++) {
        pthread_join(readers[i].thread, NULL);
        CHECK(readers[i].n_wrong == 0 && readers[i].n_pairs == N_MESSAGES * N_FILTERS,
              "%zu of %zu wrong", readers[i].n_wrong, readers[i].n_pairs);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_threads_read_while_filters_come_and_go),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
