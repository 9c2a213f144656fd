/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/model/call.h"

#include <stdlib.h>

#include "filter/base/zone.h"

static const struct sf_function bare_value = {SF_BARE_VALUE};
static const struct sf_stage bare_stage = {&bare_value};
const struct sf_call sf_bare_value = {&bare_stage, 1, .reader = &bare_value};

static size_t bytes_of_copy(const struct sf_call *call) {
    size_t bytes = sizeof *call + call->n_stages * sizeof *call->stages;
    for (uint32_t i = 0; i < call->n_stages; i++) {
        bytes += call->stages[i].string.bytes;
    }
    return bytes;
}

struct sf_call *sf_call_copy(const struct sf_call *call) {
    struct sf_call *copy = malloc(bytes_of_copy(call));
    if (copy == NULL) {
        return NULL;
    }
    struct sf_stage *stages = (void *)(copy + 1);
    char *strings = (char *)(stages + call->n_stages);
    for (uint32_t i = 0; i < call->n_stages; i++) {
        stages[i] = call->stages[i];
        sf_copy(strings, stages[i].string.data, stages[i].string.bytes);
        stages[i].string.data = strings;
        strings += stages[i].string.bytes;
    }
    *copy = *call;
    copy->stages = stages;
    return copy;
}

/* `is_floored`: the next stage rounds down. That must happen to the microseconds, because a double cannot hold all of
 * them. */
static struct sf_number read_time(const struct sf_stage *stage, struct sf_text text, int64_t now_us,
                                  bool is_fresh, bool is_floored) {
    const struct sf_function *function = stage->function;
    struct sf_time time = sf_time_parse(text);
    if (function->unit != NULL) {
        time = sf_zone_clock(stage->zone, time);
    } else if (stage->zone != NULL) {
        time = sf_zone_complete(stage->zone, time, function->reads_clock ? now_us : INT64_MAX);
    }
    /* A time without a zone has no age. A guess would be hours off, and nobody would be told. */
    if (time.form == SF_TIME_NONE || (time.form == SF_TIME_LOCAL && function->reads_clock)) {
        return sf_number_none();
    }
    int64_t us = time.us;
    if (function->reads_clock) {
        us = is_fresh ? 0 : now_us - us;
    }
    return function->of_time(is_floored ? us - sf_time_remainder(us, SF_US_PER_S) : us);
}

struct sf_number sf_call_number(const struct sf_call *call, const struct sf_stage *reader,
                                struct sf_text text, int64_t now_us, bool is_fresh) {
    const struct sf_stage *next = reader + 1;
    const struct sf_stage *end = call->stages + call->n_stages;
    const struct sf_function *function = reader->function;
    struct sf_number number;
    if (function->of_time != NULL) {
        const bool is_floored = next < end && next->function->rounds_down;
        number = read_time(reader, text, now_us, is_fresh, is_floored);
    } else if (function->of_text != NULL) {
        number = function->of_text(text);
    } else {
        number = function->of_number(sf_number_parse(text));
    }
    for (; next < end; next++) {
        number = next->function->of_number(number);
    }
    return number;
}
