/* SPDX-License-Identifier: BSD-3-Clause */
#define _GNU_SOURCE /* for memmem, which takes linear time */
#include "filter/base/split.h"

#include <string.h>

/* Parts are usually shorter than this, and memmem takes longer to start than to compare so many bytes. */
enum { SHORT_PART = 16 };

/* The first piece that is searched from the end. Each further one is twice as long. */
enum { FIRST_PIECE = 32 };

/* The first separator in the bytes from `at` to `end`. NULL: there is none. */
static inline const char *find(const char *at, const char *end, struct sf_text separator) {
    const size_t last = separator.bytes - 1;
    for (size_t i = 0; i < SHORT_PART; i++, at++) {
        if ((size_t)(end - at) <= last) {
            return NULL;
        }
        if (at[0] == separator.data[0] && at[last] == separator.data[last] &&
            (last < 2 || memcmp(at, separator.data, last) == 0)) {
            return at;
        }
    }
    return memmem(at, (size_t)(end - at), separator.data, separator.bytes);
}

/* Move `at` past at most `n` separators. Returns how many there were. */
static uint64_t skip(const char **at, const char *end, struct sf_text separator, uint64_t n) {
    const char *rest = *at;
    const char *found = NULL;
    uint64_t n_found = 0;
    while (n_found < n && (found = find(rest, end, separator)) != NULL) {
        rest = found + separator.bytes;
        n_found++;
    }
    *at = rest;
    return n_found;
}

/* The part after the first `n` separators from `at` on. */
static struct sf_text part_after(const char *at, const char *end, struct sf_text separator,
                                 uint64_t n) {
    if (n > 0 && skip(&at, end, separator, n) < n) {
        return (struct sf_text){0};
    }
    const char *found = find(at, end, separator);
    return (struct sf_text){at, (size_t)((found == NULL ? end : found) - at)};
}

/* Whether the separator occurs across `offset`. If not, cutting from there finds the same separators as cutting from the
 * start of the text. */
static bool spans(struct sf_text text, size_t offset, struct sf_text separator) {
    const size_t reach = separator.bytes - 1;
    const size_t from = offset > reach ? offset - reach : 0;
    const size_t to = text.bytes - offset > reach ? offset + reach : text.bytes;
    return offset > 0 && reach > 0 && find(text.data + from, text.data + to, separator) != NULL;
}

/* The part after the separator `n` from the end, or the first part if one separator is lacking. There is no memmem that
 * runs backwards, so this counts the separators in one piece after the other. */
static struct sf_text part_from_end(struct sf_text text, struct sf_text separator, uint64_t n) {
    const char *end = text.data + text.bytes;
    size_t uncounted = text.bytes;
    for (size_t piece = FIRST_PIECE; uncounted > 0; piece *= 2) {
        const size_t start = uncounted > piece ? uncounted - piece : 0;
        if (spans(text, start, separator)) {
            continue;
        }
        const char *after_last = text.data + start;
        const uint64_t n_found = skip(&after_last, text.data + uncounted, separator, UINT64_MAX);
        if (n_found >= n) {
            return n == 1 ? part_after(after_last, end, separator, 0)
                          : part_after(text.data + start, end, separator, n_found - n + 1);
        }
        n -= n_found;
        uncounted = start;
    }
    return n == 1 ? part_after(text.data, end, separator, 0) : (struct sf_text){0};
}

struct sf_text sf_split_part(struct sf_text text, struct sf_text separator, int64_t n) {
    return n < 0 ? part_from_end(text, separator, -(uint64_t)n)
                 : part_after(text.data, text.data + text.bytes, separator, (uint64_t)n - 1);
}
