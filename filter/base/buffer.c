/* SPDX-License-Identifier: BSD-3-Clause
 *
 * When a buffer grows, its old memory stays in the arena until that is freed. */
#include "filter/base/buffer.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include "filter/base/visible.h"

static bool grow(struct sf_buffer *buffer, size_t needed) {
    size_t capacity = buffer->capacity < 64 ? 64 : buffer->capacity;
    while (capacity < needed) {
        if (capacity > SIZE_MAX / 2) {
            return false;
        }
        capacity *= 2;
    }
    char *at = sf_arena_alloc(buffer->arena, capacity);
    if (at == NULL) {
        return false;
    }
    sf_copy(at, buffer->data, buffer->bytes);
    buffer->data = at;
    buffer->capacity = capacity;
    return true;
}

void sf_buffer_grow_and_add(struct sf_buffer *buffer, const char *text, size_t bytes) {
    if (buffer->failed || bytes > SIZE_MAX - buffer->bytes ||
        !grow(buffer, buffer->bytes + bytes)) {
        buffer->failed = true;
        return;
    }
    memcpy(buffer->data + buffer->bytes, text, bytes);
    buffer->bytes += bytes;
}

void sf_buffer_print(struct sf_buffer *buffer, const char *format, ...) {
    while (!buffer->failed) {
        const size_t room = buffer->capacity - buffer->bytes;
        va_list arguments;
        va_start(arguments, format);
        const int bytes =
            vsnprintf(room == 0 ? NULL : buffer->data + buffer->bytes, room, format, arguments);
        va_end(arguments);
        if (bytes >= 0 && (size_t)bytes < room) {
            buffer->bytes += (size_t)bytes;
            return;
        }
        buffer->failed =
            bytes < 0 || !grow(buffer, buffer->bytes + (size_t)bytes + 1); /* with the NUL */
    }
}

void sf_buffer_add_visible(struct sf_buffer *buffer, struct sf_text text) {
    for (size_t at = 0; at < text.bytes;) {
        struct sf_glyph glyph = sf_glyph_at(text.data + at, text.bytes - at);
        sf_buffer_add_string(buffer, glyph.shown);
        at += glyph.bytes;
    }
}

void sf_buffer_add_quoted(struct sf_buffer *buffer, struct sf_text text, char quote) {
    sf_buffer_add_char(buffer, quote);
    while (text.bytes > 0) {
        const char *found = memchr(text.data, quote, text.bytes);
        size_t n = found == NULL ? text.bytes : (size_t)(found - text.data) + 1;
        sf_buffer_add(buffer, text.data, n);
        sf_buffer_add(buffer, &quote, found == NULL ? 0 : 1);
        text = sf_text_from(text, n);
    }
    sf_buffer_add_char(buffer, quote);
}
