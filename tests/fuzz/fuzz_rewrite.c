/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: the payloads that mean:, min: and max: write. A filter and payloads are separated by 0xFF, because
 * payloads can end in NULs. The messages come on one topic, seven seconds apart.
 *
 *     every:10s&mean:.p 0xFF {"p":1} 0xFF {"p":2.5}
 *
 * A rewritten payload must be JSON if the original was, differ only in its numbers, and have results that lie between
 * the numbers seen. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/dryrun/simulator.h"
#include "filter/base/number.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/reference/json_reference.h"

enum { SEPARATOR = 0xFF, PAUSE_MS = 7000, MAX_PAYLOAD_BYTES = 600 };

static struct {
    const uint8_t *data;
    size_t size;
    struct sf_filter *filter;
    struct sf_message *published, *examined;
    double lowest[SF_MAX_AGGREGATES], highest[SF_MAX_AGGREGATES];
} run;

static void must(bool holds, const char *what) {
    if (!holds) {
        fuzz_fault(what, run.data, run.size);
    }
}

static void bind_payload(struct sf_message *message, struct sf_text payload) {
    must(sf_message_reset(message) == SF_OK, "out of memory");
    (void)sf_message_set_payload(message, payload.data, payload.bytes);
}

/* NAN: the field is not a number. */
static double read_number(struct sf_message *message, size_t index, struct sf_place *place_out) {
    const struct sf_delivery *options = sf_filter_delivery(run.filter);
    struct sf_text text;
    (void)sf_read_place(message, options->slots[options->starts[SF_LIST_MEAN] + index], &text,
                        place_out);
    const struct sf_number number = sf_number_parse(text);
    return number.kind == SF_NUMBER_NONE ? (double)NAN : sf_number_to_real(number);
}

static size_t n_fields(void) {
    return sf_delivery_n_aggregates(sf_filter_delivery(run.filter));
}

/* Check the numbers of a payload, and copy all its other bytes. Returns how many these are. */
static size_t cut_numbers(struct sf_text payload, char out[MAX_PAYLOAD_BYTES]) {
    bool is_cut[MAX_PAYLOAD_BYTES] = {false};
    bind_payload(run.examined, payload);
    for (size_t i = 0; i < n_fields(); i++) {
        struct sf_place place;
        const double number = read_number(run.examined, i, &place);
        if (!isnan(number)) {
            const double slack = 1e-14 * fabs(number) + 1e-320;
            must(number + slack >= run.lowest[i] && number - slack <= run.highest[i],
                 "a result is beyond the numbers");
            must(place.at + place.bytes <= payload.bytes, "a place is beyond the payload");
            memset(is_cut + place.at, true, place.bytes);
        }
    }
    size_t n = 0;
    for (size_t i = 0; i < payload.bytes; i++) {
        if (!is_cut[i]) {
            out[n++] = payload.data[i];
        }
    }
    return n;
}

/* With an index or selector, two fields can be the same, and a result can change which element is selected. */
static bool may_move(void) {
    return strchr(sf_filter_text(run.filter, NULL), '[') != NULL;
}

static void receive(void *user, void *deferred, const struct simulator_arrival *arrival) {
    (void)user;
    const struct sf_text original = *(const struct sf_text *)deferred, rewritten = arrival->payload;
    if (!arrival->has_results) {
        return;
    }
    must(rewritten.bytes <= MAX_PAYLOAD_BYTES && original.bytes <= MAX_PAYLOAD_BYTES, "too long");
    must(!sf_text_equal(rewritten, original), "nothing was rewritten");
    bool was_json = false, is_json = false;
    (void)json_disagreement(original.data, original.bytes, &was_json);
    (void)json_disagreement(rewritten.data, rewritten.bytes, &is_json);
    must(is_json || !was_json, "it is not JSON any more");
    if (!may_move()) {
        char before[MAX_PAYLOAD_BYTES], after[MAX_PAYLOAD_BYTES];
        const size_t n = cut_numbers(original, before);
        must(cut_numbers(rewritten, after) == n && memcmp(before, after, n) == 0,
             "other bytes have changed");
    }
}

static void *copy_text(const void *own) {
    struct sf_text *copy = malloc(sizeof *copy);
    must(copy != NULL, "out of memory");
    *copy = *(const struct sf_text *)own;
    return copy;
}

static void publish(struct simulator *simulator, struct sf_text payload) {
    simulator_advance(simulator, simulator->now_ms + PAUSE_MS);
    bind_payload(run.published, payload);
    for (size_t i = 0; i < n_fields(); i++) {
        struct sf_place place;
        const double number = read_number(run.published, i, &place);
        run.lowest[i] = number < run.lowest[i] ? number : run.lowest[i];
        run.highest[i] = number > run.highest[i] ? number : run.highest[i];
    }
    const struct simulator_message message = {
        .topic = {"t", 1}, .payload = payload, .content = run.published, .own = &payload};
    (void)!simulator_publish(simulator, &message);
}

static struct sf_text next_part(struct sf_text *rest) {
    const char *end = memchr(rest->data, SEPARATOR, rest->bytes);
    const struct sf_text part = {rest->data,
                                 end == NULL ? rest->bytes : (size_t)(end - rest->data)};
    const size_t used = part.bytes + (end != NULL);
    *rest = (struct sf_text){rest->data + used, rest->bytes - used};
    return part;
}

static void publish_all(struct sf_schema *schema, struct sf_text rest) {
    const struct simulator_receiver receiver = {copy_text, free, receive, NULL};
    struct simulator simulator;
    run.published = sf_message_new(schema);
    run.examined = sf_message_new(schema);
    must(simulator_init(&simulator, run.filter, (struct simulator_settings){0}, receiver),
         "out of memory");
    for (size_t i = 0; i < SF_MAX_AGGREGATES; i++) {
        run.lowest[i] = HUGE_VAL;
        run.highest[i] = -HUGE_VAL;
    }
    while (rest.bytes > 0) {
        publish(&simulator, next_part(&rest));
    }
    simulator_advance(&simulator, THROTTLE_NEVER);
    simulator_deinit(&simulator);
    sf_message_free(run.published);
    sf_message_free(run.examined);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size == 0) {
        return 0;
    }
    struct sf_text rest = {(const char *)data, size};
    const struct sf_text text = next_part(&rest);
    struct sf_schema *schema = sf_schema_new();
    run.data = data;
    run.size = size;
    run.filter = NULL;
    sf_schema_set_max_payload_bytes(schema, MAX_PAYLOAD_BYTES);
    if (sf_compile_delivery(schema, NULL, text.data, text.bytes, &run.filter, NULL) == SF_OK &&
        sf_filter_has_aggregates(run.filter)) {
        publish_all(schema, rest);
    }
    sf_filter_unref(run.filter);
    sf_schema_free(schema);
    return 0;
}
