/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes on a % in SQL that has two readings. LIKE '%23%' means "starts with #", but can be meant as "contains 23".
 * 'a%2Fb' stays as it is, but can be meant as a/b. A filter in which each % is written as %25 has one reading. */
#include "filter/base/escape.h"
#include "filter/explain/notes.h"

enum { ESCAPE_BYTES = 3 };

static bool has_escape_at(struct sf_text text, size_t at, const char *escape) {
    return text.bytes - at >= ESCAPE_BYTES &&
           sf_text_is_word((struct sf_text){text.data + at, ESCAPE_BYTES}, escape);
}

/* Whether an escape is surely meant as one: %2523 is the way to write %23, and %2B44 begins a telephone number. */
static bool is_meant(struct sf_text pattern, size_t at) {
    const struct sf_text rest = sf_text_from(pattern, at + ESCAPE_BYTES);
    if (has_escape_at(pattern, at, "%2B")) {
        return rest.bytes > 0 && sf_is_digit(rest.data[0]);
    }
    if (!has_escape_at(pattern, at, "%25") || rest.bytes < 2) {
        return false;
    }
    const struct sf_text decoded = {(char[]){'%', rest.data[0], rest.data[1]}, ESCAPE_BYTES};
    return sf_escape_is_wildcard(decoded, 0) || has_escape_at(decoded, 0, "%2F");
}

/* The first escape of a LIKE pattern that may be meant as a wildcard and two characters. NULL: there is none.
 * An author who escapes each % writes no bare one, and has a %25 for the wildcard. In '%250', that is too little to
 * tell. */
static const char *find_doubtful(struct sf_text pattern) {
    const char *first = NULL;
    size_t n_escaped = 0;
    bool has_bare = false;
    for (size_t at = 0; at < pattern.bytes; at++) {
        if (!sf_escape_is_wildcard(pattern, at)) {
            has_bare |= pattern.data[at] == '%';
            continue;
        }
        n_escaped += has_escape_at(pattern, at, "%25");
        if (first == NULL && !is_meant(pattern, at)) {
            first = pattern.data + at;
        }
    }
    const size_t needed = has_escape_at(pattern, 0, "%25") ? 2 : 1;
    return has_bare || n_escaped < needed ? first : NULL;
}

static bool ends_with_like(struct sf_text text) {
    const size_t bytes = strlen("LIKE");
    text = sf_text_trim(text);
    return text.bytes > bytes && sf_text_is_word(sf_text_from(text, text.bytes - bytes), "LIKE");
}

bool sf_notes_on_escapes(struct sf_text text, const struct sf_notes *notes) {
    bool has_pattern = false;
    bool has_slash = false;
    for (size_t at = 0; at < text.bytes; at++) {
        has_slash = has_slash || (text.data[at] == '%' && has_escape_at(text, at, "%2F"));
        if (text.data[at] != '\'' || !ends_with_like((struct sf_text){text.data, at})) {
            continue;
        }
        const char *escape = find_doubtful(sf_text_before(sf_text_from(text, at + 1), '\''));
        if (escape != NULL) {
            SF_NOTE(notes, SF_FORMAT("%.3s is an escape for one character", escape),
                    SF_FORMAT("for the wildcard %% and then %.2s, write %%25%.2s in place of %.3s",
                              escape + 1, escape + 1, escape));
            has_pattern = true;
        }
    }
    if (has_slash) {
        SF_NOTE(notes, "after topic?, SQL reads %2F as three characters",
                "for a slash, write /, or subscribe to $share/?FILTER/TOPIC, where %2F is one. For "
                "the three characters, write %252F");
    }
    return has_pattern || has_slash;
}
