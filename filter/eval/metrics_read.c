/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a message has in the metrics that the options read, and what that means for each comparison. metrics.c gets
 * their slots. */
#include "filter/host_metrics.h"

#include <stdlib.h>

#include "filter/eval/comparison.h"
#include "filter/eval/implied_quality.h"
#include "filter/eval/metrics.h"
#include "filter/json/json_walk.h"

enum { LOWEST_GOOD = 192, HIGHEST_GOOD = 255 };

/* ---- readings -------------------------------------------------------------------------------------------------- */

/* A member of a template is bad if the template is, and a template as a whole is bad if a member is. */
static bool has_bad_quality(const struct sf_metric_field *field, const struct sf_message *message) {
    const struct sf_fields *fields = &message->schema->fields;
    const uint32_t own = sf_fields_path(fields, field->parts[SF_METRIC_QUALITY]);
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

static enum sf_metric read_metric(const struct sf_metric_field *field, struct sf_message *message) {
    const enum sf_content value = sf_field_content(message, field->parts[SF_METRIC_VALUE]);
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
    const struct sf_metric_field *field = sf_metrics_find(delivery->metrics, slot);
    return field == NULL ? SF_METRIC_UNKNOWN : read_metric(field, message);
}

bool sf_metrics_is_quality(const struct sf_delivery *delivery, uint32_t slot) {
    const struct sf_metric_field *field = sf_metrics_find(delivery->metrics, slot);
    return field != NULL && field->part == SF_METRIC_QUALITY;
}

/* ---- comparisons ----------------------------------------------------------------------------------------------- */

/* How the readings of a message change the result of a comparison. */
enum correction {
    CORRECTION_NONE,
    CORRECTION_BAD_VALUE, /* it reads a bad value, so neither true nor false is evidence */
    /* The rest are for a comparison of one quality. */
    CORRECTION_EXCLUDES,   /* if it is false, it only excludes the reading. That is no evidence */
    CORRECTION_NO_VALUE,   /* the metric is null, so its implied quality ends no fault */
    CORRECTION_UNREPORTED, /* the message lacks the metric */
    CORRECTION_FALSE,      /* it is false for the good quality that the JSON omits */
};

static enum correction correct_quality(const struct sf_delivery *delivery,
                                       const struct sf_comparison *comparison,
                                       const struct sf_metric_field *field,
                                       struct sf_message *message) {
    const enum sf_metric metric = read_metric(field, message);
    if (metric == SF_METRIC_UNKNOWN) {
        return CORRECTION_NONE;
    }
    if (metric == SF_METRIC_ABSENT) {
        return CORRECTION_UNREPORTED;
    }
    const bool tests_null = (comparison->named & FOUND_NULL) != 0;
    if (sf_field_content(message, field->slot) != SF_CONTENT_MISSING) {
        return metric == SF_METRIC_BAD || tests_null ? CORRECTION_EXCLUDES : CORRECTION_NONE;
    }
    if (metric != SF_METRIC_GOOD) {
        const bool is_implied = !tests_null && sf_message_implies(message, field->slot);
        return is_implied ? CORRECTION_NO_VALUE : CORRECTION_EXCLUDES;
    }
    const bool is_false = sf_comparison_read(delivery, comparison, message, true) == RESULT_FALSE;
    return is_false ? CORRECTION_FALSE : CORRECTION_NONE;
}

static enum correction correct(const struct sf_delivery *delivery,
                               const struct sf_comparison *comparison, struct sf_message *message) {
    for (uint32_t i = 0; i < comparison->n_slots; i++) {
        const struct sf_metric_field *field =
            sf_metrics_find(delivery->metrics, comparison->slots[i]);
        if (field == NULL) {
            continue;
        }
        if (comparison->n_slots == 1 && field->slot == field->parts[SF_METRIC_QUALITY]) {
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
        case CORRECTION_NO_VALUE:
            update->kept |= if_false;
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
        const bool excludes =
            correction == CORRECTION_EXCLUDES || correction == CORRECTION_NO_VALUE;
        if (correction == CORRECTION_FALSE) {
            evidence->refuted[i] |= bit & ~evidence->away[i];
        } else if (correction == CORRECTION_BAD_VALUE ||
                   (excludes && (evidence->confirmed[i] & bit) == 0)) {
            evidence->confirmed[i] &= ~bit;
            evidence->refuted[i] &= ~bit;
            evidence->away[i] |= bit;
            evidence->only_lacks_fields = false;
        }
    }
}
