/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The lexer of the reference. It reads one token at a time from decoded text. */
#ifndef TESTS_SUPPORT_REFERENCE_TOKENS_H
#define TESTS_SUPPORT_REFERENCE_TOKENS_H

#include <setjmp.h>

#include "tests/support/reference/reference_internal.h"

enum ref_token_type {
    REF_TOKEN_END,
    REF_TOKEN_NUMBER,
    REF_TOKEN_STRING,
    REF_TOKEN_NAME,      /* text: decoded name */
    REF_TOKEN_ATTRIBUTE, /* node: of a system attribute or of the payload */
    REF_TOKEN_KEYWORD,   /* text: in capitals */
    REF_TOKEN_SYMBOL,    /* text */
};

struct ref_token {
    enum ref_token_type type;
    bool quoted; /* NAME */
    size_t start;
    size_t end;
    struct ref_text text;
    struct ref_number number;
    struct ref_node *node;
    ref_codes faults; /* errors in the token, reported when it is used */
    bool smallest;    /* 9223372036854775808, which needs a - directly before it */
};

struct ref_parser {
    struct ref_filter *filter;
    const char *text;
    size_t bytes;
    struct ref_token token; /* the next one */
    size_t n_operators;
    size_t nesting;
    size_t n_open_functions;
    bool is_in_any;
    jmp_buf stop;
};

/* Make the next token of the text parser->token. */
void ref_advance(struct ref_parser *parser);

/* The text is wrong: stop the parser. */
_Noreturn void ref_stop(struct ref_parser *parser, ref_codes codes);

/* Unless `fine`, note an error and go on. */
void ref_note(struct ref_parser *parser, bool fine, enum sf_status code);

#endif
