/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A shortcut of the reader for samples, boxes and tracks: arrays of numbers, or of such arrays. At any other
 * element it stops, and the reader's loop goes on from there, so a mixed array is not read twice. */
#ifndef SUBFILTER_JSON_NUMBERS_H
#define SUBFILTER_JSON_NUMBERS_H

#include "filter/json/json_scan.h"

/* In an array that only begins with numbers, the shortcut wastes about 60 instructions. A shorter document than this
 * could take over 3 % longer for that, and has few numbers to gain from. */
enum { SF_JSON_SHORTCUT_BYTES = 1024 };

struct sf_json_stop {
    /* The comma or opening bracket before the next element, or the closing bracket of the first array. NULL: the
     * document is not valid. */
    const char *at;
    size_t depth; /* how many arrays inside the first one are open there */
};

/* Whether an array is worth the shortcut, by the start of its first element. */
static inline bool sf_json_may_begin_numbers(char first) {
    return (first >= '-' && first <= '9') || first == '[';
}

/* Skip elements of the array that opens at `bracket`, at most up to its closing bracket. Arrays in it can be nested
 * `max_depth` deep. */
struct sf_json_stop sf_json_skip_numbers(const char *bracket, size_t max_depth);

#endif
