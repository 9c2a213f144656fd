/* SPDX-License-Identifier: BSD-3-Clause */
#define _GNU_SOURCE /* for memmem, which takes linear time */
#include "filter/base/split.h"

#include <string.h>

/* This many bytes are searched between two calls of memmem, which takes long to start. */
enum { NEAR_BYTES = 128 };

/* The first piece that is searched from the end. Each further one is twice as long. */
enum { FIRST_PIECE = 16 };

struct separator {
    struct sf_text text;
    uint64_t word; /* its bytes, with the last one lowest */
    uint64_t mask; /* of the bytes in `word`; 0: it is too long for a word */
};

static struct separator separator_of(struct sf_text text) {
    struct separator separator = {text};
    for (size_t i = 0; i < text.bytes && text.bytes <= SF_SHORT_SEPARATOR; i++) {
        separator.word = separator.word << 8 | (unsigned char)text.data[i];
        separator.mask = separator.mask << 8 | 0xFF;
    }
    return separator;
}

/* `skip` for a separator that fits into a word. No branch depends on the text, because the lengths of parts are
 * unpredictable. */
static uint64_t skip_short(const char **at, const char *end, const struct separator *separator,
                           uint64_t n) {
    const char *next = *at;
    uint64_t window = 0;
    uint64_t n_found = 0;
    size_t unmatched = 0; /* the bytes since the last separator */
    while (next < end && n_found < n) {
        window = window << 8 | (unsigned char)*next++;
        unmatched++;
        const size_t is_found = (size_t)((window & separator->mask) == separator->word) &
                                (size_t)(unmatched >= separator->text.bytes);
        n_found += is_found;
        unmatched &= is_found - 1;
    }
    *at = next - unmatched;
    return n_found;
}

/* Move `at` past at most `n` separators. Returns how many there were. */
static uint64_t skip(const char **at, const char *end, const struct separator *separator,
                     uint64_t n) {
    const struct sf_text text = separator->text;
    uint64_t n_found = 0;
    while (n_found < n) {
        if (separator->mask != 0) {
            const char *near = end - *at > NEAR_BYTES ? *at + NEAR_BYTES : end;
            n_found += skip_short(at, near, separator, n - n_found);
            if (n_found == n || near == end) {
                break;
            }
        }
        const char *found = memmem(*at, (size_t)(end - *at), text.data, text.bytes);
        if (found == NULL) {
            break;
        }
        *at = found + text.bytes;
        n_found++;
    }
    return n_found;
}

/* The part after the first `n` separators from `at` on. */
static struct sf_text part_after(const char *at, const char *end, const struct separator *separator,
                                 uint64_t n) {
    if (n > 0 && skip(&at, end, separator, n) < n) {
        return (struct sf_text){0};
    }
    const char *next = at;
    if (skip(&next, end, separator, 1) == 1) {
        end = next - separator->text.bytes;
    }
    return (struct sf_text){at, (size_t)(end - at)};
}

/* Where the first separator begins that reaches across `offset`. `offset` if there is none: then cutting from there
 * finds the same separators as cutting from the start of the text. */
static size_t before_separator(struct sf_text text, size_t offset,
                               const struct separator *separator) {
    const size_t reach = separator->text.bytes - 1;
    const char *from = text.data + (offset > reach ? offset - reach : 0);
    const char *to = text.data + (text.bytes - offset > reach ? offset + reach : text.bytes);
    const bool is_found = offset > 0 && reach > 0 && skip(&from, to, separator, 1) == 1;
    return is_found ? (size_t)(from - text.data) - separator->text.bytes : offset;
}

/* Part `n`, counted from 1 at the end. There is no memmem that runs backwards, so this counts the separators in one
 * piece after the other. */
static struct sf_text part_from_end(struct sf_text text, const struct separator *separator,
                                    uint64_t n) {
    const char *end = text.data + text.bytes;
    size_t uncounted = text.bytes;
    for (size_t piece = FIRST_PIECE; uncounted > 0; piece *= 2) {
        const size_t start =
            before_separator(text, uncounted > piece ? uncounted - piece : 0, separator);
        if (before_separator(text, start, separator) != start) {
            continue; /* separators overlap here, so only an earlier start tells which of them cut */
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
    const struct separator prepared = separator_of(separator);
    return n < 0 ? part_from_end(text, &prepared, -(uint64_t)n)
                 : part_after(text.data, text.data + text.bytes, &prepared, (uint64_t)n - 1);
}
