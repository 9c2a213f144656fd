/* SPDX-License-Identifier: BSD-3-Clause
 *
 * search: the key "search" of listFilters and listRules.
 */
#ifndef PLUGIN_SEARCH_H
#define PLUGIN_SEARCH_H

#include "filter/base/text.h"

#include <stdbool.h>
#include <stddef.h>

/* Whether `text` contains `part`, with ASCII letters in any case. */
static inline bool search_finds(const char *text, const char *part) {
    for (;; text++) {
        size_t i = 0;
        while (part[i] != '\0' && sf_to_lower(text[i]) == sf_to_lower(part[i])) {
            i++;
        }
        if (part[i] == '\0' || *text == '\0') {
            return part[i] == '\0';
        }
    }
}

#endif
