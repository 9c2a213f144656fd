/* SPDX-License-Identifier: BSD-3-Clause
 *
 * LIKE. The wildcard % splits a pattern into segments. The first segment must match at the start of the text, and
 * the last one at its end. Those between are matched from left to right, each at the first place that fits. So the
 * text is read once. */
#define _GNU_SOURCE /* for memmem, which takes linear time */
#include "filter/base/like.h"

#include <stdint.h>

#include "filter/base/utf8.h"
#include "filter/subfilter.h"

/* ---- encoding -------------------------------------------------------------------------------------------------- */

enum sf_like_fault sf_like_encode(struct sf_text pattern, struct sf_text escape, char *out,
                                  size_t *bytes_out) {
    if (escape.data != NULL &&
        (escape.bytes == 0 || sf_utf8_next(escape.data, escape.bytes, NULL) != escape.bytes)) {
        return SF_LIKE_ESCAPE_NOT_ONE;
    }
    size_t n = 0;
    size_t n_characters = 0; /* since the last % */
    bool after_run = false;
    bool has_one = false;
    for (size_t at = 0; at < pattern.bytes;) {
        size_t length = sf_utf8_next(pattern.data + at, pattern.bytes - at, NULL);
        bool is_escaped = escape.data != NULL &&
                          sf_text_equal((struct sf_text){pattern.data + at, length}, escape);
        if (is_escaped) {
            at += length;
            if (at == pattern.bytes) {
                return SF_LIKE_ESCAPE_AT_END;
            }
            length = sf_utf8_next(pattern.data + at, pattern.bytes - at, NULL);
        }
        if (!is_escaped && pattern.data[at] == '%') {
            if (after_run && has_one && n_characters > SF_MAX_PATTERN) {
                return SF_LIKE_TOO_LONG;
            }
            if (n == 0 || out[n - 1] != SF_LIKE_RUN) {
                out[n++] = SF_LIKE_RUN;
            }
            after_run = true;
            has_one = false;
            n_characters = 0;
        } else if (!is_escaped && pattern.data[at] == '_') {
            out[n++] = SF_LIKE_ONE;
            has_one = true;
            n_characters++;
        } else {
            memcpy(out + n, pattern.data + at, length);
            n += length;
            n_characters++;
        }
        at += length;
    }
    *bytes_out = n;
    return SF_LIKE_OK;
}

/* ---- matching -------------------------------------------------------------------------------------------------- */

/* How many bytes at the start of `text` the segment matches; SIZE_MAX: it does not match. */
static size_t match_start(struct sf_text segment, struct sf_text text) {
    size_t at = 0;
    for (size_t i = 0; i < segment.bytes; i++) {
        if (at == text.bytes) {
            return SIZE_MAX;
        }
        if (segment.data[i] == SF_LIKE_ONE) {
            at += sf_utf8_next(text.data + at, text.bytes - at, NULL);
        } else if (segment.data[i] == text.data[at]) {
            at++;
        } else {
            return SIZE_MAX;
        }
    }
    return at;
}

/* Whether the segment matches the end of `text`. */
static bool match_end(struct sf_text segment, struct sf_text text) {
    /* go back over both, character by character */
    size_t at = text.bytes;
    for (size_t i = segment.bytes; i > 0; i--) {
        if (at == 0) {
            return false;
        }
        if (segment.data[i - 1] == SF_LIKE_ONE) {
            at -= sf_utf8_previous(text.data, at);
        } else if (segment.data[i - 1] == text.data[at - 1]) {
            at--;
        } else {
            return false;
        }
    }
    return true;
}

/* At which places of a segment with _ each character can stand: one bit for each of the at most 64 places.
 * Characters are looked up byte by byte, and the results combined by AND. */
struct places {
    uint64_t of_first[256];
    uint64_t of_next[3][64];
    uint64_t of_any; /* the places of _ */
    uint64_t last;
};

static void find_places(struct places *places, struct sf_text segment) {
    *places = (struct places){.of_any = 0};
    uint64_t bit = 1;
    for (size_t at = 0; at < segment.bytes; bit <<= 1) {
        const unsigned char *bytes = (const unsigned char *)segment.data + at;
        size_t length = sf_utf8_next(segment.data + at, segment.bytes - at, NULL);
        if (segment.data[at] == SF_LIKE_ONE) {
            places->of_any |= bit;
        } else {
            places->of_first[bytes[0]] |= bit;
        }
        for (size_t i = 1; i < length; i++) {
            places->of_next[i - 1][bytes[i] & 63] |= bit;
        }
        places->last = bit;
        at += length;
    }
}

/* The places where the character at *at can stand. *at moves to the next character. */
static uint64_t take_places(const struct places *places, struct sf_text text, size_t *at) {
    const unsigned char *bytes = (const unsigned char *)text.data + *at;
    if (bytes[0] < 0x80) {
        (*at)++;
        return places->of_first[bytes[0]] | places->of_any;
    }
    uint32_t code = 0;
    size_t length = sf_utf8_next(text.data + *at, text.bytes - *at, &code);
    uint64_t found = code <= SF_UTF8_LAST ? places->of_first[bytes[0]] : 0;
    for (size_t i = 1; i < length; i++) {
        found &= places->of_next[i - 1][bytes[i] & 63];
    }
    *at += length;
    return found | places->of_any;
}

/* Follow all possible beginnings of the segment at once: bit i is set if its first i + 1 characters match the text
 * before `at`. */
static size_t find_with_one(struct sf_text segment, struct sf_text text) {
    if (text.bytes <
        segment.bytes) { /* a _ is one byte in the segment, and at least one in the text */
        return SIZE_MAX;
    }
    struct places places;
    find_places(&places, segment);
    uint64_t matched = 0;
    for (size_t at = 0; at < text.bytes;) {
        matched = (matched << 1 | 1) & take_places(&places, text, &at);
        if ((matched & places.last) != 0) {
            return at;
        }
    }
    return SIZE_MAX;
}

/* Find the first place that the segment matches. Returns its end; SIZE_MAX: there is none. */
static size_t find(struct sf_text segment, struct sf_text text) {
    if (memchr(segment.data, SF_LIKE_ONE, segment.bytes) != NULL) {
        return find_with_one(segment, text);
    }
    const char *found = memmem(text.data, text.bytes, segment.data, segment.bytes);
    return found == NULL ? SIZE_MAX : (size_t)(found - text.data) + segment.bytes;
}

/* Remove the first segment and the % after it from the pattern. */
static struct sf_text next_segment(struct sf_text *pattern, bool *is_last_out) {
    const char *run =
        pattern->bytes == 0 ? NULL : memchr(pattern->data, SF_LIKE_RUN, pattern->bytes);
    struct sf_text segment = *pattern;
    *is_last_out = run == NULL;
    if (run != NULL) {
        segment.bytes = (size_t)(run - pattern->data);
        pattern->data = run + 1;
        pattern->bytes -= segment.bytes + 1;
    }
    return segment;
}

static size_t character_bytes(const char *at, const char *end) {
    return (unsigned char)*at < 0x80 ? 1 : sf_utf8_next(at, (size_t)(end - at), NULL);
}

/* Remove segments that follow each other closely in the text, and that text. They are tried place by place, because
 * `find` takes long to start. Stops when one segment has cost too many comparisons in vain. */
static void skip_close_segments(struct sf_text *pattern, struct sf_text *text) {
    enum { MOST_IN_VAIN = 16 };
    const char *const pattern_end = pattern->data + pattern->bytes;
    const char *const text_end = text->data + text->bytes;
    const char *segment = pattern->data;
    const char *place = text->data;
    size_t n_in_vain = 0;
    for (const char *next = segment, *at = place;
         next < pattern_end && at < text_end && n_in_vain < MOST_IN_VAIN;) {
        const char wanted = *next++;
        if (wanted == SF_LIKE_RUN) {
            segment = next;
            place = at;
            n_in_vain = 0;
        } else if (wanted == SF_LIKE_ONE) {
            at += character_bytes(at, text_end);
        } else if (wanted == *at) {
            at++;
        } else {
            n_in_vain += (size_t)(next - segment);
            place += character_bytes(place, text_end);
            next = segment;
            at = place;
        }
    }
    *pattern = (struct sf_text){segment, (size_t)(pattern_end - segment)};
    *text = (struct sf_text){place, (size_t)(text_end - place)};
}

bool sf_like(struct sf_text text, struct sf_text pattern) {
    enum { SHORT_PATTERN_BYTES = 32 }; /* it cannot have many segments */
    bool is_last = false;
    struct sf_text segment = next_segment(&pattern, &is_last);
    size_t matched = match_start(segment, text);
    if (matched == SIZE_MAX || is_last) {
        return matched == text.bytes;
    }
    for (;;) {
        text.data += matched;
        text.bytes -= matched;
        if (pattern.bytes > SHORT_PATTERN_BYTES) {
            skip_close_segments(&pattern, &text);
        }
        segment = next_segment(&pattern, &is_last);
        if (is_last) {
            return match_end(segment, text);
        }
        matched = find(segment, text);
        if (matched == SIZE_MAX) {
            return false;
        }
    }
}

bool sf_contains(struct sf_text text, struct sf_text part) {
    return part.bytes == 0 ||
           (text.bytes > 0 && memmem(text.data, text.bytes, part.data, part.bytes) != NULL);
}

bool sf_starts_with(struct sf_text text, struct sf_text part) {
    return text.bytes >= part.bytes &&
           (part.bytes == 0 || memcmp(text.data, part.data, part.bytes) == 0);
}

bool sf_ends_with(struct sf_text text, struct sf_text part) {
    return text.bytes >= part.bytes &&
           (part.bytes == 0 ||
            memcmp(text.data + (text.bytes - part.bytes), part.data, part.bytes) == 0);
}
