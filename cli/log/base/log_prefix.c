/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/log/base/log_prefix.h"

static bool is_one_of(char c, const char *set) {
    return c != '\0' && strchr(set, c) != NULL;
}

/* The first position from `at` on whose character is not in `set`. */
static size_t skip(struct sf_text text, size_t at, const char *set) {
    while (at < text.bytes && is_one_of(text.data[at], set)) {
        at++;
    }
    return at;
}

/* ---- a time ---- */

/* Whether the cell at `at` is the topic -, as OwnTracks Recorder writes it: it stands between tabs, and only a payload
 * follows. Before another topic, or a record of mosquitto_sub, the dash is punctuation. */
static bool is_dash_a_topic(struct sf_text line, size_t at) {
    const size_t end = skip(line, at + 1, " ");
    if (end >= line.bytes || line.data[at - 1] != '\t' || line.data[at] != '-' ||
        line.data[end] != '\t') {
        return false;
    }
    const struct sf_text rest = sf_text_trim(sf_text_from(line, end));
    if (log_begins_json(rest)) {
        return !sf_text_starts_with(rest, "{\"tst\":\"");
    }
    return !sf_text_has(rest, ' ') && !sf_text_has(rest, '\t');
}

/* Skip the separator after a time. Colons and dashes count only before a blank: 08:00:27:12:34:56 is a topic, and -5 a
 * payload. */
static size_t skip_separator(struct sf_text line, size_t at) {
    at = skip(line, at, " \t,;|");
    const size_t word_end = skip(line, at, ":-=>");
    const size_t end = skip(line, word_end, " \t");
    return end > word_end && !is_dash_a_topic(line, at) ? end : at;
}

struct log_prefix log_prefix_read(struct sf_text line) {
    if (sf_text_starts_with(line, "{")) { /* a shortcut for the most common lines */
        return (struct log_prefix){0};
    }
    const bool has_brackets = sf_text_starts_with(line, "[");
    const struct sf_text stamp = sf_text_from(line, has_brackets);
    struct log_prefix prefix = {0};
    size_t end = log_time_read_prefix(stamp, &prefix.time);
    /* A number such as -1200 at the end of the line is the payload, not a zone. Read the time without it. */
    if (end == stamp.bytes && end > strlen(" -1200")) {
        const struct sf_text shorter = {stamp.data, end - strlen(" -1200")};
        if (stamp.data[shorter.bytes] == ' ' && is_one_of(stamp.data[shorter.bytes + 1], "+-")) {
            end = log_time_read_prefix(shorter, &prefix.time);
        }
    }
    if (end == 0 || end == stamp.bytes || (has_brackets && stamp.data[end] != ']')) {
        return (struct log_prefix){0};
    }
    end += has_brackets ? strlen("[]") : 0;
    prefix.bytes = skip_separator(line, end);
    prefix.separator = (struct sf_text){line.data + end, prefix.bytes - end};
    const bool is_apart = has_brackets || prefix.separator.bytes > 0;
    return is_apart && prefix.bytes < line.bytes ? prefix : (struct log_prefix){0};
}

bool log_prefix_is_number(const struct log_prefix *prefix, struct sf_text line) {
    return prefix->bytes > 0 &&
           skip(line, 0, "0123456789") == prefix->bytes - prefix->separator.bytes;
}

/* ---- other text ---- */

bool log_prefix_starts_with_separator(struct sf_text text) {
    /* These characters can also be part of a topic, so a blank or another separator must follow them. */
    const size_t at = skip(text, 0, ":-=>");
    return at == text.bytes || is_one_of(text.data[at], " \t,;|");
}

/* Whether a topic looks like a time, such as 08:00 or 20260105T080000. */
static bool is_like_a_time(struct sf_text topic) {
    return topic.bytes >= strlen("08:00") && skip(topic, 0, "0123456789") < topic.bytes &&
           skip(topic, 0, "0123456789:.-_+TZ ") == topic.bytes;
}

bool log_prefix_is_suspected(struct sf_text topic, struct sf_text payload) {
    const char *slash = memchr(topic.data, '/', topic.bytes);
    const struct sf_text start = sf_text_trim(payload);
    const bool is_json = log_begins_json(start);
    const bool has_word_in_front = slash && memchr(topic.data, ' ', (size_t)(slash - topic.data));
    const bool is_dash = sf_text_is_word(sf_text_trim(topic), "-");
    const bool has_punctuation = sf_text_has(topic, '\t') || sf_text_has(topic, ';') ||
                                 is_one_of(topic.data[0], "[(<") ||
                                 (!is_dash && is_one_of(topic.data[topic.bytes - 1], ":=]>|,;-'"));
    const bool hides_json = !is_json && sf_text_has(start, '{');
    const bool hides_topic =
        !is_json && !slash && sf_text_has(start, '/') && sf_text_has(start, ' ');
    return has_word_in_front || has_punctuation || hides_json || hides_topic ||
           (!is_dash && is_like_a_time(topic));
}

const char *log_prefix_guess_separator(struct sf_text text) {
    static const char *const separators[] = {" : ", " => ", " -> ", " = ", " | ",
                                             " - ", " ; ",  ": ",   "; ",  ", "};
    const char *space = memchr(text.data, ' ', text.bytes);
    for (size_t at = 0; space && at < text.bytes && !is_one_of(text.data[at], "{[\""); at++) {
        if (!is_one_of(text.data[at], " :;,")) {
            continue; /* a shortcut, because this runs for every line */
        }
        const struct sf_text rest = sf_text_from(text, at);
        for (size_t i = 0; i < sizeof separators / sizeof separators[0]; i++) {
            if (!sf_text_starts_with(rest, separators[i])) {
                continue;
            }
            /* "Error: full" is a payload, and "MQT: a/b" has other text before its topic */
            const bool ends_topic =
                rest.data < space &&
                (sf_text_has((struct sf_text){text.data, at}, '/') || !sf_text_has(rest, '/'));
            return separators[i][0] == ' ' || ends_topic ? separators[i] : NULL;
        }
    }
    return NULL;
}
