/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a filter with options, and what happens to its subscription. Parts are separated by NUL:
 *
 *     every:10s&changed:.t NUL 0a{"t":1} NUL 5a{"t":2} NUL !
 *
 * A digit is a message after so many seconds; the next byte is its topic, and the rest its payload. "!" is a new
 * SUBSCRIBE; "<" is a broken connection, and ">" the loss of the last message. */
#include <stdlib.h>
#include <string.h>

#include "common/dryrun/incidents.h"
#include "common/throttle/throttle.h"
#include "filter/parse/options.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/engine.h"

enum { MAX_TOPICS = 3, MAX_WAITING_BYTES = 40, MS_PER_S = 1000 };

static struct {
    const uint8_t *data;
    size_t size;
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message;
    struct throttle_host host;
    struct throttle_budget budget;
    struct throttle *throttle;
    struct incidents incidents;
    struct throttle_ticket ticket;
    uint64_t now_ms;
    size_t n_copies; /* that wait */
} run;

static void must(bool holds, const char *what) {
    if (!holds) {
        fuzz_fault(what, run.data, run.size);
    }
}

static void *copy_message(const void *own) {
    (void)own;
    run.n_copies++;
    return malloc(1); /* a sanitizer notices if it is freed twice, or never */
}

static void free_copy(void *copy) {
    run.n_copies--;
    free(copy);
}

/* This host keeps no payloads, so no result has a place. fuzz_rewrite.c has one that does. */
static struct sf_text payload_of(const void *copy) {
    (void)copy;
    return (struct sf_text){0};
}

static void *with_payload(const void *copy, struct sf_text payload) {
    must(payload.bytes == 0, "a result was written beyond the payload");
    return copy_message(copy);
}

static void miss_results(void *user, const char *reason) {
    (void)user, (void)reason;
}

static void send_early(void *user, const struct throttle_ticket *ticket, void *copy) {
    (void)user, (void)ticket;
    free_copy(copy);
}

static void check_event(void *user, const struct incident_event *event) {
    (void)user;
    must(event->id > 0 && event->id <= run.incidents.last_id, "an alarm has an unknown ID");
}

/* An sf_write_fn that only reads the text. */
static void read_text(void *user, const char *text, size_t bytes) {
    for (size_t i = 0; i < bytes; i++) {
        *(unsigned char *)user ^= (unsigned char)text[i];
    }
}

/* ---- the filter ------------------------------------------------------------------------------------------------ */

/* Its canonical text must be the same filter. */
static void check_text(void) {
    size_t bytes = 0;
    const char *text = sf_filter_text(run.filter, &bytes);
    struct sf_options unlimited = SF_OPTIONS_INIT;
    unlimited.max_expression_bytes = 1 << 20;
    struct sf_filter *again = NULL;
    must(sf_compile_delivery(run.schema, &unlimited, text, bytes, &again, NULL) == SF_OK,
         "the canonical text is refused");
    must(again == run.filter, "the canonical text is another filter");
    sf_filter_unref(again);
}

static bool open_filter(const char *text, size_t bytes) {
    struct sf_error error;
    run.schema = sf_schema_new();
    enum sf_status status = sf_compile_delivery(run.schema, NULL, text, bytes, &run.filter, &error);
    if (status != SF_OK) {
        const char *wrong = engine_check_error(status, &error, bytes);
        must(wrong == NULL, wrong);
        sf_schema_free(run.schema);
        return false;
    }
    check_text();
    if (sf_filter_delivery(run.filter) == NULL) { /* without options there is nothing to remember */
        sf_filter_unref(run.filter);
        sf_schema_free(run.schema);
        return false;
    }
    run.message = sf_message_new(run.schema);
    run.budget =
        (struct throttle_budget){.max_topics = MAX_TOPICS, .max_waiting_bytes = MAX_WAITING_BYTES};
    run.host = (struct throttle_host){.copy = copy_message,
                                      .free = free_copy,
                                      .payload_of = payload_of,
                                      .with_payload = with_payload,
                                      .miss_results = miss_results,
                                      .all = run.budget};
    run.throttle = throttle_new(run.filter, &run.host, &run.budget);
    run.now_ms = MS_PER_S;
    must(run.message != NULL && run.throttle != NULL, "out of memory");
    throttle_on_early(run.throttle, send_early, NULL);
    run.incidents = (struct incidents){.throttle = run.throttle,
                                       .delivery = sf_filter_delivery(run.filter),
                                       .host = &run.host,
                                       .report = check_event};
    return true;
}

static void close_filter(void) {
    incidents_deinit(&run.incidents);
    must(run.incidents.bytes == 0, "the bytes of an active alarm are not given back");
    throttle_free(run.throttle);
    free(run.host.deletions);
    must(run.n_copies == 0, "a message was not freed");
    must(run.budget.n_topics == 0 && run.budget.waiting_bytes == 0 && run.host.all.n_topics == 0,
         "the budget is not given back");
    sf_message_free(run.message);
    sf_filter_unref(run.filter);
    sf_schema_free(run.schema);
}

/* ---- what happens ---------------------------------------------------------------------------------------------- */

static void wait_until(uint64_t now_ms) {
    run.now_ms = now_ms;
    for (void *copy; (copy = throttle_due(run.throttle, now_ms, &run.ticket)) != NULL;) {
        if (run.incidents.delivery->resolves && !run.ticket.is_repeat) {
            const struct recovery_alarm alarm = {sf_text_of("a"), sf_text_of("")};
            incidents_take_due(&run.incidents, alarm, &run.ticket);
        }
        free_copy(copy);
    }
    must(throttle_next_ms(run.throttle) > now_ms, "something is due, but does not come");
}

static void take_message(const char *text, size_t bytes) {
    size_t topic_bytes = bytes > 0 ? 1 : 0;
    const char topic[] = {(char)(bytes > 0 ? text[0] : '\0'), '\0'};
    struct throttle_message message = {
        .topic = topic,
        .topic_bytes = topic_bytes,
        .payload = text + topic_bytes,
        .payload_bytes = bytes - topic_bytes,
        .content = run.message,
        .deferred_bytes = bytes,
        .is_will = bytes % 7 == 6,
        .is_losable = bytes % 2 == 1,
        .is_retained = bytes % 3 == 1,
        .is_replay = bytes % 6 == 4,
    };
    must(sf_message_reset(run.message) == SF_OK, "out of memory");
    sf_message_set_topic(run.message, text, topic_bytes);
    (void)sf_message_set_payload(run.message, message.payload, message.payload_bytes);
    enum sf_truth truth = sf_eval(run.filter, run.message);
    if (!throttle_selects(run.throttle, &message, &truth)) {
        return;
    }
    size_t n_before = run.n_copies;
    enum throttle_answer answer =
        throttle_take(run.throttle, &message, truth, run.now_ms, &run.ticket).answer;
    /* With becomes&partial, earlier messages supply the fields that this one lacks. The test throttle-model judges that. */
    const struct sf_delivery *options = sf_filter_delivery(run.filter);
    const bool may_be_completed = truth == SF_UNKNOWN && options->keeps_results;
    must(answer != THROTTLE_DELIVER || truth == SF_TRUE || may_be_completed ||
             throttle_may_remind(run.filter, run.message),
         "delivered although the filter does not hold");
    must(answer != THROTTLE_DEFER || run.n_copies > 0, "it waits, but there is no copy");
    must(run.n_copies <= n_before + 1, "two copies of one message");
    must(run.budget.n_topics <= MAX_TOPICS && run.budget.waiting_bytes <= MAX_WAITING_BYTES,
         "beyond the limit");
    if (options->resolves) {
        const struct recovery_report report = {
            .message = &message, .truth = truth, .answer = answer, .now_ms = run.now_ms};
        (void)incidents_take(&run.incidents, report, &run.ticket);
    }
    unsigned char sum = 0;
    (void)sf_write_payload(run.filter, run.message, read_text, &sum);
}

static void take_part(const char *text, size_t bytes) {
    char what = bytes > 0 ? text[0] : '!';
    if (what >= '0' && what <= '9') {
        wait_until(run.now_ms + (uint64_t)(what - '0') * MS_PER_S);
        take_message(text + 1, bytes - 1);
    } else if (what == '<') {
        throttle_lost_since(run.throttle, 0, THROTTLE_ANY_RECEIVER);
    } else if (what == '>') {
        throttle_lost(run.throttle, run.ticket.key);
    } else {
        throttle_forget(run.throttle);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const char *at = (const char *)data;
    const char *end = at + size;
    run.data = data;
    run.size = size;
    for (bool is_open = false; at <= end && size > 0;) {
        const char *next = at < end ? memchr(at, '\0', (size_t)(end - at)) : NULL;
        next = next == NULL ? end : next;
        if (is_open) {
            take_part(at, (size_t)(next - at));
        } else if (!open_filter(at, (size_t)(next - at))) {
            return 0;
        }
        is_open = true;
        at = next + 1;
    }
    if (size > 0) {
        close_filter();
    }
    return 0;
}
