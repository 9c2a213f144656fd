/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Random expressions and messages. An expression is made from two sequences of random numbers. The first decides
 * what it means. The second decides how it is written: white space, comments, letter case, escapes, quotes,
 * redundant parentheses. So the same first seed gives different spellings of one expression. */
#ifndef TESTS_SUPPORT_GENERATOR_H
#define TESTS_SUPPORT_GENERATOR_H

#include "tests/support/reference/reference.h"

#define GENERATOR_MAX_BYTES      16384
#define GENERATOR_MAX_PROPERTIES 300

struct generated_expression {
    char text[GENERATOR_MAX_BYTES];
    size_t bytes;
};

/* Make an expression in any dialect. Nearly all of them are valid. */
void generate_expression(uint64_t structure_seed, uint64_t spelling_seed,
                         struct generated_expression *expression_out);

/* Make the text of a rule, which can read the client. Nearly all of them are valid. */
void generate_rule(uint64_t *state, struct generated_expression *expression_out);

/* Damage an expression in a few places. Then it is mostly invalid. */
void generate_damage(uint64_t *state, struct generated_expression *expression);

#define GENERATOR_MAX_PAYLOAD 2048

struct generated_message {
    struct ref_property properties[GENERATOR_MAX_PROPERTIES];
    char payload[GENERATOR_MAX_PAYLOAD];
    struct ref_message message;
};

/* Make a message. Most of its names and values also occur in generated expressions. Text is static. */
void generate_message(uint64_t *state, struct generated_message *message_out);

/* Make a payload in `text`, mostly JSON that has values at generated paths. .text is NULL: no payload. */
struct ref_text generate_payload(uint64_t *state, char text[GENERATOR_MAX_PAYLOAD]);

/* Pick a name for the tag property. */
const char *generate_tag_key(uint64_t *state);

#endif
