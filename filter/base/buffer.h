/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Text that grows in an arena. */
#ifndef SUBFILTER_BUFFER_H
#define SUBFILTER_BUFFER_H

#include "filter/base/arena.h"
#include "filter/base/text.h"

struct sf_buffer {
    struct sf_arena *arena;
    char *data;
    size_t bytes;
    size_t capacity;
    bool failed; /* out of memory; text that was added since is lost */
};

/* The slow path of sf_buffer_add. */
void sf_buffer_grow_and_add(struct sf_buffer *buffer, const char *text, size_t bytes);

static inline void sf_buffer_add(struct sf_buffer *buffer, const char *text, size_t bytes) {
    if (bytes > buffer->capacity - buffer->bytes) {
        sf_buffer_grow_and_add(buffer, text, bytes);
    } else if (bytes > 0) {
        memcpy(buffer->data + buffer->bytes, text, bytes);
        buffer->bytes += bytes;
    }
}

static inline void sf_buffer_add_string(struct sf_buffer *buffer, const char *string) {
    sf_buffer_add(buffer, string, strlen(string));
}

static inline void sf_buffer_add_char(struct sf_buffer *buffer, char c) {
    sf_buffer_add(buffer, &c, 1);
}

/* sf_buffer_add as an sf_write_fn. */
static inline void sf_buffer_write(void *buffer, const char *text, size_t bytes) {
    sf_buffer_add((struct sf_buffer *)buffer, text, bytes);
}

/* Adds text like printf. */
void sf_buffer_print(struct sf_buffer *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Adds `text` for people: invisible characters are written by name (visible.h). */
void sf_buffer_add_visible(struct sf_buffer *buffer, struct sf_text text);

/* Adds `text` in quotes of this kind. Quotes in the text are doubled. */
void sf_buffer_add_quoted(struct sf_buffer *buffer, struct sf_text text, char quote);

static inline struct sf_text sf_buffer_text(const struct sf_buffer *buffer) {
    return (struct sf_text){buffer->data, buffer->bytes};
}

#endif
