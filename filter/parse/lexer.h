/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Splits an SQL expression into tokens. The text of a token is part of the expression; only texts with doubled
 * quotes are copied. */
#ifndef SUBFILTER_LEXER_H
#define SUBFILTER_LEXER_H

#include "filter/parse/parse.h"

#define SF_QUOTE_LARGE_ID "to test an ID with =, <> or IN, put it in single quotes"

enum sf_token_type {
    SF_TOKEN_END,
    SF_TOKEN_FIELD,  /* field */
    SF_TOKEN_STRING, /* text */
    SF_TOKEN_NUMBER, /* text, number; is_smallest: 9223372036854775808, which needs a '-' directly before it */
    SF_TOKEN_TRUE,
    SF_TOKEN_FALSE,
    SF_TOKEN_NULL,
    SF_TOKEN_OPEN,
    SF_TOKEN_CLOSE,
    SF_TOKEN_COMMA,
    SF_TOKEN_ESCAPE,
    SF_TOKEN_OPERATOR, /* op; is_name: where an operand is expected, it is a field */
};

struct sf_token {
    enum sf_token_type type;
    size_t start;
    size_t bytes;
    struct sf_text text;
    struct sf_field field;
    struct sf_number number;
    bool is_smallest;
    bool is_name;
    const struct sf_operator *op;
};

struct sf_lexer {
    struct sf_parse *parse;
    struct sf_text text; /* decoded */
    size_t position;
    size_t name_start; /* of the latest unquoted name or step */
    size_t name_end;   /* 0: there was none */
    size_t path_start; /* where its path begins; name_start if it is not in a path */
};

/* Decode the expression and start to read it. False: refused or out of memory, see parse->status. */
bool sf_lexer_init(struct sf_lexer *lexer, struct sf_parse *parse);

/* Read the next token. After the last one, all are SF_TOKEN_END. False: refused or out of memory, see parse->status. */
bool sf_lexer_next(struct sf_lexer *lexer, struct sf_token *token);

/* Where an operand is expected: an operator word that is not reserved is a name here. */
void sf_token_expect_operand(struct sf_token *token);

/* Whether the digits and hyphens just before `end` are the start of a date. */
bool sf_lexer_follows_date(const struct sf_lexer *lexer, size_t end);

/* Whether a name needs no quotes in SQL. */
bool sf_lexer_is_plain_name(struct sf_text name);

/* Whether `text` contains a keyword of SQL as a whole word. */
bool sf_lexer_has_keyword(struct sf_text text);

#endif
