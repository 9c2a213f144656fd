/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes about wildcards that a filter compares as text: $topic!=ota/%23, tag:order*, LIKE 'a*'. Each note has the
 * condition in SQL that does what was meant. */
#include <string.h>

#include "filter/base/escape.h"
#include "filter/base/like.h"
#include "filter/explain/notes.h"
#include "filter/model/operator.h"

/* In a pattern, this stands for any text. No literal contains it. */
#define ANY '\0'

struct search {
    enum sf_dialect dialect;
    bool has_star;   /* as it was written: who writes %2A means a star */
    bool is_escaped; /* see sf_note_sql */
    struct sf_arena *arena;
    const struct sf_notes *notes;
};

/* A condition that compares a field with one literal. */
struct comparison {
    const struct search *search;
    const struct sf_node *node;
    const struct sf_field *field;
    struct sf_text text;
    struct sf_text real_stars; /* a part of `text` */
};

/* ---- finding wildcards ---- */

static bool is_topic(const struct sf_field *field) {
    const struct sf_field *read = field->source == SF_SOURCE_FUNCTION ? field->argument : field;
    return read->source == SF_SOURCE_ATTRIBUTE && (read->attribute == SF_ATTRIBUTE_TOPIC ||
                                                   read->attribute == SF_ATTRIBUTE_RESPONSE_TOPIC);
}

static bool is_whole_level(struct sf_text text, size_t at) {
    return (at == 0 || text.data[at - 1] == '/') &&
           (at + 1 == text.bytes || text.data[at + 1] == '/');
}

static struct sf_text trim_stars(struct sf_text text) {
    while (text.bytes > 0 && text.data[0] == '*') {
        text.data++;
        text.bytes--;
    }
    while (text.bytes > 0 && text.data[text.bytes - 1] == '*') {
        text.bytes--;
    }
    return text;
}

/* The part of the literal in which a star is meant as it is, as in 1920*1080 or a masked ****. */
static struct sf_text find_real_stars(const struct comparison *comparison) {
    const struct sf_text all = comparison->text;
    const struct sf_text none = {all.data, 0};
    const struct sf_text inner = trim_stars(all);
    const enum sf_dialect dialect = comparison->search->dialect;
    if (!comparison->search->has_star) {
        return all;
    }
    if (comparison->node->type == SF_NODE_LIKE) {
        return sf_text_has(all, '%') ? all : none;
    }
    if (inner.bytes == 0) {
        return all.bytes == 1 && dialect == SF_DIALECT_KV ? none : all;
    }
    return dialect == SF_DIALECT_TAG || is_topic(comparison->field) ? none : inner;
}

/* Whether the character at `at` is meant as a wildcard, but is not one. */
static bool is_false_wildcard(const struct comparison *comparison, size_t at) {
    const bool is_like = comparison->node->type == SF_NODE_LIKE;
    const struct sf_text real = comparison->real_stars;
    const bool is_level = is_whole_level(comparison->text, at);
    switch (comparison->text.data[at]) {
    case '#':
    case '+': /* LIKE '%23%' has a note about its escape instead */
        return is_topic(comparison->field) && (is_level || !is_like);
    case '%':
        return is_topic(comparison->field) && is_level && !is_like;
    case '*':
        return comparison->text.data + at < real.data ||
               comparison->text.data + at >= real.data + real.bytes;
    default:
        return false;
    }
}

/* The first one. '\0': there is none. */
static char find_false_wildcard(const struct comparison *comparison) {
    for (size_t at = 0; at < comparison->text.bytes; at++) {
        if (is_false_wildcard(comparison, at)) {
            return comparison->text.data[at];
        }
    }
    return '\0';
}

/* ---- the condition that was meant ---- */

static void add_any(struct sf_buffer *pattern) {
    if (pattern->bytes == 0 || pattern->data[pattern->bytes - 1] != ANY) {
        sf_buffer_add_char(pattern, ANY);
    }
}

static void write_pattern(struct sf_buffer *pattern, const struct comparison *comparison) {
    const struct sf_node *node = comparison->node;
    const bool is_partial = node->type == SF_NODE_TEXT;
    if (is_partial && node->op->test != sf_starts_with) {
        add_any(pattern);
    }
    for (size_t at = 0; at < comparison->text.bytes; at++) {
        const char c = comparison->text.data[at];
        if (is_false_wildcard(comparison, at) || (c == '%' && node->type == SF_NODE_LIKE)) {
            add_any(pattern);
        } else {
            sf_buffer_add_char(pattern, c);
        }
    }
    if (is_partial && node->op->test != sf_ends_with) {
        add_any(pattern);
    }
}

/* Write the simplest operator for a pattern, and its string. */
static void write_condition(struct sf_buffer *condition, struct sf_buffer *pattern,
                            const struct sf_node *node) {
    const bool is_negated =
        node->type == SF_NODE_COMPARE ? node->relation != SF_EQUAL : node->negated;
    if (pattern->bytes == 1) {
        sf_buffer_add_string(condition, is_negated ? " IS NULL" : " IS NOT NULL");
        return;
    }
    const bool is_open_before = pattern->data[0] == ANY;
    const bool is_open_after = pattern->data[pattern->bytes - 1] == ANY;
    const struct sf_text inner = {pattern->data + is_open_before,
                                  pattern->bytes - is_open_before - is_open_after};
    sf_buffer_add_string(condition, is_negated ? " NOT" : "");
    if (sf_text_has(inner, ANY)) {
        for (size_t at = 0; at < pattern->bytes; at++) {
            if (pattern->data[at] == ANY) {
                pattern->data[at] = '%';
            }
        }
        sf_buffer_add_string(condition, " LIKE ");
        sf_buffer_add_quoted(condition, sf_buffer_text(pattern), '\'');
        return;
    }
    static const char *const operators[2][2] = {{" = ", " STARTSWITH "},
                                                {" ENDSWITH ", " CONTAINS "}};
    sf_buffer_add_string(condition, operators[is_open_before][is_open_after]);
    sf_buffer_add_quoted(condition, inner, '\'');
}

/* ---- notes ---- */

static const char *reason_for(char wildcard) {
    switch (wildcard) {
    case '*':
        return "* is compared as text here, and is not a wildcard;";
    case '%':
        return "% is a wildcard only after LIKE;";
    default:
        return "# and + are compared as text, and no topic contains them;";
    }
}

static bool note_literal(const struct search *search, const struct sf_node *node,
                         struct sf_text text) {
    struct comparison comparison = {search, node, &node->first->field, text};
    comparison.real_stars = find_real_stars(&comparison);
    const char wildcard = find_false_wildcard(&comparison);
    struct sf_buffer pattern = {.arena = search->arena};
    struct sf_buffer condition = {.arena = search->arena};
    if (wildcard == '\0') {
        return false;
    }
    write_pattern(&pattern, &comparison);
    if (!pattern.failed) {
        write_condition(&condition, &pattern, node);
        sf_note_sql(search->notes, search->is_escaped, reason_for(wildcard), comparison.field,
                    &condition);
    }
    return true;
}

/* Note the first literal of a condition that has such a wildcard. */
static bool note_condition(const struct search *search, const struct sf_node *node) {
    if (node->type == SF_NODE_LIKE || node->type == SF_NODE_TEXT) {
        return node->escape.data == NULL && note_literal(search, node, node->text);
    }
    for (const struct sf_node *literal = node->first->next; literal != NULL;
         literal = literal->next) {
        if (literal->type == SF_NODE_STRING && note_literal(search, node, literal->text)) {
            return true;
        }
    }
    return false;
}

static bool note_tree(const struct search *search, const struct sf_node *node) {
    const bool compares_text = node->type == SF_NODE_COMPARE || node->type == SF_NODE_IN ||
                               node->type == SF_NODE_LIKE || node->type == SF_NODE_TEXT;
    if (compares_text && node->first->type == SF_NODE_FIELD) {
        return note_condition(search, node);
    }
    bool is_noted = false;
    for (const struct sf_node *child = node->first; child != NULL; child = child->next) {
        is_noted |= note_tree(search, child);
    }
    return is_noted;
}

bool sf_notes_on_wildcards(const struct sf_node *root, enum sf_dialect dialect,
                           struct sf_text written, struct sf_arena *arena,
                           const struct sf_notes *notes) {
    struct search search = {dialect, sf_text_has(written, '*'), dialect != SF_DIALECT_SQL, arena,
                            notes};
    for (size_t at = 0; at < written.bytes; at++) {
        search.is_escaped |= sf_escape_is_wildcard(written, at);
    }
    return note_tree(&search, root);
}
