/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The note on an escape that SQL does not decode, as in .room = 'living%20room'. Some values do contain %20, so the
 * note needs a message that has the decoded text. LIKE gets none, because % is its wildcard. */
#include "filter/base/escape.h"
#include "filter/base/utf8.h"
#include "filter/eval/filter.h"
#include "filter/eval/message.h"
#include "filter/explain/proposal.h"

static bool has_escape(struct sf_text text) {
    for (size_t at = 0; at < text.bytes; at++) {
        if (sf_escape_is_any(text, at)) {
            return true;
        }
    }
    return false;
}

/* Whether a node has a text with an escape. CONTAINS '%20' searches for the escape itself. */
static bool is_escaped(const struct sf_node *node) {
    const bool searches_words = node->type == SF_NODE_TEXT && !sf_text_starts_with(node->text, "%");
    return (node->type == SF_NODE_STRING || searches_words) && has_escape(node->text);
}

static bool is_any_escaped(const struct sf_node *node) {
    bool found = is_escaped(node);
    for (const struct sf_node *child = node->first; child != NULL && !found; child = child->next) {
        found = is_any_escaped(child);
    }
    return found;
}

bool sf_filter_has_escaped_text(const struct sf_filter *filter) {
    if (sf_filter_dialect(filter) != SF_DIALECT_SQL ||
        !has_escape(sf_text_of(sf_filter_text(filter, NULL)))) {
        return false;
    }
    _Alignas(max_align_t) char first[SF_NOTE_ARENA_BYTES];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    const struct sf_node *root = sf_filter_parse(filter, &arena);
    const bool found = root != NULL && is_any_escaped(root);
    sf_arena_deinit(&arena);
    return found;
}

/* Decode the texts of `node` and below. A text stays if the result would not be valid in a filter. */
static void decode(struct sf_proposal *proposal, struct sf_node *node) {
    if (is_escaped(node)) {
        char *room = sf_arena_alloc(proposal->why.arena, node->text.bytes);
        if (room == NULL) {
            proposal->why.failed = true;
            return;
        }
        const struct sf_text decoded = {room, sf_escape_decode(node->text, room)};
        if (sf_utf8_is_valid(decoded) && !sf_text_has(decoded, '\0')) {
            node->text = decoded;
            node->operand = decoded;
        }
    }
    for (struct sf_node *child = node->first; child != NULL; child = child->next) {
        decode(proposal, child);
    }
}

/* Decode the texts of each condition. Add the reason if the message has one of them only in that form. */
static void mend(struct sf_proposal *proposal, struct sf_node *node) {
    if (node->type != SF_NODE_COMPARE && node->type != SF_NODE_IN && node->type != SF_NODE_TEXT) {
        for (struct sf_node *child = node->first; child != NULL; child = child->next) {
            mend(proposal, child);
        }
    } else if (is_any_escaped(node)) {
        const bool is_negative =
            node->type == SF_NODE_COMPARE ? node->relation != SF_EQUAL : node->negated;
        const enum sf_truth if_found = is_negative ? SF_FALSE : SF_TRUE;
        const enum sf_truth before = sf_notes_evaluate(proposal->filter, proposal->message, node);
        if (before == if_found) {
            return; /* the message has the text with its escapes */
        }
        decode(proposal, node);
        if (before == sf_truth_not(if_found) &&
            sf_notes_evaluate(proposal->filter, proposal->message, node) == if_found) {
            sf_proposal_add_reason(proposal,
                                   "SQL does not decode escapes such as %20, and a message "
                                   "has the text without them");
        }
    }
}

bool sf_filter_write_escape_note(const struct sf_filter *filter, struct sf_message *message,
                                 sf_note_fn *write, void *user) {
    _Alignas(max_align_t) char first[SF_NOTE_ARENA_BYTES];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    struct sf_proposal proposal = {.filter = filter, .message = message, .why.arena = &arena};
    struct sf_node *root = sf_message_is_bound(message) ? sf_filter_parse(filter, &arena) : NULL;
    if (root != NULL) {
        mend(&proposal, root);
        sf_proposal_write(&proposal, root, &(struct sf_notes){write, user});
    }
    sf_arena_deinit(&arena);
    return proposal.why.bytes > 0;
}
