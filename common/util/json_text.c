/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/util/json_text.h"

#include "filter/base/utf8.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int append(const char *data, size_t bytes, void *user) {
    struct json_text *text = user;
    if (text->failed) {
        return -1;
    }
    if (bytes > text->capacity - text->used) {
        size_t capacity = (text->used + bytes) * 2;
        char *grown = realloc(text->bytes, capacity);
        if (grown == NULL) {
            text->failed = true;
            return -1;
        }
        text->bytes = grown;
        text->capacity = capacity;
    }
    memcpy(text->bytes + text->used, data, bytes);
    text->used += bytes;
    return 0;
}

void json_text_add(struct json_text *text, const json_t *value, size_t flags) {
    if (value == NULL || json_dump_callback(value, append, text, flags) != 0) {
        text->failed = true;
    }
}

void json_text_open_object(struct json_text *text, const json_t *object, size_t flags) {
    json_text_add(text, object, flags);
    if (!text->failed) {
        text->used--;
    }
}

void json_text_add_characters(struct json_text *text, const char *characters) {
    (void)append(characters, strlen(characters), text);
}

void json_text_write(void *text, const char *data, size_t bytes) {
    if (bytes > 0) {
        (void)append(data, bytes, text);
    }
}

/* How many characters need no escape. */
static size_t count_plain(const char *string, size_t bytes) {
    size_t n = 0;
    while (n < bytes && (unsigned char)string[n] >= 0x20 && string[n] != '"' && string[n] != '\\') {
        n++;
    }
    return n;
}

static void add_escaped(struct json_text *text, char character) {
    char escaped[8] = {'\\', character};
    if ((unsigned char)character < 0x20) {
        snprintf(escaped, sizeof escaped, "\\u%04x", character);
    }
    (void)append(escaped, strlen(escaped), text);
}

static void add_unquoted(struct json_text *text, const char *string, size_t bytes) {
    text->failed |= !sf_utf8_is_valid((struct sf_text){string, bytes});
    for (size_t at = 0; at < bytes;) {
        const size_t plain = count_plain(string + at, bytes - at);
        (void)append(string + at, plain, text);
        at += plain;
        if (at < bytes) {
            add_escaped(text, string[at++]);
        }
    }
}

void json_text_add_joined(struct json_text *text, const char *head, size_t head_bytes, const char *tail) {
    (void)append("\"", 1, text);
    add_unquoted(text, head, head_bytes);
    add_unquoted(text, tail, strlen(tail));
    (void)append("\"", 1, text);
}

void json_text_add_string(struct json_text *text, const char *string) {
    json_text_add_joined(text, "", 0, string);
}

void json_text_add_number(struct json_text *text, uint64_t number) {
    char digits[20];
    size_t first = sizeof digits;
    for (; number >= 100; number /= 100) { /* two digits at a time, because each division waits for the one before */
        const unsigned pair = (unsigned)(number % 100);
        digits[--first] = (char)('0' + pair % 10);
        digits[--first] = (char)('0' + pair / 10);
    }
    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    (void)append(digits + first, sizeof digits - first, text);
}

bool json_text_undo_failure(struct json_text *text, size_t used) {
    if (!text->failed) {
        return false;
    }
    text->used = used;
    text->failed = false;
    return true;
}
