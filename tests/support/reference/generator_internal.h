/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shared by the files of the generator, see generator.h. */
#ifndef TESTS_SUPPORT_GENERATOR_INTERNAL_H
#define TESTS_SUPPORT_GENERATOR_INTERNAL_H

#include "tests/support/reference/generator.h"

#define GEN_N_NAMES   25
#define GEN_N_TEXTS   56
#define GEN_N_CASED   10
#define GEN_N_NUMBERS 35
#define GEN_N_TIMES   24

extern const char *const gen_names[GEN_N_NAMES]; /* the first ones are used most */
extern const char *const gen_texts[GEN_N_TEXTS];
extern const char
    *const gen_cased[GEN_N_CASED]; /* they differ in the case of letters beyond ASCII */
extern const char *const gen_times[GEN_N_TIMES]; /* the first nine are literals, in order */
extern const char
    *const gen_numbers[GEN_N_NUMBERS]; /* also literals; the first five are in order */

struct generator {
    uint64_t structure;
    uint64_t spelling;
    char *text;
    size_t bytes;
    size_t budget;       /* how many more operators */
    bool is_rule;        /* it can read the client */
    const char *element; /* inside an ANY: the path to its elements */
};

/* Random numbers below n. The "spell" functions must not change the meaning of the expression. */
size_t gen_pick(struct generator *g, size_t n);
bool gen_chance(struct generator *g, size_t percent);
size_t gen_spell(struct generator *g, size_t n);
bool gen_spell_chance(struct generator *g, size_t percent);

void gen_put_bytes(struct generator *g, const char *text, size_t bytes);
void gen_put(struct generator *g, const char *text);

/* A path that ends with [*], and one of its members. Payloads often have both. */
const char *gen_element(struct generator *g);
const char *gen_member(struct generator *g);

/* Write $payload or a path. */
void gen_path(struct generator *g, bool is_sql);

/* Write an SQL expression without its prefix and without escapes. */
void gen_sql(struct generator *g);

/* The text of a $topic[n]. */
const char *gen_level(struct generator *g);

#endif
