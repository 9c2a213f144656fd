/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Blocks of memory that are freed together. Unlike an arena's, they have the size that was asked for and are not
 * zeroed, so the unused part of a large one takes up no memory. */
#ifndef SUBFILTER_BLOCK_H
#define SUBFILTER_BLOCK_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

struct sf_block {
    struct sf_block *next;
    max_align_t memory[];
};

/* Add a block for `n` items to the list, and return its memory. NULL: out of memory. */
static inline void *sf_blocks_add(struct sf_block **list, size_t n, size_t item_bytes) {
    struct sf_block *block =
        n > SIZE_MAX / 2 / item_bytes ? NULL : malloc(sizeof *block + n * item_bytes);
    if (block == NULL) {
        return NULL;
    }
    block->next = *list;
    *list = block;
    return block->memory;
}

static inline void sf_blocks_free(struct sf_block **list) {
    while (*list != NULL) {
        struct sf_block *first = *list;
        *list = first->next;
        free(first);
    }
}

#endif
