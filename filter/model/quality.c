/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/model/quality.h"

bool sf_path_is_quality(struct sf_text path) {
    if (!sf_text_starts_with(path, "." SF_QUALITY ".")) {
        return false;
    }
    while (path.bytes > 0) {
        const struct sf_step step = sf_path_next(&path);
        if (step.type != SF_STEP_NAME && step.type != SF_STEP_QUOTED) {
            return false;
        }
    }
    return true;
}

uint32_t sf_paths_find_twin(const struct sf_paths *paths, uint32_t path, const char *from,
                            const char *to) {
    const struct sf_interned *step = sf_paths_at(paths, path);
    const struct sf_text name = {step->text, step->bytes};
    if (step->scope == SF_ROOT) {
        return sf_text_equal(name, sf_text_of(from)) ? sf_paths_find(paths, SF_ROOT, sf_text_of(to))
                                                     : SF_NO_PATH;
    }
    const uint32_t outer = sf_paths_find_twin(paths, step->scope, from, to);
    return outer == SF_NO_PATH ? SF_NO_PATH : sf_paths_find(paths, outer, name);
}
