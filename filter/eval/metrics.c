/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/metrics.h"

#include <stdlib.h>

#include "filter/eval/comparison.h"
#include "filter/host_metrics.h"
#include "filter/json/json_walk.h"

enum part { VALUE, QUALITY, N_PARTS };

enum { TOP_BYTES = sizeof ".metrics." - 1, LOWEST_GOOD = 192, HIGHEST_GOOD = 255 };
static const char tops[N_PARTS][TOP_BYTES + 1] = {".metrics.", ".quality."};

/* A field that the options read below .metrics or .quality. */
struct field {
    uint32_t slot;
    enum part part;
    uint32_t parts[N_PARTS]; /* the slots of its metric, with a reference to each */
};

struct sf_metrics {
    bool compares_values; /* the condition reads a field below .metrics */
    size_t n, room;
    struct field fields[]; /* sorted by slot */
};

/* ---- slots ----------------------------------------------------------------------------------------------------- */

static int compare_slots(const void *one, const void *other) {
    const struct field *a = one, *b = other;
    return (a->slot > b->slot) - (a->slot < b->slot);
}

/* NULL: it belongs to no metric. */
static const struct field *find_field(const struct sf_metrics *metrics, uint32_t slot) {
    return bsearch(&(struct field){.slot = slot}, metrics->fields, metrics->n,
                   sizeof *metrics->fields, compare_slots);
}

/* N_PARTS: the field belongs to no metric. */
static enum part part_of(const struct sf_fields *fields, uint32_t slot) {
    const struct sf_field field = sf_fields_at(fields, slot);
    enum part part = sf_field_is_path(&field) ? VALUE : N_PARTS;
    while (part < N_PARTS && !sf_text_starts_with(field.name, tops[part])) {
        part++;
    }
    return part;
}

/* Get the slots of the metric of a field. An element has the quality of its array. False: out of memory. */
static bool acquire_parts(struct sf_fields *fields, struct field *field) {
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
    for (; n < N_PARTS; n++) {
        memcpy(text, tops[n], TOP_BYTES);
        const struct sf_field path = sf_field_of_payload((struct sf_text){text, bytes});
        if (sf_fields_acquire(fields, &path, &field->parts[n]) != SF_OK) {
            (void)sf_fields_release_all(fields, field->parts, n);
            break;
        }
    }
    free(text);
    return n == N_PARTS;
}

/* Add those of the slots that belong to a metric. `room` is for all that may come. False: out of memory. */
static bool add_fields(struct sf_delivery *delivery, struct sf_fields *fields, size_t room,
                       const uint32_t *slots, size_t n) {
    for (size_t i = 0; i < n; i++) {
        struct field field = {slots[i], part_of(fields, slots[i])};
        if (field.part == N_PARTS) {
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
        const bool is_needed =
            sf_delivery_needs_evidence(delivery) || part_of(fields, delivery->slots[i]) == QUALITY;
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
    for (size_t i = 0; delivery->metrics != NULL && i < delivery->metrics->n; i++) {
        delivery->metrics->compares_values |= delivery->metrics->fields[i].part == VALUE;
    }
    if (!add_list(delivery, fields, room, SF_LIST_CHANGED) ||
        !add_list(delivery, fields, room, SF_LIST_UNLESS_CHANGED) ||
        (delivery->has_changed && !add_list(delivery, fields, room, SF_LIST_GET))) {
        return false;
    }
    if (delivery->metrics != NULL) {
        qsort(delivery->metrics->fields, delivery->metrics->n, sizeof(struct field), compare_slots);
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
        has_left |= sf_fields_release_all(fields, delivery->metrics->fields[i].parts, N_PARTS);
    }
    free(delivery->metrics);
    return has_left;
}

/* ---- readings -------------------------------------------------------------------------------------------------- */

/* A member of a template is bad if the template is, and a template as a whole is bad if a member is. */
static bool has_bad_quality(const struct field *field, const struct sf_message *message) {
    const struct sf_fields *fields = &message->schema->fields;
    const uint32_t own = sf_fields_path(fields, field->parts[QUALITY]);
    for (uint32_t path = own; path >= SF_FIRST_PATH;
         path = sf_paths_at(&fields->paths, path)->scope) {
        const char *at = sf_json_text_at(&message->json, path).data;
        if (at != NULL && (path == own || !sf_json_is_container(at))) {
            const long code = strtol(at, NULL, 10);
            if (code < LOWEST_GOOD || code > HIGHEST_GOOD) {
                return true;
            }
        }
    }
    return false;
}

static enum sf_metric read_metric(const struct field *field, struct sf_message *message) {
    const enum sf_content value = sf_field_content(message, field->parts[VALUE]);
    if (value == SF_CONTENT_UNREADABLE || !sf_message_has_json(message)) {
        return SF_METRIC_UNKNOWN;
    }
    if (has_bad_quality(field, message)) {
        return SF_METRIC_BAD;
    }
    if (value == SF_CONTENT_MISSING) {
        return SF_METRIC_ABSENT;
    }
    return value == SF_CONTENT_NULL ? SF_METRIC_NULL : SF_METRIC_GOOD;
}

enum sf_metric sf_metrics_read(const struct sf_delivery *delivery, struct sf_message *message,
                               uint32_t slot) {
    const struct field *field = find_field(delivery->metrics, slot);
    return field == NULL ? SF_METRIC_UNKNOWN : read_metric(field, message);
}

bool sf_metrics_is_quality(const struct sf_delivery *delivery, uint32_t slot) {
    const struct field *field = find_field(delivery->metrics, slot);
    return field != NULL && field->part == QUALITY;
}

/* ---- comparisons ----------------------------------------------------------------------------------------------- */

/* How the readings of a message change the result of a comparison. */
enum correction {
    CORRECTION_NONE,
    CORRECTION_BAD_VALUE, /* it reads a bad value, so neither true nor false is evidence */
    /* The rest are for a comparison of one quality. */
    CORRECTION_EXCLUDES,   /* if it is false, it only excludes the reading. That is no evidence */
    CORRECTION_UNREPORTED, /* the message lacks the metric */
    CORRECTION_FALSE,      /* it is false for the good quality that the JSON omits */
};

/* Whether a comparison would be false if the JSON had the 192 that it omits in `slot`. */
static bool is_false_for_192(const struct sf_delivery *delivery,
                             const struct sf_comparison *comparison, struct sf_message *message,
                             uint32_t slot) {
    const struct sf_value omitted = message->values[slot];
    const struct sf_text code = sf_text_of("192");
    message->texts[slot] = code.data;
    sf_value_set_text(&message->values[slot], code, 0);
    sf_message_forget_functions(message, slot);
    const enum result result = sf_comparison_read(delivery, comparison, message, true);
    message->values[slot] = omitted;
    sf_message_forget_functions(message, slot);
    return result == RESULT_FALSE;
}

/* Whether the alarm is on certain codes, as with .quality.Temp=0. Any other code ends it, also a bad one. */
static bool watches_codes(const struct sf_metrics *metrics,
                          const struct sf_comparison *comparison) {
    const bool is_equality = comparison->wants_scalar && (comparison->kept_for & FOUND_NUMBER) == 0;
    return is_equality && !metrics->compares_values;
}

static enum correction correct_quality(const struct sf_delivery *delivery,
                                       const struct sf_comparison *comparison,
                                       const struct field *field, struct sf_message *message) {
    const enum sf_metric metric = read_metric(field, message);
    if (metric == SF_METRIC_UNKNOWN) {
        return CORRECTION_NONE;
    }
    if (metric == SF_METRIC_ABSENT) {
        return CORRECTION_UNREPORTED;
    }
    const bool tests_null = (comparison->named & FOUND_NULL) != 0;
    if (sf_field_content(message, field->slot) != SF_CONTENT_MISSING) {
        const bool counts = metric != SF_METRIC_BAD || watches_codes(delivery->metrics, comparison);
        return counts && !tests_null ? CORRECTION_NONE : CORRECTION_EXCLUDES;
    }
    if (metric != SF_METRIC_GOOD) {
        return CORRECTION_EXCLUDES;
    }
    const bool is_false =
        tests_null ? sf_comparison_read(delivery, comparison, message, true) == RESULT_FALSE
                   : is_false_for_192(delivery, comparison, message, field->slot);
    return is_false ? CORRECTION_FALSE : CORRECTION_NONE;
}

static enum correction correct(const struct sf_delivery *delivery,
                               const struct sf_comparison *comparison, struct sf_message *message) {
    for (uint32_t i = 0; i < comparison->n_slots; i++) {
        const struct field *field = find_field(delivery->metrics, comparison->slots[i]);
        if (field == NULL) {
            continue;
        }
        if (comparison->n_slots == 1 && field->slot == field->parts[QUALITY]) {
            return correct_quality(delivery, comparison, field, message);
        }
        if (read_metric(field, message) == SF_METRIC_BAD) {
            return CORRECTION_BAD_VALUE;
        }
    }
    return CORRECTION_NONE;
}

/* Let the comparisons of unreported qualities keep their results. But IS NULL is true for those. If the message
 * satisfies the condition only for that reason, it raises an alarm, which needs these results to stand. */
static void keep_unreported(const struct sf_delivery *delivery, const uint64_t *unreported,
                            struct sf_comparison_update *updates) {
    const size_t n = sf_comparison_words(delivery);
    uint64_t with[SF_MAX_COMPARISON_WORDS], without[SF_MAX_COMPARISON_WORDS];
    for (size_t i = 0; i < n; i++) {
        with[i] = updates[i].set;
        without[i] = updates[i].set & ~unreported[i];
    }
    const bool are_needed =
        sf_comparisons_hold(delivery, with) && !sf_comparisons_hold(delivery, without);
    for (size_t i = 0; i < n; i++) {
        updates[i].set = are_needed ? with[i] : without[i];
        updates[i].kept |= unreported[i] & ~updates[i].set;
    }
}

void sf_metrics_correct_updates(const struct sf_delivery *delivery, struct sf_message *message,
                                struct sf_comparison_update *updates) {
    uint64_t unreported[SF_MAX_COMPARISON_WORDS] = {0};
    bool lacks_any = false;
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        struct sf_comparison_update *update = &updates[c->number / 64];
        const uint64_t bit = UINT64_C(1) << c->number % 64;
        const uint64_t if_false = bit & ~update->set & ~update->kept;
        switch (correct(delivery, c, message)) {
        case CORRECTION_NONE:
            break;
        case CORRECTION_BAD_VALUE: /* like null */
            update->nulled |= if_false;
            update->doubtful |= if_false;
            break;
        case CORRECTION_EXCLUDES:
            update->doubtful |= if_false;
            break;
        case CORRECTION_UNREPORTED:
            unreported[c->number / 64] |= bit;
            lacks_any = true;
            break;
        case CORRECTION_FALSE:
            update->kept &= ~bit;
            break;
        }
    }
    if (lacks_any) {
        keep_unreported(delivery, unreported, updates);
    }
}

void sf_metrics_correct_evidence(const struct sf_delivery *delivery, struct sf_message *message,
                                 struct sf_evidence *evidence) {
    for (const struct sf_comparison *c = delivery->comparisons; c != NULL; c = c->next) {
        const size_t i = c->number / 64;
        const uint64_t bit = UINT64_C(1) << c->number % 64;
        const enum correction correction = correct(delivery, c, message);
        if (correction == CORRECTION_FALSE) {
            evidence->refuted[i] |= bit & ~evidence->away[i];
        } else if (correction == CORRECTION_BAD_VALUE ||
                   (correction == CORRECTION_EXCLUDES && (evidence->confirmed[i] & bit) == 0)) {
            evidence->confirmed[i] &= ~bit;
            evidence->refuted[i] &= ~bit;
            evidence->away[i] |= bit;
            evidence->only_lacks_fields = false;
        }
    }
}
