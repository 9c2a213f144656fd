/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/implied_quality.h"

#include "filter/json/json_walk.h"
#include "filter/model/quality.h"

const char sf_implied_quality[] = "192";

/* Whether the JSON has a quality at this path, or a code for a template around it. */
static bool has_code(const struct sf_message *message, uint32_t own) {
    const struct sf_paths *paths = &message->schema->fields.paths;
    for (uint32_t path = own; path != SF_ROOT; path = sf_paths_at(paths, path)->scope) {
        const char *at = sf_json_text_at(&message->json, path).data;
        if (at != NULL && (path == own || !sf_json_is_container(at))) {
            return true;
        }
    }
    return false;
}

/* The id in `unread` of the metric at this path, or of a template around it whose own quality is unread. SF_NO_ID: the
 * metric has no unread quality. */
static uint32_t find_unread(const struct sf_intern *unread, const struct sf_paths *paths,
                            uint32_t path) {
    const struct sf_interned *step = sf_paths_at(paths, path);
    uint32_t scope = 0;
    if (sf_paths_at(paths, step->scope)->scope != SF_ROOT) {
        const uint32_t outer = find_unread(unread, paths, step->scope);
        if (outer == SF_NO_ID || sf_intern_at(unread, outer)->is_marked) {
            return outer;
        }
        scope = outer + 1;
    }
    return sf_intern_find_in(unread, scope, (struct sf_text){step->text, step->bytes});
}

static void imply(struct sf_message *message, uint32_t slot) {
    sf_value_set_text(&message->values[slot], sf_text_of(sf_implied_quality), 0);
    message->texts[slot] = sf_implied_quality;
    message->touched[message->n_touched++] = slot;
}

void sf_message_imply_qualities(struct sf_message *message, const struct sf_intern *unread) {
    const struct sf_fields *fields = &message->schema->fields;
    const struct sf_json *json = &message->json;
    for (uint32_t i = 0; i < json->n_visited; i++) {
        const uint32_t metric = json->visited[i];
        const uint32_t quality = sf_paths_find_twin(&fields->paths, metric, SF_METRICS, SF_QUALITY);
        const uint32_t slot =
            quality == SF_NO_PATH ? 0 : sf_paths_at(&fields->paths, quality)->number;
        if (slot != 0 && sf_path_is_quality(sf_fields_at(fields, slot).name) &&
            sf_json_text_at(json, metric).data != NULL && !has_code(message, quality) &&
            (unread->n_living == 0 || find_unread(unread, &fields->paths, metric) == SF_NO_ID)) {
            imply(message, slot);
        }
    }
}
