/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/metrics.h"

#include <stdlib.h>

#include "filter/eval/comparison.h"
#include "filter/model/quality.h"

enum { TOP_BYTES = sizeof "." SF_METRICS "." - 1 };
static const char tops[SF_N_METRIC_PARTS][TOP_BYTES + 1] = {"." SF_METRICS ".", "." SF_QUALITY "."};

static int compare_slots(const void *one, const void *other) {
    const struct sf_metric_field *a = one, *b = other;
    return (a->slot > b->slot) - (a->slot < b->slot);
}

const struct sf_metric_field *sf_metrics_find(const struct sf_metrics *metrics, uint32_t slot) {
    return bsearch(&(struct sf_metric_field){.slot = slot}, metrics->fields, metrics->n,
                   sizeof *metrics->fields, compare_slots);
}

/* SF_N_METRIC_PARTS: the field belongs to no metric. */
static enum sf_metric_part part_of(const struct sf_fields *fields, uint32_t slot) {
    const struct sf_field field = sf_fields_at(fields, slot);
    enum sf_metric_part part = sf_field_is_path(&field) ? SF_METRIC_VALUE : SF_N_METRIC_PARTS;
    while (part < SF_N_METRIC_PARTS && !sf_text_starts_with(field.name, tops[part])) {
        part++;
    }
    return part;
}

/* Get the slots of the metric of a field. An element has the quality of its array. False: out of memory. */
static bool acquire_parts(struct sf_fields *fields, struct sf_metric_field *field) {
    const struct sf_text name = sf_fields_at(fields, field->slot).name;
    struct sf_text rest = name;
    while (sf_text_starts_with(rest, ".")) {
        (void)sf_path_next(&rest);
    }
    const size_t bytes = name.bytes - rest.bytes;
    char *text = malloc(bytes);
    if (text == NULL) {
        return false;
    }
    memcpy(text, name.data, bytes);
    uint32_t n = 0;
    for (; n < SF_N_METRIC_PARTS; n++) {
        memcpy(text, tops[n], TOP_BYTES);
        const struct sf_field path = sf_field_of_payload((struct sf_text){text, bytes});
        if (sf_fields_acquire(fields, &path, &field->parts[n]) != SF_OK) {
            (void)sf_fields_release_all(fields, field->parts, n);
            break;
        }
    }
    free(text);
    return n == SF_N_METRIC_PARTS;
}

/* Add those of the slots that belong to a metric. `room` is for all that may come. False: out of memory. */
static bool add_fields(struct sf_delivery *delivery, struct sf_fields *fields, size_t room,
                       const uint32_t *slots, size_t n) {
    for (size_t i = 0; i < n; i++) {
        struct sf_metric_field field = {slots[i], part_of(fields, slots[i])};
        if (field.part == SF_N_METRIC_PARTS) {
            continue;
        }
        if (delivery->metrics == NULL) {
            delivery->metrics = calloc(1, sizeof *delivery->metrics + room * sizeof field);
        }
        if (delivery->metrics == NULL || !acquire_parts(fields, &field)) {
            return false;
        }
        delivery->metrics->room = room;
        delivery->metrics->fields[delivery->metrics->n++] = field;
    }
    return true;
}

static bool add_list(struct sf_delivery *delivery, struct sf_fields *fields, size_t room,
                     enum sf_option_list list) {
    for (size_t i = delivery->starts[list]; i < delivery->starts[list + 1]; i++) {
        /* The quality of a value matters only where a change is evidence. */
        const bool is_needed = sf_delivery_needs_evidence(delivery) ||
                               part_of(fields, delivery->slots[i]) == SF_METRIC_QUALITY;
        if (is_needed && !add_fields(delivery, fields, room, &delivery->slots[i], 1)) {
            return false;
        }
    }
    return true;
}

bool sf_metrics_compile(struct sf_delivery *delivery, struct sf_fields *fields) {
    size_t room = delivery->starts[SF_N_LISTS];
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        room += c->n_slots;
    }
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        if (!add_fields(delivery, fields, room, c->slots, c->n_slots)) {
            return false;
        }
    }
    if (!add_list(delivery, fields, room, SF_LIST_CHANGED) ||
        !add_list(delivery, fields, room, SF_LIST_UNLESS_CHANGED) ||
        (delivery->has_changed && !add_list(delivery, fields, room, SF_LIST_GET))) {
        return false;
    }
    if (delivery->metrics != NULL) {
        qsort(delivery->metrics->fields, delivery->metrics->n, sizeof(struct sf_metric_field),
              compare_slots);
    }
    return true;
}

size_t sf_metrics_bytes(const struct sf_delivery *delivery) {
    const struct sf_metrics *metrics = delivery->metrics;
    return metrics == NULL ? 0 : sizeof *metrics + metrics->room * sizeof *metrics->fields;
}

bool sf_metrics_free(struct sf_delivery *delivery, struct sf_fields *fields) {
    bool has_left = false;
    for (size_t i = 0; delivery->metrics != NULL && i < delivery->metrics->n; i++) {
        has_left |=
            sf_fields_release_all(fields, delivery->metrics->fields[i].parts, SF_N_METRIC_PARTS);
    }
    free(delivery->metrics);
    return has_left;
}
