/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/payload_shape.h"

#include "filter/base/number.h"
#include "filter/base/utf8.h"
#include "filter/json/json.h"
#include "filter/model/field.h"

/* Whether a byte is NUL, 0xFE or 0xFF. JSON in UTF-16 or UTF-32 has these around its first character; JSON in UTF-8
 * never does. */
static bool is_of_utf16(char c) {
    return c == '\0' || (unsigned char)c >= 0xFE;
}

/* sf_is_space or is_of_utf16, without branches, so that a loop can be vectorized. */
static bool is_padding(char c) {
    const unsigned char byte = (unsigned char)c;
    return (byte == ' ') | ((unsigned char)(byte - '\t') <= '\r' - '\t') |
           ((unsigned char)(byte + 2) <= 2);
}

/* Skips whole blocks first: a blank image is a megabyte of padding, and get: or a rule may scan it for each copy. */
static size_t count_padding(struct sf_text text) {
    enum { BLOCK_BYTES = 128 };
    size_t at = 0;
    for (; text.bytes - at >= BLOCK_BYTES && is_padding(text.data[at]); at += BLOCK_BYTES) {
        uint8_t n = 0;
        for (size_t i = 0; i < BLOCK_BYTES; i++) {
            n += is_padding(text.data[at + i]);
        }
        if (n < BLOCK_BYTES) {
            break;
        }
    }
    return sf_text_skip(text, at, is_padding);
}

uint8_t sf_payload_parts(struct sf_text payload) {
    payload.bytes = payload.data == NULL ? 0 : payload.bytes;
    if (sf_text_starts_with(payload, SF_JSON_MARK)) {
        payload = sf_text_from(payload, sizeof SF_JSON_MARK - 1);
    }
    const size_t first = count_padding(payload);
    char c = first < payload.bytes ? payload.data[first] : '\0';
    return c == '{' ? SF_PART_MEMBERS : c == '[' ? SF_PART_ELEMENTS : 0;
}

static bool is_beyond_number(char c) {
    return !sf_is_digit(c) && !sf_text_has(sf_text_of("+-.eE"), c);
}

bool sf_payload_begins_unlike_json(struct sf_text head) {
    if (count_padding(head) == head.bytes) { /* JSON may follow white space, but not blank memory */
        return sf_text_skip(head, 0, is_of_utf16) == head.bytes;
    }
    const struct sf_text text = sf_text_trim(sf_json_strip(head));
    if (sf_text_find(text, is_beyond_number) == text.bytes) {
        return false;
    }
    const char first = text.data[0];
    const bool may_be_word =
        text.bytes <= strlen("-Infinity") && (sf_is_letter(first) || first == '-');
    return !may_be_word && first != '"' && sf_payload_parts(text) == 0;
}

bool sf_payload_looks_like_utf16(struct sf_text payload) {
    return payload.bytes > 1 && (is_of_utf16(payload.data[0]) || is_of_utf16(payload.data[1]));
}

/* ---- malformed JSON, or a log line ----------------------------------------------------------------------------- */

/* Whether a byte can begin a letter, in UTF-8 from U+00C0 on, or is the colon of a time. */
static bool is_of_word_or_time(char c) {
    return sf_is_letter(c) || (unsigned char)c >= 0xC3 || c == ':';
}

static bool is_of_word_or_json(char c) {
    return is_of_word_or_time(c) || sf_text_has(sf_text_of(",[{\""), c);
}

/* Whether the text in brackets begins with an element of JSON. A number alone may be a log's time or counter. */
static bool begins_like_list(struct sf_text tag) {
    static const char *const words[] = {"true", "false", "null", NULL};
    const struct sf_text first = sf_text_trim(sf_text_before(tag, ','));
    return sf_text_is_any_word(first, words) ||
           (sf_text_has(tag, ',') && sf_number_parse(first).kind != SF_NUMBER_NONE);
}

/* Whether more JSON follows the list `tag`, unlike in "[1,INFO] ready". false if `tag` may be a time, as 12,345 is. */
static bool is_followed_by_json(struct sf_text tag, struct sf_text after) {
    const bool is_like_time = tag.bytes - sf_text_before(tag, ',').bytes == strlen(",345");
    const struct sf_text next = sf_text_before(after, ']');
    const bool is_list =
        sf_text_starts_with(next, "[") && next.bytes + 1 == sf_text_trim(after).bytes &&
        (sf_text_starts_with(next, "[\"") || begins_like_list(sf_text_from(next, 1)));
    return !is_like_time &&
           (is_list || sf_text_starts_with(after, "{\"") || sf_text_starts_with(after, ", {"));
}

/* Whether the text after a '[' is a log line, as in "[INFO] started": it has a word or a time, and goes on after the
 * bracket is closed. Lists that are cut off, nested, or only have numbers are not. A list can contain words too, so
 * after brackets that look like one, the word must come before any more JSON, as in "[12,345] - started".
 * That rule is not for numbers with a blank after their bracket: they can be a time, as in "[12,345] [main] ready". */
static bool is_log_line(struct sf_text rest) {
    const struct sf_text tag = sf_text_before(rest, ']');
    if (tag.bytes == rest.bytes || sf_text_has(tag, '[')) {
        return false;
    }
    const struct sf_text padded = sf_text_from(rest, tag.bytes + 1);
    const struct sf_text after = sf_text_from(padded, count_padding(padded));
    const bool may_be_time = after.data > padded.data &&
                             sf_text_find(tag, is_of_word_or_time) == tag.bytes &&
                             !is_followed_by_json(tag, after);
    if (begins_like_list(tag) && !may_be_time) {
        const size_t at = sf_text_find(after, is_of_word_or_json);
        return at < after.bytes && !sf_text_has(tag, '"') && is_of_word_or_time(after.data[at]);
    }
    return after.bytes > 0 && sf_text_find(rest, is_of_word_or_time) < rest.bytes;
}

/* One in 128 binary payloads begins with a bracket by chance, and a binary number often looks like text too. */
bool sf_payload_is_meant_as_json(struct sf_text payload) {
    enum { NUMBER_BYTES = 4 };
    const struct sf_text rest = sf_text_from(payload, count_padding(payload) + 1);
    const struct sf_text first = sf_text_from(rest, count_padding(rest));
    return sf_text_starts_with(first, "\"") || sf_text_starts_with(first, "{\"") ||
           (payload.bytes > NUMBER_BYTES && !sf_utf8_looks_binary(payload) &&
            !(sf_payload_parts(payload) == SF_PART_ELEMENTS && is_log_line(rest)));
}

/* ---- phrases --------------------------------------------------------------------------------------------------- */

static bool has_quote_after_bracket(struct sf_text text) {
    return sf_text_has(sf_text_from(text, sf_text_before(text, '[').bytes), '"');
}

/* The loop has a fixed length and no branches, so that it can be vectorized. */
bool sf_payload_is_phrase(struct sf_text text) {
    char padded[SF_PHRASE_BYTES];
    if (text.bytes > sizeof padded) {
        return false;
    }
    memset(padded, ' ', sizeof padded);
    sf_copy(padded, text.data, text.bytes);
    uint8_t n_refused = 0;
    uint8_t n_doubtful = 0;
    for (size_t i = 0; i < sizeof padded; i++) {
        const unsigned char c = (unsigned char)padded[i];
        /* A line break is refused at the start too, because Protobuf often begins with that byte. */
        n_refused += (uint8_t)((c < ' ') | (c == 0x7F) | (c == '{') | (c == '<') | (c == '='));
        n_doubtful += (c > 0x7F) | (c == '"');
    }
    return n_refused == 0 &&
           (n_doubtful == 0 || (sf_utf8_is_valid(text) && !has_quote_after_bracket(text)));
}
