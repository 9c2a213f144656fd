/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/core/state/where_key.h"

#include "filter/host.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define WORD "where"

/* Write `to` for each `from` that follows WORD at the start of a key. */
static char *respell(const char *text, const char *from, const char *to) {
    char *copy = malloc(2 * strlen(text) + 1); /* each key grows by less than its length */
    if (copy == NULL) {
        return NULL;
    }
    char *out = copy;
    const char *condition = sf_condition_of(text);
    const char *border = strncmp(condition, "kv:", strlen("kv:")) == 0 ? strchr(condition, ':') : NULL;
    for (; border != NULL; border = strchr(border + 1, '&')) {
        const char *key = border + 1;
        if (strncasecmp(key, WORD, strlen(WORD)) == 0 && strncmp(key + strlen(WORD), from, strlen(from)) == 0) {
            const size_t kept = (size_t)(key - text) + strlen(WORD);
            memcpy(out, text, kept);
            out = stpcpy(out + kept, to);
            text += kept + strlen(from);
        }
    }
    memcpy(out, text, strlen(text) + 1);
    return copy;
}

char *where_key_escape(const char *saved) {
    return respell(saved, ":", "%3A");
}

char *where_key_unescape(const char *text) {
    return respell(text, "%3A", ":");
}
