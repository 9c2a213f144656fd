/* SPDX-License-Identifier: BSD-3-Clause
 *
 * search: the key "search" of listFilters, listAlarms and listRules. Letters match in any case. The time is linear in the
 * length of the text, which clients choose.
 */
#ifndef PLUGIN_SEARCH_H
#define PLUGIN_SEARCH_H

#include "common/util/text_buffer.h"

#include <stdbool.h>
#include <stddef.h>

struct search {
    struct text_buffer part, text; /* in lower case */
    size_t part_bytes;
    bool failed; /* out of memory: something may not have been found */
};

/* Look for `part` from now on. Call search_deinit in any case. */
void search_init(struct search *search, const char *part);
void search_deinit(struct search *search);

/* Whether `text` contains the `part` of search_init. false if `text` is NULL. */
bool search_finds(struct search *search, const char *text);

#endif
